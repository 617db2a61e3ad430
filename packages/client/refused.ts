// Errors that brokers answer with. Failures of the network are Fault "network".

import { Fault } from "@odradek/base";
import { type ErrorName, errorName, errors } from "@odradek/protocol/errors";

/** A broker returned an error code for a request, or for a part of one. */
export class BrokerRefused extends Error {
  override readonly name = "BrokerRefused";
  /** Kafka's error name, such as UNKNOWN_TOPIC_OR_PARTITION. */
  readonly error: ErrorName;

  /** `detail` is the broker's message, or null if it sent only the code. */
  constructor(error: ErrorName, detail: string | null = null) {
    super(detail ?? errors[error].message);
    this.error = error;
  }

  /** Kafka's numeric error code. */
  get code(): number {
    return errors[this.error].code;
  }

  /** Whether the same request may succeed later, or at another broker. */
  get isRetriable(): boolean {
    return errors[this.error].retriable;
  }

  /** Whether the error shows that the client's metadata is outdated. */
  get invalidatesMetadata(): boolean {
    return errors[this.error].invalidatesMetadata;
  }
}

/** The error that a code stands for; undefined for 0, which is none. */
export function refusalOf(errorCode: number, detail: string | null = null):
  | BrokerRefused
  | undefined {
  if (errorCode === 0) return undefined;
  return new BrokerRefused(errorName(errorCode), detail === "" ? null : detail);
}

export function throwIfRefused(errorCode: number, detail: string | null = null): void {
  const refusal = refusalOf(errorCode, detail);
  if (refusal !== undefined) throw refusal;
}

/** The refusal of an item that the broker's answer leaves out. */
export function noAnswer(): BrokerRefused {
  return new BrokerRefused("UNKNOWN_SERVER_ERROR", "The broker's response is missing this item");
}

/** Whether a broker does not let this client in. The others would not, either. */
export function isTurnedAway(error: unknown): boolean {
  if (error instanceof BrokerRefused) return LOGIN_REFUSALS.includes(error.error);
  return error instanceof Fault && error.kind === "configuration";
}

const LOGIN_REFUSALS: readonly ErrorName[] = [
  "SASL_AUTHENTICATION_FAILED",
  "UNSUPPORTED_SASL_MECHANISM",
  "ILLEGAL_SASL_STATE",
];

/** Ends the calls under way when the program closes the cluster. */
export class ClusterClosed extends Fault {
  constructor() {
    super("network", "The client is closed");
  }
}

/** Whether trying again can help: the network failed, or the broker says so. */
export function mayRetry(error: unknown): error is Error {
  if (error instanceof BrokerRefused) return error.isRetriable;
  return error instanceof Fault && error.kind === "network" && !(error instanceof ClusterClosed);
}
