// A restored partition is its original up to the end of the backup point, which has everything that
// was committed before it began. Only the transactions that are open there, or that commit after
// the beginning, are aborted.

import type { TopicPartition } from "@odradek/base";
import { readMarker } from "@odradek/log/producers/markers";
import { placeName } from "@odradek/operations/texts";
import type { Batch } from "@odradek/protocol/records/batch";
import { type FetchedLog, recordsOf } from "../../../harness/wire/partition_log.ts";

export interface RestoredLog extends TopicPartition {
  /** The end of the partition in the point. */
  readonly endOffset: number;
  /** No commit marker below it may become an abort. */
  readonly settledOffset: number;
  readonly log: FetchedLog;
  /** The first offsets of the reported cut transactions; undefined if the report was lost. */
  readonly cutOffsets: readonly number[] | undefined;
}

/** Describes the first difference. `original` must have all records since the topic's creation. */
export function findDifference(restored: RestoredLog, original: FetchedLog): string | undefined {
  const { endOffset, log, cutOffsets } = restored;
  const batches = original.batches.filter(({ nextOffset }) => nextOffset <= endOffset);
  const open = openTransactions(batches);
  const late = lateBatches(restored);
  const decided = batches.filter(
    (one) => one.baseOffset < (open.get(one.producerId) ?? Infinity) && !late.has(one.baseOffset),
  );
  const comparisons = [
    ["record", linesOf({ ...log, aborted: [] }), linesOf({ batches, aborted: [] })],
    ["committed record", linesOf(log), linesOf({ ...original, batches: decided })],
    [
      "cut transaction",
      Array.from(cutOffsets ?? open.values(), String),
      Array.from(open.values(), String),
    ],
  ] as const;
  for (const [what, found, expected] of comparisons) {
    const [line] = new Set(found).symmetricDifference(new Set(expected));
    if (line === undefined) continue;
    const kind = found.includes(line) ? "Unexpected" : "Missing";
    return `${kind} ${what} in ${placeName(restored)}, which ends at ${endOffset}: ${line}`;
  }
  return undefined;
}

/** The offsets of the data batches that an abort marker after the point's beginning ends. */
function lateBatches({ log, settledOffset }: RestoredLog): Set<number> {
  const isAborted = new Map<number, boolean>();
  const late = new Set<number>();
  for (const batch of log.batches.toReversed()) {
    const marker = readMarker(batch);
    if (marker)
      isAborted.set(marker.producerId, !marker.isCommit && marker.offset >= settledOffset);
    else if (isAborted.get(batch.producerId)) late.add(batch.baseOffset);
  }
  return late;
}

/** The first offset of each, by producer id. */
function openTransactions(batches: readonly Batch[]): Map<number, number> {
  const open = new Map<number, number>();
  for (const { producerId, baseOffset, isControl, isTransactional } of batches) {
    if (isControl) open.delete(producerId);
    else if (isTransactional && !open.has(producerId)) open.set(producerId, baseOffset);
  }
  return open;
}

function linesOf(log: FetchedLog): string[] {
  return recordsOf(log, 0).map(
    ({ offset, timestamp, key, value }) =>
      `${offset} ${timestamp} ${key?.toHex()} ${value?.toBase64()}`,
  );
}
