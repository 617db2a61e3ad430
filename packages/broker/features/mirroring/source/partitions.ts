// Reads partitions of a source as a read_uncommitted consumer, which gets the bytes of the log up
// to the high watermark. Each request names the leader epoch, so none succeeds across an election.

import { keyOf, safeInteger, type TopicPartition, type Uuid, ZERO_UUID } from "@odradek/base";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { ListOffsets } from "@odradek/protocol/messages/list_offsets";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { OffsetForLeaderEpoch } from "@odradek/protocol/messages/offset_for_leader_epoch";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import type { RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { PartitionBatcher } from "./batcher.ts";
import { checked, type SourceConnection } from "./connection.ts";
import type { SourceMetadata } from "./source_cluster.ts";

export interface SourcePartition extends TopicPartition {
  /** Zero if the source has no topic ids. */
  readonly topicId: Uuid;
  readonly leaderId: number;
  readonly leaderEpoch: number;
}

export interface SourcePosition {
  readonly source: SourcePartition;
  readonly offset: number;
  /** It overrides `partitionMaxBytes`. */
  readonly maxBytes?: number;
}

export type SourceFetchResult = Response<typeof Fetch>["responses"][number]["partitions"][number];

export interface SourceFetch {
  /** In the order of the positions. A throttled response has none. */
  readonly partitions: readonly (SourceFetchResult | undefined)[];
  /** A fetch by name silently continues in a recreated topic. */
  readonly isByName: boolean;
  readonly isThrottled: boolean;
}

export interface SourceFetchLimits {
  readonly maxBytes: number;
  readonly partitionMaxBytes?: number;
  readonly maxWaitMs: number;
}

type SourceTopicRef = Pick<SourcePartition, "topic" | "topicId">;

interface FetchFormat {
  readonly version: number;
  readonly isByName: boolean;
  readonly key: (topic: SourceTopicRef, partition: number) => string;
  /** By `key`. */
  readonly resultsOf: (response: Response<typeof Fetch>) => Map<string, SourceFetchResult>;
}

/** `value` is a timestamp or a leader epoch. */
interface Lookup {
  readonly source: SourcePartition;
  readonly value: number;
}

interface FoundOffset {
  readonly errorCode: number;
  readonly offset: bigint;
}

export const LATEST = -1n;
export const EARLIEST = -2n;
const CONSUMER = -1;
const LAST_VERSION_BY_NAME = 12;
const SAMPLE_LIMITS = { maxBytes: 8 * 1024 * 1024, maxWaitMs: 500 };

/** Throws Refusal if the partition is unknown or has no leader. */
export function findPartition(
  metadata: SourceMetadata["topics"][number] | undefined,
  { topic, partition }: TopicPartition,
): SourcePartition {
  const { topicId, partitions } = checked(Metadata, metadata);
  const found =
    partitions[partition]?.partitionIndex === partition
      ? partitions[partition]
      : partitions.find(({ partitionIndex }) => partitionIndex === partition);
  if (found === undefined || found.leaderId < 0) {
    throw new Refusal("LEADER_NOT_AVAILABLE", "The partition has no leader at the source");
  }
  return { topic, partition, topicId, leaderId: found.leaderId, leaderEpoch: found.leaderEpoch };
}

export function byTopic<Item extends { readonly source: SourcePartition }, Part>(
  items: readonly Item[],
  partOf: (item: Item) => Part,
): (SourceTopicRef & { readonly partitions: Part[] })[] {
  return [...Map.groupBy(items, ({ source }) => source.topic)].map(([topic, some]) => ({
    topic,
    topicId: some[0]?.source.topicId ?? ZERO_UUID,
    partitions: some.map(partOf),
  }));
}

export function fetchFormat(
  connection: SourceConnection,
  positions: readonly SourcePosition[],
): FetchFormat {
  const hasIds = positions.every(({ source }) => source.topicId !== ZERO_UUID);
  const version = Math.min(connection.versionOf(Fetch), hasIds ? Infinity : LAST_VERSION_BY_NAME);
  const isByName = version <= LAST_VERSION_BY_NAME;
  const key: FetchFormat["key"] = (of, index) => `${isByName ? of.topic : of.topicId} ${index}`;
  const resultsOf: FetchFormat["resultsOf"] = ({ responses }) =>
    new Map(
      responses.flatMap((of) => of.partitions.map((one) => [key(of, one.partitionIndex), one])),
    );
  return { version, isByName, key, resultsOf };
}

export function fetchRequest(
  positions: readonly SourcePosition[],
  { maxBytes, partitionMaxBytes = maxBytes, maxWaitMs }: SourceFetchLimits,
): RequestDraft<typeof Fetch> {
  const topics = byTopic(positions, (one) => ({
    partition: one.source.partition,
    currentLeaderEpoch: one.source.leaderEpoch,
    fetchOffset: BigInt(one.offset),
    partitionMaxBytes: one.maxBytes ?? partitionMaxBytes,
  }));
  return { topics, maxBytes, maxWaitMs, minBytes: 1, forgottenTopicsData: [] };
}

/** Fetches without a session. */
export async function fetchFrom(
  connection: SourceConnection,
  positions: readonly SourcePosition[],
  limits: SourceFetchLimits,
): Promise<SourceFetch> {
  const { version, isByName, key, resultsOf } = fetchFormat(connection, positions);
  const response = await connection.send(Fetch, fetchRequest(positions, limits), version);
  const found = resultsOf(response);
  const partitions = positions.map(({ source }) => found.get(key(source, source.partition)));
  return { partitions, isByName, isThrottled: response.throttleTimeMs > 0 };
}

/** Returns at least one batch if there is any. Throws Refusal. */
export async function fetchOne(
  connection: SourceConnection,
  position: SourcePosition,
  maxBytes: number,
): Promise<SourceFetchResult> {
  for (;;) {
    const fetched = await fetchFrom(connection, [position], { maxBytes, maxWaitMs: 500 });
    const [partition] = fetched.partitions;
    if (!fetched.isThrottled || partition?.records?.length) return checked(Fetch, partition);
  }
}

/** Makes the concurrent calls on each connection share their requests. */
function batched<Query extends { readonly source: SourcePartition }, Result>(
  send: (
    connection: SourceConnection,
    queries: readonly Query[],
  ) => Promise<readonly (Result | undefined)[]>,
): (connection: SourceConnection, query: Query) => Promise<Result | undefined> {
  const batchers = new WeakMap<SourceConnection, PartitionBatcher<Query, Result>>();
  return (connection, query) => {
    const create = () => new PartitionBatcher<Query, Result>((all) => send(connection, all));
    return batchers.getOrInsertComputed(connection, create).get(query);
  };
}

const sendFetch = batched<SourcePosition, SourceFetchResult>(
  async (connection, positions) =>
    (await fetchFrom(connection, positions, SAMPLE_LIMITS)).partitions,
);

const sendListOffsets = batched<Lookup, FoundOffset>(async (connection, lookups) => {
  const topics = byTopic(lookups, ({ source, value }) => ({
    partitionIndex: source.partition,
    currentLeaderEpoch: source.leaderEpoch,
    timestamp: BigInt(value),
  })).map(({ topic: name, partitions }) => ({ name, partitions }));
  const response = await connection.send(ListOffsets, { replicaId: CONSUMER, topics });
  const found = new Map<string, FoundOffset>();
  for (const { name: topic, partitions } of response.topics) {
    for (const one of partitions) found.set(keyOf({ topic, partition: one.partitionIndex }), one);
  }
  return lookups.map(({ source }) => found.get(keyOf(source)));
});

const sendEpochs = batched<Lookup, FoundOffset>(async (connection, lookups) => {
  const topics = byTopic(lookups, ({ source, value }) => ({
    partition: source.partition,
    currentLeaderEpoch: source.leaderEpoch,
    leaderEpoch: value,
  })).map(({ topic, partitions }) => ({ topic, partitions }));
  const response = await connection.send(OffsetForLeaderEpoch, { replicaId: CONSUMER, topics });
  const found = new Map<string, FoundOffset>();
  for (const { topic, partitions } of response.topics) {
    for (const { partition, errorCode, endOffset: offset } of partitions) {
      found.set(keyOf({ topic, partition }), { errorCode, offset });
    }
  }
  return lookups.map(({ source }) => found.get(keyOf(source)));
});

/** The batches in about `maxBytes`, and at least one if the source returns any. Throws Refusal. */
export async function fetchBatches(
  connection: SourceConnection,
  position: Required<SourcePosition>,
): Promise<Batch[]> {
  const batchesIn = (one?: SourceFetchResult): Batch[] =>
    one?.records ? [...readBatches(one.records)] : [];
  const shared = await sendFetch(connection, position);
  const batches = batchesIn(shared && checked(Fetch, shared));
  // Only the first batch of a response may exceed the limits.
  return batches.length > 0 ? batches : batchesIn(await fetchOne(connection, position, 1));
}

export async function listOffset(
  connection: SourceConnection,
  source: SourcePartition,
  timestamp: typeof LATEST | typeof EARLIEST,
): Promise<number> {
  const found = await sendListOffsets(connection, { source, value: Number(timestamp) });
  const offset = safeInteger(checked(ListOffsets, found).offset);
  if (offset < 0) throw new Refusal("OFFSET_NOT_AVAILABLE", "The source returned no offset");
  return offset;
}

/** The offset of the first record with at least this timestamp, or else the high watermark. */
export async function offsetAtTime(
  connection: SourceConnection,
  source: SourcePartition,
  timeMs: number,
): Promise<number> {
  // In the other order, a record that is written between the two requests would be skipped.
  const endOffset = await listOffset(connection, source, LATEST);
  const { offset } = checked(
    ListOffsets,
    await sendListOffsets(connection, { source, value: timeMs }),
  );
  return offset < 0 ? endOffset : safeInteger(offset);
}

/** -1 if the source does not know the epoch. */
export async function endOfEpoch(
  connection: SourceConnection,
  source: SourcePartition,
  leaderEpoch: number,
): Promise<number> {
  const found = await sendEpochs(connection, { source, value: leaderEpoch });
  return safeInteger(checked(OffsetForLeaderEpoch, found).offset);
}
