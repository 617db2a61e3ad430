// Drives consumer groups on the state machine alone. Topic `t` has 4 partitions and `u` has 2.

import type { Uuid } from "@odradek/base";
import { runSteps } from "@odradek/base/steps";
import { type ClusterImage, CONFIG_RESOURCE, configKey } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import type { ErrorName } from "@odradek/protocol/errors";
import type { CommitOffsetsCommand } from "../../groups/commands.ts";
import type {
  ConsumerHeartbeatCommand,
  ConsumerHeartbeatReply,
} from "../../groups/consumer/commands.ts";
import type { ConsumerGroup } from "../../groups/consumer/group.ts";
import { computeTargets } from "../../groups/group_types.ts";
import { consumerGroupSettings, type GroupSettings } from "../../groups/settings.ts";
import { groupOf } from "../../groups/state.ts";
import { GroupBench, TEST_GROUP } from "../group_bench.ts";
import { clusterImage, testUuid } from "../images.ts";

export type HeartbeatFields = Partial<ConsumerHeartbeatCommand["request"]>;

/** The fields of a join that subscribes to `t`. */
export const JOIN: HeartbeatFields = {
  rebalanceTimeoutMs: 5000,
  subscribedTopicNames: ["t"],
  topicPartitions: [],
};

export function heartbeatCommand(
  memberId: string,
  memberEpoch: number,
  fields: HeartbeatFields = {},
): ConsumerHeartbeatCommand {
  const request = {
    groupId: TEST_GROUP,
    memberId,
    memberEpoch,
    instanceId: null,
    rackId: null,
    rebalanceTimeoutMs: -1,
    subscribedTopicNames: null,
    subscribedTopicRegex: null,
    serverAssignor: null,
    topicPartitions: null,
    ...fields,
  };
  return { type: "consumerHeartbeat", request, clientId: "client", clientHost: "/1.2.3.4" };
}

/** Topics have one letter, so that `t0` names a partition. */
export function topicIdOf(name: string): Uuid {
  return testUuid(name.charCodeAt(0));
}

export function imageWith(partitionCounts: Readonly<Record<string, number>>): ClusterImage {
  const topics = Object.entries(partitionCounts).map(([name, length]) => ({
    name,
    id: topicIdOf(name),
    partitions: Array.from({ length }, () => ({})),
  }));
  return clusterImage({ topics });
}

/** The field that reports partitions such as `t0` as owned. */
export function owning(partitions: readonly string[]): HeartbeatFields {
  const byTopic = Map.groupBy(partitions, topicIdOf);
  const topicPartitions = [...byTopic].map(([topicId, some]) => ({
    topicId,
    partitions: some.map((one) => Number(one.slice(1))),
  }));
  return { topicPartitions };
}

export interface HeartbeatOutcome {
  readonly error: ErrorName;
  readonly epoch: number;
  /** Sorted names such as `t0`; null: the response has no assignment. */
  readonly assigned: string[] | null;
  readonly reply: ConsumerHeartbeatReply | undefined;
}

export class ConsumerGroupBench extends GroupBench {
  #seen = 0;

  /** Without a config that says otherwise, each change is assigned at once. */
  constructor(config: Readonly<Record<string, string>> = {}, more: Partial<GroupSettings> = {}) {
    const all = { "group.consumer.assignment.interval.ms": "0", ...config };
    super({ consumer: consumerGroupSettings(configOf(all)), ...more });
    this.image = imageWith({ t: 4, u: 2 });
  }

  get consumer(): ConsumerGroup {
    const group = groupOf(this.state, "consumer", TEST_GROUP);
    if (group === undefined) throw new Error("There is no consumer group");
    return group;
  }

  get memberIds(): string[] {
    return [...this.consumer.members].map(([id]) => id).sort();
  }

  setGroupConfig(configs: Readonly<Record<string, string>>): void {
    const key = configKey(CONFIG_RESOURCE.group, TEST_GROUP);
    const values = new Map(Object.entries(configs));
    this.image = { ...this.image, configs: this.image.configs.with(key, values) };
  }

  beat(memberId: string, epoch: number, fields: HeartbeatFields = {}): HeartbeatOutcome {
    const answer = this.answer(heartbeatCommand(memberId, epoch, fields));
    if (answer === undefined) throw new Error("A heartbeat must not wait");
    const reply = answer.body as ConsumerHeartbeatReply | undefined;
    const assigned = reply?.assignment?.topicPartitions.flatMap(({ topicId, partitions }) =>
      partitions.map((partition) => `${this.image.topics.get(topicId)?.name}${partition}`),
    );
    const { error } = answer;
    return { error, epoch: reply?.memberEpoch ?? 0, assigned: assigned?.sort() ?? null, reply };
  }

  joinAs(memberId: string, fields: HeartbeatFields = {}): HeartbeatOutcome {
    return this.beat(memberId, 0, { ...JOIN, ...fields });
  }

  /** Commits partitions such as `t0`. */
  commit(partitions: readonly string[], by: Partial<CommitOffsetsCommand>): ErrorName | undefined {
    const offsets = partitions.map((one) => ({
      topic: one.slice(0, 1),
      topicId: topicIdOf(one),
      partition: Number(one.slice(1)),
      offset: 1n,
      leaderEpoch: -1,
      metadata: "",
    }));
    const anonymous = { memberId: "", instanceId: null, generation: -1, retentionMs: -1n };
    const command = { type: "commitOffsets", groupId: TEST_GROUP, offsets } as const;
    return this.answer({ ...command, ...anonymous, ...by })?.error;
  }

  /** Carries out the oldest effect. Returns false if there is none. */
  runEffect(): boolean {
    const effect = this.effects.shift();
    if (effect?.type === "decideLater") this.ask(effect.command);
    if (effect?.type === "computeTargets") this.ask(runSteps(computeTargets(effect.job)));
    return effect !== undefined;
  }

  /** The types of the records since the last call, abbreviated; a minus marks a tombstone. */
  newRecords(): string[] {
    const records = this.log.slice(this.#seen);
    this.#seen = this.log.length;
    return records.map(
      ({ type, value }) => `${value === null ? "-" : ""}${type.replace("ConsumerGroup", "")}`,
    );
  }
}
