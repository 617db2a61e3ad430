// What `odradek top` shows: the brokers, topics, partitions, groups and clients of a cluster, with
// their rates over one window.

import { unlessAborted } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import type { ClientTraffic } from "@odradek/protocol/messages/odradek/traffic_report";
import { type GroupRow, GroupLagMeter } from "../groups/lag_meter.ts";
import { PartitionLookup } from "../partition_lookup.ts";
import { findHiddenTopics } from "../snapshot/hidden_topics.ts";
import { ReachabilityProbe } from "../snapshot/reachability.ts";
import type { Unknown } from "../snapshot/unknown.ts";
import { type BrokerTraffic, type ClusterTraffic, TrafficMeter } from "../traffic/measure.ts";
import { type PartitionRates, type TrafficRates, sumOfRates } from "../traffic/rates.ts";

export interface BrokerRow extends Omit<BrokerTraffic, "isFenced"> {
  readonly state: "live" | "fenced" | "unreachable";
  readonly leaders: number;
  readonly replicas: number;
  /** Its replicas that are not in their partition's ISR. */
  readonly outOfSync: number;
}

export interface TopicRow extends TrafficRates {
  readonly topic: string;
  readonly partitions: number;
}

export interface PartitionRow extends PartitionRates {
  readonly leader: number | null;
  /** Its part of the records that the topic receives, from 0 to 1; null if that is idle. */
  readonly share: number | null;
}

export interface TopSample {
  readonly clusterId: string | null;
  /** Epoch ms at the end of the window. */
  readonly timeMs: number;
  readonly notes: readonly string[];
  /** What the tables omit, or may show out of date. */
  readonly unknown?: readonly Unknown[];
  readonly brokers: readonly BrokerRow[];
  readonly topics: readonly TopicRow[];
  readonly partitions: readonly PartitionRow[];
  /** Undefined unless they were requested. */
  readonly groups: readonly GroupRow[] | undefined;
  readonly clients: readonly ClientTraffic[];
}

export interface SampleOptions {
  readonly windowMs: number;
  readonly withGroups: boolean;
  readonly signal: AbortSignal;
}

export class TopSampler implements Disposable {
  readonly #cluster: Cluster;
  readonly #traffic: TrafficMeter;
  readonly #probe: ReachabilityProbe;
  #lags: GroupLagMeter | undefined;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#traffic = new TrafficMeter(cluster);
    this.#probe = new ReachabilityProbe(cluster);
  }

  /** Lag is read outside the window, so that the fetches for it do not appear as traffic. */
  async sample({ windowMs, withGroups, signal }: SampleOptions): Promise<TopSample> {
    if (!withGroups) this.#lags = undefined;
    else if (this.#lags === undefined) {
      this.#lags = new GroupLagMeter(this.#cluster);
      await unlessAborted(this.#lags.read(), signal);
    }
    const traffic = await this.#traffic.measure({ windowMs, signal });
    const timeMs = this.#cluster.clock.now();
    const [groups, silent, hidden] = await unlessAborted(
      Promise.all([
        this.#lags?.read(),
        this.#probe.read(traffic.brokers),
        findHiddenTopics(this.#cluster, traffic.topics, { isPolled: true }),
      ]),
      signal,
    );
    const unknown = [...silent, ...hidden, ...(this.#lags?.unknown ?? [])];
    const { clusterId, notes, clients } = traffic;
    const brokers = brokerRows(traffic);
    return { clusterId, timeMs, notes, unknown, brokers, ...topicRows(traffic), groups, clients };
  }

  [Symbol.dispose](): void {
    this.#traffic[Symbol.dispose]();
    this.#probe[Symbol.dispose]();
  }
}

function brokerRows({ brokers, topics }: ClusterTraffic): BrokerRow[] {
  const counts = new Map(brokers.map(({ id }) => [id, { leaders: 0, replicas: 0, outOfSync: 0 }]));
  for (const { leader, replicas, inSyncReplicas } of topics.flatMap((one) => one.partitions)) {
    for (const id of replicas) {
      const count = counts.get(id);
      if (count === undefined) continue;
      count.replicas++;
      if (id === leader) count.leaders++;
      if (!inSyncReplicas.includes(id)) count.outOfSync++;
    }
  }
  return brokers.map(({ isFenced, ...broker }) => ({
    ...broker,
    state: isFenced ? "fenced" : broker.source === null ? "unreachable" : "live",
    ...(counts.get(broker.id) ?? { leaders: 0, replicas: 0, outOfSync: 0 }),
  }));
}

function topicRows(traffic: ClusterTraffic): Pick<TopSample, "topics" | "partitions"> {
  const busy = PartitionLookup.of(traffic.partitions);
  const idleRates = new Map<number | null, TrafficRates>(
    traffic.brokers.map((one) => [one.id, idleOn(one)]),
  );
  const topics: TopicRow[] = [];
  const partitions: PartitionRow[] = [];
  for (const { name: topic, isInternal, partitions: all } of traffic.topics) {
    const rows = all.map(({ partition, leader = null }) => {
      const rates = busy.get({ topic, partition }) ?? idleRates.get(leader) ?? idleOn(undefined);
      const { recordsInRate, bytesInRate, bytesOutRate } = rates;
      const share = null as number | null;
      return { recordsInRate, bytesInRate, bytesOutRate, topic, partition, leader, share };
    });
    const total = sumOfRates(rows);
    const isShown = (rates: TrafficRates): boolean => !isInternal || Boolean(rates.recordsInRate);
    if (isShown(total)) topics.push({ topic, partitions: all.length, ...total });
    for (const row of rows.filter((one) => isShown(one) || one.leader === null)) {
      if (total.recordsInRate && row.recordsInRate !== null) {
        row.share = row.recordsInRate / total.recordsInRate;
      }
      partitions.push(row);
    }
  }
  return { topics, partitions };
}

/** The rates of a partition that its leader does not list: 0 as far as the leader measures. */
function idleOn(leader: TrafficRates | undefined): TrafficRates {
  const zero = (name: keyof TrafficRates): 0 | null =>
    typeof leader?.[name] === "number" ? 0 : null;
  return {
    recordsInRate: zero("recordsInRate"),
    bytesInRate: zero("bytesInRate"),
    bytesOutRate: zero("bytesOutRate"),
  };
}
