// The position in one partition that is fetched, and whether it can be asked for now.

import { keyOf, type TopicPartition, type Uuid } from "@odradek/base";
import type { ClusterView, PartitionView } from "../cluster/view.ts";
import type { Chunk } from "./chunk.ts";
import type { FetchSettings } from "./fetch_request.ts";
import { NearReplica } from "./near_replica.ts";
import type { StartOffset } from "./record.ts";

export interface PartitionCursor extends TopicPartition {
  /** The partition's key, as returned by `keyOf`. */
  readonly key: string;
  /** Of the topic that was fetched last; undefined: none was. */
  topicId: Uuid | undefined;
  /** If set, a topic with another id is not fetched. */
  assignedTopicId: Uuid | undefined;
  /** The cluster that `topicId` belongs to. */
  clusterId: ClusterView["clusterId"] | undefined;
  /** Offset of the next fetch, or a name whose offset is not known yet. */
  position: StartOffset;
  /** A rejected offset, until the log start shows on which side of the log it lies. */
  outOfRange: number | undefined;
  /** Offset of the first fetch; undefined: not known yet. */
  start: number | undefined;
  /** Leader epoch of the record before the position; -1: unknown. */
  leaderEpoch: number;
  /** Epoch of the last leader that is known to have that record; -1: unknown. */
  checkedEpoch: number;
  /** A fetch is in flight, or its records are not taken yet. */
  isBusy: boolean;
  /** The reader wants no chunk of it for now. */
  isHeld: boolean;
  /** The chunk that is ready while it is held or paused. */
  kept: Chunk | undefined;
  /** Behind the last record that may be read, as the leader has told; undefined: not known yet. */
  end: number | undefined;
  /** Monotonic ms before which it is not asked for again. */
  retryAtMs: number;
  failures: number;
  /** How often it was fetched, also where there was nothing new. */
  fetchCount: number;
  /** The program knows that it fails. */
  isTold: boolean;
  readonly near: NearReplica;
}

export function newFetched(
  { topic, partition }: TopicPartition,
  position: StartOffset,
  leaderEpoch: number,
): PartitionCursor {
  return {
    topic,
    partition,
    key: keyOf({ topic, partition }),
    topicId: undefined,
    assignedTopicId: undefined,
    clusterId: undefined,
    position,
    outOfRange: undefined,
    start: typeof position === "number" ? position : undefined,
    leaderEpoch,
    checkedEpoch: -1,
    isBusy: false,
    isHeld: false,
    kept: undefined,
    end: undefined,
    retryAtMs: 0,
    failures: 0,
    fetchCount: 0,
    isTold: false,
    near: new NearReplica(),
  };
}

/**
 * Whether the leader's epoch is older than that of the last record that was read (KIP-320). A
 * former leader that has not noticed the election may lack that record, and would refuse the next.
 */
export function isOld({ leaderEpoch }: PartitionView, one: PartitionCursor): boolean {
  return leaderEpoch >= 0 && leaderEpoch < one.leaderEpoch;
}

/** When the next partition that has failed is tried again; infinite: none has. */
export function nextRetryAtMs(some: Iterable<PartitionCursor>, now: number): number {
  let dueMs = Number.POSITIVE_INFINITY;
  for (const { retryAtMs } of some) if (retryAtMs > now && retryAtMs < dueMs) dueMs = retryAtMs;
  return dueMs;
}

export interface FetcherState {
  readonly nowMs: number;
  readonly hasReadyChunks: boolean;
  /** All partitions of the fetcher. */
  readonly all: Iterable<PartitionCursor>;
}

/** The settings of one fetch request for these partitions. */
export function settingsFor(
  some: readonly PartitionCursor[],
  settings: FetchSettings,
  { nowMs, hasReadyChunks, all }: FetcherState,
): FetchSettings {
  const rack = some.every(({ near }) => near.isWanted(nowMs)) ? settings.rack : undefined;
  // Partitions with a ready chunk are not in this request, and must not wait for its response.
  // Neither must partitions that are retried soon.
  const limitMs = hasReadyChunks ? 0 : Math.ceil(nextRetryAtMs(all, nowMs) - nowMs);
  return { ...settings, rack, maxWaitMs: Math.min(settings.maxWaitMs, limitMs) };
}
