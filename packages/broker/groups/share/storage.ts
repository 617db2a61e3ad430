// Replays the records of share groups.

import type { GroupRecord } from "@odradek/protocol/schemas/group/mod";
import { parseAssignment } from "../assignments/assignment.ts";
import { recounted } from "../assignments/counts.ts";
import { LEAVE_EPOCH } from "../epochs/group.ts";
import { parseTopicAssignment, withAssignmentEpoch } from "../epochs/records.ts";
import type { GroupStorage } from "../group_storage.ts";
import {
  emptyShareGroup,
  newShareMember,
  NO_STATE_PARTITIONS,
  type ShareGroup,
  type StatePartitions,
} from "./group.ts";
import { shareGroupTombstones } from "./records.ts";

type ShareRecord = Extract<GroupRecord, { readonly type: `ShareGroup${string}` }>;
type RecordOf<Name extends string> = Extract<GroupRecord, { type: `ShareGroup${Name}` }>;

export const SHARE_STORAGE: GroupStorage<ShareGroup, ShareRecord> = {
  type: "share",
  apply: (known, record) => applyRecord(known ?? emptyShareGroup(record.key.groupId), record),
  tombstones: shareGroupTombstones,
};

function applyRecord(group: ShareGroup, record: ShareRecord): ShareGroup | undefined {
  switch (record.type) {
    case "ShareGroupMetadata":
      if (record.value === null) return undefined;
      return { ...group, epoch: record.value.epoch, metadataHash: record.value.metadataHash };
    case "ShareGroupMemberMetadata":
      return applyMember(group, record);
    case "ShareGroupTargetAssignmentMetadata":
      return withAssignmentEpoch(group, record.value);
    case "ShareGroupTargetAssignmentMember": {
      const { key, value } = record;
      if (value === null) return { ...group, targets: group.targets.without(key.memberId) };
      const target = parseTopicAssignment(value.topicPartitions);
      return { ...group, targets: group.targets.with(key.memberId, target) };
    }
    case "ShareGroupCurrentMemberAssignment":
      return applyCurrentAssignment(group, record);
    case "ShareGroupStatePartitionMetadata":
      return { ...group, statePartitions: parseStatePartitions(record) };
  }
}

function applyMember(
  group: ShareGroup,
  { key: { memberId }, value }: RecordOf<"MemberMetadata">,
): ShareGroup {
  const before = group.members.get(memberId) ?? newShareMember(memberId);
  const topics = new Set(value?.subscribedTopicNames);
  const topicCounts = recounted(group.topicCounts, before.topics, topics);
  if (value === null) return { ...group, members: group.members.without(memberId), topicCounts };
  const { rackId, clientId, clientHost } = value;
  const after = { ...before, rackId, clientId, clientHost, topics };
  return { ...group, members: group.members.with(memberId, after), topicCounts };
}

function applyCurrentAssignment(
  group: ShareGroup,
  { key: { memberId }, value }: RecordOf<"CurrentMemberAssignment">,
): ShareGroup {
  const known = group.members.get(memberId);
  if (known === undefined && value === null) return group;
  const after = {
    ...(known ?? newShareMember(memberId)),
    epoch: value?.memberEpoch ?? LEAVE_EPOCH,
    previousEpoch: value?.previousMemberEpoch ?? LEAVE_EPOCH,
    assigned: parseTopicAssignment(value?.assignedPartitions ?? []),
  };
  return { ...group, members: group.members.with(memberId, after) };
}

function parseStatePartitions({ value }: RecordOf<"StatePartitionMetadata">): StatePartitions {
  if (value === null) return NO_STATE_PARTITIONS;
  const { initializingTopics, initializedTopics, deletingTopics } = value;
  const all = [...deletingTopics, ...initializingTopics, ...initializedTopics];
  return {
    initializing: parseAssignment(initializingTopics, ({ topicId }) => topicId),
    initialized: parseAssignment(initializedTopics, ({ topicId }) => topicId),
    deleting: new Set(deletingTopics.map(({ topicId }) => topicId)),
    names: new Map(all.map(({ topicId, topicName }) => [topicId, topicName])),
  };
}
