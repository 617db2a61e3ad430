// Counts the records of topics that exceed a retention limit, and those that retention deletes.
// The counts are differences of offsets, so they include transaction markers and compacted records.

import { keyOf, type TopicPartition } from "@odradek/base";
import { BrokerRefused, type Cluster, type DescribedReplica, OFFSET_TIMES } from "@odradek/client";
import { logDirsOf } from "@odradek/client/admin/log_dirs";
import { askLeaderForOffsets } from "@odradek/client/consumer/offsets";
import { DescribeLogDirs } from "@odradek/protocol/messages/describe_log_dirs";
import { readAccess } from "../snapshot/access.ts";
import { ifAvailable } from "./reads.ts";

/** Infinity stands for no limit. */
export interface ExpiryLimits {
  readonly ms: number;
  readonly bytes: number;
}

/** What the leaders' own retention rule yields. It deletes whole segments. */
export interface SegmentExpiry {
  /** The records that the next check deletes, if it runs a whole interval from now. */
  readonly deleted: number;
  readonly checkIntervalMs: number;
  /** The newest timestamp in the first segment to expire of those that exceed the limit; or -1. */
  readonly keptTimestamp: number;
}

export interface RecordCount {
  total: number;
  /** The records that exceed a limit. By size, this is an estimate. */
  expired: number;
  /** Undefined on Kafka, for a tiered topic, and without Describe on the cluster. */
  segments: SegmentExpiry | undefined;
  /** False if a partition could not be read. */
  isComplete: boolean;
  /** Whether `expired` ignores the size limit. Sizes need Describe on the cluster. */
  lacksSizes: boolean;
}

const NO_SEGMENTS: SegmentExpiry = { deleted: 0, checkIntervalMs: 0, keptTimestamp: -1 };

/** Kafka's default, for a leader that does not report its own. */
const CHECK_INTERVAL_MS = 300_000;

/** When the age of records is measured. `segments` is only known for the next retention check. */
export type CountTime = "now" | "next-check";

type LimitedPartition = TopicPartition & ExpiryLimits;

/** By topic. Topics that are hidden or do not exist are missing. */
export async function countRecords(
  cluster: Cluster,
  limits: ReadonlyMap<string, ExpiryLimits>,
  time: CountTime = "now",
): Promise<Map<string, RecordCount>> {
  const counts = new Map<string, RecordCount>();
  if (limits.size === 0) return counts;
  const all = (await cluster.admin.listTopics()).flatMap(({ name: topic, partitions }) => {
    const limit = limits.get(topic);
    if (limit === undefined) return [];
    const count: RecordCount = {
      total: 0,
      expired: 0,
      segments: NO_SEGMENTS,
      isComplete: true,
      lacksSizes: false,
    };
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
      leader === undefined
        ? []
        : await ifAvailable(cluster, countAt(cluster, some, { leader, time }));
    for (const [i, { count }] of some.entries()) {
      count.total += found?.[i]?.total ?? 0;
      count.expired += found?.[i]?.expired ?? 0;
      count.segments = sumOf(count.segments, found?.[i]?.segments);
      count.isComplete &&= found?.[i] !== undefined;
      count.lacksSizes ||= found?.[i]?.lacksSizes === true;
    }
  });
  await Promise.all(reads);
  return counts;
}

function sumOf(a?: SegmentExpiry, b?: SegmentExpiry): SegmentExpiry | undefined {
  if (a === undefined || b === undefined) return undefined;
  const timestamps = [a.keptTimestamp, b.keptTimestamp].filter((one) => one >= 0);
  return {
    deleted: a.deleted + b.deleted,
    checkIntervalMs: Math.max(a.checkIntervalMs, b.checkIntervalMs),
    keptTimestamp: timestamps.length === 0 ? -1 : Math.min(...timestamps),
  };
}

async function countAt(
  cluster: Cluster,
  partitions: readonly LimitedPartition[],
  { leader, time }: { readonly leader: number; readonly time: CountTime },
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
  const limited = partitions.filter(({ ms, bytes }) => Math.min(ms, bytes) < Infinity);
  const logs =
    time === "now" ? undefined : await ifAvailable(cluster, logsAt(cluster, leader, limited));
  const firstKept = await offsetsAt((one) => {
    const intervalMs = logs?.get(keyOf(one))?.preview?.checkIntervalMs ?? CHECK_INTERVAL_MS;
    const atMs = time === "now" ? nowMs : nowMs + intervalMs;
    return one.ms < atMs ? atMs - one.ms : OFFSET_TIMES.earliest;
  });
  return partitions.map((one, i) => {
    const [start, end, kept] = [starts[i], ends[i], firstKept[i]];
    if (start === undefined || end === undefined || kept === undefined) return undefined;
    const total = end - start;
    const { sizeBytes, preview } = logs?.get(keyOf(one)) ?? {};
    const size = total === 0 || one.bytes === Infinity ? 0 : sizeBytes;
    const byTime = kept < 0 ? total : Math.min(total, kept - start);
    const bySize = size ? Math.ceil(total * (1 - one.bytes / size)) : 0;
    const deleted = Math.max(0, Math.min(end, preview?.startOffset ?? 0) - start);
    const segments = preview && {
      deleted,
      checkIntervalMs: preview.checkIntervalMs,
      keptTimestamp: byTime > deleted ? preview.keptTimestamp : -1,
    };
    const expired = Math.max(deleted, byTime, bySize);
    return { total, expired, segments, lacksSizes: size === undefined };
  });
}

interface LeaderLog {
  readonly sizeBytes: number | undefined;
  readonly preview: (Omit<SegmentExpiry, "deleted"> & { readonly startOffset: number }) | undefined;
}

/** By `keyOf`. It checks the permission first, because brokers log every denial. */
async function logsAt(
  cluster: Cluster,
  node: number,
  partitions: readonly LimitedPartition[],
): Promise<Map<string, LeaderLog>> {
  const logs = new Map<string, LeaderLog>();
  if (partitions.length === 0 || !(await readAccess(cluster))("Describe")) return logs;
  const limit = (value = Infinity): bigint => (Number.isSafeInteger(value) ? BigInt(value) : -1n);
  const topics = Array.from(
    Map.groupBy(partitions, ({ topic }) => topic),
    ([topic, some]) => ({
      topic,
      partitions: some.map(({ partition }) => partition),
      retention: { ms: limit(some[0]?.ms), bytes: limit(some[0]?.bytes) },
    }),
  );
  const response = await cluster.persist(() =>
    cluster.ask({ node }, DescribeLogDirs, { topics, includeTiering: true }),
  );
  // Both lists have the order of the response.
  const replicas = logDirsOf(response).flatMap((one) => one.replicas);
  const fields = response.results.flatMap((one) => one.topics.flatMap((of) => of.partitions));
  for (const [i, replica] of replicas.entries()) {
    if (replica.isFuture) continue;
    const retention = fields[i]?.retention ?? undefined;
    const preview = retention && {
      startOffset: Number(retention.startOffset),
      keptTimestamp: Number(retention.keptTimestamp),
      checkIntervalMs: Number(response.retentionCheckMs),
    };
    logs.set(keyOf(replica), { sizeBytes: logBytes(replica), preview });
  }
  return logs;
}

/** The size that `retention.bytes` limits: both tiers, with their overlap counted once. */
function logBytes({ sizeBytes, tiering }: DescribedReplica): number | undefined {
  if (tiering === undefined) return sizeBytes;
  return tiering.isConfirmed ? tiering.remoteBytes + tiering.localOnlyBytes : undefined;
}
