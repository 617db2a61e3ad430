// Measures the longest piece of work in the life of a large group: one member gets everything, the
// others join, a broker fails, a topic is created, and members leave. A heartbeat counts from
// decoding its request to encoding its records and response.
//
// All rounds do the same work, and each piece counts with its median. That leaves out compilation
// and garbage collection, which the longest times of the rounds include.

import { parseArgs } from "node:util";
import type { ConsumerHeartbeatReply } from "@odradek/broker/groups/consumer/commands";
import type { StreamsHeartbeatReply } from "@odradek/broker/groups/streams/commands";
import { heartbeatCommand } from "@odradek/broker/testing/groups/consumer_bench";
import { shareHeartbeat } from "@odradek/broker/testing/groups/share_bench";
import {
  type StreamsFields,
  streamsRequest,
  streamsTopic,
  topologyOf,
} from "@odradek/broker/testing/groups/streams_bench";
import { clusterImage, testUuid } from "@odradek/broker/testing/images";
import { type ClusterImage, PersistentMap } from "@odradek/metadata";
import { ConsumerGroupHeartbeat } from "@odradek/protocol/messages/consumer_group_heartbeat";
import {
  ShareGroupHeartbeat,
  type ShareGroupHeartbeatResponse,
} from "@odradek/protocol/messages/share_group_heartbeat";
import { StreamsGroupHeartbeat } from "@odradek/protocol/messages/streams_group_heartbeat";
import { TimedCoordinator, type TimedWork } from "./timed_coordinator.ts";

interface Shape {
  readonly type: "consumer" | "share" | "streams";
  readonly members: number;
  /** A streams group has a subtopology with a changelog for each topic. */
  readonly topics: number;
  readonly partitions: number;
}

/** Sizes around those up to which docs/reference/size_limits.md promises 5 ms. */
const SHAPES: readonly Shape[] = [
  { type: "consumer", members: 100, topics: 1, partitions: 1000 },
  { type: "consumer", members: 10, topics: 10, partitions: 2000 },
  { type: "consumer", members: 10, topics: 500, partitions: 20 },
  { type: "consumer", members: 2000, topics: 20, partitions: 500 },
  { type: "share", members: 50, topics: 1, partitions: 10 },
  { type: "share", members: 10, topics: 10, partitions: 2000 },
  { type: "share", members: 10, topics: 500, partitions: 20 },
  { type: "share", members: 1000, topics: 20, partitions: 500 },
  { type: "streams", members: 10, topics: 10, partitions: 1000 },
  { type: "streams", members: 10, topics: 100, partitions: 20 },
  { type: "streams", members: 200, topics: 10, partitions: 200 },
];
const VERSION = 1;
const INTERVAL_MS = 5000;

/** Sends a member's next heartbeat, and returns whether the member has changed. */
type Heartbeat = (isLeaving: boolean) => boolean;

function consumer(coordinator: TimedCoordinator, memberId: string, shape: Shape): Heartbeat {
  const subscription = { rebalanceTimeoutMs: 300_000, subscribedTopicNames: names("t", shape) };
  let { request } = heartbeatCommand(memberId, 0, { ...subscription, topicPartitions: [] });
  return (isLeaving) => {
    const sent = isLeaving ? { ...request, memberEpoch: -1 } : request;
    const bytes = ConsumerGroupHeartbeat.request.encode(sent, VERSION);
    const { memberEpoch, assignment } = coordinator.timed(() => {
      const decoded = ConsumerGroupHeartbeat.request.decode(bytes, VERSION);
      const command = heartbeatCommand(memberId, decoded.memberEpoch, decoded);
      const reply = coordinator.decide(command) as ConsumerHeartbeatReply;
      ConsumerGroupHeartbeat.response.encode(reply, VERSION);
      return reply;
    });
    const topicPartitions = (assignment?.topicPartitions ?? null) as typeof sent.topicPartitions;
    request = heartbeatCommand(memberId, memberEpoch, { topicPartitions }).request;
    return topicPartitions !== null || memberEpoch !== sent.memberEpoch;
  };
}

function shareConsumer(coordinator: TimedCoordinator, memberId: string, shape: Shape): Heartbeat {
  let { request } = shareHeartbeat(memberId, 0, { subscribedTopicNames: names("t", shape) });
  return (isLeaving) => {
    const sent = isLeaving ? { ...request, memberEpoch: -1 } : request;
    const bytes = ShareGroupHeartbeat.request.encode(sent, VERSION);
    const { memberEpoch } = coordinator.timed(() => {
      const decoded = ShareGroupHeartbeat.request.decode(bytes, VERSION);
      const command = shareHeartbeat(memberId, decoded.memberEpoch, decoded);
      const reply = coordinator.decide(command) as ShareGroupHeartbeatResponse;
      ShareGroupHeartbeat.response.encode(reply, VERSION);
      return reply;
    });
    request = shareHeartbeat(memberId, memberEpoch).request;
    return memberEpoch !== sent.memberEpoch;
  };
}

function streamThread(coordinator: TimedCoordinator, memberId: string, shape: Shape): Heartbeat {
  const subtopologies = names("", shape).map((id) => [
    id,
    { sourceTopics: [`t${id}`], stateChangelogTopics: [streamsTopic(`l${id}`)] },
  ]);
  const topology = topologyOf(Object.fromEntries(subtopologies));
  let fields: StreamsFields = { topology, userEndpoint: { host: memberId, port: 8080 } };
  return (isLeaving) => {
    const sent = streamsRequest({ memberId, ...fields, ...(isLeaving && { memberEpoch: -1 }) });
    const bytes = StreamsGroupHeartbeat.request.encode(sent, VERSION);
    const response = coordinator.timed(() => {
      const request = StreamsGroupHeartbeat.request.decode(bytes, VERSION);
      const command = { request, version: VERSION, clientId: "", clientHost: "" };
      const reply = coordinator.decide({ type: "streamsHeartbeat", ...command });
      StreamsGroupHeartbeat.response.encode(reply as StreamsHeartbeatReply, VERSION);
      return reply as StreamsHeartbeatReply;
    });
    const { memberEpoch, endpointInformationEpoch } = response;
    const { activeTasks = null, standbyTasks = null, warmupTasks = null } = response;
    const owned = { activeTasks, standbyTasks, warmupTasks } as StreamsFields;
    fields = { memberEpoch, endpointInformationEpoch, ...owned };
    return activeTasks !== null || memberEpoch !== sent.memberEpoch;
  };
}

function names(prefix: string, { topics }: Shape): string[] {
  return Array.from({ length: topics }, (_, i) => `${prefix}${i}`);
}

let lastTopic = 0;

/** Topic ids are never reused, so that no round finds the hashes of an earlier one. */
function imageOf(shape: Shape): ClusterImage {
  const partitions = Array.from({ length: shape.partitions }, (_, i) => ({
    replicas: [0, 1, 2].map((replica) => 1 + ((i + replica) % 6)),
  }));
  const all = [...names("t", shape), ...(shape.type === "streams" ? names("l", shape) : [])];
  return clusterImage({
    brokers: [1, 2, 3, 4, 5, 6].map((id) => ({ id, rack: `zone-${id % 3}` })),
    topics: all.map((name) => ({ name, id: testUuid(++lastTopic), partitions })),
  });
}

/** A broker failure changes the ISR of partitions in every topic. */
function afterBrokerFailure(image: ClusterImage): ClusterImage {
  const topics = [...image.topics].map(([id, topic]) => {
    const partitions = topic.partitions.map((one) => ({ ...one, isr: one.isr.slice(1) }));
    return [id, { ...topic, partitions }] as const;
  });
  return { ...image, brokers: new Map(image.brokers), topics: PersistentMap.from(topics) };
}

function withAnotherTopic(image: ClusterImage): ClusterImage {
  const topic = { id: testUuid(++lastTopic), name: "another", partitions: [] };
  const topicIds = image.topicIds.with(topic.name, topic.id);
  return { ...image, topicIds, topics: image.topics.with(topic.id, topic) };
}

function runRound(shape: Shape): TimedWork[] {
  const coordinator = new TimedCoordinator(imageOf(shape));
  const member = { consumer, share: shareConsumer, streams: streamThread }[shape.type];
  const all = Array.from({ length: shape.members }, (_, i) => member(coordinator, `m${i}`, shape));
  const settle = (phase: string, members: readonly Heartbeat[]): void => {
    coordinator.phase = phase;
    for (let quiet = 0; quiet < 2; coordinator.nowMs += INTERVAL_MS) {
      quiet = members.filter((heartbeat) => heartbeat(false)).length > 0 ? 0 : quiet + 1;
      coordinator.runEffects();
    }
  };
  settle("the first member joins", all.slice(0, 1));
  settle("the others join", all);
  coordinator.image = afterBrokerFailure(coordinator.image);
  settle("a broker fails", all);
  coordinator.image = withAnotherTopic(coordinator.image);
  settle("a topic is created", all);
  coordinator.phase = "members leave";
  for (const heartbeat of all.slice(2)) heartbeat(true);
  settle("members leave", all.slice(0, 2));
  return coordinator.work;
}

function longestOf(work: readonly TimedWork[]): TimedWork {
  return work.reduce((longest, one) => (one.ms > longest.ms ? one : longest));
}

function mediansOf(rounds: readonly TimedWork[][]): TimedWork[] {
  return (rounds[0] ?? []).map(({ phase }, i) => {
    const times = rounds.map((work) => work[i]?.ms ?? 0).sort((a, b) => a - b);
    return { phase, ms: times[times.length >> 1] ?? 0 };
  });
}

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "7" },
    only: { type: "string", default: "" },
    scale: { type: "string", default: "1" },
  },
});
for (const unscaled of SHAPES) {
  const shape = { ...unscaled, partitions: Math.ceil(unscaled.partitions * Number(values.scale)) };
  const { type, members, topics, partitions } = shape;
  const name = `${type}, ${members} members, ${topics} × ${partitions} partitions`;
  if (!new RegExp(values.only).test(name)) continue;
  const rounds = Array.from({ length: Number(values.rounds) }, () => runRound(shape));
  const { ms, phase } = longestOf(mediansOf(rounds));
  const each = rounds.map((work) => longestOf(work).ms.toFixed(1)).join(", ");
  console.log(`${name}: ${ms.toFixed(1)} ms when ${phase}; longest of each round: ${each}`);
}
