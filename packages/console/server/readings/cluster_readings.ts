// Cached readings of the brokers, topics and partitions, made with one user's permissions.
// `reading_shares.ts` decides which sessions may share them.

import type { Cluster, DescribedCluster, DescribedQuorum, TopicView } from "@odradek/client";
import { BrokerRefused } from "@odradek/client/refused";
import { type BackupStatus, describeBackups } from "@odradek/operations/backup/backups";
import { type LinkHealth, readLinkHealth } from "@odradek/operations/mirroring/health";
import { collectFacts } from "@odradek/operations/diagnosis/live";
import type { Finding } from "@odradek/operations/health/finding";
import { findingsOf, rulesOf } from "@odradek/operations/health/rules";
import { withUnknown } from "@odradek/operations/health/rules/unchecked";
import { PartitionLookup } from "@odradek/operations/partition_lookup";
import { readAccess } from "@odradek/operations/snapshot/access";
import { findHiddenTopics } from "@odradek/operations/snapshot/hidden_topics";
import { confirmLostQuorum } from "@odradek/operations/snapshot/lost_quorum";
import { ReachabilityProbe, RESPONSE_TIMEOUT_MS } from "@odradek/operations/snapshot/reachability";
import { readSnapshot } from "@odradek/operations/snapshot/read";
import { type ReplicaSizes, readReplicaSizes } from "@odradek/operations/snapshot/replica_sizes";
import type { ClusterSnapshot } from "@odradek/operations/snapshot/snapshot";
import type { Unknown } from "@odradek/operations/snapshot/unknown";
import { type ClientMetrics, readClientMetrics } from "@odradek/operations/traffic/client_metrics";
import { type HistoryPoint, readHistory } from "@odradek/operations/traffic/history";
import { type ClusterTraffic, TrafficMeter, WINDOW_MS } from "@odradek/operations/traffic/measure";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import { type TieredPartitionReport, tieredPartitions } from "@odradek/operations/tiered/problems";
import { CachedReading, type ReadingPace } from "./cached_reading.ts";
import { memoized } from "./memoized.ts";

export interface PartitionSizes extends ReplicaSizes {
  readonly tiered: PartitionLookup<TieredPartitionReport>;
}

/** Without the topics, which would stay in memory beside their next listing. */
export type TrafficReading = Omit<ClusterTraffic, "topics">;

/** How long cluster state is cached. Each refresh takes a reactor's time from producers. */
export const STATE_MS = 4000;
const METER_RETRY_MS = 10_000;
/** Beyond this size, what cannot hide an outage is refreshed less often, in proportion. */
const PARTITIONS_AT_FULL_RATE = 20_000;
/** A page waits this long for the first sizes. */
const SIZES_WAIT_MS = 30_000;

/** Brokers do not mark the registry's topic as internal, but no application has created it. */
function markInternal(topic: TopicView): TopicView {
  return topic.name === SCHEMAS_TOPIC ? { ...topic, isInternal: true } : topic;
}

export const partitionCounts = memoized((topics: readonly TopicView[]) => {
  const counts = { partitions: 0, offline: 0, underReplicated: 0 };
  for (const { partitions } of topics) {
    for (const { leader, replicas, inSyncReplicas } of partitions) {
      counts.partitions++;
      if (leader === undefined) counts.offline++;
      if (inSyncReplicas.length < replicas.length) counts.underReplicated++;
    }
  }
  return counts;
});

/** The `ReadingPace.slowdown` that keeps the cost of a larger cluster's readings constant. */
export function slowdownFor(topics: readonly TopicView[]): number {
  return Math.max(1, partitionCounts(topics).partitions / PARTITIONS_AT_FULL_RATE);
}

export class ClusterReadings implements Disposable {
  readonly nodes: CachedReading<DescribedCluster>;
  readonly topics: CachedReading<readonly TopicView[]>;
  readonly quorum: CachedReading<DescribedQuorum>;
  readonly sizes: CachedReading<PartitionSizes>;
  readonly snapshot: CachedReading<ClusterSnapshot>;
  readonly traffic: CachedReading<TrafficReading>;
  readonly clientInstances: CachedReading<ClientMetrics>;
  readonly backups: CachedReading<BackupStatus | undefined>;
  readonly mirrors: CachedReading<readonly LinkHealth[]>;
  readonly history: CachedReading<readonly HistoryPoint[]>;
  /** The brokers and the quorum, if they do not respond. */
  readonly unreachable: CachedReading<readonly Unknown[]>;
  /** Explains a failed call. Unlike `unreachable`, it works while the connections are blocked. */
  readonly isQuorumLost: CachedReading<boolean>;
  /** Rejects unless the user may run the health checks. */
  readonly inspectionAccess: CachedReading<void>;
  readonly #stateFindings: CachedReading<readonly Finding[]>;
  /** The symptoms that the cluster had when `#stateFindings` was read. */
  #symptoms = "";
  #outage = "";
  readonly #hiddenTopics: CachedReading<readonly Unknown[]>;
  readonly #probe: ReachabilityProbe;
  readonly #cluster: Cluster;
  readonly #listTopics = (): Promise<readonly TopicView[]> => this.topics.latest();
  #trafficMeter: TrafficMeter;
  #meterRenewalMs = 0;
  #slowdown = 1;

  constructor(cluster: Cluster) {
    const { admin, clock } = cluster;
    const every = <T>(pace: number | ReadingPace, read: () => Promise<T>) =>
      new CachedReading(clock, pace, read);
    const slowdown = (): number => this.#slowdown;
    // Brokers log each denial, so a request that would be denied is not sent.
    const requiring =
      <T>(operation: "Describe" | "DescribeConfigs", read: () => Promise<T>) =>
      async () => {
        if ((await readAccess(cluster))(operation)) return await read();
        throw new BrokerRefused("CLUSTER_AUTHORIZATION_FAILED");
      };
    const listTopics = this.#listTopics;
    this.#cluster = cluster;
    this.#probe = new ReachabilityProbe(cluster);
    this.#trafficMeter = new TrafficMeter(cluster, this.#listTopics);
    this.nodes = every(STATE_MS, () => admin.describeCluster({ includeFenced: true }));
    this.topics = every(STATE_MS, async () => {
      const topics = (await admin.listTopics()).map(markInternal);
      this.#slowdown = slowdownFor(topics);
      return topics;
    });
    this.quorum = every(
      STATE_MS,
      requiring("Describe", () => admin.describeQuorum()),
    );
    this.sizes = every(
      { maxAgeMs: STATE_MS, slowdown },
      requiring("Describe", () => this.#readSizes()),
    );
    const recentSizes = () => this.sizes.within(SIZES_WAIT_MS);
    this.snapshot = every(STATE_MS, () => readSnapshot(cluster, { listTopics, recentSizes }));
    const trafficPace = { maxAgeMs: 2000, waitMs: WINDOW_MS, slowdown };
    this.traffic = every(trafficPace, () => this.#measureTraffic());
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
    this.inspectionAccess = every(
      STATE_MS,
      requiring("DescribeConfigs", () => Promise.resolve()),
    );
    this.#stateFindings = every({ maxAgeMs: 12_000, slowdown }, async () =>
      findingsOf(await collectFacts(cluster, { listTopics }), rulesOf("state")),
    );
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

  /** The symptoms at the last `stateFindings`, without the ISRs, which can change quickly. */
  get outage(): string {
    return this.#outage;
  }

  /** The checks are expensive and cached for longer, but never beyond a change of symptoms. */
  async stateFindings(): Promise<readonly Finding[]> {
    const [{ nodes }, topics, unknown] = await Promise.all([
      this.nodes.get(),
      this.topics.get(),
      this.unknown(),
    ]);
    const { offline, underReplicated } = partitionCounts(topics);
    const outage = JSON.stringify([
      unknown,
      nodes
        .filter(({ isFenced }) => isFenced)
        .map(({ id }) => id)
        .sort(),
      offline > 0,
    ]);
    this.#outage = outage;
    const symptoms = `${outage} ${underReplicated > 0}`;
    if (symptoms !== this.#symptoms) this.#stateFindings.invalidate();
    this.#symptoms = symptoms;
    // An unresponsive node slows the checks down, which must not delay the report of that node.
    const isSlow = unknown.some(({ cause }) => cause !== "permission");
    const findings = await (isSlow ? this.#stateFindings.within(0) : this.#stateFindings.get());
    return withUnknown(findings ?? [], unknown);
  }

  /** Drops the findings after a failed call, since the symptoms at that time are unknown. */
  invalidateFindings(): void {
    this.#stateFindings.invalidate();
  }

  /** Drops the readings that a change made through the console can outdate. */
  invalidate(): void {
    this.#cluster.invalidate();
    const { nodes, topics, sizes, snapshot } = this;
    for (const reading of [nodes, topics, sizes, snapshot]) reading.invalidate();
  }

  /** Frees the large readings that no page has polled for a while. */
  releaseIdle(): void {
    const { topics, sizes, snapshot, traffic } = this;
    for (const reading of [topics, sizes, snapshot, traffic]) reading.releaseIfIdle();
  }

  [Symbol.dispose](): void {
    this.#probe[Symbol.dispose]();
    this.#trafficMeter[Symbol.dispose]();
  }

  /** A meter remembers that a broker has denied its counters, but ACLs change. */
  async #measureTraffic(): Promise<TrafficReading> {
    const { topics: _, ...traffic } = await this.#trafficMeter.measure();
    const nowMs = this.#cluster.clock.monotonic();
    if (traffic.notes.length > 0 && nowMs >= this.#meterRenewalMs) {
      this.#trafficMeter[Symbol.dispose]();
      this.#trafficMeter = new TrafficMeter(this.#cluster, this.#listTopics);
      this.#meterRenewalMs = nowMs + METER_RETRY_MS;
    }
    return traffic;
  }

  async #readSizes(): Promise<PartitionSizes> {
    const ids = (await this.#cluster.nodes()).map(({ id }) => id);
    const sizes = await readReplicaSizes(this.#cluster, ids, { timeoutMs: RESPONSE_TIMEOUT_MS });
    return { ...sizes, tiered: PartitionLookup.of(tieredPartitions(sizes.directories)) };
  }
}
