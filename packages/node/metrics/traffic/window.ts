// Measures a broker's traffic by partition and by client: it reads the counters of all reactors
// twice. Nothing is kept between two measurements.

import { type Clock, keyOf, sleep } from "@odradek/base";
import { forEachInSteps } from "@odradek/base/steps";
import type { ToldReactor } from "@odradek/broker";
import type { ClusterImage, TopicImage } from "@odradek/metadata";
import {
  type ClientIdentity,
  type ClientTotals,
  newClientTotals,
  USAGE_COUNTERS,
} from "@odradek/network/counters/client_usage";
import {
  type ClientTraffic,
  type PartitionTraffic,
  TRAFFIC_CLIENTS_MAX,
  type TrafficReport,
} from "@odradek/protocol/messages/odradek/traffic_report";
import type { FigureReader } from "../figures.ts";
import { inSlices } from "../in_slices.ts";

export interface TrafficSources {
  readonly nodeId: number;
  readonly image: () => ClusterImage;
  readonly figures: Pick<FigureReader, "read">;
  readonly reactors: readonly Pick<ToldReactor, "clientTotals">[];
  readonly clock: Clock;
}

interface PartitionTotals {
  readonly topic: string;
  readonly partition: number;
  readonly isLeader: boolean;
  readonly highWatermark: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
}

interface Totals {
  /** Monotonic ms. */
  readonly atMs: number;
  readonly partitions: ReadonlyMap<string, PartitionTotals>;
  readonly clients: ReadonlyMap<string, ClientTotals>;
  readonly sizeBytes: number;
}

/** A saturated reactor is slow to respond, and its traffic is what the caller wants to see. */
const REACTOR_TIMEOUT_MS = 3000;

export async function measureWindow(
  sources: TrafficSources,
  windowMs: number,
): Promise<TrafficReport> {
  const before = await totalsOf(sources);
  await sleep(sources.clock, windowMs);
  const after = await totalsOf(sources);
  const seconds = (after.atMs - before.atMs) / 1000;
  const clients = [...after.clients.values()]
    .map((one) => clientRates(before.clients.get(one.key), one, seconds))
    .filter(({ connections, requestRate }) => connections > 0 || requestRate > 0)
    .sort((a, b) => b.bytesInRate + b.bytesOutRate - a.bytesInRate - a.bytesOutRate);
  return {
    partitions: [...after.partitions]
      .map(([key, one]) => partitionRates(before.partitions.get(key), one, seconds))
      .filter((one) => one.recordsInRate + one.bytesInRate + one.bytesOutRate > 0),
    clients: clients.slice(0, TRAFFIC_CLIENTS_MAX),
    sizeBytes: after.sizeBytes,
    connections: clients.reduce((sum, { connections }) => sum + connections, 0),
  };
}

async function totalsOf(sources: TrafficSources): Promise<Totals> {
  const [figures, ...byReactor] = await Promise.all([
    sources.figures.read(REACTOR_TIMEOUT_MS),
    ...sources.reactors.map((reactor) => reactor.clientTotals()),
  ]);
  const atMs = sources.clock.monotonic();
  const partitions = new Map<string, PartitionTotals>();
  let sizeBytes = 0;
  const addTopic = ({ id: topicId, name: topic, partitions: all }: TopicImage): void => {
    for (const { partition, leader } of all) {
      const found = figures.of(topicId, partition);
      if (found === undefined) continue;
      sizeBytes += found.get("sizeBytes");
      partitions.set(keyOf({ topic: topicId, partition }), {
        topic,
        partition,
        isLeader: leader === sources.nodeId,
        highWatermark: found.get("highWatermark"),
        bytesIn: found.get("bytesIn"),
        bytesOut: found.get("bytesOut"),
      });
    }
  };
  await inSlices(sources.clock, forEachInSteps(sources.image().topics.values(), addTopic));
  const clients = new Map<string, ClientTotals>();
  for (const one of byReactor.flat()) {
    const sum = clients.getOrInsertComputed(one.key, newClientTotals);
    for (const name of [...USAGE_COUNTERS, "connections"] as const) sum[name] += one[name];
  }
  return { atMs, partitions, clients, sizeBytes };
}

function partitionRates(
  before: PartitionTotals | undefined,
  after: PartitionTotals,
  seconds: number,
): PartitionTraffic {
  // A partition's counters restart when it moves to another reactor. One that is missing from the
  // first reading may have been between two reactors, so its totals are not a rate.
  const rate = (name: "bytesIn" | "bytesOut"): number => {
    const first = (before ?? after)[name];
    return (after[name] < first ? after[name] : after[name] - first) / seconds;
  };
  const records = after.isLeader ? after.highWatermark - (before ?? after).highWatermark : 0;
  return {
    topic: after.topic,
    partition: after.partition,
    recordsInRate: Math.max(0, records) / seconds,
    bytesInRate: rate("bytesIn"),
    bytesOutRate: rate("bytesOut"),
  };
}

function clientRates(
  before: ClientTotals | undefined,
  after: ClientTotals,
  seconds: number,
): ClientTraffic {
  const [principal, clientId, host, software] = JSON.parse(after.key) as ClientIdentity;
  const rate = (name: (typeof USAGE_COUNTERS)[number]): number =>
    Math.max(0, after[name] - (before?.[name] ?? 0)) / seconds;
  return {
    principal,
    clientId,
    host,
    software,
    connections: after.connections,
    requestRate: rate("requests"),
    bytesInRate: rate("bytesIn"),
    bytesOutRate: rate("bytesOut"),
    throttledRate: rate("throttledMs") / 1000,
  };
}
