// Writes and truncates a follower's log, each after all earlier writes.

import { assert } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import type { Replica } from "../replica.ts";

/**
 * Writes to a follower's log after all earlier writes. Skips `work` if the leader of that epoch
 * does not lead any more by then. Returns undefined if there is nothing to wait for.
 */
export function asFollower(
  replica: Replica,
  leaderEpoch: number,
  work: (log: PartitionLog) => Promise<void> | undefined,
): Promise<void> | undefined {
  const { log } = replica;
  const workNow = (): Promise<void> | undefined =>
    replica.isFollowerIn(leaderEpoch) ? work(log) : undefined;
  if (replica.isWriteWaiting) return replica.activity.writes.take(async () => await workNow());
  const working = workNow();
  return working && replica.activity.writes.hold(working);
}

/**
 * Removes the records from an offset on, which the leader does not have. Does nothing if the
 * leader of the given epoch no longer leads. Fault if the disk fails.
 */
export function truncateTo(replica: Replica, offset: number, leaderEpoch?: number): Promise<void> {
  return truncate(replica, { offset, leaderEpoch, cut: () => replica.log.truncateTo(offset) });
}

/** Like `truncateTo`, for a replica that does not lead yet. Does nothing in a later epoch. */
export function truncateElected(replica: Replica, offset: number): Promise<void> {
  const { leaderEpoch } = replica;
  const cut = async (): Promise<void> => {
    if (replica.role === "elected" && replica.leaderEpoch === leaderEpoch)
      await replica.log.truncateTo(offset);
  };
  return truncate(replica, { offset, leaderEpoch: undefined, cut });
}

/** Empties a follower's log, because the leader's log starts only after its end. */
export function truncateFully(
  replica: Replica,
  offset: number,
  leaderEpoch?: number,
): Promise<void> {
  return truncate(replica, { offset, leaderEpoch, cut: () => replica.log.truncateFully(offset) });
}

/** Like `truncateFully`, with a function that replaces the whole log. */
export function replaceLog(
  replica: Replica,
  replace: () => Promise<void>,
  leaderEpoch?: number,
): Promise<void> {
  return truncate(replica, { offset: 0, leaderEpoch, cut: replace });
}

interface LogCut {
  /** Records from this offset on are removed. */
  readonly offset: number;
  /** The epoch of the leader whose log differs. Undefined: the current leader. */
  readonly leaderEpoch: number | undefined;
  /** Truncates the log. */
  readonly cut: () => Promise<void>;
}

/** Truncates a follower's log, unless another epoch has begun before its turn comes. */
async function truncate(replica: Replica, wanted: LogCut): Promise<void> {
  const { offset, leaderEpoch, cut } = wanted;
  const isToBe = (): boolean => leaderEpoch === undefined || replica.isFollowerIn(leaderEpoch);
  if (!isToBe()) return;
  assert(!replica.isLeader, "A leader's log is never truncated", { topic: replica.topic, offset });
  const cutIfFollower = async (): Promise<void> => {
    // This replica may have become the leader while it waited for writes and tasks.
    if (replica.isLeader || !isToBe()) return;
    replica.beforeTruncation(offset);
    await cut().finally(() => replica.afterTruncation());
  };
  const { log } = replica;
  try {
    await replica.activity.writes.take(() =>
      offset === log.endOffset
        ? cutIfFollower()
        : log.tasks.interrupt("the log is being truncated", cutIfFollower),
    );
  } finally {
    replica.tryToLead();
  }
  replica.wakeAll();
}
