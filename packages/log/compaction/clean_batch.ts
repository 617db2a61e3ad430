// One batch as compaction leaves it: as it was, with fewer records, as a bare header, or not at
// all. Base offset, last offset, sequences, producer and leader epoch stay, whatever goes. What is
// older than Kafka 0.11 is a record batch from then on.

import {
  Batch,
  BATCH_HEADER_BYTES,
  MAGIC,
  NO_TIMESTAMP,
  writeHeader,
} from "@odradek/protocol/records/batch";
import { compress } from "@odradek/protocol/records/compression";
import { readRecords, recordBytes, smallRecordBytes } from "@odradek/protocol/records/record";
import { type CleanTerms, copyRecords, isExpired, Sieve, timestampShift } from "./raw_records.ts";

export interface BatchFate {
  /** Of an aborted transaction, or a marker without one: its records go, a marker's in time. */
  readonly isDiscarded: boolean;
  /** A bare header stays where no record does. */
  readonly keepsHeader: boolean;
}

/**
 * Undefined: nothing of it stays. "large": it unpacks to more than is held, and `cleanLargeBatch`
 * reads it.
 */
export function cleanBatch(
  batch: Batch,
  fate: BatchFate,
  terms: CleanTerms,
): Batch | "large" | undefined {
  const bare = (): Batch | undefined => fate.keepsHeader ? emptied(batch) : undefined;
  if (batch.recordCount === 0) return fate.keepsHeader ? batch : undefined;
  if (batch.isControl) return cleanMarker(batch, fate, terms) ?? bare();
  if (fate.isDiscarded) return bare();
  const records = smallRecordBytes(batch);
  if (records === undefined) return "large";
  const sieve = new Sieve(batch, terms);
  const positions = sieve.keptPositions(records);
  if (positions.length === 0) return bare();
  const horizonMs = horizonOf(batch, sieve, terms);
  const isWhole = positions.length === batch.recordCount && batch.magic === MAGIC;
  if (isWhole && horizonMs === batch.deleteHorizonMs) return batch;
  return rebuilt(batch, { records, positions }, { sieve, horizonMs });
}

/** A marker whose records are removed gets a delete horizon, and expires like a tombstone. */
function cleanMarker(
  batch: Batch,
  { isDiscarded }: BatchFate,
  terms: CleanTerms,
): Batch | undefined {
  const { now, deleteRetentionMs } = terms;
  if (!isDiscarded) return batch;
  if (batch.deleteHorizonMs !== undefined) return isExpired(batch, terms) ? undefined : batch;
  // A control batch has one record.
  const records = recordBytes(batch);
  const [marker] = readRecords(batch, records);
  const timestamp = marker?.timestamp ?? NO_TIMESTAMP;
  const sieve = { firstTimestamp: timestamp, maxTimestamp: timestamp, keptCount: 1 };
  return rebuilt(batch, { records, positions: [0] }, { sieve, horizonMs: now + deleteRetentionMs });
}

/** When a batch's tombstones expire. The first round that retains them sets it. */
export function horizonOf(
  { deleteHorizonMs }: Batch,
  { keepsTombstone }: Sieve,
  { now, deleteRetentionMs, keepsTombstones }: CleanTerms,
): number | undefined {
  if (keepsTombstones) return deleteHorizonMs;
  return deleteHorizonMs ?? (keepsTombstone ? now + deleteRetentionMs : undefined);
}

export interface Kept {
  readonly sieve: Pick<Sieve, "maxTimestamp" | "keptCount" | "firstTimestamp">;
  readonly horizonMs: number | undefined;
}

/** With a delete horizon, timestamps count from it. */
function rebuilt(
  batch: Batch,
  { records, positions }: { readonly records: Uint8Array; readonly positions: readonly number[] },
  kept: Kept,
): Batch {
  const baseTimestamp = kept.horizonMs ?? kept.sieve.firstTimestamp ?? NO_TIMESTAMP;
  const payload = copyRecords(records, positions, timestampShift(batch, baseTimestamp));
  const stored = batch.codec === 0 ? payload : compress(batch.codec, payload);
  return withRecords(batch, stored, { ...kept, baseTimestamp });
}

/** The same batch with other records, which are compressed already. */
export function withRecords(
  batch: Batch,
  payload: Uint8Array,
  { sieve, horizonMs, baseTimestamp }: Kept & { readonly baseTimestamp: number },
): Batch {
  const { codec, timestampType } = batch;
  return withPayload(batch, payload, {
    codec,
    baseTimestamp,
    maxTimestamp: timestampType === "LogAppendTime" ? batch.maxTimestamp : sieve.maxTimestamp,
    recordCount: sieve.keptCount,
    hasDeleteHorizon: horizonMs !== undefined,
  });
}

export function emptied(batch: Batch): Batch {
  return withPayload(batch, new Uint8Array(0), {
    codec: 0,
    baseTimestamp: NO_TIMESTAMP,
    maxTimestamp: batch.maxTimestamp,
    recordCount: 0,
    hasDeleteHorizon: false,
  });
}

function withPayload(
  batch: Batch,
  payload: Uint8Array,
  changed: {
    readonly codec: number;
    readonly baseTimestamp: number;
    readonly maxTimestamp: number;
    readonly recordCount: number;
    readonly hasDeleteHorizon: boolean;
  },
): Batch {
  const bytes = new Uint8Array(BATCH_HEADER_BYTES + payload.length);
  bytes.set(payload, BATCH_HEADER_BYTES);
  writeHeader(bytes, {
    baseOffset: batch.baseOffset,
    leaderEpoch: batch.leaderEpoch,
    timestampType: batch.timestampType,
    isTransactional: batch.isTransactional,
    isControl: batch.isControl,
    producerId: batch.producerId,
    producerEpoch: batch.producerEpoch,
    baseSequence: batch.baseSequence,
    lastOffsetDelta: batch.lastOffsetDelta,
    ...changed,
  });
  return new Batch(bytes);
}
