// The series that kafka_exporter derives from a cluster's responses, computed by its rules. The
// JMX exporter has none of them.

import { keyOf } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { readLogOffsets } from "@odradek/operations/groups/log_offsets";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { OffsetFetch } from "@odradek/protocol/messages/offset_fetch";
import { type Snapshot, seriesKey } from "./series.ts";

/** `groupId`: a group without members, which broker 1 coordinates. */
export async function exporterSeries(cluster: Cluster, groupId: string): Promise<Snapshot> {
  const snapshot: Snapshot = {};
  const add = (name: string, labels: Record<string, unknown>, value?: number | boolean): void => {
    const key = seriesKey(`kafka_${name}`, labels);
    if (value !== undefined) snapshot[key] = (snapshot[key] ?? 0) + Number(value);
  };
  const link = await cluster.link({ node: 1 });
  const { brokers, topics } = await link.ask(Metadata, { topics: null });
  add("brokers", {}, brokers.length);
  for (const { nodeId: id } of brokers) add("broker_info", { id }, 1);
  const all = topics.flatMap(({ name, partitions }) =>
    partitions.map((one) => ({ ...one, topic: name ?? "", partition: one.partitionIndex })),
  );
  const led = all.filter(({ leaderId }) => leaderId >= 0);
  await cluster.refresh();
  const starts = await readLogOffsets(cluster.admin, led, "earliest");
  const ends = await readLogOffsets(cluster.admin, led, "latest");
  for (const { topic, partition, leaderId, replicaNodes, isrNodes } of all) {
    const at = { topic, partition };
    add("topic_partitions", { topic }, 1);
    if (leaderId >= 0) add("topic_partition_leader", at, leaderId);
    add("topic_partition_current_offset", at, ends.get(keyOf(at)));
    add("topic_partition_oldest_offset", at, starts.get(keyOf(at)));
    add("topic_partition_replicas", at, replicaNodes.length);
    add("topic_partition_in_sync_replica", at, isrNodes.length);
    add("topic_partition_leader_is_preferred", at, leaderId === replicaNodes[0]);
    add("topic_partition_under_replicated_partition", at, isrNodes.length < replicaNodes.length);
  }
  const committed = await link.ask(OffsetFetch, { groupId, topics: null }, { versionMax: 7 });
  add("consumergroup_members", { consumergroup: groupId }, 0);
  for (const { name: topic, partitions } of committed.topics) {
    for (const { partitionIndex: partition, committedOffset } of partitions) {
      const [offset, end] = [Number(committedOffset), ends.get(keyOf({ topic, partition }))];
      const lag = end === undefined ? undefined : end - offset;
      const labels = { consumergroup: groupId, topic };
      add("consumergroup_current_offset", { ...labels, partition }, offset);
      add("consumergroup_current_offset_sum", labels, offset);
      add("consumergroup_lag", { ...labels, partition }, lag);
      add("consumergroup_lag_sum", labels, lag ?? 0);
    }
  }
  return snapshot;
}
