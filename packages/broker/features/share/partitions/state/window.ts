// The in-flight window of a share partition: where a fetch begins, and how much it may acquire.

import type { ShareGroupConfig } from "../../../../groups/share/config.ts";
import { isAcquirable, isDone, isLocked, type RangeList, sizeOf } from "./ranges.ts";

export type WindowConfig = Pick<ShareGroupConfig, "maxRecordLocks" | "isFair" | "isKeyOrdered">;

/** `nextOffsetOf` while the window is full and no record awaits redelivery. */
export const WINDOW_FULL = Number.POSITIVE_INFINITY;

/**
 * Limits the distance from the start offset where the window does not: if only open records count,
 * or a batch is huge. The share coordinator stores up to one range per offset, and a snapshot of
 * them must fit in a record batch.
 */
const DISTANCE_MAX = 32_768;

/** No new offset is acquired from here on. */
export function furthestEnd(ranges: RangeList, config: WindowConfig): number {
  return ranges.startOffset + Math.max(config.maxRecordLocks, DISTANCE_MAX);
}

/** The number of new records that the window admits; not positive if it is full. */
export function freeCapacity(ranges: RangeList, config: WindowConfig): number {
  const { maxRecordLocks, isFair } = config;
  const distance = ranges.endOffset - ranges.startOffset;
  if (!isFair) return maxRecordLocks - distance;
  let open = 0;
  for (const range of ranges.all) {
    if (range.deliveryCount > 0 && !isDone(range.state)) open += sizeOf(range);
  }
  return Math.min(maxRecordLocks - open, furthestEnd(ranges, config) - ranges.endOffset);
}

/** With key order, the window also limits the keys in memory, so it is always a distance. */
export function orderedWindowEnd(ranges: RangeList, config: WindowConfig): number {
  return ranges.startOffset + config.maxRecordLocks;
}

/** The lowest offset that can be acquired, whether or not the log has it yet. */
export function nextOffsetOf(ranges: RangeList, config: WindowConfig): number {
  const available = ranges.all.find(isAcquirable)?.firstOffset;
  if (config.isKeyOrdered) {
    const next = available ?? ranges.endOffset;
    return next < orderedWindowEnd(ranges, config) ? next : WINDOW_FULL;
  }
  return available ?? (freeCapacity(ranges, config) > 0 ? ranges.endOffset : WINDOW_FULL);
}

/** The members that compete for the records of a share partition. */
export interface Competition {
  readonly memberId: string;
  /** The number of members that consume the partition, including this one. */
  readonly members: number;
  /** The number of other fetches that wait for records. */
  readonly waiting: number;
  /** The offset below which the log is readable. */
  readonly readableEnd: number;
}

/**
 * The most records that a member may acquire with `odradek.share.fairness.enable`: the rest of its
 * share of the window, and no more than its share of what the waiting fetches could get now.
 */
export function fairShare(
  ranges: RangeList,
  config: WindowConfig,
  { memberId, members, waiting, readableEnd }: Competition,
): number {
  let held = 0;
  let available = Math.max(0, readableEnd - ranges.endOffset);
  for (const range of ranges.all) {
    if (isAcquirable(range)) available += sizeOf(range);
    else if (isLocked(range) && range.owner === memberId) held += sizeOf(range);
  }
  const ofWindow = Math.ceil(config.maxRecordLocks / Math.max(1, members)) - held;
  return Math.min(ofWindow, Math.ceil(available / (waiting + 1)));
}
