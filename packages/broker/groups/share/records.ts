// The records of share groups, as Kafka 4.4 writes them.

import type { Uuid } from "@odradek/base";
import type { GroupRecord } from "@odradek/protocol/schemas/group/mod";
import type { KeyedPartitions } from "../assignments/assignment.ts";
import type { TopicAssignment } from "../assignors/assignor.ts";
import { allMemberTombstones, listAssignment } from "../epochs/records.ts";
import { TOMBSTONE } from "../records.ts";
import type { ShareGroup, ShareGroupMember, StatePartitions } from "./group.ts";

/** The only state of a member. */
const STABLE = 0;

export function shareEpochRecord(
  groupId: string,
  epoch: number,
  metadataHash: bigint,
): GroupRecord {
  const value = { epoch, metadataHash };
  return { type: "ShareGroupMetadata", key: { groupId }, version: 0, value };
}

export function shareMemberRecord(groupId: string, member: ShareGroupMember): GroupRecord {
  const { id: memberId, rackId, clientId, clientHost, topics } = member;
  const value = { rackId, clientId, clientHost, subscribedTopicNames: [...topics].sort() };
  return { type: "ShareGroupMemberMetadata", key: { groupId, memberId }, version: 0, value };
}

export function shareTargetRecord(
  groupId: string,
  memberId: string,
  target: TopicAssignment,
): GroupRecord {
  return {
    type: "ShareGroupTargetAssignmentMember",
    key: { groupId, memberId },
    version: 0,
    value: { topicPartitions: listAssignment(target) },
  };
}

export function shareAssignmentRecord(groupId: string, member: ShareGroupMember): GroupRecord {
  return {
    type: "ShareGroupCurrentMemberAssignment",
    key: { groupId, memberId: member.id },
    version: 0,
    value: {
      memberEpoch: member.epoch,
      previousMemberEpoch: member.previousEpoch,
      state: STABLE,
      assignedPartitions: listAssignment(member.assigned),
    },
  };
}

export function statePartitionsRecord(
  groupId: string,
  { initializing, initialized, deleting, names }: StatePartitions,
): GroupRecord {
  const named = (topicId: Uuid) => ({ topicId, topicName: names.get(topicId) ?? "" });
  const listed = (topics: KeyedPartitions<Uuid>) =>
    Array.from(topics, ([topicId, { partitions }]) => ({
      ...named(topicId),
      partitions: partitions as number[],
    }));
  return {
    type: "ShareGroupStatePartitionMetadata",
    key: { groupId },
    version: 0,
    value: {
      initializingTopics: listed(initializing),
      initializedTopics: listed(initialized),
      deletingTopics: Array.from(deleting, named),
    },
  };
}

export function shareGroupTombstones(group: ShareGroup): GroupRecord[] {
  const { id: groupId } = group;
  return [
    ...allMemberTombstones(group),
    { type: "ShareGroupTargetAssignmentMetadata", key: { groupId }, ...TOMBSTONE },
    { type: "ShareGroupStatePartitionMetadata", key: { groupId }, ...TOMBSTONE },
    { type: "ShareGroupMetadata", key: { groupId }, ...TOMBSTONE },
  ];
}
