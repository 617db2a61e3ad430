// Requests that the execution of moves repeats. Each names only the partitions in flight.

import type { TopicPartition } from "@odradek/base";
import { type Cluster, type DescribedLogDir, unwrap } from "@odradek/client";
import { logDirsOf } from "@odradek/client/admin/log_dirs";
import { DescribeLogDirs } from "@odradek/protocol/messages/describe_log_dirs";
import { ifResponding } from "../snapshot/responding.ts";
import { partitionName } from "../snapshot/snapshot.ts";
import { isDeleted } from "./throttles.ts";

const PARTITIONS_PER_REQUEST = 500;

export async function readLiveBrokers({ admin }: Cluster): Promise<Set<number>> {
  return new Set((await admin.describeCluster()).nodes.map(({ id }) => id));
}

/** The brokers among these that respond now. */
export async function readResponding(
  cluster: Cluster,
  ids: Iterable<number>,
): Promise<Set<number>> {
  const probe = async (id: number): Promise<number[]> =>
    (await ifResponding(cluster, readLogDirs(cluster, id, []))) ? [id] : [];
  return new Set((await Promise.all(Array.from(ids, probe))).flat());
}

/** The replicas by partition name. The partitions of deleted topics are missing. */
export async function readAssignments(
  { admin }: Cluster,
  partitions: readonly TopicPartition[],
): Promise<Map<string, readonly number[]>> {
  const assignments = new Map<string, readonly number[]>();
  const topics = [...new Set(partitions.map(({ topic }) => topic))];
  for (const [topic, outcome] of await admin.describeTopics(topics)) {
    for (const { partition, replicas } of isDeleted(outcome) ? [] : unwrap(outcome).partitions) {
      assignments.set(partitionName({ topic, partition }), replicas);
    }
  }
  return assignments;
}

/** The log directories of a broker with only these partitions. It does not retry. */
export async function readLogDirs(
  cluster: Cluster,
  node: number,
  partitions: readonly TopicPartition[],
): Promise<DescribedLogDir[]> {
  const topics = [...Map.groupBy(partitions, ({ topic }) => topic)].map(([topic, some]) => ({
    topic,
    partitions: some.map(({ partition }) => partition),
  }));
  return logDirsOf(await cluster.ask({ node }, DescribeLogDirs, { topics, includeTiering: true }));
}

/** A partition whose preferred leader is not available keeps its leader. */
export async function electPreferred(
  { admin }: Cluster,
  partitions: readonly TopicPartition[],
): Promise<void> {
  for (let at = 0; at < partitions.length; at += PARTITIONS_PER_REQUEST) {
    await admin.electLeaders("preferred", partitions.slice(at, at + PARTITIONS_PER_REQUEST));
  }
}
