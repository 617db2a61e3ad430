// What one session knows about the cluster. It is read with that user's permissions, so it is never
// shared between sessions.

import { keyOf } from "@odradek/base";
import type { Cluster, DescribedCluster, DescribedQuorum, TopicView } from "@odradek/client";
import { BrokerRefused } from "@odradek/client/refused";
import { type BackupStatus, describeBackups } from "@odradek/operations/backup/backups";
import { type LinkHealth, readLinkHealth } from "@odradek/operations/mirroring/health";
import type { ReportFinding } from "@odradek/operations/diagnosis/finding";
import { findingOfUnknown } from "@odradek/operations/diagnosis/unchecked";
import { checkAvailability, checkInDepth } from "@odradek/operations/diagnosis/live";
import { GroupLagMeter, type GroupRow } from "@odradek/operations/groups/lag_meter";
import { type ReachableGroups, listReachableGroups } from "@odradek/operations/groups/listing";
import { readAccess } from "@odradek/operations/snapshot/access";
import { findHiddenTopics } from "@odradek/operations/snapshot/hidden_topics";
import { confirmLostQuorum } from "@odradek/operations/snapshot/lost_quorum";
import { ReachabilityProbe } from "@odradek/operations/snapshot/reachability";
import { ifResponding, readSnapshot } from "@odradek/operations/snapshot/read";
import type { ClusterSnapshot } from "@odradek/operations/snapshot/snapshot";
import type { Unknown } from "@odradek/operations/snapshot/unknown";
import { type ClientMetrics, readClientMetrics } from "@odradek/operations/traffic/client_metrics";
import { type HistoryPoint, readHistory } from "@odradek/operations/traffic/history";
import { type ClusterTraffic, TrafficMeter } from "@odradek/operations/traffic/measure";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import { type TieredPartitionReport, tieredPartitions } from "@odradek/operations/tiered/problems";
import { CachedReading } from "./cached_reading.ts";

export interface GroupWithTrend extends GroupRow {
  /** The lag in records at the last readings, the oldest first. */
  readonly trend: readonly (readonly [timeMs: number, lag: number])[];
}

/** Both maps are by `keyOf`. */
export interface PartitionSizes {
  /** The local size of each partition's largest replica. */
  readonly local: ReadonlyMap<string, number>;
  readonly tiered: ReadonlyMap<string, TieredPartitionReport>;
}

/** How long cluster state is cached. Each refresh takes a reactor's time from producers. */
const STATE_MS = 4000;
const TREND_SAMPLES_MAX = 60;
const METER_RETRY_MS = 10_000;
const UNREACHABLE_MS = 2000;
const NO_COORDINATOR: Unknown = {
  subject: "groups",
  cause: "response",
  names: [],
  message: "Groups may be missing, because __consumer_offsets has offline partitions",
};

/** Brokers do not mark the registry's topic as internal, but no application has created it. */
function markInternal(topic: TopicView): TopicView {
  return topic.name === SCHEMAS_TOPIC ? { ...topic, isInternal: true } : topic;
}

export class ClusterReadings implements Disposable {
  readonly nodes: CachedReading<DescribedCluster>;
  readonly topics: CachedReading<readonly TopicView[]>;
  readonly quorum: CachedReading<DescribedQuorum>;
  readonly sizes: CachedReading<PartitionSizes>;
  readonly snapshot: CachedReading<ClusterSnapshot>;
  readonly groups: CachedReading<ReachableGroups>;
  readonly lags: CachedReading<ReadonlyMap<string, GroupWithTrend>>;
  readonly traffic: CachedReading<ClusterTraffic>;
  readonly clientInstances: CachedReading<ClientMetrics>;
  readonly backups: CachedReading<BackupStatus | undefined>;
  readonly mirrors: CachedReading<readonly LinkHealth[]>;
  readonly history: CachedReading<readonly HistoryPoint[]>;
  readonly diagnosis: CachedReading<readonly ReportFinding[]>;
  /** The brokers and the quorum, if they do not respond. */
  readonly unreachable: CachedReading<readonly Unknown[]>;
  /** Explains a failed call. Unlike `unreachable`, it works while the connections are blocked. */
  readonly isQuorumLost: CachedReading<boolean>;
  readonly #availability: CachedReading<readonly ReportFinding[]>;
  /** The symptoms that the cluster had when `#availability` was read. */
  #symptoms = "";
  readonly #hiddenTopics: CachedReading<readonly Unknown[]>;
  readonly #probe: ReachabilityProbe;
  readonly #cluster: Cluster;
  #trafficMeter: TrafficMeter;
  #meterRenewalMs = 0;
  readonly #lagMeter: GroupLagMeter;
  #lastLags: ReadonlyMap<string, GroupWithTrend> = new Map();

  constructor(cluster: Cluster) {
    const { admin, clock } = cluster;
    const every = <T>(ms: number, read: () => Promise<T>) => new CachedReading(clock, ms, read);
    // Brokers log each denial, so a request that would be denied is not sent.
    const requiring =
      <T>(operation: "Describe" | "DescribeConfigs", read: () => Promise<T>) =>
      async () => {
        if ((await readAccess(cluster))(operation)) return await read();
        throw new BrokerRefused("CLUSTER_AUTHORIZATION_FAILED");
      };
    this.#cluster = cluster;
    this.#probe = new ReachabilityProbe(cluster);
    this.#trafficMeter = new TrafficMeter(cluster);
    this.#lagMeter = new GroupLagMeter(cluster);
    this.nodes = every(STATE_MS, () => admin.describeCluster({ includeFenced: true }));
    this.topics = every(STATE_MS, async () => (await admin.listTopics()).map(markInternal));
    this.quorum = every(
      STATE_MS,
      requiring("Describe", () => admin.describeQuorum()),
    );
    this.sizes = every(
      8000,
      requiring("Describe", () => this.#readSizes()),
    );
    this.snapshot = every(STATE_MS, () => readSnapshot(cluster));
    this.groups = every(STATE_MS, () => listReachableGroups(cluster));
    this.lags = every(STATE_MS, () => this.#readLags());
    this.traffic = every(2000, () => this.#measureTraffic());
    this.clientInstances = every(2000, () => readClientMetrics(cluster));
    this.history = every(
      5000,
      requiring("DescribeConfigs", () => readHistory(cluster)),
    );
    this.backups = every(
      STATE_MS,
      requiring("DescribeConfigs", () => describeBackups(cluster)),
    );
    const readMirrors = requiring("DescribeConfigs", () => readLinkHealth(cluster));
    this.mirrors = every(STATE_MS, requiring("Describe", readMirrors));
    this.isQuorumLost = every(STATE_MS, () => confirmLostQuorum(cluster));
    this.#availability = every(12_000, () => checkAvailability(cluster));
    this.diagnosis = every(120_000, () => checkInDepth(cluster));
    this.unreachable = every(STATE_MS, async () =>
      this.#probe.read((await this.nodes.get()).nodes),
    );
    this.#hiddenTopics = every(STATE_MS, async () =>
      findHiddenTopics(cluster, await this.topics.get(), { isPolled: true }),
    );
  }

  /** What `nodes` and `topics` omit, or may show out of date. */
  async unknown(): Promise<Unknown[]> {
    return (await Promise.all([this.unreachable.get(), this.#hiddenTopics.get()])).flat();
  }

  /** The same for `groups` and `lags`. */
  async unknownOfGroups(): Promise<Unknown[]> {
    const [unknown, topics] = await Promise.all([this.unknown(), this.topics.get()]);
    const offsets = topics.find(({ name }) => name === "__consumer_offsets");
    const isOffline = offsets?.partitions.some(({ leader }) => leader === undefined);
    return [...unknown, ...this.#lagMeter.unknown, ...(isOffline ? [NO_COORDINATOR] : [])];
  }

  /** The checks are expensive and cached for longer, but never beyond a change of symptoms. */
  async availability(): Promise<readonly ReportFinding[]> {
    const [{ nodes }, topics, unknown] = await Promise.all([
      this.nodes.get(),
      this.topics.get(),
      this.unknown(),
    ]);
    const partitions = topics.flatMap((topic) => topic.partitions);
    const symptoms = JSON.stringify([
      unknown,
      nodes.filter(({ isFenced }) => isFenced).length,
      partitions.some(({ leader }) => leader === undefined),
      partitions.some((one) => one.inSyncReplicas.length < one.replicas.length),
    ]);
    if (symptoms !== this.#symptoms) this.#availability.invalidate();
    this.#symptoms = symptoms;
    // An unresponsive node slows the checks down, which must not delay the report of that node.
    const isSlow = unknown.some(({ cause }) => cause !== "permission");
    const findings = await (isSlow ? this.#availability.within(0) : this.#availability.get());
    return findings?.length ? findings : unknown.map(findingOfUnknown);
  }

  /** Drops the readings that a change made through the console can outdate. */
  invalidate(): void {
    this.#cluster.invalidate();
    const { nodes, topics, sizes, snapshot, groups, lags } = this;
    for (const reading of [nodes, topics, sizes, snapshot, groups, lags]) reading.invalidate();
  }

  [Symbol.dispose](): void {
    this.#probe[Symbol.dispose]();
    this.#trafficMeter[Symbol.dispose]();
  }

  /** A meter remembers that a broker has denied its counters, but ACLs change. */
  async #measureTraffic(): Promise<ClusterTraffic> {
    const traffic = await this.#trafficMeter.measure();
    const nowMs = this.#cluster.clock.monotonic();
    if (traffic.notes.length > 0 && nowMs >= this.#meterRenewalMs) {
      this.#trafficMeter[Symbol.dispose]();
      this.#trafficMeter = new TrafficMeter(this.#cluster);
      this.#meterRenewalMs = nowMs + METER_RETRY_MS;
    }
    return traffic;
  }

  async #readSizes(): Promise<PartitionSizes> {
    const cluster = this.#cluster;
    const nodes = await cluster.nodes();
    const directories = await Promise.all(
      nodes.map(({ id }) =>
        ifResponding(cluster, cluster.admin.describeLogDirs(id), UNREACHABLE_MS),
      ),
    );
    const sizes = new Map<string, number>();
    for (const replica of directories.flatMap((all) => all?.flatMap((one) => one.replicas) ?? [])) {
      const key = keyOf(replica);
      sizes.set(key, Math.max(sizes.get(key) ?? 0, replica.sizeBytes));
    }
    const tiered = tieredPartitions(nodes.map(({ id }, i) => [id, directories[i] ?? []]));
    return { local: sizes, tiered: new Map(tiered.map((one) => [keyOf(one), one])) };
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
