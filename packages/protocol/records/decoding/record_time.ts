// Finds the timestamp of the next record that a consumer would read, for lag in seconds.

import { type Batch, readBatches } from "../batch.ts";
import { readRecords, smallRecordBytes } from "../record.ts";

/** A timestamp in epoch ms, or the offset at which to read on if the bytes have no such record. */
export type RecordTimeSearch = { readonly timestamp: number } | { readonly nextOffset: number };

/** A compressed batch whose timestamps are this close is not decompressed. */
const TOLERANCE_MS = 1000;

/**
 * Searches whole batches for the first record at or after `offset`. Transaction markers are not
 * records. Throws Malformed.
 */
export function findRecordTime(bytes: Uint8Array, offset: number): RecordTimeSearch {
  let nextOffset = offset;
  for (const batch of readBatches(bytes)) {
    if (batch.lastOffset < offset) continue;
    nextOffset = batch.nextOffset;
    const timestamp = batch.isControl ? undefined : timeIn(batch, offset);
    if (timestamp !== undefined) return { timestamp };
  }
  return { nextOffset };
}

function timeIn(batch: Batch, offset: number): number | undefined {
  const { baseTimestamp, maxTimestamp } = batch;
  if (batch.recordCount === 0) return undefined;
  if (batch.timestampType !== "CreateTime") return maxTimestamp;
  const isNarrow = Math.abs(maxTimestamp - baseTimestamp) <= TOLERANCE_MS;
  const records = isNarrow && batch.codec !== 0 ? undefined : smallRecordBytes(batch);
  if (records === undefined) return Math.min(baseTimestamp, maxTimestamp);
  for (const record of readRecords(batch, records)) {
    if (record.offset >= offset) return record.timestamp;
  }
  return undefined;
}
