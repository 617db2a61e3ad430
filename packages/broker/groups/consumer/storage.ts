// Replays the records of consumer groups, and maintains the indexes of their members.

import { safeInteger } from "@odradek/base";
import type { GroupRecord } from "@odradek/protocol/schemas/group/mod";
import { parseAssignment } from "../assignments/assignment.ts";
import { counted, type MemberCounts, recounted } from "../assignments/counts.ts";
import { LEAVE_EPOCH, reindexInstance } from "../epochs/group.ts";
import { parseTopicAssignment, withAssignmentEpoch } from "../epochs/records.ts";
import type { GroupStorage } from "../group_storage.ts";
import {
  type ConsumerGroup,
  type ConsumerGroupMember,
  emptyConsumerGroup,
  MEMBER_STATES,
  newMember,
  NO_PARTITIONS,
} from "./group.ts";
import { type PartitionEpochs, withHeld } from "./holders.ts";
import { consumerGroupTombstones } from "./records.ts";

type ConsumerRecord = Extract<GroupRecord, { readonly type: `ConsumerGroup${string}` }>;
type RecordOf<Name extends string> = Extract<GroupRecord, { type: `ConsumerGroup${Name}` }>;

export const CONSUMER_STORAGE: GroupStorage<ConsumerGroup, ConsumerRecord> = {
  type: "consumer",
  apply: (known, record) => applyRecord(known ?? emptyConsumerGroup(record.key.groupId), record),
  tombstones: consumerGroupTombstones,
};

function applyRecord(group: ConsumerGroup, record: ConsumerRecord): ConsumerGroup | undefined {
  switch (record.type) {
    case "ConsumerGroupMetadata":
      if (record.value === null) return undefined;
      return { ...group, epoch: record.value.epoch, metadataHash: record.value.metadataHash };
    case "ConsumerGroupPartitionMetadata":
      return { ...group, hasPartitionMetadata: record.value !== null };
    case "ConsumerGroupMemberMetadata":
      return applyMember(group, record);
    case "ConsumerGroupTargetAssignmentMetadata":
      return withAssignmentEpoch(group, record.value);
    case "ConsumerGroupTargetAssignmentMember":
      return applyTarget(group, record);
    case "ConsumerGroupCurrentMemberAssignment":
      return applyCurrentAssignment(group, record);
    case "ConsumerGroupRegularExpression":
      return applyPattern(group, record);
  }
}

function applyMember(
  group: ConsumerGroup,
  { key: { memberId }, value }: RecordOf<"MemberMetadata">,
): ConsumerGroup {
  const known = group.members.get(memberId);
  const before = known ?? newMember(memberId);
  if (value === null) {
    if (known === undefined) return group;
    const holders = withHeld(group.holders, [known.assigned, known.revoking], []);
    const members = group.members.without(memberId);
    return { ...withMetadataIndexed(group, known, newMember(memberId)), members, holders };
  }
  const classic = value.classicMemberMetadata;
  const after: ConsumerGroupMember = {
    ...before,
    instanceId: value.instanceId,
    rackId: value.rackId,
    clientId: value.clientId,
    clientHost: value.clientHost,
    topics: new Set(value.subscribedTopicNames),
    pattern: value.subscribedTopicRegex ?? "",
    rebalanceTimeoutMs: value.rebalanceTimeoutMs,
    assignor: value.serverAssignor,
    classic: classic && {
      sessionTimeoutMs: classic.sessionTimeoutMs,
      // Copies, since the record's bytes belong to the read buffer.
      protocols: classic.supportedProtocols.map(({ name, metadata }) => ({
        name,
        metadata: metadata.slice(),
      })),
    },
  };
  const members = group.members.with(memberId, after);
  return { ...withMetadataIndexed(group, before, after), members };
}

function withMetadataIndexed(
  group: ConsumerGroup,
  before: ConsumerGroupMember,
  after: ConsumerGroupMember,
): ConsumerGroup {
  return {
    ...group,
    instances: reindexInstance(group, before.id, { from: before.instanceId, to: after.instanceId }),
    topicCounts: recounted(group.topicCounts, before.topics, after.topics),
    patternCounts: moved(group.patternCounts, before.pattern || null, after.pattern || null),
    assignorCounts: moved(group.assignorCounts, before.assignor, after.assignor),
  };
}

function moved(counts: MemberCounts, from: string | null, to: string | null): MemberCounts {
  if (from === to) return counts;
  const rest = from === null ? counts : counted(counts, from, -1);
  return to === null ? rest : counted(rest, to, 1);
}

function applyTarget(
  group: ConsumerGroup,
  { key: { memberId }, value }: RecordOf<"TargetAssignmentMember">,
): ConsumerGroup {
  if (value === null) return { ...group, targets: group.targets.without(memberId) };
  const target = parseTopicAssignment(value.topicPartitions);
  return { ...group, targets: group.targets.with(memberId, target) };
}

function applyCurrentAssignment(
  group: ConsumerGroup,
  { key: { memberId }, value }: RecordOf<"CurrentMemberAssignment">,
): ConsumerGroup {
  const known = group.members.get(memberId);
  if (known === undefined && value === null) return group;
  const before = known ?? newMember(memberId);
  const epoch = value?.memberEpoch ?? LEAVE_EPOCH;
  const after: ConsumerGroupMember = {
    ...before,
    epoch,
    previousEpoch: value?.previousMemberEpoch ?? LEAVE_EPOCH,
    state: MEMBER_STATES[value?.state ?? 0] ?? "unknown",
    assigned: parsePartitions(value?.assignedPartitions ?? [], epoch),
    revoking: parsePartitions(value?.partitionsPendingRevocation ?? [], epoch),
  };
  const holders = withHeld(
    group.holders,
    [before.assigned, before.revoking],
    [after.assigned, after.revoking],
  );
  return { ...group, members: group.members.with(memberId, after), holders };
}

type StoredPartitions = NonNullable<
  RecordOf<"CurrentMemberAssignment">["value"]
>["assignedPartitions"];

/** Records from before assignment epochs (KIP-1251) count as assigned at the member's epoch. */
function parsePartitions(stored: StoredPartitions, memberEpoch: number): PartitionEpochs {
  if (stored.length === 0) return NO_PARTITIONS;
  return parseAssignment(stored, ({ topicId }) => topicId, Math.max(memberEpoch, 0));
}

function applyPattern(
  group: ConsumerGroup,
  { key: { regularExpression }, value }: RecordOf<"RegularExpression">,
): ConsumerGroup {
  const resolved = new Map(group.resolved);
  if (value === null) resolved.delete(regularExpression);
  else {
    const resolvedMs = safeInteger(value.timestamp);
    resolved.set(regularExpression, { topics: new Set(value.topics), resolvedMs });
  }
  return { ...group, resolved };
}
