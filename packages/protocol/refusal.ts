// The expected no of the protocol, thrown deep down and made an error code in two places only:
// where a request is answered per partition, and at the top of dispatch. Not for failures of the
// world (Fault) and not for bugs.

import { type ErrorName, errors } from "./errors.ts";

/** A character takes up to 3 bytes, and a string of the protocol has at most 32,767. */
const DETAIL_LENGTH_MAX = 8000;

/** Fits a message that quotes client input into a response. Its end, with the remedy, is kept. */
export function limitDetail(detail: string): string {
  if (detail.length <= DETAIL_LENGTH_MAX) return detail;
  const half = DETAIL_LENGTH_MAX / 2;
  return `${detail.slice(0, half - 1)}…${detail.slice(-half)}`;
}

let hasStackTraces = true;

/**
 * For the threads of a node, where a request can cause one Refusal per element, and the stack trace
 * is most of its cost. Applications keep their stack traces.
 */
export function omitRefusalStackTraces(): void {
  hasStackTraces = false;
}

/** Rejects a request or a part of one. `detail` is the error message for the client. */
export class Refusal extends Error {
  override readonly name = "Refusal";
  readonly error: ErrorName;
  /** Undefined if the error code suffices: the response then has a null message. */
  readonly detail: string | undefined;

  constructor(error: ErrorName, detail?: string) {
    const { stackTraceLimit } = Error;
    if (!hasStackTraces) Error.stackTraceLimit = 0;
    super(detail ?? errors[error].message);
    if (!hasStackTraces) Error.stackTraceLimit = stackTraceLimit;
    this.error = error;
    this.detail = detail === undefined ? undefined : limitDetail(detail);
  }

  get code(): number {
    return errors[this.error].code;
  }
}
