// Counts the records of topics that lie beyond a retention limit. The counts are differences of
// offsets, so they include transaction markers and records that compaction has removed.

import { keyOf, type TopicPartition } from "@odradek/base";
import { BrokerRefused, type Cluster, type DescribedReplica, OFFSET_TIMES } from "@odradek/client";
import { askLeaderForOffsets } from "@odradek/client/consumer/offsets";
import { ifAvailable } from "./reads.ts";

/** Infinity stands for no limit. */
export interface ExpiryLimits {
  readonly ms: number;
  readonly bytes: number;
}

export interface RecordCount {
  total: number;
  expired: number;
  /** False if a partition could not be read. */
  isComplete: boolean;
  /** Whether `expired` ignores the size limit. Sizes need Describe on the cluster. */
  lacksSizes: boolean;
}

type LimitedPartition = TopicPartition & ExpiryLimits;

/** By topic. Topics that are hidden or do not exist are missing. */
export async function countRecords(
  cluster: Cluster,
  limits: ReadonlyMap<string, ExpiryLimits>,
): Promise<Map<string, RecordCount>> {
  const counts = new Map<string, RecordCount>();
  if (limits.size === 0) return counts;
  const all = (await cluster.admin.listTopics()).flatMap(({ name: topic, partitions }) => {
    const limit = limits.get(topic);
    if (limit === undefined) return [];
    const count = { total: 0, expired: 0, isComplete: true, lacksSizes: false };
    counts.set(topic, count);
    return partitions.map(({ partition, leader }) => ({
      topic,
      partition,
      leader,
      count,
      ...limit,
    }));
  });
  const reads = [...Map.groupBy(all, (one) => one.leader)].map(async ([leader, some]) => {
    const found =
      leader === undefined ? [] : await ifAvailable(cluster, countAt(cluster, leader, some));
    for (const [i, { count }] of some.entries()) {
      count.total += found?.[i]?.total ?? 0;
      count.expired += found?.[i]?.expired ?? 0;
      count.isComplete &&= found?.[i] !== undefined;
      count.lacksSizes ||= found?.[i]?.lacksSizes === true;
    }
  });
  await Promise.all(reads);
  return counts;
}

async function countAt(
  cluster: Cluster,
  leader: number,
  partitions: readonly LimitedPartition[],
): Promise<(Omit<RecordCount, "isComplete"> | undefined)[]> {
  const offsetsAt = async (timeOf: (one: LimitedPartition) => number) => {
    const queries = partitions.map((one) => ({ ...one, timestamp: timeOf(one) }));
    const found = await askLeaderForOffsets(cluster, queries, { leader });
    const outcomes = queries.map((query) => found.get(query));
    return outcomes.map((one) => (one instanceof BrokerRefused ? undefined : one?.offset));
  };
  const nowMs = Math.floor(cluster.clock.now());
  const starts = await offsetsAt(() => OFFSET_TIMES.earliest);
  const ends = await offsetsAt(() => OFFSET_TIMES.latest);
  const firstKept = await offsetsAt(({ ms }) => (ms < nowMs ? nowMs - ms : OFFSET_TIMES.earliest));
  const needsSizes = partitions.some(({ bytes }) => bytes < Infinity);
  const sizes = needsSizes ? await sizesAt(cluster, leader) : undefined;
  return partitions.map((one, i) => {
    const [start, end, kept] = [starts[i], ends[i], firstKept[i]];
    if (start === undefined || end === undefined || kept === undefined) return undefined;
    const total = end - start;
    const size = total === 0 || one.bytes === Infinity ? 0 : sizes?.get(keyOf(one));
    const byTime = kept < 0 ? total : Math.min(total, kept - start);
    const bySize = size ? Math.ceil(total * (1 - one.bytes / size)) : 0;
    return { total, expired: Math.max(0, byTime, bySize), lacksSizes: size === undefined };
  });
}

async function sizesAt(cluster: Cluster, leader: number): Promise<Map<string, number | undefined>> {
  const directories = (await ifAvailable(cluster, cluster.admin.describeLogDirs(leader))) ?? [];
  const current = directories.flatMap(({ replicas }) => replicas).filter((one) => !one.isFuture);
  return new Map(current.map((one) => [keyOf(one), logBytes(one)]));
}

/** The size that `retention.bytes` limits: both tiers, with their overlap counted once. */
function logBytes({ sizeBytes, tiering }: DescribedReplica): number | undefined {
  if (tiering === undefined) return sizeBytes;
  return tiering.isConfirmed ? tiering.remoteBytes + tiering.localOnlyBytes : undefined;
}
