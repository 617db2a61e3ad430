// Tells which records of a call of `sendAll` are written, and which are not.

import { reason } from "@odradek/base";
import type { OffsetRange } from "../record.ts";

/** Some records of `sendAll` could not be written. `cause` is the error of the first one. */
export class SendAllError extends Error {
  override readonly name = "SendAllError";
  readonly topic: string;
  /** The offset ranges of the records that were written. */
  readonly written: readonly OffsetRange[];
  /** The error of each failed record, by its zero-based index in the call. */
  readonly failures: ReadonlyMap<number, unknown>;

  constructor(
    topic: string,
    written: readonly OffsetRange[],
    failures: ReadonlyMap<number, unknown>,
  ) {
    let first = Number.POSITIVE_INFINITY;
    for (const index of failures.keys()) first = Math.min(first, index);
    const cause = failures.get(first);
    const writtenCount = written.reduce((sum, { count }) => sum + count, 0);
    const what = `Cannot write ${failures.size} of ${failures.size + writtenCount} records`;
    super(`${what} to topic ${topic}: record ${first}: ${reason(cause)}`, { cause });
    this.topic = topic;
    this.written = written;
    this.failures = failures;
  }
}
