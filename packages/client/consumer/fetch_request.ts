// Makes a Fetch request, without a session, for partitions of one leader, and reads its answer.

import { safeInteger, type TopicPartition, type Uuid, ZERO_UUID } from "@odradek/base";
import { Fetch } from "@odradek/protocol/messages/fetch";
import type { RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { findIn } from "../cluster/answered.ts";
import type { ClusterView } from "../cluster/view.ts";
import type { SessionStep } from "./sessions/reading_session.ts";
import type { IsolationLevel } from "./record.ts";

/** The first version that names topics by id. */
const FIRST_BY_ID = 13;

export interface FetchSettings {
  /** How long a broker waits for `minBytes` (`fetch.max.wait.ms`). Default: 500 ms. */
  readonly maxWaitMs: number;
  /** Minimum size of a fetch response (`fetch.min.bytes`). Default: 1. */
  readonly minBytes: number;
  /** Maximum size of a fetch response; a larger first batch is still returned. Default: 50 MiB. */
  readonly maxBytes: number;
  /** Like `maxBytes`, but per partition (`max.partition.fetch.bytes`). Default: 1 MiB. */
  readonly partitionBytesMax: number;
  /** "read_uncommitted" also returns open and aborted transactions. Default: "read_committed". */
  readonly isolationLevel: IsolationLevel;
  /**
   * The consumer's rack (`client.rack`), for follower fetching if the brokers allow it (KIP-392).
   */
  readonly rack?: string | undefined;
}

export interface FetcherOptions extends FetchSettings {
  /**
   * Where to resume if the offset is out of range, like Kafka's `auto.offset.reset`. "fail" throws
   * BrokerRefused. With "latest", a position below the log start still resumes at the log start.
   * Default: "earliest".
   */
  readonly reset: "earliest" | "latest" | "fail";
}

export const FETCH_NAMES = {
  maxWaitMs: true,
  minBytes: true,
  maxBytes: true,
  partitionBytesMax: true,
  isolationLevel: true,
  rack: true,
  reset: true,
} as const;

/** The names that kafkajs and the Java client use for the fetch options. */
export const FOREIGN_FETCH_NAMES = {
  autoOffsetReset: "reset",
  maxWaitTimeInMs: "maxWaitMs",
  fetchMaxWaitMs: "maxWaitMs",
  fetchMinBytes: "minBytes",
  fetchMaxBytes: "maxBytes",
  maxBytesPerPartition: "partitionBytesMax",
  maxPartitionFetchBytes: "partitionBytesMax",
  readUncommitted: "isolationLevel",
  rackId: "rack",
  clientRack: "rack",
};

/** Callbacks with which the caller controls or observes fetching. */
export interface FetcherHooks {
  /** Overrides `reset` per topic. */
  readonly resetOf?: (topic: string) => FetcherOptions["reset"];
  /** The id under which a topic was assigned. A topic of that name with another id is not read. */
  readonly topicIdOf?: (topic: string) => Uuid | undefined;
  /** Overrides `partitionBytesMax` for the next fetch of a partition. */
  readonly bytesMaxOf?: (which: TopicPartition) => number | undefined;
  /** Whether `endOf` stays current for partitions that are not fetched. */
  readonly refreshesEnds?: boolean;
  /** Called when a fetch from this node starts. Returns a callback for its completion. */
  readonly fetching?: (node: number) => () => void;
}

export interface FetchPosition extends TopicPartition {
  readonly offset: number;
  /** Default: `partitionBytesMax`. */
  readonly bytesMax?: number | undefined;
}

export function fetchDraft(
  positions: readonly FetchPosition[],
  view: ClusterView,
  settings: FetchSettings,
): RequestDraft<typeof Fetch> {
  const { maxWaitMs, minBytes, maxBytes, partitionBytesMax, isolationLevel, rack = "" } = settings;
  const topics = [...Map.groupBy(positions, ({ topic }) => topic)].map(([topic, some]) => ({
    topic,
    topicId: view.topics.get(topic)?.topicId ?? ZERO_UUID,
    partitions: some.map(({ partition, offset, bytesMax = partitionBytesMax }) => ({
      partition,
      currentLeaderEpoch: view.topics.get(topic)?.partitions[partition]?.leaderEpoch ?? -1,
      fetchOffset: BigInt(offset),
      partitionMaxBytes: bytesMax,
    })),
  }));
  return {
    maxWaitMs,
    minBytes,
    maxBytes,
    isolationLevel: isolationLevel === "read_committed" ? 1 : 0,
    topics,
    rackId: rack,
  };
}

/** The next request of a session. */
export function sessionDraft(
  { sessionId, sessionEpoch, changed, forgotten }: SessionStep<FetchPosition>,
  view: ClusterView,
  settings: FetchSettings,
): RequestDraft<typeof Fetch> {
  const forgottenTopicsData = [...Map.groupBy(forgotten, ({ topic }) => topic)].map(
    ([topic, some]) => ({
      topic,
      topicId: some[0]?.topicId ?? ZERO_UUID,
      partitions: some.map(({ partition }) => partition),
    }),
  );
  return { ...fetchDraft(changed, view, settings), sessionId, sessionEpoch, forgottenTopicsData };
}

/** The highest version in which all topics can be named. */
export function fetchVersionMax(positions: readonly FetchPosition[], view: ClusterView): number {
  const haveIds = positions.every(({ topic }) =>
    (view.topics.get(topic)?.topicId ?? ZERO_UUID) !== ZERO_UUID
  );
  return haveIds ? Fetch.versions[1] : FIRST_BY_ID - 1;
}

export type FetchedPartition = Response<typeof Fetch>["responses"][number]["partitions"][number];

/** Finds a partition in an answer. `view`: the cluster's when the request was made. */
export function fetchedIn(
  { responses }: Response<typeof Fetch>,
  view: ClusterView,
): (which: TopicPartition) => FetchedPartition | undefined {
  const topics = responses.map(({ topic: name, topicId, partitions: parts }) => ({
    name,
    topicId,
    parts,
  }));
  const find = findIn(topics, ({ partitionIndex }) => partitionIndex);
  return (which) => find(which, view.topics.get(which.topic)?.topicId);
}

/** The offset behind the last record that may be read. */
export function readableEndIn(
  { highWatermark, lastStableOffset: stable }: FetchedPartition,
  isolationLevel: IsolationLevel,
): number {
  // Brokers before Kafka 0.11 have no transactions.
  const isBounded = isolationLevel === "read_committed" && stable >= 0n;
  return safeInteger(isBounded ? stable : highWatermark);
}

/** One partition of an answer. */
export function fetchedOf(
  answer: Response<typeof Fetch>,
  which: TopicPartition,
  view: ClusterView,
): FetchedPartition | undefined {
  return fetchedIn(answer, view)(which);
}
