// Why a transaction has failed, told by what the program can do next.

import { Fault, reason } from "@odradek/base";
import type { ErrorName } from "@odradek/protocol/errors";
import { BrokerRefused } from "../refused.ts";

/** How the application can continue after a failed transaction. */
export type TransactionErrorKind =
  /** Nothing was committed. The producer can begin another transaction. */
  | "aborted"
  /** A newer producer, an operator or the timeout has fenced this producer. Close it. */
  | "fenced"
  /** Close this producer. A new one with the same transactional id can continue. */
  | "fatal";

/** A transaction failed. `cause` is the original error. */
export class TransactionError extends Error {
  override readonly name = "TransactionError";
  readonly kind: TransactionErrorKind;

  constructor(kind: TransactionErrorKind, message: string, options?: ErrorOptions) {
    super(message, options);
    this.kind = kind;
  }
}

const FENCED: readonly ErrorName[] = ["PRODUCER_FENCED", "INVALID_PRODUCER_EPOCH"];

/** Whether a coordinator says that another producer has the transactional id. */
export function isFenced(error: unknown): boolean {
  return error instanceof BrokerRefused && FENCED.includes(error.error);
}

/** What a transaction rejects with that is aborted because of an error. */
export function aborted(transactionalId: string, cause: unknown): Error {
  // The program has passed something that no transaction can send.
  if (cause instanceof Fault && cause.kind === "configuration") return cause;
  if (cause instanceof TransactionError) return cause;
  const what = `Transaction "${transactionalId}" was aborted`;
  return new TransactionError("aborted", `${what}: ${reason(cause)}`, { cause });
}

export function fenced(transactionalId: string, cause: unknown): TransactionError {
  const what = `Producer "${transactionalId}" is fenced`;
  const why =
    "another producer uses the same transactionalId, or the transaction was aborted by an " +
    "operator or after transactionTimeoutMs";
  const remedy = "Close it, and give each running producer its own transactionalId";
  return new TransactionError("fenced", `${what}: ${why}. ${remedy}`, { cause });
}

/** `what` is not known or possible any more because of an error. */
export function fatal(transactionalId: string, what: string, cause: unknown): TransactionError {
  const remedy = `Close producer "${transactionalId}" and create a new one`;
  return new TransactionError("fatal", `${what}: ${reason(cause)}. ${remedy}`, { cause });
}
