// Measures the traffic of a cluster over a window of time. Odradek's brokers report their own
// counters; for others, and without the permissions for a report, it is derived from offsets.

import { Fault, keyOf, unlessAborted } from "@odradek/base";
import { BrokerRefused, type Cluster, type DescribedNode, type TopicView } from "@odradek/client";
import { readReport } from "@odradek/client/admin/report";
import type { Lane } from "@odradek/client/cluster/links";
import {
  type ClientTraffic,
  TRAFFIC_FILE,
  type TrafficReport,
} from "@odradek/protocol/messages/odradek/traffic_report";
import { accessAt } from "../snapshot/access.ts";
import { ifResponding } from "../snapshot/responding.ts";
import { staggered } from "../snapshot/staggered.ts";
import type { ListTopics } from "../topic_metadata.ts";
import { measureByOffsets } from "./by_offsets.ts";
import { type BrokerReading, type PartitionRates, type TrafficRates, sumOfRates } from "./rates.ts";

export interface BrokerTraffic extends DescribedNode, TrafficRates {
  /** Null if the broker is down. */
  readonly source: "counters" | "offsets" | null;
  readonly sizeBytes: number | null;
  readonly connections: number | null;
}

export interface ClusterTraffic {
  readonly clusterId: string | null;
  readonly topics: readonly TopicView[];
  readonly brokers: readonly BrokerTraffic[];
  /** Summed over the brokers. Idle partitions are missing. */
  readonly partitions: readonly PartitionRates[];
  /** Summed over the brokers whose source is "counters". */
  readonly clients: readonly ClientTraffic[];
  /** Why some brokers' counters are not available. */
  readonly notes: readonly string[];
}

export interface MeasureOptions {
  /** Default: 2 s. */
  readonly windowMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export const WINDOW_MS = 2000;
/** The time beyond the window after which a broker counts as down. */
const GRACE_MS = 5000;
const NO_COUNTERS =
  "Bytes out and clients need Odradek's counters; bytes in are the growth of logs";
const NO_PERMISSION = "Bytes out and clients need Describe and DescribeConfigs on the cluster";

/** One measurement. A broker that is down delays it by a few seconds at most. */
export async function measureTraffic(
  cluster: Cluster,
  options?: MeasureOptions,
): Promise<ClusterTraffic> {
  using meter = new TrafficMeter(cluster);
  return await meter.measure(options);
}

/** For repeated measurements: it remembers which brokers have no counters. */
export class TrafficMeter implements Disposable {
  readonly #cluster: Cluster;
  /** Kafka closes the connection for a request that it does not know, so reports get their own. */
  readonly #lane: Lane;
  /** By broker id: the reason why it has no counters, or null once it has reported some. */
  readonly #lacks = new Map<number, string | null>();
  readonly #listTopics: ListTopics;

  constructor(cluster: Cluster, listTopics: ListTopics = () => cluster.admin.listTopics()) {
    this.#cluster = cluster;
    this.#listTopics = listTopics;
    this.#lane = cluster.newLane("fetches");
  }

  measure({ windowMs = WINDOW_MS, signal }: MeasureOptions = {}): Promise<ClusterTraffic> {
    const measuring = this.#measure(windowMs, signal);
    return signal === undefined ? measuring : unlessAborted(measuring, signal);
  }

  [Symbol.dispose](): void {
    this.#cluster.closeLane(this.#lane);
  }

  async #measure(windowMs: number, signal: AbortSignal | undefined): Promise<ClusterTraffic> {
    const cluster = this.#cluster;
    const { clusterId, nodes } = await cluster.admin.describeCluster({ includeFenced: true });
    const topics = await this.#listTopics();
    // The cached metadata may lack a broker that has just been unfenced.
    cluster.invalidate();
    const gate = staggered(cluster.clock);
    const sample = <T>(read: () => Promise<T>) =>
      gate(() => ifResponding(cluster, read(), GRACE_MS));
    const read = async ({ id: node }: DescribedNode): Promise<BrokerReading | undefined> => {
      const reporting = this.#report(node, windowMs, signal);
      const report = await ifResponding(cluster, reporting, windowMs + GRACE_MS);
      if (report !== null) return report;
      return await measureByOffsets(cluster, { node, topics, windowMs, sample, signal });
    };
    const readings = await Promise.all(
      nodes.map((node) => (node.isFenced ? undefined : read(node))),
    );
    const partitions = Map.groupBy(
      readings.flatMap((one) => one?.partitions ?? []),
      keyOf,
    );
    return {
      clusterId,
      topics,
      brokers: nodes.map((node, i) => brokerOf(node, readings[i])).sort((a, b) => a.id - b.id),
      partitions: Array.from(partitions.values(), (same) => ({
        ...(same[0] as PartitionRates),
        ...sumOfRates(same),
      })),
      clients: sumOfClients(readings.flatMap((one) => one?.clients ?? [])),
      notes: [...new Set(nodes.flatMap(({ id }) => this.#lacks.get(id) ?? []))],
    };
  }

  /** Null if the broker has no counters for this client. */
  async #report(
    node: number,
    windowMs: number,
    signal: AbortSignal | undefined,
  ): Promise<BrokerReading | null> {
    const lack = this.#lacks.get(node);
    if (typeof lack === "string") return null;
    const link = await this.#cluster.link({ node, lane: this.#lane });
    if (lack === undefined && !(await accessAt(link))("DescribeConfigs")) {
      this.#lacks.set(node, NO_PERMISSION);
      return null;
    }
    const options = { windowMs, timeoutMs: windowMs + GRACE_MS, signal };
    try {
      for await (const { name, bytes } of readReport(link, "traffic", options)) {
        if (name !== TRAFFIC_FILE) continue;
        this.#lacks.set(node, null);
        const report = JSON.parse(new TextDecoder().decode(bytes)) as TrafficReport;
        return { ...report, source: "counters" };
      }
    } catch (error) {
      if (!(error instanceof BrokerRefused)) throw error;
      if (error.error === "CLUSTER_AUTHORIZATION_FAILED") this.#lacks.set(node, NO_PERMISSION);
      else if (error.error === "UNSUPPORTED_VERSION" || error.error === "INVALID_REQUEST") {
        // A broker that stops also closes the connection without a response.
        if (lack === null) throw new Fault("network", error.message, { cause: error });
        this.#lacks.set(node, NO_COUNTERS);
      }
    }
    return null;
  }
}

function brokerOf(node: DescribedNode, reading: BrokerReading | undefined): BrokerTraffic {
  const { source = null, sizeBytes = null, connections = null, partitions = [] } = reading ?? {};
  const { recordsInRate, bytesInRate, bytesOutRate } = sumOfRates(partitions);
  return {
    ...node,
    source,
    sizeBytes,
    connections,
    recordsInRate: source === null ? null : recordsInRate,
    bytesInRate: sizeBytes === null ? null : bytesInRate,
    bytesOutRate: source === "counters" ? bytesOutRate : null,
  };
}

const CLIENT_SUMS = [
  "connections",
  "requestRate",
  "bytesInRate",
  "bytesOutRate",
  "throttledRate",
] as const;

function sumOfClients(clients: readonly ClientTraffic[]): ClientTraffic[] {
  const byIdentity = Map.groupBy(clients, ({ principal, clientId, host, software }) =>
    JSON.stringify([principal, clientId, host, software]),
  );
  return Array.from(byIdentity.values(), (same) => {
    const sum = { ...(same[0] as ClientTraffic) };
    for (const name of CLIENT_SUMS) sum[name] = same.reduce((total, one) => total + one[name], 0);
    return sum;
  });
}
