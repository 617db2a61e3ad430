// Cached readings that depend on a user's permissions on groups and records: groups, their lag, and
// the deep health checks. `reading_shares.ts` decides which sessions may share them.

import type { Cluster } from "@odradek/client";
import { collectFacts } from "@odradek/operations/diagnosis/live";
import { GroupLagMeter, type GroupRow } from "@odradek/operations/groups/lag_meter";
import { listReachableGroups, type ReachableGroups } from "@odradek/operations/groups/listing";
import type { Finding } from "@odradek/operations/health/finding";
import { findingsOf, rulesOf } from "@odradek/operations/health/rules";
import type { Unknown } from "@odradek/operations/snapshot/unknown";
import { CachedReading } from "./cached_reading.ts";
import { type ClusterReadings, STATE_MS, slowdownFor } from "./cluster_readings.ts";

export interface GroupWithTrend extends GroupRow {
  /** The lag in records at the last readings, the oldest first. */
  readonly trend: readonly (readonly [timeMs: number, lag: number])[];
}

const TREND_SAMPLES_MAX = 60;
const NO_COORDINATOR: Unknown = {
  subject: "groups",
  cause: "response",
  names: [],
  message: "Groups may be missing, because __consumer_offsets has offline partitions",
};

export class GroupReadings {
  readonly groups: CachedReading<ReachableGroups>;
  readonly lags: CachedReading<ReadonlyMap<string, GroupWithTrend>>;
  readonly #diagnosis: CachedReading<readonly Finding[]>;
  #diagnosing: Promise<unknown> = Promise.resolve();
  #nextDiagnosis: Promise<readonly Finding[]> | undefined;
  /** The `ClusterReadings.outage` during which `#diagnosis` was read. */
  #outage = "";
  readonly #cluster: Cluster;
  readonly #lagMeter: GroupLagMeter;
  #lastLags: ReadonlyMap<string, GroupWithTrend> = new Map();
  /** For the topics that `unknown` saw last. */
  #slowdown = 1;

  constructor(cluster: Cluster) {
    const { clock } = cluster;
    this.#cluster = cluster;
    this.#lagMeter = new GroupLagMeter(cluster);
    this.groups = new CachedReading(clock, STATE_MS, () => listReachableGroups(cluster));
    const pace = (maxAgeMs: number) => ({ maxAgeMs, slowdown: () => this.#slowdown });
    this.lags = new CachedReading(clock, pace(STATE_MS), () => this.#readLags());
    this.#diagnosis = new CachedReading(clock, pace(120_000), () => this.#diagnose());
  }

  /** What `groups` and `lags` omit, or may show out of date. */
  async unknown(readings: ClusterReadings): Promise<Unknown[]> {
    const [unknown, topics] = await Promise.all([readings.unknown(), readings.topics.get()]);
    this.#slowdown = slowdownFor(topics);
    const offsets = topics.find(({ name }) => name === "__consumer_offsets");
    const isOffline = offsets?.partitions.some(({ leader }) => leader === undefined);
    return [...unknown, ...this.#lagMeter.unknown, ...(isOffline ? [NO_COORDINATOR] : [])];
  }

  /** The findings of the deep checks. Undefined until they complete after `outage` changed. */
  diagnosis(outage: string): Promise<readonly Finding[] | undefined> {
    if (outage !== this.#outage) this.#diagnosis.invalidate();
    this.#outage = outage;
    return this.#diagnosis.within(0);
  }

  /** Drops the findings after a failed call, since the symptoms at that time are unknown. */
  invalidateFindings(): void {
    this.#diagnosis.invalidate();
  }

  /** Drops the readings that a change made through the console can outdate. */
  invalidate(): void {
    this.#cluster.invalidate();
    this.groups.invalidate();
    this.lags.invalidate();
  }

  /** Frees the readings that no page has polled for a while. */
  releaseIdle(): void {
    for (const reading of [this.groups, this.lags]) reading.releaseIfIdle();
  }

  /** Invalidating a reading does not cancel it, so later ones share a single next collection. */
  #diagnose(): Promise<readonly Finding[]> {
    this.#nextDiagnosis ??= this.#diagnosing.then(async () => {
      this.#nextDiagnosis = undefined;
      return findingsOf(await collectFacts(this.#cluster, { isDeep: true }), rulesOf("deep"));
    });
    this.#diagnosing = Promise.allSettled([this.#nextDiagnosis]);
    return this.#nextDiagnosis;
  }

  async #readLags(): Promise<ReadonlyMap<string, GroupWithTrend>> {
    const rows = await this.#lagMeter.read();
    const nowMs = this.#cluster.clock.now();
    const withTrend = (row: GroupRow): [string, GroupWithTrend] => {
      const before = this.#lastLags.get(row.groupId)?.trend ?? [];
      const trend = row.lag === null ? before : [...before, [nowMs, row.lag] as const];
      return [row.groupId, { ...row, trend: trend.slice(-TREND_SAMPLES_MAX) }];
    };
    return (this.#lastLags = new Map(rows.map(withTrend)));
  }
}
