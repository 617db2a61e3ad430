// Decides whether a peer's certificate is acceptable: on every server and client, with an engine or
// with `node:tls`.

import { X509Certificate } from "node:crypto";
import { checkServerIdentity, type PeerCertificate, type TLSSocket } from "node:tls";
import { reason } from "@odradek/base";
import { ALERTS, alertsFor } from "./alert.ts";
import type { TlsMaterial } from "./material.ts";
import { pemOf } from "./stores/store.ts";
import type { Undeclared } from "./tls_stream.ts";

/** The check of one handshake. A `problem` is OpenSSL's reason for not trusting the chain. */
export class PeerCheck {
  readonly material: TlsMaterial;
  readonly #ids = new Set<string>();
  #revocation: string | undefined;

  constructor(material: TlsMaterial) {
    this.material = material;
  }

  /** For `Socket.certificateIds`. */
  get certificateIds(): string[] | undefined {
    return this.#ids.size === 0 ? undefined : [...this.#ids];
  }

  isRevoked(certificate: X509Certificate, sent?: readonly X509Certificate[]): boolean {
    const { revocations } = this.material;
    for (const id of revocations?.idsOf(certificate, sent) ?? []) this.#ids.add(id);
    this.#revocation = revocations?.find(this.#ids);
    return this.#revocation !== undefined;
  }

  /**
   * The problem of a stream whose peer has sent a certificate. In some versions of Node.js, such as
   * 26.8, only the first `getPeerX509Certificate` returns the chain: pass its result as `peer`.
   */
  problemOf(stream: TLSSocket, peer?: X509Certificate): string | undefined {
    const problem = (stream as unknown as Undeclared)._handle?.verifyError()?.code;
    if (problem !== undefined || this.material.revocations === undefined) return problem;
    try {
      const [leaf, ...sent] = sentCertificates(peer ?? stream.getPeerX509Certificate());
      return leaf === undefined || this.isRevoked(leaf, sent) ? "CERT_REVOKED" : undefined;
    } catch (error) {
      return `cannot check its revocation: ${reason(error)}`;
    }
  }

  /** Why a client is rejected, if it is. */
  clientRejection(problem: string | undefined, hasCertificate: boolean): string | undefined {
    if (problem !== undefined) return this.#untrusted("client", problem);
    const isMissing = !hasCertificate && this.material.clientAuth === "required";
    return isMissing ? "the client sent no certificate" : undefined;
  }

  /** Why a server is rejected, if it is. `host`: undefined if any name is accepted. */
  serverRejection(
    problem: string | undefined,
    certificate: PeerCertificate | undefined,
    host: string | undefined,
  ): string | undefined {
    if (problem === "INVALID_PURPOSE") {
      const remedy = "the server needs one with the extended key usage serverAuth";
      return `the server's certificate does not allow server authentication; ${remedy}`;
    }
    if (problem !== undefined) return this.#untrusted("server", problem);
    if (certificate === undefined) return "the server sent no certificate";
    return host === undefined ? undefined : checkServerIdentity(host, certificate)?.message;
  }

  /**
   * Prepares a server's new stream. Call the result while "secure" is emitted: it returns why the
   * client is rejected, after passing an alert to `send`.
   */
  guard(stream: TLSSocket, send: (record: Uint8Array) => void): () => string | undefined {
    if (this.material.clientAuth === "none") return () => undefined;
    const alertOf = alertsFor(stream);
    return () => {
      const peer = stream.getPeerX509Certificate();
      const problem = peer && this.problemOf(stream, peer);
      stream.authorized = peer !== undefined && problem === undefined;
      const record = problem && alertOf(ALERT_CODES[problem] ?? ALERTS.certificateUnknown);
      if (record) send(record);
      return this.clientRejection(problem, peer !== undefined);
    };
  }

  #untrusted(peer: "client" | "server", problem: string): string {
    if (this.#revocation) return `the ${peer}'s certificate is revoked (${this.#revocation})`;
    const { trustRemedy } = this.material;
    const remedy = trustRemedy && /^UNABLE_TO|SELF_SIGNED/.test(problem) ? `; ${trustRemedy}` : "";
    return `the ${peer}'s certificate is not trusted (${problem})${remedy}`;
  }
}

const ALERT_CODES: Readonly<Record<string, number>> = {
  CERT_HAS_EXPIRED: ALERTS.certificateExpired,
  CERT_REVOKED: ALERTS.certificateRevoked,
};

/** Node links the certificates in the order in which they were sent, not by their issuers. */
function* sentCertificates(leaf: X509Certificate | undefined): Generator<X509Certificate> {
  for (let next = leaf; next; next = next.issuerCertificate) yield next;
}

/** Given DER, X509Certificate would prefer a PEM certificate that is embedded in an extension. */
export function parseCertificate(der: Uint8Array): X509Certificate {
  return new X509Certificate(pemOf("CERTIFICATE", der));
}
