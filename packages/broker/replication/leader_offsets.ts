// Adopts the leader's high watermark and log start offset on a follower.
//
// A share coordinator prunes its log once newer snapshots replace the old ones. A follower must
// have those snapshots on its disk before it prunes. Otherwise a power loss could take them and
// keep the new start offset, which loses the state of share partitions of any age.

import type { PartitionLog } from "@odradek/log";
import { SHARE_STATE_TOPIC } from "../cluster/internal_topics/definitions.ts";
import type { LeaderOffsets, Replica } from "../replica/replica.ts";

/** The start offset that a log gets when its sync ends. */
const pendingStarts = new WeakMap<PartitionLog, number>();

/** The logs that have adopted a start offset which a crash would undo. */
const volatileStarts = new WeakSet<PartitionLog>();

/** Returns a promise if the next fetch has to wait, because it would confirm a DeleteRecords. */
export function adoptLeaderOffsets(
  partition: Replica,
  leaderEpoch: number,
  offsets: LeaderOffsets,
): Promise<void> | undefined {
  if (partition.topic === SHARE_STATE_TOPIC.name) {
    adoptShareStateOffsets(partition, leaderEpoch, offsets);
    return undefined;
  }
  partition.followLeader(leaderEpoch, offsets);
  const { logStartOffset, checkpointedStart } = partition.log;
  if (Math.min(logStartOffset, offsets.logStartOffset) <= checkpointedStart) return undefined;
  return checkpointStart(partition);
}

async function checkpointStart(partition: Replica): Promise<void> {
  const { log } = partition;
  volatileStarts.add(log);
  partition.beginRequest();
  await log.checkpointStart().finally(() => partition.endRequest());
  volatileStarts.delete(log);
}

/** Does not wait for the sync, which would delay the other partitions of the fetcher. */
function adoptShareStateOffsets(
  partition: Replica,
  leaderEpoch: number,
  offsets: LeaderOffsets,
): void {
  const { log } = partition;
  const { highWatermark, logStartOffset } = offsets;
  partition.followLeader(leaderEpoch, { highWatermark, logStartOffset: log.logStartOffset });
  // The snapshots were committed before the leader pruned, so they are below its high watermark.
  const isDue = logStartOffset > reportedStartOffset(log) && log.endOffset >= highWatermark;
  if (!isDue || !partition.isFollowerIn(leaderEpoch)) return;
  pendingStarts.set(log, logStartOffset);
  const prune = (): void => {
    if (pendingStarts.get(log) === logStartOffset) pendingStarts.delete(log);
    partition.followLeader(leaderEpoch, { highWatermark, logStartOffset });
  };
  // The log keeps the failure of a sync, and its next append throws it.
  log.flush().then(prune, () => undefined);
}

/** The start offset in fetch requests. With an outdated one, the leader would never wait. */
export function reportedStartOffset(log: PartitionLog): number {
  if (volatileStarts.has(log)) return log.checkpointedStart;
  return Math.max(log.logStartOffset, pendingStarts.get(log) ?? 0);
}
