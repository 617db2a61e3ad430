// The lag of a streams group in the partitions of its source and repartition topics.

import { keyOf, type TopicPartition } from "@odradek/base";
import {
  type Admin,
  BrokerRefused,
  type Cluster,
  type StreamsGroupDescription,
} from "@odradek/client";
import { lagAt } from "@odradek/operations/groups/lag";
import { readLogRanges } from "@odradek/operations/groups/log_offsets";
import { consumedTopics } from "@odradek/operations/groups/topics";

/** A null value is not committed, or was not returned by the partition's leader. */
export interface InputLag extends TopicPartition {
  readonly currentOffset: number | null;
  readonly leaderEpoch: number | null;
  readonly logEndOffset: number | null;
  /** Without a committed offset, all records of the partition count. */
  readonly lag: number | null;
}

/** Sorted by topic and partition. */
export async function lagsOf(
  cluster: Cluster,
  group: StreamsGroupDescription,
): Promise<InputLag[]> {
  const { admin } = cluster;
  const offsets = await admin.listGroupOffsets(group.groupId);
  const committed = new Map(offsets.map((one) => [keyOf(one), one]));
  const names = new Set([...consumedTopics(group), ...offsets.map(({ topic }) => topic)]);
  const partitions = await existingPartitions(admin, [...names].sort());
  const ranges = await readLogRanges(cluster, partitions);
  return partitions.map((one) => {
    const { offset = null, leaderEpoch = -1 } = committed.get(keyOf(one)) ?? {};
    const lag = lagAt({ ...one, offset: offset ?? 0 }, ranges);
    return {
      ...one,
      currentOffset: offset,
      leaderEpoch: leaderEpoch < 0 ? null : leaderEpoch,
      logEndOffset: lag.endOffset,
      lag: lag.offsetLag,
    };
  });
}

/** Skips missing topics, which a group in the state NotReady has. */
async function existingPartitions(admin: Admin, names: string[]): Promise<TopicPartition[]> {
  const described = await admin.describeTopics(names);
  return names.flatMap((topic) => {
    const outcome = described.get(topic);
    if (outcome instanceof BrokerRefused) {
      if (outcome.error === "UNKNOWN_TOPIC_OR_PARTITION") return [];
      throw outcome;
    }
    return outcome?.partitions.map(({ partition }) => ({ topic, partition })) ?? [];
  });
}
