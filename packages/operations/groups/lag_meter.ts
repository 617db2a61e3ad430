// The lag of all groups in records and in seconds, with its trend. Uses only Kafka's APIs.

import type { Cluster } from "@odradek/client";
import { ifResponding } from "../snapshot/responding.ts";
import type { Unknown } from "../snapshot/unknown.ts";
import { type CommittedGroup, groupsAt } from "./committed.ts";
import { fetchRecordTimes } from "./fetch_times.ts";
import { kindOf, withUncommitted } from "./kinds.ts";
import { lagAt, type PartitionLag, withRecordAges } from "./lag.ts";
import { unlistedGroups } from "./listing.ts";
import { sampleLogRanges } from "./log_offsets.ts";
import { type Position, RecordTimeCache } from "./record_times.ts";
import { type LagTrend, LagTrends } from "./trends.ts";

export interface GroupRow extends Omit<CommittedGroup, "progress">, LagTrend {
  readonly topics: readonly string[];
  /** Records behind the end. A partition in which only transaction markers follow counts as 0. */
  readonly lag: number | null;
  /** The sum of the offsets that are committed beyond the ends of logs. */
  readonly offsetsBeyondEnd: number;
  /** The age of the oldest record that the group has not committed. */
  readonly lagSeconds: number | null;
  /** False if some partitions are unreadable or have records but no offset: lags may be higher. */
  readonly isComplete: boolean;
}

/** The record bytes that one reading fetches, for their timestamps. */
const FETCHED_BYTES_MAX = 32 * 1024 * 1024;
/** Brokers log each denial, so the offsets of a denied group are requested only this often. */
const DENIED_RETRY_MS = 10 * 60_000;

export class GroupLagMeter {
  readonly #cluster: Cluster;
  readonly #times = new RecordTimeCache();
  readonly #trends = new LagTrends();
  readonly #denied = new Set<string>();
  #deniedUntilMs = 0;
  #silentCoordinators: readonly number[] = [];

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** The groups that the last reading could not list. */
  get unknown(): Unknown[] {
    return unlistedGroups(this.#silentCoordinators);
  }

  /** Rates need an earlier call. The groups of a coordinator that is down are missing. */
  async read(): Promise<GroupRow[]> {
    const cluster = this.#cluster;
    const nodes = await cluster.persist(() => cluster.nodes());
    if (cluster.clock.monotonic() >= this.#deniedUntilMs) {
      this.#denied.clear();
      this.#deniedUntilMs = cluster.clock.monotonic() + DENIED_RETRY_MS;
    }
    const byNode = await Promise.all(
      nodes.map(({ id }) => ifResponding(cluster, groupsAt(cluster, id, this.#denied))),
    );
    this.#silentCoordinators = nodes.filter((_, i) => !byNode[i]).map(({ id }) => id);
    // While a coordinator hands over, two brokers can list a group.
    const listed = byNode.flatMap((some) => some ?? []);
    const groups = [...new Map(listed.map((one) => [one.groupId, one])).values()];
    const atMs = cluster.clock.monotonic();
    for (const { topic } of groups.flatMap(({ progress = [] }) => progress)) cluster.use(topic);
    await cluster.persist(() => cluster.refresh());
    // A share group has no start offset in a partition until its first fetch.
    const positions = groups.map(({ progress = [], ...group }) =>
      kindOf(group) === "share"
        ? progress.filter(({ offset, error }) => offset !== null || error !== undefined)
        : withUncommitted(progress, cluster.view.topics),
    );
    const all = positions.flat();
    const ranges = await sampleLogRanges(cluster, all, { topics: cluster.view.topics.values() });
    const read = (some: readonly Position[]) => fetchRecordTimes(cluster, some, FETCHED_BYTES_MAX);
    const lags = await withRecordAges(
      positions.map((some) => some.map((one) => lagAt(one, ranges))),
      (some) => this.#times.lookUp(some, read),
      cluster.clock,
    );
    this.#trends.keep(groups.map(({ groupId }) => groupId));
    return groups.map((group, i) => this.#rowOf(group, lags[i] ?? [], atMs));
  }

  #rowOf({ progress, ...group }: CommittedGroup, all: PartitionLag[], atMs: number): GroupRow {
    const known = all.filter((one) => one.lag !== null && one.nextOffset !== null);
    const lag = known.reduce((sum, one) => sum + (one.lag ?? 0), 0);
    const position = known.reduce((sum, one) => sum + (one.nextOffset ?? 0), 0);
    const ages = known.filter((one) => lag === 0 || one.lag).flatMap(({ lagMs }) => lagMs ?? []);
    const trend = this.#trends.add(group.groupId, {
      atMs,
      partitions: known.length,
      position,
      lag,
    });
    return {
      ...group,
      topics: [...new Set(all.map(({ topic }) => topic))].sort(),
      lag: known.length > 0 ? lag : null,
      offsetsBeyondEnd: known.reduce((sum, one) => sum - Math.min(0, one.offsetLag ?? 0), 0),
      lagSeconds: ages.length > 0 ? ages.reduce((a, b) => Math.max(a, b)) / 1000 : null,
      isComplete:
        progress !== undefined && all.every((one) => one.lagMs !== null || one.endOffset === 0),
      ...trend,
      // Without members, a lag falls by a reset or by retention, which predicts nothing.
      catchUpSeconds: group.state === "Empty" ? null : trend.catchUpSeconds,
    };
  }
}
