// Connects the metrics to a broker and its threads.

import {
  addressText,
  type Clock,
  type Files,
  keyOf,
  reason,
  systemClock,
  type TopicPartition,
  ZERO_UUID,
} from "@odradek/base";
import type { Broker } from "@odradek/broker";
import type { Cluster } from "@odradek/client";
import { topicNamed, topicTiering } from "@odradek/metadata";
import { type NodeConfig, routeToBrokers } from "@odradek/metadata/configs/mod";
import { type Logger, tcpTransport } from "@odradek/network";
import {
  type Position,
  positionKey,
  type RecordTimes,
} from "@odradek/operations/groups/record_times";
import type { Prepared } from "../prepare.ts";
import type { Threads } from "../threads.ts";
import { nodeClient } from "../security/node_client.ts";
import { directoryViews } from "./directory_views.ts";
import { FigureReader } from "./figures.ts";
import { type Ends, GroupLags } from "./group_lags.ts";
import type { ToldParts } from "./node_metrics.ts";
import { CatchingUp } from "./replicas/catching_up.ts";

export interface Telling {
  readonly node: NodeConfig;
  readonly broker: Broker;
  readonly threads: Threads;
  readonly prepared: Prepared;
  readonly files: Files;
  readonly logger: Logger;
}

export function toldParts(telling: Telling): ToldParts {
  const { node, broker, threads, prepared, logger } = telling;
  const clock: Clock = systemClock;
  const figures = new FigureReader(threads.reactors, clock);
  const endsHere = async (partitions: readonly TopicPartition[]): Promise<Ends> => {
    const told = await figures.read();
    return new Map(partitions.flatMap((one) => {
      const topic = topicNamed(broker.image, one.topic);
      const found = topic && told.of(topic.id, one.partition);
      return found === undefined ? [] : [[keyOf(one), found.get("highWatermark")] as const];
    }));
  };
  const groups = new GroupLags({
    reactors: threads.reactors,
    endsHere,
    endsElsewhere: (partitions) => endsByLeaders(telling, partitions),
    recordTimes: node.config.value("odradek.group.lag.metrics")
      ? (positions) => recordTimes(telling, positions)
      : undefined,
    clock,
    logger,
  });
  const catchingUp = new CatchingUp({
    nodeId: node.nodeId,
    image: () => broker.image,
    figures,
    clock,
    logger,
  });
  const directories = () => directoryViews(prepared.opened.logs);
  const traffic: ToldParts["traffic"] = async (windowMs) => {
    const { measureWindow } = await import("./traffic/window.ts");
    const { reactors } = threads;
    const sources = { nodeId: node.nodeId, image: () => broker.image, figures, reactors, clock };
    return await measureWindow(sources, windowMs);
  };
  return { broker, figures, directories, groups, catchingUp, traffic };
}

/** The addresses of the other brokers on the listener between brokers. */
function addressesOf({ image }: Broker, { nodeId, interBrokerListener }: NodeConfig): string[] {
  return [...image.brokers.values()].filter(({ id, isFenced }) => id !== nodeId && !isFenced)
    .flatMap(({ endpoints }) => endpoints.filter(({ name }) => name === interBrokerListener))
    .map(addressText);
}

/** Undefined if there are no other brokers. */
async function otherBrokers(telling: Telling): Promise<Cluster | undefined> {
  const { node, broker, files, logger } = telling;
  const addresses = addressesOf(broker, node);
  if (addresses.length === 0) return undefined;
  const ports = { transport: tcpTransport(), files, logger, config: () => node.config };
  // The first scrape waits for the measurement, so a broker that hangs must not delay it for long.
  const settings = { clientId: `broker-${node.nodeId}`, requestTimeoutMs: 3000 };
  const { clusterId } = telling.prepared;
  const route = routeToBrokers(node);
  return await nodeClient(addresses, { route, ports, clusterId, ...settings });
}

async function endsByLeaders(
  telling: Telling,
  partitions: readonly TopicPartition[],
): Promise<Ends> {
  await using cluster = await otherBrokers(telling);
  if (cluster === undefined) return new Map();
  // Most brokers have replicas of all partitions that their groups read, and never need the client.
  const { readLogOffsets } = await import("@odradek/operations/groups/log_offsets");
  return await readLogOffsets(cluster.admin, partitions, "latest");
}

/** The record bytes that one measurement of lag fetches from other brokers. */
const FETCHED_BYTES_MAX = 8 * 1024 * 1024;

/** Reads from local replicas, and from the leaders of other partitions. */
async function recordTimes(telling: Telling, positions: readonly Position[]): Promise<RecordTimes> {
  const { broker, threads, logger } = telling;
  const refs = positions.map(({ topic, partition, offset }) => {
    return { topicId: topicNamed(broker.image, topic)?.id ?? ZERO_UUID, partition, offset };
  });
  const byReactor = await Promise.all(threads.reactors.map((one) => one.recordTimes(refs)));
  const times = new Map<string, number | null>();
  for (const [i, position] of positions.entries()) {
    const time = byReactor.map((found) => found[i]).find((one) => one !== undefined);
    if (time !== undefined) times.set(positionKey(position), time);
  }
  const remote = positions.filter((one) => !times.has(positionKey(one)));
  try {
    await using cluster = remote.length === 0 ? undefined : await otherBrokers(telling);
    if (cluster === undefined) return times;
    const { fetchLocalRecordTimes } = await import("@odradek/operations/groups/fetch_times");
    const fetched = await fetchLocalRecordTimes(cluster, remote, {
      bytesMax: FETCHED_BYTES_MAX,
      isTiered: (topic) => topicTiering(broker.image, topic, telling.node.config) !== undefined,
    });
    return new Map([...times, ...fetched]);
  } catch (error) {
    logger.debug(`Cannot read record timestamps from other brokers: ${reason(error)}`);
    return times;
  }
}
