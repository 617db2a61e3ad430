// Drives streams groups on the state machine alone. The default topology has one stateful
// subtopology `s`, which reads topic `t` with 4 partitions and has the changelog `l`.

import { runSteps } from "@odradek/base/steps";
import { CONFIG_RESOURCE, configKey } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import type { ErrorName } from "@odradek/protocol/errors";
import type { StreamsGroupHeartbeatRequest } from "@odradek/protocol/messages/streams_group_heartbeat";
import type { CommitOffsetsCommand } from "../../groups/commands.ts";
import { computeTargets } from "../../groups/group_types.ts";
import { groupOf } from "../../groups/state.ts";
import type {
  DescribedStreamsGroup,
  StreamsHeartbeatReply,
} from "../../groups/streams/commands.ts";
import { describeStreamsGroup } from "../../groups/streams/decide/describe.ts";
import type { StreamsGroup } from "../../groups/streams/group.ts";
import { streamsGroupSettings } from "../../groups/streams/settings.ts";
import type {
  StreamsTopic,
  Subtopology,
  Topology,
} from "../../groups/streams/topology/topology.ts";
import { GroupBench, TEST_GROUP } from "../group_bench.ts";
import { imageWith, topicIdOf } from "./consumer_bench.ts";

export type StreamsFields = Partial<StreamsGroupHeartbeatRequest>;

export function streamsTopic(name: string, partitions = 0): StreamsTopic {
  return { name, partitions, replicationFactor: 0, topicConfigs: [] };
}

/** Subtopologies by id, with only the lists that are not empty. */
export function topologyOf(
  subtopologies: Readonly<Record<string, Partial<Subtopology>>>,
): Topology {
  const complete = Object.entries(subtopologies).map(([subtopologyId, lists]) => ({
    subtopologyId,
    sourceTopics: [],
    sourceTopicRegex: [],
    stateChangelogTopics: [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
    ...lists,
  }));
  return { epoch: 0, subtopologies: complete };
}

export const TEST_TOPOLOGY: Topology = topologyOf({
  s: { sourceTopics: ["t"], stateChangelogTopics: [streamsTopic("l")] },
});

/** The fields that report tasks of `s` as owned. */
export function holding(active: readonly number[], standby: readonly number[] = []): StreamsFields {
  return {
    activeTasks: [{ subtopologyId: "s", partitions: [...active] }],
    standbyTasks: [{ subtopologyId: "s", partitions: [...standby] }],
    warmupTasks: [],
  };
}

export function streamsRequest(fields: StreamsFields): StreamsGroupHeartbeatRequest {
  const join: StreamsFields = {
    rebalanceTimeoutMs: 30_000,
    processId: `p-${fields.memberId}`,
    topology: TEST_TOPOLOGY,
    activeTasks: [],
    standbyTasks: [],
    warmupTasks: [],
  };
  return {
    groupId: TEST_GROUP,
    memberId: "a",
    memberEpoch: 0,
    endpointInformationEpoch: 0,
    instanceId: null,
    rackId: null,
    rebalanceTimeoutMs: -1,
    topology: null,
    activeTasks: null,
    standbyTasks: null,
    warmupTasks: null,
    processId: null,
    userEndpoint: null,
    clientTags: null,
    taskOffsets: null,
    taskEndOffsets: null,
    shutdownApplication: false,
    ...((fields.memberEpoch ?? 0) === 0 ? join : undefined),
    ...fields,
  };
}

export interface StreamsOutcome {
  readonly error: ErrorName;
  readonly epoch: number;
  /** Active and standby partitions, such as `0,1|2,3`; null: the response has no task lists. */
  readonly tasks: string | null;
  readonly statuses: number[];
  readonly reply: StreamsHeartbeatReply | undefined;
}

export class StreamsBench extends GroupBench {
  /** The epoch in each member's last response. */
  readonly epochs = new Map<string, number>();

  /** Unless a config says otherwise, each change is assigned at once. */
  constructor(config: Readonly<Record<string, string>> = {}) {
    const undelayed = {
      "group.streams.assignment.interval.ms": "0",
      "group.streams.initial.rebalance.delay.ms": "0",
    };
    super({ streams: streamsGroupSettings(configOf({ ...undelayed, ...config })) });
    this.image = imageWith({ t: 4, l: 4 });
  }

  get streams(): StreamsGroup {
    const group = groupOf(this.state, "streams", TEST_GROUP);
    if (group === undefined) throw new Error("There is no streams group");
    return group;
  }

  describe(): DescribedStreamsGroup {
    return describeStreamsGroup(this.state, { type: "describeStreamsGroup", groupId: TEST_GROUP });
  }

  setGroupConfig(configs: Readonly<Record<string, string>>): void {
    const key = configKey(CONFIG_RESOURCE.group, TEST_GROUP);
    const values = new Map(Object.entries(configs));
    this.image = { ...this.image, configs: this.image.configs.with(key, values) };
  }

  /** A heartbeat with the member's last epoch, unless `fields` has another. */
  beat(memberId: string, fields: StreamsFields = {}): StreamsOutcome {
    const memberEpoch = this.epochs.get(memberId) ?? 0;
    const request = streamsRequest({ memberId, memberEpoch, ...fields });
    const client = { version: 1, clientId: "compare", clientHost: "/127.0.0.1" };
    const answer = this.answer({ type: "streamsHeartbeat", request, ...client });
    if (answer === undefined) throw new Error("A heartbeat must not wait");
    const reply = answer.body as StreamsHeartbeatReply | undefined;
    if (reply !== undefined) this.epochs.set(memberId, reply.memberEpoch);
    const lists = [reply?.activeTasks, reply?.standbyTasks];
    const tasks = lists.map((list) => list?.flatMap(({ partitions }) => partitions)).join("|");
    return {
      error: answer.error,
      epoch: reply?.memberEpoch ?? 0,
      tasks: reply?.activeTasks ? tasks : null,
      statuses: reply?.status?.map(({ statusCode }) => statusCode) ?? [],
      reply,
    };
  }

  joinAs(memberId: string, fields: StreamsFields = {}): StreamsOutcome {
    return this.beat(memberId, { memberEpoch: 0, ...fields });
  }

  leave(memberId: string, fields: StreamsFields = {}): StreamsOutcome {
    return this.beat(memberId, { memberEpoch: -1, ...fields });
  }

  /** Members `a` and `b` with tasks 0, 1 and 2, 3, at epoch 3. */
  joinPair(a: StreamsFields = {}, b: StreamsFields = {}): void {
    this.joinAs("a", a);
    this.joinAs("b", b);
    this.beat("a", holding([0, 1]));
    this.beat("b");
  }

  /** Commits a partition such as `t0`. */
  commit(partition: string, by: Partial<CommitOffsetsCommand>): ErrorName | undefined {
    const at = { topic: partition.slice(0, 1), partition: Number(partition.slice(1)) };
    const value = { topicId: topicIdOf(partition), offset: 1n, leaderEpoch: -1, metadata: "" };
    const anonymous = { memberId: "", instanceId: null, generation: -1, retentionMs: -1n };
    const command = { groupId: TEST_GROUP, offsets: [{ ...at, ...value }], ...anonymous, ...by };
    return this.answer({ ...command, type: "commitOffsets" })?.error;
  }

  /** Carries out the oldest effect. Returns false if there is none. */
  runEffect(): boolean {
    const effect = this.effects.shift();
    if (effect?.type === "decideLater") this.ask(effect.command);
    if (effect?.type === "computeTargets") this.ask(runSteps(computeTargets(effect.job)));
    return effect !== undefined;
  }
}
