// The in-flight window of a share partition: where a fetch begins, and how much it may acquire.
//
// The window is the first `maxRecordLocks` offsets that are not done. Finished records do not
// count, so one record that stays open holds no other back. The number of ranges, and of keys in
// memory, is still limited by the size of the window.

import type { ShareGroupConfig } from "../../../../groups/share/config.ts";
import { isAcquirable, isDone, isLocked, NEVER, type RangeList, sizeOf } from "./ranges.ts";

export type WindowConfig = Pick<ShareGroupConfig, "maxRecordLocks">;

/** `nextOffsetOf` while the window is full and no record awaits redelivery. */
export const WINDOW_FULL = Number.POSITIVE_INFINITY;

/** No offset is acquired from here on. */
export function windowEnd(ranges: RangeList, config: WindowConfig): number {
  let left = config.maxRecordLocks;
  for (const range of ranges.all) {
    if (isDone(range.state)) continue;
    // Newer records do not overtake those that members may still reclaim.
    if (range.isInherited && range.dueMs !== NEVER) return range.firstOffset;
    if (sizeOf(range) >= left) return range.firstOffset + left;
    left -= sizeOf(range);
  }
  return ranges.endOffset + left;
}

/** The lowest offset that can be acquired, whether or not the log has it yet. */
export function nextOffsetOf(ranges: RangeList, config: WindowConfig): number {
  const next = ranges.all.find(isAcquirable)?.firstOffset ?? ranges.endOffset;
  return next < windowEnd(ranges, config) ? next : WINDOW_FULL;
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
 * The most records that a member may acquire: the rest of its share of the window, and no more
 * than its share of what the waiting fetches could get now.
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
