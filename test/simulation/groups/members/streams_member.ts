// A member of the streams protocol (KIP-1071): one thread of a process, with active and standby
// tasks.

import {
  StreamsGroupHeartbeat,
  type StreamsGroupHeartbeatRequest,
} from "@odradek/protocol/messages/streams_group_heartbeat";
import { CHANGELOG_TOPIC, STATEFUL_TOPIC, TRANSIENT_TOPIC } from "../plan.ts";
import { EpochMember, type HeartbeatFields, type HeartbeatResult } from "./epoch_member.ts";
import type { MemberOptions } from "./member.ts";
import { partitionKey, partitionsBy, type Unit, unitKey } from "./units.ts";

type TaskList = StreamsGroupHeartbeatRequest["activeTasks"];

/** Offsets of tasks that do not exist, but exceed the work that the assignor may do inline. */
const MANY_OFFSETS = Array.from({ length: 6500 }, (_, i) => ({
  subtopologyId: "x",
  partition: i,
  offset: 0n,
}));

export class StreamsMember extends EpochMember {
  override readonly protocol = "streams";
  /** A lost response can have changed the role of a task, which the member then misreports. */
  protected override readonly toleratedLosses = 0;
  readonly #isLarge: boolean;
  #port = 8000;
  #hasNewEndpoint = false;
  #endpointEpoch = 0;

  constructor(options: MemberOptions) {
    super(options);
    this.topics = this.model.plan.sources;
    this.#isLarge = this.model.plan.hasLargeMembers && this.random.below(4) === 0;
  }

  /** A topology cannot change. A new endpoint also raises the group epoch. */
  override changeSubscription(): void {
    this.#port++;
    this.#hasNewEndpoint = true;
  }

  protected override async heartbeat(
    fields: HeartbeatFields,
  ): Promise<HeartbeatResult | undefined> {
    const { groupId, instanceId, rebalanceTimeoutMs, processId } = this;
    const { epoch: memberEpoch, isFull, owned } = fields;
    const userEndpoint = { host: processId, port: this.#port };
    const body = {
      ...{ groupId, memberId: this.id, memberEpoch, instanceId },
      endpointInformationEpoch: this.#endpointEpoch,
      ...(isFull && { rebalanceTimeoutMs, processId, clientTags: [] }),
      ...((isFull || this.#hasNewEndpoint) && { userEndpoint }),
      ...(memberEpoch === 0 && { topology: topologyOf(this.topics) }),
      ...(memberEpoch === 0 && this.#isLarge && { taskOffsets: MANY_OFFSETS }),
      ...(owned && taskListsOf(owned)),
    };
    this.#hasNewEndpoint = false;
    const api = StreamsGroupHeartbeat;
    const reply = await this.send(api, { version: 1, body, errorOf: (one) => one.errorCode });
    if (reply === undefined) return undefined;
    const { errorMessage, memberEpoch: epoch, activeTasks, standbyTasks, status } = reply.response;
    this.#endpointEpoch = reply.response.endpointInformationEpoch;
    if (status?.some(({ statusDetail }) => statusDetail.endsWith("the assignor"))) {
      this.model.coverage.count("background tasks");
    }
    const units = [...unitsOf(activeTasks, false), ...unitsOf(standbyTasks, true)];
    return { api, reply, errorMessage, epoch, assignment: activeTasks ? units : undefined };
  }

  protected override assign(units: readonly Unit[]): void {
    const tasks = new Set(units.map(partitionKey));
    this.model.world.expect(
      tasks.size === units.length,
      "single_owner",
      () => `${this.name} was assigned a task as both active and standby`,
    );
    for (const unit of units.filter(({ isStandby }) => !isStandby)) {
      // A standby becomes active in place, without a revocation.
      const wasStandby = this.owned.delete(unitKey({ ...unit, isStandby: true }));
      if (wasStandby) this.model.coverage.count("standbys promoted");
    }
    super.assign(units);
  }

  protected override onError(result: HeartbeatResult): void {
    // As in Kafka, a member fails if its source topic was recreated without its partition.
    const hasLostTask =
      result.reply.error === "INVALID_REQUEST" &&
      result.errorMessage?.includes(`subtopology ${TRANSIENT_TOPIC} does not have`) === true;
    if (hasLostTask) this.kill();
    else super.onError(result);
  }

  /** The threads of a process share one state directory per task, whatever their role. */
  protected override resourcesOf(unit: Unit): string[] {
    const directory = `task ${partitionKey(unit)} in ${this.processId}`;
    return unit.isStandby === true ? [directory] : [`active task ${partitionKey(unit)}`, directory];
  }
}

function topologyOf(sources: readonly string[]): StreamsGroupHeartbeatRequest["topology"] {
  const changelog = {
    name: CHANGELOG_TOPIC,
    partitions: 0,
    replicationFactor: 1,
    topicConfigs: [],
  };
  const subtopologies = sources.map((topic) => ({
    subtopologyId: topic,
    sourceTopics: [topic],
    sourceTopicRegex: [],
    stateChangelogTopics: topic === STATEFUL_TOPIC ? [changelog] : [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
  }));
  return { epoch: 0, subtopologies };
}

function taskListsOf(owned: readonly Unit[]) {
  const listOf = (isStandby: boolean): TaskList =>
    partitionsBy(
      owned.filter((unit) => unit.isStandby === isStandby),
      ({ topic }) => topic,
    ).map(([subtopologyId, partitions]) => ({ subtopologyId, partitions }));
  return { activeTasks: listOf(false), standbyTasks: listOf(true), warmupTasks: [] };
}

function unitsOf(list: TaskList, isStandby: boolean): Unit[] {
  return (list ?? []).flatMap(({ subtopologyId: topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition, isStandby })),
  );
}
