// The records of consumer groups, as Kafka 4.4 writes them.

import type { GroupRecord } from "@odradek/protocol/schemas/group/mod";
import type { TopicAssignment } from "../assignors/assignor.ts";
import { allMemberTombstones, listAssignment } from "../epochs/records.ts";
import { TOMBSTONE } from "../records.ts";
import { type ConsumerGroup, type ConsumerGroupMember, MEMBER_STATES } from "./group.ts";
import type { PartitionEpochs } from "./holders.ts";

/** Kafka's number for a member state that it does not know. */
const UNKNOWN_STATE = 127;

export function epochRecord(groupId: string, epoch: number, metadataHash: bigint): GroupRecord {
  const value = { epoch, metadataHash };
  return { type: "ConsumerGroupMetadata", key: { groupId }, version: 0, value };
}

export function memberRecord(groupId: string, member: ConsumerGroupMember): GroupRecord {
  const { classic } = member;
  return {
    type: "ConsumerGroupMemberMetadata",
    key: { groupId, memberId: member.id },
    version: 0,
    value: {
      instanceId: member.instanceId,
      rackId: member.rackId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      subscribedTopicNames: [...member.topics].sort(),
      subscribedTopicRegex: member.pattern,
      rebalanceTimeoutMs: member.rebalanceTimeoutMs,
      serverAssignor: member.assignor,
      classicMemberMetadata: classic && {
        sessionTimeoutMs: classic.sessionTimeoutMs,
        supportedProtocols: [...classic.protocols],
      },
    },
  };
}

export function targetRecord(
  groupId: string,
  memberId: string,
  target: TopicAssignment,
): GroupRecord {
  return {
    type: "ConsumerGroupTargetAssignmentMember",
    key: { groupId, memberId },
    version: 0,
    value: { topicPartitions: listAssignment(target) },
  };
}

export function currentAssignmentRecord(groupId: string, member: ConsumerGroupMember): GroupRecord {
  return {
    type: "ConsumerGroupCurrentMemberAssignment",
    key: { groupId, memberId: member.id },
    version: 0,
    value: {
      memberEpoch: member.epoch,
      previousMemberEpoch: member.previousEpoch,
      state: member.state === "unknown" ? UNKNOWN_STATE : MEMBER_STATES.indexOf(member.state),
      assignedPartitions: storedPartitions(member.assigned),
      partitionsPendingRevocation: storedPartitions(member.revoking),
    },
  };
}

function storedPartitions(held: PartitionEpochs) {
  return [...held].map(([topicId, { partitions, epochs }]) => ({
    topicId,
    partitions: partitions as number[],
    assignmentEpochs: epochs as number[],
  }));
}

export interface PatternMatches {
  /** Sorted names. */
  readonly topics: readonly string[];
  /** The last offset of the metadata that the pattern was matched against. */
  readonly metadataOffset: number;
  /** Wall clock ms. */
  readonly resolvedMs: number;
}

export function patternRecord(
  groupId: string,
  regularExpression: string,
  { topics, metadataOffset, resolvedMs }: PatternMatches,
): GroupRecord {
  return {
    type: "ConsumerGroupRegularExpression",
    key: { groupId, regularExpression },
    version: 0,
    value: { topics: [...topics], version: BigInt(metadataOffset), timestamp: BigInt(resolvedMs) },
  };
}

export function patternTombstone(groupId: string, regularExpression: string): GroupRecord {
  const key = { groupId, regularExpression };
  return { type: "ConsumerGroupRegularExpression", key, ...TOMBSTONE };
}

export function partitionMetadataTombstone(groupId: string): GroupRecord {
  return { type: "ConsumerGroupPartitionMetadata", key: { groupId }, ...TOMBSTONE };
}

export function consumerGroupTombstones(group: ConsumerGroup): GroupRecord[] {
  const { id: groupId } = group;
  const ofMembers = allMemberTombstones(group);
  const ofType = (wanted: GroupRecord["type"]): GroupRecord[] =>
    ofMembers.filter(({ type }) => type === wanted);
  return [
    ...ofType("ConsumerGroupCurrentMemberAssignment"),
    ...ofType("ConsumerGroupTargetAssignmentMember"),
    { type: "ConsumerGroupTargetAssignmentMetadata", key: { groupId }, ...TOMBSTONE },
    ...ofType("ConsumerGroupMemberMetadata"),
    ...group.resolved.keys().map((pattern) => patternTombstone(groupId, pattern)),
    partitionMetadataTombstone(groupId),
    { type: "ConsumerGroupMetadata", key: { groupId }, ...TOMBSTONE },
  ];
}
