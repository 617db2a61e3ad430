// Proves that two logs have the same history up to an offset, for tiering, backups and mirrors.
// Equal topic ids, leader epochs and offsets are no proof: after a rollback to a snapshot, or in a
// clone, a cluster issues them again. The CRC of the last batch also covers its timestamps,
// producer and records, which another history does not repeat. Pure.

import { type Batch, MAGIC } from "@odradek/protocol/records/batch";

/** Identifies a batch, also after compaction. Manifests store it as JSON. */
export interface BatchFingerprint {
  readonly crc: number;
  readonly nextOffset: number;
  readonly leaderEpoch: number;
  readonly maxTimestamp: number;
  /** The header fields that compaction keeps; undefined for the message formats before 0.11. */
  readonly identity?: string | undefined;
  readonly isCleaned: boolean;
}

/** "unknown": compaction may explain the difference, or a batch is not available. */
export type HistoryVerdict = "same" | "different" | "unknown";

/** Whether compaction has removed records from these batches, or between them. */
export function hasGaps(batches: readonly Batch[], fromOffset: number): boolean {
  const records = batches.reduce((sum, batch) => sum + batch.recordCount, 0);
  return records < (batches.at(-1)?.nextOffset ?? fromOffset) - fromOffset;
}

export function fingerprintOf(batch: Batch): BatchFingerprint {
  const { crc, baseOffset, nextOffset, leaderEpoch, maxTimestamp } = batch;
  const fields = [baseOffset, batch.producerId, batch.producerEpoch, batch.baseSequence];
  const identity = batch.magic === MAGIC ? fields.join() : undefined;
  const isCleaned = hasGaps([batch], baseOffset) || batch.deleteHorizonMs !== undefined;
  return { crc, nextOffset, leaderEpoch, maxTimestamp, identity, isCleaned };
}

/** Compares the batches that two logs have at the same offset. */
export function compareBatches(
  own: BatchFingerprint,
  source: BatchFingerprint,
  isCompacted: boolean,
): HistoryVerdict {
  // Compaction may convert the old message formats, and leaves no trace in them.
  const isOldFormat = own.identity === undefined || source.identity === undefined;
  if (isOldFormat && isCompacted && own.crc !== source.crc) return "unknown";
  if (own.nextOffset !== source.nextOffset || own.identity !== source.identity) return "different";
  if (source.leaderEpoch > own.leaderEpoch) return "different";
  if (own.crc === source.crc) return "same";
  return own.isCleaned || source.isCleaned ? "unknown" : "different";
}
