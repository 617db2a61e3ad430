// Finds the offsets of a group whose retention has passed (KIP-211).

import { ageOf, type WallTime } from "@odradek/base";
import { type ClusterImage, topicNamed } from "@odradek/metadata";
import { typeOf } from "../group_types.ts";
import type { GroupSettings } from "../settings.ts";
import type { Group } from "../state.ts";
import { type GroupOffsets, isUnstable } from "./group_offsets.ts";
import type { LogStarts } from "./log_starts.ts";
import type { StoredOffset } from "./offset_table.ts";

export interface Retention extends WallTime, Pick<GroupSettings, "retentionMs" | "retentionMsMax"> {
  readonly image: ClusterImage;
  readonly logStarts: LogStarts | undefined;
}

export interface Expiry {
  readonly expired: readonly StoredOffset[];
  /** The topics with offsets that expire only if they are below the log start offset. */
  readonly undecidedTopics: ReadonlySet<string>;
}

/**
 * Offsets of subscribed topics and those that a transaction is about to change never expire. An
 * expiration time that an old client has set takes precedence over the retention.
 */
export function expiryOf(group: Group, offsets: GroupOffsets, retention: Retention): Expiry {
  const type = typeOf(group);
  const sinceMs = type.retentionStart(group);
  const expiry = { expired: [] as StoredOffset[], undecidedTopics: new Set<string>() };
  if (sinceMs === undefined) return expiry;
  for (const one of offsets.committed) {
    if (type.isSubscribed(group, one.topic) || isUnstable(offsets, one)) continue;
    const verdict = verdictOf(one, sinceMs(one), retention);
    if (verdict === "expired") expiry.expired.push(one);
    else if (verdict === "undecided") expiry.undecidedTopics.add(one.topic);
  }
  return expiry;
}

function verdictOf(
  one: StoredOffset,
  sinceMs: number,
  retention: Retention,
): "kept" | "expired" | "undecided" {
  const commitAgeMs = ageOf(one.committedMs, retention);
  if (one.expiresMs >= 0) return commitAgeMs < one.expiresMs - one.committedMs ? "kept" : "expired";
  // A link renews its offsets, also in a group whose last member has left long ago.
  const ageMs = Math.min(ageOf(sinceMs, retention), one.mark ? commitAgeMs : Infinity);
  if (ageMs < retention.retentionMs) return "kept";
  const topic = topicNamed(retention.image, one.topic);
  if (ageMs >= retention.retentionMsMax || topic === undefined) return "expired";
  const startOffset = retention.logStarts?.get(topic.id)?.get(one.partition);
  if (startOffset === undefined) return "undecided";
  return one.offset < startOffset ? "expired" : "kept";
}
