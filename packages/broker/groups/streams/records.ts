// The records of streams groups in `__consumer_offsets`, byte for byte as Kafka 4.4 writes them.

import type { GroupRecord } from "@odradek/protocol/schemas/group/mod";
import { allMemberTombstones } from "../epochs/records.ts";
import { TOMBSTONE } from "../records.ts";
import type { CurrentTasks, StreamsGroup, StreamsMember } from "./group.ts";
import { taskIdsOf, taskListsOf, type Tasks, type TaskSet } from "./tasks.ts";
import type { Topology } from "./topology/topology.ts";

export type StreamsRecord = Extract<GroupRecord, { readonly type: `StreamsGroup${string}` }>;

/** The key of a member's records. */
export interface StreamsMemberKey {
  readonly groupId: string;
  readonly memberId: string;
}

/** The stored number of each member state. They are one higher than those of consumer groups. */
export const STATE_CODES = { stable: 1, unrevoked: 2, unreleased: 3 } as const;

const version = 0;

export function streamsGroupRecord(groupId: string, value: StreamsGroup["metadata"]): GroupRecord {
  return { type: "StreamsGroupMetadata", key: { groupId }, version, value };
}

export function topologyRecord(groupId: string, value: Topology): GroupRecord {
  return { type: "StreamsGroupTopology", key: { groupId }, version, value };
}

export function streamsMemberRecord(
  key: StreamsMemberKey,
  value: StreamsMember["metadata"],
): GroupRecord {
  return { type: "StreamsGroupMemberMetadata", key, version, value };
}

export function targetTasksRecord(key: StreamsMemberKey, target: Tasks): GroupRecord {
  return { type: "StreamsGroupTargetAssignmentMember", key, version, value: taskListsOf(target) };
}

export function currentTasksRecord(key: StreamsMemberKey, current: CurrentTasks): GroupRecord {
  const { assigned, revoking } = current;
  const value = {
    memberEpoch: current.epoch,
    previousMemberEpoch: current.previousEpoch,
    state: STATE_CODES[current.state],
    activeTasks: withEpochs(assigned.active),
    standbyTasks: withoutEpochs(assigned.standby),
    warmupTasks: withoutEpochs(assigned.warmup),
    activeTasksPendingRevocation: withEpochs(revoking.active),
    standbyTasksPendingRevocation: withoutEpochs(revoking.standby),
    warmupTasksPendingRevocation: withoutEpochs(revoking.warmup),
  };
  return { type: "StreamsGroupCurrentMemberAssignment", key, version, value };
}

function withEpochs(set: TaskSet) {
  return taskIdsOf(set).map(({ subtopologyId, partitions }) => {
    const assignmentEpochs = set.get(subtopologyId)?.epochs as number[];
    return { subtopologyId, partitions, assignmentEpochs };
  });
}

function withoutEpochs(set: TaskSet) {
  return taskIdsOf(set).map(({ subtopologyId, partitions }) => ({
    subtopologyId,
    partitions,
    assignmentEpochs: [],
  }));
}

export function streamsGroupTombstones(group: StreamsGroup): GroupRecord[] {
  const key = { groupId: group.id };
  return [
    ...allMemberTombstones(group),
    { type: "StreamsGroupTargetAssignmentMetadata", key, ...TOMBSTONE },
    { type: "StreamsGroupMetadata", key, ...TOMBSTONE },
    { type: "StreamsGroupTopology", key, ...TOMBSTONE },
  ];
}
