// The lag of all groups in records and in seconds, with its trend. Uses only Kafka's APIs.

import { keyOf } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { ifResponding } from "../snapshot/read.ts";
import { type CommittedGroup, groupsAt } from "./committed.ts";
import { endOffsetsAt } from "./end_offsets.ts";
import { fetchRecordTimes } from "./fetch_times.ts";
import {
  ageOf,
  type Position,
  positionKey,
  RecordTimeCache,
  type RecordTimes,
} from "./record_times.ts";
import { type LagTrend, LagTrends } from "./trends.ts";

export interface GroupRow extends Omit<CommittedGroup, "progress">, LagTrend {
  readonly topics: readonly string[];
  /** Records behind the end. A partition in which only transaction markers follow counts as 0. */
  readonly lag: number | null;
  /** The age of the oldest record that the group has not committed. */
  readonly lagSeconds: number | null;
  /** False if some partitions could not be read, so that both lags may be higher. */
  readonly isComplete: boolean;
}

interface PartitionLag extends Position {
  readonly lag: number;
}

/** The record bytes that one reading fetches, for their timestamps. */
const FETCHED_BYTES_MAX = 32 * 1024 * 1024;

export class GroupLagMeter {
  readonly #cluster: Cluster;
  readonly #times = new RecordTimeCache();
  readonly #trends = new LagTrends();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Rates need an earlier call. The groups of a coordinator that is down are missing. */
  async read(): Promise<GroupRow[]> {
    const cluster = this.#cluster;
    const nodes = await cluster.persist(() => cluster.nodes());
    const byNode = await Promise.all(
      nodes.map(({ id }) => ifResponding(cluster, groupsAt(cluster, id))),
    );
    // While a coordinator hands over, two brokers can list a group.
    const listed = byNode.flatMap((some) => some ?? []);
    const groups = [...new Map(listed.map((one) => [one.groupId, one])).values()];
    const atMs = cluster.clock.monotonic();
    const ends = await this.#endOffsets(groups);
    const lags = groups.map((group) => partitionLags(group, ends));
    const times = await this.#times.lookUp(byPriority(lags), (positions) =>
      fetchRecordTimes(cluster, positions, FETCHED_BYTES_MAX),
    );
    this.#trends.keep(groups.map(({ groupId }) => groupId));
    const nowMs = cluster.clock.now();
    return groups.map(({ progress, ...group }, i) => {
      const known = lags[i] ?? [];
      const { lag, lagSeconds, areAllRead } = totalLag(known, times, nowMs);
      const isKnown = known.length > 0;
      const position = known.reduce((sum, { offset }) => sum + offset, 0);
      return {
        ...group,
        topics: [...new Set(progress?.map(({ topic }) => topic))].sort(),
        lag: isKnown ? lag : null,
        lagSeconds: isKnown ? lagSeconds : null,
        isComplete: areAllRead && known.length === progress?.length,
        ...this.#trends.add(group.groupId, { atMs, partitions: known.length, position, lag }),
      };
    });
  }

  async #endOffsets(groups: readonly CommittedGroup[]): Promise<Map<string, number>> {
    const cluster = this.#cluster;
    const all = groups.flatMap(({ progress = [] }) => progress);
    for (const { topic } of all) cluster.use(topic);
    await cluster.persist(() => cluster.refresh());
    const byLeader = Map.groupBy(
      new Map(all.map((one) => [keyOf(one), one])).values(),
      ({ topic, partition }) => cluster.view.topics.get(topic)?.partitions[partition]?.leader,
    );
    const found = await Promise.all(
      Array.from(byLeader, ([leader, some]) =>
        leader === undefined
          ? undefined
          : ifResponding(cluster, endOffsetsAt(cluster, leader, some)),
      ),
    );
    return new Map(found.flatMap((ends) => [...(ends ?? [])]));
  }
}

/** The partitions whose end is known. A share group counts as if it had finished in order. */
function partitionLags(
  { progress = [] }: CommittedGroup,
  ends: ReadonlyMap<string, number>,
): PartitionLag[] {
  return progress.flatMap(({ topic, partition, ...one }) => {
    const end = ends.get(keyOf({ topic, partition }));
    if (end === undefined) return [];
    const offset = "offset" in one ? one.offset : end - one.lag;
    return [{ topic, partition, offset, lag: Math.max(0, end - offset) }];
  });
}

/** Each group's worst partition first, then each one's second worst: the reads are limited. */
function byPriority(groups: readonly (readonly PartitionLag[])[]): Position[] {
  return groups
    .flatMap((all) =>
      all
        .filter(({ lag }) => lag > 0)
        .sort((a, b) => b.lag - a.lag)
        .map((position, rank) => ({ position, rank })),
    )
    .sort((a, b) => a.rank - b.rank)
    .map(({ position }) => position);
}

function totalLag(partitions: readonly PartitionLag[], times: RecordTimes, nowMs: number) {
  const lagging = partitions.filter((one) => one.lag > 0 && times.get(positionKey(one)) !== null);
  const ages = lagging.flatMap((one) => ageOf(times.get(positionKey(one)), nowMs) ?? []);
  const isUnknown = lagging.length > 0 && ages.length === 0;
  return {
    lag: lagging.reduce((sum, { lag }) => sum + lag, 0),
    lagSeconds: isUnknown ? null : ages.reduce((most, age) => Math.max(most, age), 0) / 1000,
    areAllRead: ages.length === lagging.length,
  };
}
