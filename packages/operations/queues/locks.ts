// Reads from the partitions' leaders how many records the members of a share group hold.

import { keyOf, safeInteger, type TopicPartition } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { DescribeShareGroupOffsets } from "@odradek/protocol/messages/describe_share_group_offsets";
import { ifResponding } from "../snapshot/responding.ts";

export interface LeaderLocks {
  readonly acquired: number;
  /** Undefined: the leader has no state in memory. */
  readonly firstWaitingOffset: number | undefined;
  /** Unlike the end offset minus the lag, it does not vary with the records that arrive. */
  readonly finished: number | undefined;
}

/** By `keyOf`. It omits the partitions whose leader is unreachable, Kafka or an older release. */
export async function readLocks(
  cluster: Cluster,
  groupId: string,
  partitions: readonly TopicPartition[],
): Promise<Map<string, LeaderLocks>> {
  const leaderOf = ({ topic, partition }: TopicPartition) =>
    cluster.view.topics.get(topic)?.partitions[partition]?.leader;
  const locks = new Map<string, LeaderLocks>();
  const reads = Array.from(Map.groupBy(partitions, leaderOf), async ([node, led]) => {
    if (node === undefined) return;
    const topics = Array.from(
      Map.groupBy(led, ({ topic }) => topic),
      ([topicName, some]) => ({ topicName, partitions: some.map(({ partition }) => partition) }),
    );
    const request = { groups: [{ groupId, topics }], includeLocks: true };
    const asking = cluster.ask({ node }, DescribeShareGroupOffsets, request);
    const described = (await ifResponding(cluster, asking))?.groups[0]?.topics ?? [];
    for (const { topicName: topic, partitions: rows } of described) {
      for (const row of rows) {
        const { partitionIndex: partition, acquiredRecords, firstWaitingOffset } = row;
        if (acquiredRecords < 0) continue;
        locks.set(keyOf({ topic, partition }), {
          acquired: acquiredRecords,
          firstWaitingOffset: firstWaitingOffset < 0n ? undefined : safeInteger(firstWaitingOffset),
          finished: row.finishedOffsets < 0n ? undefined : safeInteger(row.finishedOffsets),
        });
      }
    }
  });
  await Promise.all(reads);
  return locks;
}
