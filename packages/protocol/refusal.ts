// The expected no of the protocol, thrown deep down and made an error code in two places only:
// where a request is answered per partition, and at the top of dispatch. Not for failures of the
// world (Fault) and not for bugs.

import { type ErrorName, errors } from "./errors.ts";

/** Rejects a request or a part of one. `detail` is the error message for the client. */
export class Refusal extends Error {
  override readonly name = "Refusal";
  readonly error: ErrorName;
  /** Undefined if the error code suffices: the response then has a null message. */
  readonly detail: string | undefined;

  constructor(error: ErrorName, detail?: string) {
    super(detail ?? errors[error].message);
    this.error = error;
    this.detail = detail;
  }

  get code(): number {
    return errors[this.error].code;
  }
}
