// The refusal of a node that has been reached: it does not take this process's login, or speaks no
// version that this process does. Trying again gives the same answer until an operator changes a
// password or a setting.

import { Fault } from "@odradek/base";
import { type ErrorName, errors } from "@odradek/protocol/errors";

export class PeerRefused extends Fault {
  /** Kafka's name of the error, such as SASL_AUTHENTICATION_FAILED. */
  readonly error: ErrorName;

  /** `detail`: the node's error message, or what is wrong with its response. */
  constructor(error: ErrorName, detail: string = errors[error].message, options?: ErrorOptions) {
    super("network", detail, options);
    this.error = error;
  }
}

/** A node requires a client certificate, or does not trust the one that this process sent. */
export class CertificateRefused extends Fault {
  constructor(message: string, options?: ErrorOptions) {
    super("configuration", message, options);
  }
}

/** A node was reached, but the issuer of this process's credentials was not. A retry may work. */
export class CredentialsUnavailable extends Fault {
  constructor(message: string) {
    super("network", message);
  }
}

/** Whether a node was reached but rejected this process, by SASL or by TLS. */
export function isRefusedByPeer(error: unknown): error is Fault {
  return error instanceof PeerRefused || (error instanceof Fault && error.kind === "configuration");
}
