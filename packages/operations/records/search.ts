// Finds records by time and key, or the last ones of a topic. It joins no group, commits nothing,
// and reads only what the partitions contain when it starts.

import { keyOf, type TopicPartition, unlessAborted } from "@odradek/base";
import {
  type Cluster,
  type ConsumerRecord,
  type IsolationLevel,
  OFFSET_TIMES,
  unwrap,
} from "@odradek/client";
import { FETCH_DEFAULTS } from "@odradek/client/consumer/consumer";
import { Fetcher } from "@odradek/client/consumer/fetcher";
import { readUpTo } from "@odradek/client/consumer/positions/read_to_end";
import { lookUpOffsets } from "../groups/log_offsets.ts";

export interface RecordFilter {
  /** Epoch ms, inclusive. */
  readonly sinceMs?: number | undefined;
  /** Epoch ms, exclusive. A partition is read up to its first record at or after this time. */
  readonly untilMs?: number | undefined;
  readonly key?: Uint8Array | undefined;
}

export interface RecordSearch extends RecordFilter {
  readonly partitions: readonly TopicPartition[];
  /** The lowest offset to read. Default: the start of each partition. */
  readonly fromOffset?: number | undefined;
  readonly isolationLevel: IsolationLevel;
  /** Makes the search throw its reason. */
  readonly signal: AbortSignal;
  /** Called for each record that is read, whether it matches or not. */
  readonly onRead?: () => void;
}

/** The offsets from `start` up to, but not including, `end`. */
interface Range extends TopicPartition {
  readonly start: number;
  readonly end: number;
}

export function matches(record: ConsumerRecord, { sinceMs, untilMs, key }: RecordFilter): boolean {
  const { timestamp } = record;
  if (timestamp < (sinceMs ?? -Infinity) || timestamp >= (untilMs ?? Infinity)) return false;
  return key === undefined || (record.key !== null && Buffer.compare(record.key, key) === 0);
}

/** All matching records, in order within each partition. */
export async function* searchRecords(
  cluster: Cluster,
  search: RecordSearch,
): AsyncGenerator<ConsumerRecord> {
  yield* readRanges(cluster, await rangesOf(cluster, search), search);
}

/** The `count` matching records with the latest timestamps among the partitions' last ones. */
export async function lastRecords(
  cluster: Cluster,
  search: RecordSearch,
  count: number,
): Promise<ConsumerRecord[]> {
  const found = new Map<string, ConsumerRecord[]>();
  let unread = await rangesOf(cluster, search);
  // Compaction, transactions and the filter leave gaps, so it reads backwards in growing steps.
  for (let step = count; unread.length > 0 && count > 0; step *= 4) {
    const ranges = unread.map((one) => ({ ...one, start: Math.max(one.start, one.end - step) }));
    const earlier = new Map(ranges.map((one) => [keyOf(one), [] as ConsumerRecord[]]));
    for await (const record of readRanges(cluster, ranges, search)) {
      const records = earlier.get(keyOf(record)) ?? [];
      if (records.push(detached(record)) >= 2 * count) records.splice(0, count);
    }
    for (const [key, records] of earlier) {
      found.set(key, [...records, ...(found.get(key) ?? [])].slice(-count));
    }
    unread = unread
      .map((one) => ({ ...one, end: one.end - step }))
      .filter((one) => one.end > one.start && (found.get(keyOf(one))?.length ?? 0) < count);
  }
  return merged(found.values()).slice(-count);
}

/** A copy that does not keep the whole fetch response in memory. */
function detached(record: ConsumerRecord): ConsumerRecord {
  const { topic, partition, offset, timestamp, timestampType, leaderEpoch } = record;
  const copy = (bytes: Uint8Array | null) => bytes && new Uint8Array(bytes);
  const headers = record.headers.map((one) => ({ ...one, value: copy(one.value) }));
  const contents = { key: copy(record.key), value: copy(record.value), headers };
  return { topic, partition, offset, timestamp, timestampType, leaderEpoch, ...contents };
}

/** Sorts by timestamp, but never changes the order within a partition. */
function merged(partitions: Iterable<readonly ConsumerRecord[]>): ConsumerRecord[] {
  return [...partitions]
    .flatMap((records) => {
      let latest = -Infinity;
      return records.map((record) => {
        latest = Math.max(latest, record.timestamp);
        return { record, latest };
      });
    })
    .sort((a, b) => a.latest - b.latest)
    .map(({ record }) => record);
}

/** The ranges that are not empty. */
async function rangesOf(cluster: Cluster, search: RecordSearch): Promise<Range[]> {
  const { partitions, sinceMs, untilMs, fromOffset = 0, isolationLevel, signal } = search;
  const offsetsAt = async (timestamp: number): Promise<number[]> => {
    const queries = partitions.map((one) => ({ ...one, timestamp }));
    const found = await unlessAborted(lookUpOffsets(cluster, queries, { isolationLevel }), signal);
    // The offset is -1 if all records are older.
    return queries.map((one) => unwrap(found.get(one)).offset).map((n) => (n < 0 ? Infinity : n));
  };
  const ends = await offsetsAt(OFFSET_TIMES.latest);
  const starts = await offsetsAt(sinceMs ?? OFFSET_TIMES.earliest);
  const limits = untilMs === undefined ? ends : await offsetsAt(untilMs);
  return partitions
    .map(({ topic, partition }, i) => ({
      topic,
      partition,
      start: Math.max(starts[i] ?? 0, fromOffset),
      end: Math.min(ends[i] ?? 0, limits[i] ?? 0),
    }))
    .filter(({ start, end }) => start < end);
}

async function* readRanges(
  cluster: Cluster,
  ranges: readonly Range[],
  search: RecordSearch,
): AsyncGenerator<ConsumerRecord> {
  const { isolationLevel, signal, onRead } = search;
  const fetcher = new Fetcher(cluster, { ...FETCH_DEFAULTS, isolationLevel });
  try {
    for (const range of ranges) fetcher.assign(range, range.start);
    const ends = ranges.map(({ topic, partition, end }) => ({ topic, partition, offset: end }));
    const endOf = new Map(ranges.map((one) => [keyOf(one), one.end]));
    for await (const records of readUpTo(fetcher, ends, signal)) {
      const end = endOf.get(keyOf(records)) ?? 0;
      for (const record of records) {
        if (record.offset >= end) break;
        onRead?.();
        if (matches(record, search)) yield record;
      }
    }
  } finally {
    fetcher.close();
  }
}
