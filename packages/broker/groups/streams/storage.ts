// Applies the records of streams groups. Each record replaces one part of the group and checks
// nothing against the others, because in a compacted log they can contradict each other for a
// while: two members may hold one task, or a member's tasks may precede the member.

import type { StreamsGroupCurrentMemberAssignmentValue } from "@odradek/protocol/schemas/group/mod";
import { LEAVE_EPOCH, reindexInstance } from "../epochs/group.ts";
import { withAssignmentEpoch } from "../epochs/records.ts";
import type { GroupStorage } from "../group_storage.ts";
import {
  type CurrentTasks,
  emptyStreamsGroup,
  newStreamsMember,
  type StreamsGroup,
  type StreamsMember,
} from "./group.ts";
import { STATE_CODES, streamsGroupTombstones, type StreamsRecord } from "./records.ts";
import { hasNoTasks, parseTaskLists } from "./tasks.ts";

export const STREAMS_STORAGE: GroupStorage<StreamsGroup, StreamsRecord> = {
  type: "streams",
  apply: (group, record) => applyRecord(group ?? emptyStreamsGroup(record.key.groupId), record),
  tombstones: streamsGroupTombstones,
};

const LEFT: CurrentTasks = { ...newStreamsMember("").current, epoch: LEAVE_EPOCH };

function applyRecord(group: StreamsGroup, record: StreamsRecord): StreamsGroup | undefined {
  const { type, key, value } = record;
  switch (type) {
    case "StreamsGroupMetadata":
      return value === null ? undefined : { ...group, metadata: value };
    case "StreamsGroupTopology":
      return { ...group, topology: value ?? undefined, checked: undefined };
    case "StreamsGroupTargetAssignmentMetadata":
      return withAssignmentEpoch(group, value);
    case "StreamsGroupTargetAssignmentMember":
      if (value === null) return { ...group, targets: group.targets.without(key.memberId) };
      return { ...group, targets: group.targets.with(key.memberId, parseTaskLists(value)) };
    case "StreamsGroupMemberMetadata": {
      const { memberId } = key;
      const from = group.members.get(memberId)?.metadata.instanceId ?? null;
      const instances = reindexInstance(group, memberId, { from, to: value?.instanceId ?? null });
      if (value === null) return { ...group, instances, members: group.members.without(memberId) };
      return withMemberFields({ ...group, instances }, memberId, { metadata: value });
    }
    case "StreamsGroupCurrentMemberAssignment":
      if (value === null && !group.members.has(key.memberId)) return group;
      return withMemberFields(group, key.memberId, { current: value ? currentOf(value) : LEFT });
  }
}

export function withMemberFields(
  group: StreamsGroup,
  memberId: string,
  fields: Partial<StreamsMember>,
): StreamsGroup {
  const member = group.members.get(memberId) ?? newStreamsMember(memberId);
  return { ...group, members: group.members.with(memberId, { ...member, ...fields }) };
}

function currentOf(value: StreamsGroupCurrentMemberAssignmentValue): CurrentTasks {
  const { memberEpoch: epoch, previousMemberEpoch: previousEpoch } = value;
  const lists = {
    activeTasks: value.activeTasksPendingRevocation,
    standbyTasks: value.standbyTasksPendingRevocation,
    warmupTasks: value.warmupTasksPendingRevocation,
  };
  const revoking = parseTaskLists(lists, epoch);
  // A state of a later Kafka version becomes one from which reconciliation continues safely.
  const isUnrevoked = value.state === STATE_CODES.unrevoked || !hasNoTasks(revoking);
  const otherwise = value.state === STATE_CODES.stable ? "stable" : "unreleased";
  const state = isUnrevoked ? "unrevoked" : otherwise;
  return { epoch, previousEpoch, state, assigned: parseTaskLists(value, epoch), revoking };
}
