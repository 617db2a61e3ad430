// Reads partitions of a source as a read_uncommitted consumer, which gets the bytes of the log up
// to the high watermark. Each request names the leader epoch, so none succeeds across an election.

import { safeInteger, type TopicPartition, type Uuid, ZERO_UUID } from "@odradek/base";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { ListOffsets } from "@odradek/protocol/messages/list_offsets";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { OffsetForLeaderEpoch } from "@odradek/protocol/messages/offset_for_leader_epoch";
import { Refusal } from "@odradek/protocol/refusal";
import type { Response } from "@odradek/protocol/schema/mod";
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
}

export type SourceFetchResult = Response<typeof Fetch>["responses"][number]["partitions"][number];

export interface SourceFetch {
  /** In the order of the positions. A throttled response has none. */
  readonly partitions: readonly (SourceFetchResult | undefined)[];
  /** A fetch by name silently continues in a recreated topic. */
  readonly isByName: boolean;
  readonly isThrottled: boolean;
}

interface SourceFetchLimits {
  readonly maxBytes: number;
  readonly partitionMaxBytes?: number;
  readonly maxWaitMs: number;
}

export const LATEST = -1n;
export const EARLIEST = -2n;
const CONSUMER = -1;
const LAST_VERSION_BY_NAME = 12;

/** Throws Refusal if the partition is unknown or has no leader. */
export function findPartition(
  metadata: SourceMetadata["topics"][number] | undefined,
  { topic, partition }: TopicPartition,
): SourcePartition {
  const { topicId, partitions } = checked(Metadata, metadata);
  const found = partitions.find(({ partitionIndex }) => partitionIndex === partition);
  if (found === undefined || found.leaderId < 0) {
    throw new Refusal("LEADER_NOT_AVAILABLE", "The partition has no leader at the source");
  }
  return { topic, partition, topicId, leaderId: found.leaderId, leaderEpoch: found.leaderEpoch };
}

export async function fetchFrom(
  connection: SourceConnection,
  positions: readonly SourcePosition[],
  { maxBytes, partitionMaxBytes = maxBytes, maxWaitMs }: SourceFetchLimits,
): Promise<SourceFetch> {
  const hasIds = positions.every(({ source }) => source.topicId !== ZERO_UUID);
  const version = Math.min(connection.versionOf(Fetch), hasIds ? Infinity : LAST_VERSION_BY_NAME);
  const isByName = version <= LAST_VERSION_BY_NAME;
  const byTopic = Map.groupBy(positions, ({ source }) => source.topic);
  const topics = [...byTopic].map(([topic, some]) => ({
    topic,
    topicId: some[0]?.source.topicId ?? ZERO_UUID,
    partitions: some.map(({ source, offset }) => ({
      partition: source.partition,
      currentLeaderEpoch: source.leaderEpoch,
      fetchOffset: BigInt(offset),
      partitionMaxBytes,
    })),
  }));
  const request = { topics, maxBytes, maxWaitMs, minBytes: 1, forgottenTopicsData: [] };
  const { responses, throttleTimeMs } = await connection.send(Fetch, request, version);
  const key = (of: Pick<SourcePartition, "topic" | "topicId">, partition: number): string =>
    `${isByName ? of.topic : of.topicId} ${partition}`;
  const found = new Map(
    responses.flatMap((of) => of.partitions.map((one) => [key(of, one.partitionIndex), one])),
  );
  const partitions = positions.map(({ source }) => found.get(key(source, source.partition)));
  return { partitions, isByName, isThrottled: throttleTimeMs > 0 };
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

export async function listOffset(
  connection: SourceConnection,
  { topic: name, partition: partitionIndex, leaderEpoch: currentLeaderEpoch }: SourcePartition,
  timestamp: typeof LATEST | typeof EARLIEST,
): Promise<number> {
  const topics = [{ name, partitions: [{ partitionIndex, currentLeaderEpoch, timestamp }] }];
  const response = await connection.send(ListOffsets, { replicaId: CONSUMER, topics });
  const offset = safeInteger(checked(ListOffsets, response.topics[0]?.partitions[0]).offset);
  if (offset < 0) throw new Refusal("OFFSET_NOT_AVAILABLE", "The source returned no offset");
  return offset;
}

/** -1 if the source does not know the epoch. */
export async function endOfEpoch(
  connection: SourceConnection,
  { topic, partition, leaderEpoch: currentLeaderEpoch }: SourcePartition,
  leaderEpoch: number,
): Promise<number> {
  const topics = [{ topic, partitions: [{ partition, currentLeaderEpoch, leaderEpoch }] }];
  const response = await connection.send(OffsetForLeaderEpoch, { replicaId: CONSUMER, topics });
  return safeInteger(checked(OffsetForLeaderEpoch, response.topics[0]?.partitions[0]).endOffset);
}
