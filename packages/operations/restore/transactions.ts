// Keeps transactions whole. The partitions of a point end at different times, so a restore aborts
// every transaction that committed after the point's cut, in all partitions.

import { mirrorOf } from "@odradek/metadata/mirroring/state";
import type { Batch } from "@odradek/protocol/records/batch";
import { readRecords } from "@odradek/protocol/records/record";
import type { BackedUpPartition } from "@odradek/protocol/schemas/backup";
import type { RestoreSource } from "./source.ts";

/** The time of the cut, by producer id. Each coordinator has its own clock. */
export type CutTimes = ReadonlyMap<number, number>;

/** The key of a control record is an int16 version and an int16 type. */
const TYPE_POSITION = 2;
const [ABORT, COMMIT] = [0, 1];

export function cutTimesOf({ point }: RestoreSource): CutTimes {
  const times = new Map<number, number>();
  for (const { timeMs, producerIds } of point.transactionCut?.coordinators ?? []) {
    for (const producerId of producerIds) times.set(producerId, timeMs);
  }
  return times;
}

/** A mirror's transactions were decided by another cluster, whose coordinators the cut lacks. */
export function hasWholeTransactions(source: RestoreSource, topic: string): boolean {
  const { point, image, asOfMs } = source;
  const isCut = point.transactionCut !== null && point.exceptions.length === 0;
  return isCut && asOfMs === undefined && mirrorOf(image, topic) === undefined;
}

/** Turns a commit marker from after the cut into an abort marker, in place. */
export function abortLateCommit(
  batch: Batch,
  { cutRange, cutTimes }: Pick<BackedUpPartition, "cutRange"> & { readonly cutTimes: CutTimes },
): void {
  if (cutRange === null || !batch.isControl || batch.baseOffset < cutRange.startOffset) return;
  // Compaction empties the marker of a transaction that has no records left.
  const [record] = readRecords(batch);
  if (record?.key == null) return;
  // A producer that no coordinator had at the cut had ended its transactions before it.
  const cutMs = cutTimes.get(batch.producerId) ?? Number.POSITIVE_INFINITY;
  if (record.offset < cutRange.endOffset && record.timestamp <= cutMs) return;
  const key = new DataView(record.key.buffer, record.key.byteOffset, record.key.length);
  if (key.getInt16(TYPE_POSITION) !== COMMIT) return;
  key.setInt16(TYPE_POSITION, ABORT);
  batch.updateCrc();
}
