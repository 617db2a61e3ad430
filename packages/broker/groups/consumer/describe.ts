// ConsumerGroupDescribe: the epochs of a consumer group, and its members with their assignments.

import type { Uuid } from "@odradek/base";
import { errors } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import { compareStrings } from "../assignors/steps.ts";
import { type GroupsState, groupOf } from "../state.ts";
import type { DescribeConsumerGroupQuery, DescribedConsumerGroup } from "./commands.ts";
import { type ConsumerGroup, type ConsumerGroupMember, NO_TARGET, stateOf } from "./group.ts";
import { preferredAssignor } from "./subscriptions.ts";

const MEMBER_TYPES = { classic: 0, consumer: 1 } as const;

/** The error for an id without a consumer group. Kafka's tools print its message. */
export function missingGroup({ groups, reserved }: GroupsState, groupId: string): Refusal {
  const isTaken = groups.has(groupId) || reserved.get(groupId)?.isOverwritten === false;
  const problem = isTaken ? "is not a consumer group" : "not found";
  return new Refusal("GROUP_ID_NOT_FOUND", `Group ${groupId} ${problem}.`);
}

/** Throws Refusal with GROUP_ID_NOT_FOUND. */
export function describeConsumerGroup(
  state: GroupsState,
  { groupId, assignors }: DescribeConsumerGroupQuery,
): DescribedConsumerGroup {
  const group = groupOf(state, "consumer", groupId);
  if (group === undefined) throw missingGroup(state, groupId);
  const members = [...group.members.values()].sort((a, b) => compareStrings(a.id, b.id));
  return {
    errorCode: errors.NONE.code,
    groupId,
    groupState: stateOf(group),
    groupEpoch: group.epoch,
    assignmentEpoch: group.assignmentEpoch,
    assignorName: preferredAssignor(group, assignors),
    members: members.map((member) => describeMember(group, member)),
  };
}

function describeMember(
  { targets }: ConsumerGroup,
  member: ConsumerGroupMember,
): DescribedConsumerGroup["members"][number] {
  // A member is responsible for a partition until it has revoked it.
  const held = new Map<Uuid, number[]>();
  for (const [topicId, epochs] of [...member.assigned, ...member.revoking]) {
    held.set(topicId, [...(held.get(topicId) ?? []), ...epochs.keys()]);
  }
  return {
    memberId: member.id,
    instanceId: member.instanceId,
    rackId: member.rackId,
    memberEpoch: member.epoch,
    clientId: member.clientId,
    clientHost: member.clientHost,
    subscribedTopicNames: [...member.topics],
    subscribedTopicRegex: member.pattern,
    assignment: describePartitions(held),
    targetAssignment: describePartitions(targets.get(member.id) ?? NO_TARGET),
    memberType: member.classic === null ? MEMBER_TYPES.consumer : MEMBER_TYPES.classic,
  };
}

function describePartitions(byTopic: ReadonlyMap<Uuid, readonly number[]>) {
  const topicPartitions = [...byTopic].map(([topicId, partitions]) => ({
    topicId,
    topicName: "",
    partitions: [...partitions],
  }));
  return { topicPartitions };
}
