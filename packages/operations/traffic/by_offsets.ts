// Derives a broker's inbound traffic from Kafka's APIs: the growth of end offsets and log sizes.

import { keyOf, sleep, type TopicPartition } from "@odradek/base";
import { BrokerRefused, type Cluster, type TopicView } from "@odradek/client";
import { logDirsOf } from "@odradek/client/admin/log_dirs";
import { DescribeLogDirs } from "@odradek/protocol/messages/describe_log_dirs";
import { endOffsetsAt } from "../groups/log_offsets.ts";
import { accessAt } from "../snapshot/access.ts";
import type { BrokerReading, PartitionRates } from "./rates.ts";

export interface ByOffsetsOptions {
  readonly node: number;
  readonly topics: readonly TopicView[];
  readonly windowMs: number;
  readonly signal: AbortSignal | undefined;
}

/** Throws Fault "network" if the broker is unreachable. */
export async function measureByOffsets(
  cluster: Cluster,
  { node, topics, windowMs, signal }: ByOffsetsOptions,
): Promise<BrokerReading> {
  const led = topics.flatMap(({ name: topic, partitions }) =>
    partitions
      .filter(({ leader }) => leader === node)
      .map(({ partition }) => ({ topic, partition })),
  );
  const may = await accessAt(await cluster.link({ node }));
  const read = async () => {
    const [ends, sizes] = await Promise.all([
      endOffsetsAt(cluster, node, led),
      may("Describe") ? sizesAt(cluster, node) : undefined,
    ]);
    return { ends, sizes, atMs: cluster.clock.monotonic() };
  };
  const before = await read();
  await sleep(cluster.clock, windowMs, signal);
  const after = await read();
  const rateOf = (name: "ends" | "sizes", which: TopicPartition): number | null => {
    const [first, last] = [before, after].map((one) => one[name]?.get(keyOf(which)));
    // Retention and compaction shrink a log, which hides what was written to it.
    if (first === undefined || last === undefined || last < first) return null;
    return (1000 * (last - first)) / (after.atMs - before.atMs);
  };
  const partitions = led.flatMap((which): PartitionRates[] => {
    const recordsInRate = rateOf("ends", which);
    if (!recordsInRate) return [];
    return [{ ...which, recordsInRate, bytesInRate: rateOf("sizes", which), bytesOutRate: null }];
  });
  const sizeBytes = after.sizes?.values().reduce((sum, bytes) => sum + bytes, 0) ?? null;
  return { source: "offsets", partitions, clients: [], sizeBytes, connections: null };
}

/** The sizes of a broker's replicas by `keyOf`; undefined without Describe on the cluster. */
async function sizesAt(cluster: Cluster, node: number): Promise<Map<string, number> | undefined> {
  try {
    const response = await cluster.ask({ node }, DescribeLogDirs, { topics: null });
    if (response.results.length === 0) return undefined;
    const replicas = logDirsOf(response).flatMap((dir) => dir.replicas);
    return new Map(
      replicas.filter((one) => !one.isFuture).map((one) => [keyOf(one), one.sizeBytes]),
    );
  } catch (error) {
    if (error instanceof BrokerRefused) return undefined;
    throw error;
  }
}
