// Finds the offsets of a group whose retention has passed (KIP-211).

import { ageOf, type WallTime } from "@odradek/base";
import { typeOf } from "../group_types.ts";
import type { Group } from "../state.ts";
import { type GroupOffsets, isUnstable } from "./group_offsets.ts";
import type { StoredOffset } from "./offset_table.ts";

export interface Retention extends WallTime {
  readonly retentionMs: number;
}

/**
 * Offsets of subscribed topics and those that a transaction is about to change never expire. An
 * expiration time that an old client has set takes precedence over the retention.
 */
export function expiredOffsets(
  group: Group,
  offsets: GroupOffsets,
  { retentionMs, ...time }: Retention,
): StoredOffset[] {
  const type = typeOf(group);
  const sinceMs = type.retentionStart(group);
  if (sinceMs === undefined) return [];
  return [...offsets.committed].filter((one) => {
    if (type.isSubscribed(group, one.topic)) return false;
    // A link renews its offsets, also in a group whose last member has left long ago.
    const isRenewed = one.mark && ageOf(one.committedMs, time) < retentionMs;
    const isOld =
      one.expiresMs >= 0
        ? ageOf(one.committedMs, time) >= one.expiresMs - one.committedMs
        : ageOf(sinceMs(one), time) >= retentionMs && !isRenewed;
    return isOld && !isUnstable(offsets, one);
  });
}
