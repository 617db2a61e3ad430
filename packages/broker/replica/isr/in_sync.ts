// The rules by which a leader decides which replicas are in sync, and what is committed (KIP-966).
// Pure functions, which `leadership.ts` calls.
//
// While the controller has not answered a change, the leader does not know whether the old or the
// new set counts. So the high watermark waits for all replicas in either: the maximal set.

import type { NodeId } from "@odradek/base";
import { isLagging, type Progress } from "./progress.ts";

export interface Replicas {
  readonly self: NodeId;
  readonly replicas: readonly NodeId[];
  /** The in-sync replicas, according to the controller. */
  readonly isr: readonly NodeId[];
  /** The in-sync replicas that this leader has asked for. Undefined if no change is under way. */
  readonly asked: readonly NodeId[] | undefined;
  /** The progress of each replica but the leader. */
  readonly followers: ReadonlyMap<NodeId, Progress>;
}

/** What the rules depend on besides the replicas. */
export interface Moment {
  readonly nowMs: number;
  readonly lagMsMax: number;
  /** The end of the leader's log. */
  readonly endOffset: number;
  readonly highWatermark: number;
  /** The first offset of the leader's epoch. */
  readonly epochStartOffset: number;
  /** As `ReplicaCluster.isEligible`. */
  readonly isEligible: (id: NodeId, brokerEpoch: number) => boolean;
}

/** All replicas that may be in sync: those that are, and those that were asked for. */
export function maximalSet({ isr, asked }: Pick<Replicas, "isr" | "asked">): readonly NodeId[] {
  if (asked === undefined) return isr;
  return [...isr, ...asked.filter((id) => !isr.includes(id))];
}

/**
 * The offset up to which the maximal set has everything. Also waits for followers that are about to
 * join it: otherwise records could be committed meanwhile that they lack.
 */
export function commonEnd(replicas: Replicas, moment: Moment): number {
  const { followers } = replicas;
  let end = moment.endOffset;
  if (followers.size === 0) return end;
  const maximal = maximalSet(replicas);
  for (const [id, progress] of followers) {
    if (!maximal.includes(id) && !isAboutToJoin(id, progress, moment)) continue;
    end = Math.min(end, progress.endOffset);
  }
  return end;
}

/**
 * Whether a follower was caught up a moment ago. One that was so longer ago has much to fetch, is
 * throttled or has died, and producers must not wait for it.
 */
function isAboutToJoin(id: NodeId, progress: Progress, moment: Moment): boolean {
  const { endOffset, caughtUpMs, brokerEpoch } = progress;
  const behindMsMax = Math.min(moment.lagMsMax, ABOUT_TO_JOIN_MS_MAX);
  return endOffset >= 0 && moment.nowMs - caughtUpMs <= behindMsMax &&
    moment.isEligible(id, brokerEpoch);
}

const ABOUT_TO_JOIN_MS_MAX = 2000;

/** Whether the high watermark waits for a follower. */
export function isWaitedFor(id: NodeId, state: Replicas, moment: Moment): boolean {
  const progress = state.followers.get(id);
  if (progress === undefined) return false;
  return maximalSet(state).includes(id) || isAboutToJoin(id, progress, moment);
}

/** Whether a follower has everything committed and all records of earlier epochs. */
export function mayJoin(id: NodeId, progress: Progress, moment: Moment): boolean {
  return progress.endOffset >= moment.highWatermark &&
    progress.endOffset >= moment.epochStartOffset &&
    moment.isEligible(id, progress.brokerEpoch);
}

/**
 * Returns the replicas that should be in sync. Returns `isr` itself if they are the same.
 *
 * Below `inSyncMin` the high watermark stops, so a lagging follower would rejoin with its next
 * fetch, and writes would be rejected in between. Those that are furthest ahead stay instead, as
 * long as they advance.
 */
export function wantedSet(state: Replicas, moment: Moment, inSyncMin = 1): readonly NodeId[] {
  const { self, replicas, isr, followers } = state;
  const { nowMs, lagMsMax, endOffset: leaderEndOffset } = moment;
  const keepsUp = (id: NodeId): boolean => {
    const progress = followers.get(id);
    if (id === self || progress === undefined) return id === self;
    if (!isr.includes(id)) return mayJoin(id, progress, moment);
    return !isLagging(progress, { nowMs, lagMsMax, leaderEndOffset });
  };
  const kept = replicas.filter(keepsUp);
  const staying = [...followers]
    .filter(([id, { advancedMs }]) => !kept.includes(id) && nowMs - advancedMs <= lagMsMax / 2)
    .filter(([id, progress]) => isr.includes(id) && mayJoin(id, progress, moment))
    .sort(([, a], [, b]) => b.endOffset - a.endOffset)
    .slice(0, Math.max(0, inSyncMin - kept.length));
  const wanted = replicas.filter((id) => kept.includes(id) || staying.some(([one]) => one === id));
  const isSame = wanted.length === isr.length && wanted.every((id) => isr.includes(id));
  return isSame ? isr : wanted;
}
