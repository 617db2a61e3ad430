// Finds the end offsets and record timestamps that lag is computed from: in current local replicas,
// or else at the partitions' leaders. The main thread handles these requests, so each is small.

import {
  addressText,
  type Files,
  keyOf,
  reason,
  systemClock,
  type TopicPartition,
  ZERO_UUID,
} from "@odradek/base";
import { runAtMost } from "@odradek/base/async/at_most";
import { forEachInSteps } from "@odradek/base/steps";
import type { Broker, ToldReactor } from "@odradek/broker";
import type { Cluster } from "@odradek/client";
import { topicNamed, topicTiering } from "@odradek/metadata";
import { type NodeConfig, routeToBrokers } from "@odradek/metadata/configs/mod";
import { type Logger, tcpTransport } from "@odradek/network";
import type { LogRange } from "@odradek/operations/groups/lag";
import {
  type Position,
  positionKey,
  type RecordTimes,
} from "@odradek/operations/groups/record_times";
import type { Prepared } from "../../prepare.ts";
import { nodeClient } from "../../security/node_client.ts";
import type { FigureReader } from "../figures.ts";
import { inSlices } from "../in_slices.ts";
import type { LogRanges } from "./group_lags.ts";

export interface LookupContext {
  readonly node: NodeConfig;
  readonly broker: Pick<Broker, "image">;
  readonly reactors: readonly Pick<ToldReactor, "recordTimes">[];
  readonly figures: Pick<FigureReader, "read">;
  readonly prepared: Pick<Prepared, "clusterId">;
  readonly files: Files;
  readonly logger: Logger;
}

/** End offsets from an earlier scrape would understate the lag. */
const REACTOR_TIMEOUT_MS = 10_000;
const REQUEST_PARTITIONS_MAX = 1000;
const LEADERS_IN_FLIGHT_MAX = 8;
/** No request for end offsets starts after this time, however many leaders are unreachable. */
const LOOKUP_MS_MAX = 20_000;
/** What one measurement fetches from other brokers. */
const FETCHED = { bytesMax: 8 * 1024 * 1024, positionsMax: 1000 };

/** Omits the partitions whose leader is missing or does not respond. */
export async function logRanges(
  context: LookupContext,
  partitions: readonly TopicPartition[],
): Promise<LogRanges> {
  const figures = await context.figures.read(REACTOR_TIMEOUT_MS);
  const { image } = context.broker;
  const ranges = new Map<string, LogRange>();
  const byLeader = new Map<number, TopicPartition[]>();
  const lookUp = (one: TopicPartition): void => {
    const topic = topicNamed(image, one.topic);
    const local = topic && figures.of(topic.id, one.partition);
    const leader = topic?.partitions[one.partition]?.leader ?? -1;
    if (local?.get("isCurrent") === 1) {
      ranges.set(keyOf(one), { start: local.get("startOffset"), end: local.get("highWatermark") });
    } else if (byLeader.has(leader)) byLeader.get(leader)?.push(one);
    else if (leader >= 0 && leader !== context.node.nodeId) byLeader.set(leader, [one]);
  };
  await inSlices(systemClock, forEachInSteps(partitions, lookUp));
  // Most brokers have replicas of all partitions that their groups read, and never need the client.
  await using cluster = byLeader.size === 0 ? undefined : await brokerClient(context);
  if (cluster === undefined) return ranges;
  const { logRangesAt } = await import("@odradek/operations/groups/log_offsets");
  const deadlineMs = systemClock.monotonic() + LOOKUP_MS_MAX;
  const reads = Array.from(byLeader, ([leader, led]) => async () => {
    try {
      for (let from = 0; from < led.length; from += REQUEST_PARTITIONS_MAX) {
        if (systemClock.monotonic() > deadlineMs) throw new Error("other leaders took too long");
        const some = led.slice(from, from + REQUEST_PARTITIONS_MAX);
        for (const [key, one] of await logRangesAt(cluster, leader, some)) ranges.set(key, one);
      }
    } catch (error) {
      context.logger.debug(`Cannot read end offsets from broker ${leader}: ${reason(error)}`);
    }
  });
  await runAtMost(LEADERS_IN_FLIGHT_MAX, reads);
  return ranges;
}

export async function recordTimes(
  context: LookupContext,
  positions: readonly Position[],
): Promise<RecordTimes> {
  const { broker, reactors, logger } = context;
  const refs = positions.map(({ topic, partition, offset }) => {
    return { topicId: topicNamed(broker.image, topic)?.id ?? ZERO_UUID, partition, offset };
  });
  const byReactor = await Promise.all(reactors.map((one) => one.recordTimes(refs)));
  const times = new Map<string, number | null>();
  const remote: Position[] = [];
  for (const [i, position] of positions.entries()) {
    const time = byReactor.map((found) => found[i]).find((one) => one !== undefined);
    if (time !== undefined) times.set(positionKey(position), time);
    else if (remote.length < FETCHED.positionsMax) remote.push(position);
  }
  try {
    await using cluster = remote.length === 0 ? undefined : await brokerClient(context);
    if (cluster === undefined) return times;
    const { fetchLocalRecordTimes } = await import("@odradek/operations/groups/fetch_times");
    const fetched = await fetchLocalRecordTimes(cluster, remote, {
      bytesMax: FETCHED.bytesMax,
      isTiered: (topic) => topicTiering(broker.image, topic, context.node.config) !== undefined,
    });
    return new Map([...times, ...fetched]);
  } catch (error) {
    logger.debug(`Cannot read record timestamps from other brokers: ${reason(error)}`);
    return times;
  }
}

/** A client on the inter-broker listener. Undefined if there is no broker to connect to. */
export async function brokerClient(
  context: LookupContext,
  { includesSelf = false } = {},
): Promise<Cluster | undefined> {
  const { node, broker, files, logger } = context;
  const addresses = [...broker.image.brokers.values()]
    .filter(({ id, isFenced }) => (includesSelf || id !== node.nodeId) && !isFenced)
    .flatMap(({ endpoints }) => endpoints.filter(({ name }) => name === node.interBrokerListener))
    .map(addressText);
  if (addresses.length === 0) return undefined;
  const ports = { transport: tcpTransport(), files, logger, config: () => node.config };
  // The first scrape waits for the measurement, so a broker that hangs must not delay it for long.
  const settings = { clientId: `broker-${node.nodeId}`, requestTimeoutMs: 3000 };
  const { clusterId } = context.prepared;
  const route = routeToBrokers(node);
  return await nodeClient(addresses, { route, ports, clusterId, ...settings });
}
