// The records and record fields whose format is the same in several group types.

import { safeInteger, type Uuid } from "@odradek/base";
import type { GroupRecord } from "@odradek/protocol/schemas/group/mod";
import { ascending } from "../assignments/sorted_partitions.ts";
import type { TopicAssignment } from "../assignors/assignor.ts";
import { TOMBSTONE } from "../records.ts";
import { type EpochGroup, type EpochGroupRef, INITIAL_EPOCH } from "./group.ts";

const PREFIXES = {
  consumer: "ConsumerGroup",
  share: "ShareGroup",
  streams: "StreamsGroup",
} as const;

export function assignmentEpochRecord(
  { type, id }: EpochGroupRef,
  assignmentEpoch: number,
  assignedMs: number,
): GroupRecord {
  const key = { groupId: id };
  const value = { assignmentEpoch, assignmentTimestamp: BigInt(assignedMs) };
  return { type: `${PREFIXES[type]}TargetAssignmentMetadata`, key, version: 0, value };
}

export function withAssignmentEpoch<G extends EpochGroup>(
  group: G,
  value: { readonly assignmentEpoch: number; readonly assignmentTimestamp: bigint } | null,
): G {
  const { assignmentEpoch = INITIAL_EPOCH, assignmentTimestamp = 0n } = value ?? {};
  return { ...group, assignmentEpoch, assignedMs: safeInteger(assignmentTimestamp) };
}

/** Kafka fails to load a partition whose tombstones are in another order. */
export function memberTombstones({ type, id }: EpochGroupRef, memberId: string): GroupRecord[] {
  const key = { groupId: id, memberId };
  return [
    { type: `${PREFIXES[type]}CurrentMemberAssignment`, key, ...TOMBSTONE },
    { type: `${PREFIXES[type]}TargetAssignmentMember`, key, ...TOMBSTONE },
    { type: `${PREFIXES[type]}MemberMetadata`, key, ...TOMBSTONE },
  ];
}

/** Includes the ids that only have a target. */
export function allMemberTombstones(group: EpochGroup): GroupRecord[] {
  const memberIds = new Set([...group.members, ...group.targets].map(([memberId]) => memberId));
  return [...memberIds].flatMap((memberId) => memberTombstones(group, memberId));
}

/** An assignment as records and responses have it. */
type TopicPartitionList = { topicId: Uuid; partitions: number[] }[];

export function listAssignment(assignment: TopicAssignment): TopicPartitionList {
  return Array.from(assignment, ([topicId, some]) => ({ topicId, partitions: some as number[] }));
}

export function parseTopicAssignment(stored: TopicPartitionList): TopicAssignment {
  const assignment = new Map<Uuid, readonly number[]>();
  for (const { topicId, partitions } of stored) {
    // Kafka writes partitions in hash order.
    if (partitions.length > 0) assignment.set(topicId, ascending(partitions));
  }
  return assignment;
}
