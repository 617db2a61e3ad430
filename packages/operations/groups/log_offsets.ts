// Reads the start and end offsets of partitions.

import { keyOf, type TopicPartition } from "@odradek/base";
import {
  type Admin,
  BrokerRefused,
  type Cluster,
  type FoundOffset,
  OFFSET_TIMES,
  type OffsetQuery,
  type Outcome,
  type TopicView,
} from "@odradek/client";
import { settle } from "@odradek/client/admin/outcome";
import {
  askLeaderForOffsets,
  askOffsets,
  type OffsetOptions,
} from "@odradek/client/consumer/offsets";
import { COMMANDS, quoted } from "../commands.ts";
import { ifResponding } from "../snapshot/responding.ts";
import { counted, placeName } from "../texts.ts";
import type { LogRange } from "./lag.ts";

type LogPosition = "earliest" | "earliest-local" | "latest";

/** Like `Admin.listOffsets`, but a partition without a leader fails at once. */
export async function lookUpOffsets<Q extends OffsetQuery>(
  cluster: Cluster,
  queries: readonly Q[],
  options: OffsetOptions = {},
): Promise<Map<Q, Outcome<FoundOffset>>> {
  const lookUp = (items: readonly Q[]) =>
    settle(cluster, {
      items,
      ask: (some) => askOffsets(cluster, some, options),
      passes: (refusal) => refusal.isRetriable && !isOffline(refusal),
    });
  const found = await lookUp(queries);
  const leaderless = queries.filter((query) => isOffline(found.get(query)));
  if (leaderless.length === 0) return found;
  // The cached metadata may predate an election.
  cluster.invalidate();
  for (const [query, outcome] of await lookUp(leaderless)) {
    found.set(query, isOffline(outcome) ? offlineError([query]) : outcome);
  }
  return found;
}

export function isOffline(outcome: unknown): boolean {
  return outcome instanceof BrokerRefused && outcome.error === "LEADER_NOT_AVAILABLE";
}

export function offlineError(partitions: readonly TopicPartition[]): BrokerRefused {
  const problem = `No leader for ${counted("partition", partitions.map(placeName))}`;
  return new BrokerRefused("LEADER_NOT_AVAILABLE", `${problem}: see ${quoted(COMMANDS.health())}`);
}

/** By `keyOf`, without the partitions that are offline or rejected. */
export function readLogRanges(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
): Promise<Map<string, LogRange>> {
  return rangesFrom(async (at) =>
    offsetsIn(await lookUpOffsets(cluster, queriesFor(partitions, at))),
  );
}

/** By `keyOf`. Waits for leaders until the client's timeout, and omits rejected partitions. */
export async function readLogOffsets(
  admin: Admin,
  partitions: readonly TopicPartition[],
  at: LogPosition,
): Promise<Map<string, number>> {
  return offsetsIn(await admin.listOffsets(queriesFor(partitions, at)));
}

interface Sampling {
  readonly topics: Iterable<TopicView>;
  readonly skippedNodes?: readonly number[];
}

/** High watermarks by `keyOf`, without retries: one leader that is down must not block a view. */
export function sampleEndOffsets(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  sampling: Sampling,
): Promise<Map<string, number>> {
  return sample(cluster, { partitions, ...sampling }, endOffsetsAt);
}

/** Like `sampleEndOffsets`, with the log start offsets. */
export function sampleLogRanges(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  sampling: Sampling,
): Promise<Map<string, LogRange>> {
  return sample(cluster, { partitions, ...sampling }, logRangesAt);
}

async function sample<T>(
  cluster: Cluster,
  { partitions, topics, skippedNodes = [] }: Sampling & { partitions: readonly TopicPartition[] },
  read: (cluster: Cluster, leader: number, led: TopicPartition[]) => Promise<Map<string, T>>,
): Promise<Map<string, T>> {
  const byName = new Map(Array.from(topics, (one) => [one.name, one.partitions]));
  const byLeader = Map.groupBy(
    new Map(partitions.map((one) => [keyOf(one), one])).values(),
    ({ topic, partition }) => byName.get(topic)?.[partition]?.leader,
  );
  const reads = Array.from(byLeader, ([leader, some]) =>
    leader === undefined || skippedNodes.includes(leader)
      ? undefined
      : ifResponding(cluster, read(cluster, leader, some)),
  );
  return new Map((await Promise.all(reads)).flatMap((found) => [...(found ?? [])]));
}

/** High watermarks by `keyOf`, without the partitions that the broker rejects. */
export function endOffsetsAt(
  cluster: Cluster,
  leader: number,
  partitions: readonly TopicPartition[],
): Promise<Map<string, number>> {
  return offsetsAt(cluster, leader, queriesFor(partitions, "latest"));
}

/** By `keyOf`, without the partitions that the broker rejects. */
export function logRangesAt(
  cluster: Cluster,
  leader: number,
  partitions: readonly TopicPartition[],
): Promise<Map<string, LogRange>> {
  return rangesFrom((at) => offsetsAt(cluster, leader, queriesFor(partitions, at)));
}

async function offsetsAt(
  cluster: Cluster,
  leader: number,
  queries: readonly OffsetQuery[],
): Promise<Map<string, number>> {
  if (queries.length === 0) return new Map();
  const found = await askLeaderForOffsets(cluster, queries, { leader });
  for (const one of found.values()) if (one instanceof BrokerRefused) cluster.noteFailure(one);
  return offsetsIn(found);
}

/** A request can name a partition only once, so a range takes two. */
async function rangesFrom(
  read: (at: LogPosition) => Promise<ReadonlyMap<string, number>>,
): Promise<Map<string, LogRange>> {
  const [starts, ends] = await Promise.all([read("earliest"), read("latest")]);
  return new Map(Array.from(ends, ([key, end]) => [key, { start: starts.get(key) ?? 0, end }]));
}

export function queriesFor(partitions: readonly TopicPartition[], at: LogPosition): OffsetQuery[] {
  const timestamp = OFFSET_TIMES[at];
  return partitions.map(({ topic, partition }) => ({ topic, partition, timestamp }));
}

/** By `keyOf`, without the rejected partitions. */
export function offsetsIn(
  found: ReadonlyMap<OffsetQuery, Outcome<FoundOffset>>,
): Map<string, number> {
  const offsets = new Map<string, number>();
  for (const [query, outcome] of found) {
    if (!(outcome instanceof BrokerRefused)) offsets.set(keyOf(query), outcome.offset);
  }
  return offsets;
}
