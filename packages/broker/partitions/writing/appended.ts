// What an append is answered with.

import type { KeptBatch, PartitionLog } from "@odradek/log";
import type { Batch } from "@odradek/protocol/records/batch";

export interface Appended {
  readonly baseOffset: number;
  /** The high watermark passes this when the batch is committed. */
  readonly nextOffset: number;
  /** -1 for CreateTime. */
  readonly logAppendTimeMs: number;
  readonly logStartOffset: number;
}

export type Appending = Appended | Promise<Appended>;

/** Answers for a batch that has its offset. */
export function appendedAs(batch: Batch, { logStartOffset }: PartitionLog): Appended {
  return {
    baseOffset: batch.baseOffset,
    nextOffset: batch.nextOffset,
    logAppendTimeMs: batch.timestampType === "LogAppendTime" ? batch.maxTimestamp : -1,
    logStartOffset,
  };
}

/** Answers as the first time, but for the time: Kafka tells it here whatever the topic says. */
export function appendedBefore(
  { firstOffset, lastOffset, timestamp }: KeptBatch,
  { logStartOffset }: PartitionLog,
): Appended {
  return {
    baseOffset: firstOffset,
    nextOffset: lastOffset + 1,
    logAppendTimeMs: timestamp,
    logStartOffset,
  };
}
