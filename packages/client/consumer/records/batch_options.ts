// The options that `batches` and `read` share.

import type { RecordError } from "../../record_error.ts";
import { wrongArgument } from "../../settings.ts";
import type { ConsumerRecord } from "../record.ts";

export interface BatchReadOptions {
  /**
   * Maximum number of records per batch, like Kafka's `max.poll.records`. Default: 500 in a group,
   * otherwise no limit.
   */
  readonly maxRecords?: number | undefined;
  /**
   * Makes iteration skip records that cannot be deserialized. It is called once for each, with the
   * record as bytes. A promise that it returns is awaited before the next batch, and its rejection
   * ends the loop. Default: iteration throws RecordError.
   */
  readonly onUndecodable?: ((error: RecordError, record: ConsumerRecord) => unknown) | undefined;
  /** Ends the iteration, without an error. */
  readonly signal?: AbortSignal | undefined;
}

export const BATCH_NAMES = { maxRecords: true, onUndecodable: true, signal: true } as const;

export const FOREIGN_BATCH_NAMES = {
  maxPollRecords: "maxRecords",
  recordsMax: "maxRecords",
  batchSize: "maxRecords",
  deadLetters: "onUndecodable, or run()",
};

/** Throws Fault "configuration" for an invalid option. */
export function checkBatchOptions({ maxRecords, onUndecodable }: BatchReadOptions): void {
  const isCount = Number.isInteger(maxRecords) && (maxRecords as number) >= 1;
  if (maxRecords !== undefined && maxRecords !== Number.POSITIVE_INFINITY && !isCount) {
    throw wrongArgument("maxRecords", maxRecords, "an integer >= 1, or Infinity");
  }
  if (onUndecodable !== undefined && typeof onUndecodable !== "function") {
    throw wrongArgument("onUndecodable", onUndecodable, "a function");
  }
}
