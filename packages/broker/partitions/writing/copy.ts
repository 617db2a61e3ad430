// Writes and truncates a follower's log, each after all earlier writes. `partition.ts` calls this
// for `replication/fetched.ts`.

import { assert } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import type { PartitionCore } from "../core.ts";

/** As `Partition.asFollower`. */
export function asFollower(
  core: PartitionCore,
  leaderEpoch: number,
  work: (log: PartitionLog) => Promise<void> | undefined,
): Promise<void> | undefined {
  const { log } = core;
  const flushed = (): Promise<void> | undefined => core.flushed(log.endOffset);
  const workNow = (): Promise<void> | undefined =>
    core.isFollowerIn(leaderEpoch) ? work(log) : undefined;
  if (core.isWriteWaiting)
    return core.activity.writes.take(async () => await workNow()).then(flushed);
  const working = workNow();
  return working === undefined ? flushed() : core.activity.writes.hold(working).then(flushed);
}

export interface LogCut {
  /** Records from this offset on are removed. */
  readonly offset: number;
  /** The epoch of the leader whose log differs. Undefined: the current leader. */
  readonly leaderEpoch: number | undefined;
  /** Cuts the log. */
  readonly cut: () => Promise<void>;
}

/** Truncates a follower's log, unless another epoch has begun before its turn comes. */
export async function truncate(core: PartitionCore, wanted: LogCut): Promise<void> {
  const { offset, leaderEpoch, cut } = wanted;
  const isToBe = (): boolean => leaderEpoch === undefined || core.isFollowerIn(leaderEpoch);
  if (!isToBe()) return;
  assert(!core.isLeader, "A leader's log is never truncated", { topic: core.topic, offset });
  const cutIfFollower = async (): Promise<void> => {
    // This replica may have become the leader while it waited for writes and tasks.
    if (core.isLeader || !isToBe()) return;
    core.beforeCut(offset);
    await cut();
    core.afterCut();
  };
  const { log } = core;
  await core.activity.writes.take(() =>
    offset === log.endOffset
      ? cutIfFollower()
      : log.tasks.interrupt("the log is being truncated", cutIfFollower),
  );
  core.wakeAll();
}
