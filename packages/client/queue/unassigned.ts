// Chooses the partitions that a worker fetches in addition to its assignment. Pure.
//
// The coordinator gives a partition to one member unless members outnumber partitions. A burst of
// jobs in one partition would then occupy one worker, and a crashed worker's partitions would wait
// for its session timeout. Leaders lock records for any member, on Kafka as well.

import type { TopicView } from "../cluster/view.ts";
import { partitionOfKey } from "../producer/partitioner.ts";
import { shareKey } from "./locks.ts";
import type { ShareAssignment } from "./membership.ts";

/** Each fetch takes time in proportion to the partitions of its session. */
const UNASSIGNED_MAX = 128;

export interface UnassignedPartition {
  readonly topic: TopicView;
  readonly partition: number;
}

export function unassignedPartitions(
  topics: readonly TopicView[],
  assigned: ShareAssignment["partitions"],
  memberId: string,
): UnassignedPartition[] {
  const own = new Set(
    assigned.flatMap((one) => one.partitions.map((p) => shareKey(one.topicId, p))),
  );
  // A new group has no share state to fetch from before its first assignment.
  if (own.size === 0) return [];
  const others = topics.flatMap((topic) =>
    topic.partitions
      .filter(({ partition }) => !own.has(shareKey(topic.topicId, partition)))
      .map(({ partition }) => ({ topic, partition })),
  );
  if (others.length <= UNASSIGNED_MAX) return others;
  const first = partitionOfKey(new TextEncoder().encode(memberId), others.length);
  return [...others.slice(first), ...others.slice(0, first)].slice(0, UNASSIGNED_MAX);
}
