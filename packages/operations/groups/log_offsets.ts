// Reads the start and end offsets of partitions.

import { keyOf, type TopicPartition } from "@odradek/base";
import {
  type Admin,
  BrokerRefused,
  type Cluster,
  OFFSET_TIMES,
  type TopicView,
} from "@odradek/client";
import { askLeaderForOffsets } from "@odradek/client/consumer/offsets";
import { ifResponding } from "../snapshot/responding.ts";

/** By `keyOf`. Retries until the client's timeout, and omits partitions that are still rejected. */
export async function readLogOffsets(
  admin: Admin,
  partitions: readonly TopicPartition[],
  at: "earliest" | "earliest-local" | "latest",
): Promise<Map<string, number>> {
  const timestamp = OFFSET_TIMES[at];
  const queries = partitions.map(({ topic, partition }) => ({ topic, partition, timestamp }));
  const offsets = new Map<string, number>();
  for (const [query, found] of await admin.listOffsets(queries)) {
    if (!(found instanceof BrokerRefused)) offsets.set(keyOf(query), found.offset);
  }
  return offsets;
}

/** High watermarks by `keyOf`, without retries: one leader that is down must not block a view. */
export async function sampleEndOffsets(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  { topics, skippedNodes = [] }: { topics: Iterable<TopicView>; skippedNodes?: readonly number[] },
): Promise<Map<string, number>> {
  const byName = new Map(Array.from(topics, (one) => [one.name, one.partitions]));
  const byLeader = Map.groupBy(
    new Map(partitions.map((one) => [keyOf(one), one])).values(),
    ({ topic, partition }) => byName.get(topic)?.[partition]?.leader,
  );
  const reads = Array.from(byLeader, ([leader, some]) =>
    leader === undefined || skippedNodes.includes(leader)
      ? undefined
      : ifResponding(cluster, endOffsetsAt(cluster, leader, some)),
  );
  return new Map((await Promise.all(reads)).flatMap((ends) => [...(ends ?? [])]));
}

/** High watermarks by `keyOf`, without the partitions that the broker rejects. */
export async function endOffsetsAt(
  cluster: Cluster,
  leader: number,
  partitions: readonly TopicPartition[],
): Promise<Map<string, number>> {
  const ends = new Map<string, number>();
  if (partitions.length === 0) return ends;
  const timestamp = OFFSET_TIMES.latest;
  const queries = partitions.map(({ topic, partition }) => ({ topic, partition, timestamp }));
  for (const [query, found] of await askLeaderForOffsets(cluster, queries, { leader })) {
    if (found instanceof BrokerRefused) cluster.noteFailure(found);
    else ends.set(keyOf(query), found.offset);
  }
  return ends;
}
