// Derives a broker's inbound traffic from Kafka's APIs: the growth of end offsets and log sizes.

import { keyOf, sleep, type TopicPartition } from "@odradek/base";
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
  /** Schedules each of the two samples. Resolves with undefined if the broker is too slow. */
  readonly sample: <T>(read: () => Promise<T>) => Promise<T | undefined>;
  readonly signal: AbortSignal | undefined;
}

/** Returns undefined if the broker is unreachable. */
export async function measureByOffsets(
  cluster: Cluster,
  { node, topics, windowMs, sample, signal }: ByOffsetsOptions,
): Promise<BrokerReading | undefined> {
  const led = partitionsLedBy(node, topics);
  const before = await sample(async () => {
    const may = await accessAt(await cluster.link({ node }));
    const ends = await endOffsetsAt(cluster, node, led);
    const atMs = cluster.clock.monotonic();
    return { ends, atMs, sizes: may("Describe") ? await sizesAt(cluster, node, null) : undefined };
  });
  if (before === undefined) return undefined;
  await sleep(cluster.clock, windowMs, signal);
  const after = await sample(async () => {
    const ends = await endOffsetsAt(cluster, node, led);
    const atMs = cluster.clock.monotonic();
    const grown = led.filter(
      (one) => (ends.get(keyOf(one)) ?? -1) > (before.ends.get(keyOf(one)) ?? Infinity),
    );
    const needsSizes = before.sizes !== undefined && grown.length > 0;
    const sizes = needsSizes ? await sizesAt(cluster, node, grown) : undefined;
    return { ends, grown, sizes, atMs };
  });
  if (after === undefined) return undefined;
  const sizesMs = (after.sizes?.atMs ?? 0) - (before.sizes?.atMs ?? 0);
  const partitions = after.grown.map((which): PartitionRates => {
    const key = keyOf(which);
    const recordsInRate = rateOf(
      before.ends.get(key),
      after.ends.get(key),
      after.atMs - before.atMs,
    );
    const bytesInRate = rateOf(
      before.sizes?.bytes.get(which),
      after.sizes?.bytes.get(which),
      sizesMs,
    );
    return { ...which, recordsInRate, bytesInRate, bytesOutRate: null };
  });
  const sizeBytes = before.sizes?.totalBytes ?? null;
  return { source: "offsets", partitions, clients: [], sizeBytes, connections: null };
}

function rateOf(first: number | undefined, last: number | undefined, ms: number): number | null {
  // Retention and compaction shrink a log, which hides what was written to it.
  if (first === undefined || last === undefined || last < first) return null;
  return (1000 * (last - first)) / ms;
}

interface ReplicaSizes {
  /** When they were requested, in monotonic ms. A long response arrives much later. */
  readonly atMs: number;
  readonly bytes: PartitionLookup<number>;
  totalBytes: number;
}

/** With `wanted` null, of all replicas. Returns undefined without Describe on the cluster. */
async function sizesAt(
  cluster: Cluster,
  node: number,
  wanted: readonly TopicPartition[] | null,
): Promise<ReplicaSizes | undefined> {
  const topics =
    wanted &&
    Array.from(
      Map.groupBy(wanted, ({ topic }) => topic),
      ([topic, some]) => ({
        topic,
        partitions: some.map(({ partition }) => partition),
      }),
    );
  const atMs = cluster.clock.monotonic();
  try {
    const response = await cluster.ask({ node }, DescribeLogDirs, { topics });
    if (response.results.length === 0) return undefined;
    throwIfRefused(response.errorCode);
    const sizes = { atMs, bytes: new PartitionLookup<number>(), totalBytes: 0 };
    for (const { name: topic, partitions } of response.results.flatMap((one) => one.topics)) {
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
