// Derives a broker's inbound traffic from Kafka's APIs: the growth of end offsets and log sizes.

import { keyOf, sleep } from "@odradek/base";
import { BrokerRefused, type Cluster, type TopicView } from "@odradek/client";
import { throwIfRefused } from "@odradek/client/refused";
import { DescribeLogDirs } from "@odradek/protocol/messages/describe_log_dirs";
import { endOffsetsAt } from "../groups/log_offsets.ts";
import { PartitionLookup } from "../partition_lookup.ts";
import { accessAt } from "../snapshot/access.ts";
import { partitionsLedBy } from "../topic_metadata.ts";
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
  const led = partitionsLedBy(node, topics);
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
  const rateOf = (first: number | undefined, last: number | undefined): number | null => {
    // Retention and compaction shrink a log, which hides what was written to it.
    if (first === undefined || last === undefined || last < first) return null;
    return (1000 * (last - first)) / (after.atMs - before.atMs);
  };
  const partitions = led.flatMap((which): PartitionRates[] => {
    const key = keyOf(which);
    const recordsInRate = rateOf(before.ends.get(key), after.ends.get(key));
    if (!recordsInRate) return [];
    const bytesInRate = rateOf(before.sizes?.bytes.get(which), after.sizes?.bytes.get(which));
    return [{ ...which, recordsInRate, bytesInRate, bytesOutRate: null }];
  });
  const sizeBytes = after.sizes?.totalBytes ?? null;
  return { source: "offsets", partitions, clients: [], sizeBytes, connections: null };
}

interface ReplicaSizes {
  readonly bytes: PartitionLookup<number>;
  totalBytes: number;
}

/** Undefined without Describe on the cluster. */
async function sizesAt(cluster: Cluster, node: number): Promise<ReplicaSizes | undefined> {
  try {
    const response = await cluster.ask({ node }, DescribeLogDirs, { topics: null });
    if (response.results.length === 0) return undefined;
    throwIfRefused(response.errorCode);
    const sizes = { bytes: new PartitionLookup<number>(), totalBytes: 0 };
    for (const { name: topic, partitions } of response.results.flatMap(({ topics }) => topics)) {
      for (const { partitionIndex: partition, partitionSize, isFutureKey } of partitions) {
        if (isFutureKey) continue;
        sizes.bytes.set({ topic, partition }, Number(partitionSize));
        sizes.totalBytes += Number(partitionSize);
      }
    }
    return sizes;
  } catch (error) {
    if (error instanceof BrokerRefused) return undefined;
    throw error;
  }
}
