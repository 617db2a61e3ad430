// ConsumerGroupDescribe: the epochs of a consumer group, and its members with their assignments.

import { errors } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import { NO_TARGET, type TopicAssignment } from "../assignors/assignor.ts";
import { inListingOrder } from "../listing_order.ts";
import { groupOf, type GroupsState } from "../state.ts";
import type { DescribeConsumerGroupQuery, DescribedConsumerGroup } from "./commands.ts";
import { type ConsumerGroup, type ConsumerGroupMember, heldPartitions, stateOf } from "./group.ts";
import { preferredAssignor } from "./subscriptions.ts";

const MEMBER_TYPES = { classic: 0, consumer: 1 } as const;

/** The error for an id without a consumer group. Kafka's tools print its message. */
export function missingGroup({ groups }: GroupsState, groupId: string): Refusal {
  const problem = groups.has(groupId) ? "is not a consumer group" : "not found";
  return new Refusal("GROUP_ID_NOT_FOUND", `Group ${groupId} ${problem}.`);
}

/** Throws Refusal with GROUP_ID_NOT_FOUND. */
export function describeConsumerGroup(
  state: GroupsState,
  { groupId, assignors }: DescribeConsumerGroupQuery,
): DescribedConsumerGroup {
  const group = groupOf(state, "consumer", groupId);
  if (group === undefined) throw missingGroup(state, groupId);
  const members = inListingOrder(group.members.values(), ({ id }) => id);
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
  return {
    memberId: member.id,
    instanceId: member.instanceId,
    rackId: member.rackId,
    memberEpoch: member.epoch,
    clientId: member.clientId,
    clientHost: member.clientHost,
    subscribedTopicNames: [...member.topics],
    subscribedTopicRegex: member.pattern,
    assignment: describePartitions(heldPartitions(member)),
    targetAssignment: describePartitions(targets.get(member.id) ?? NO_TARGET),
    memberType: member.classic === null ? MEMBER_TYPES.consumer : MEMBER_TYPES.classic,
  };
}

function describePartitions(byTopic: TopicAssignment) {
  const topicPartitions = [...byTopic].map(([topicId, partitions]) => ({
    topicId,
    topicName: "",
    partitions,
  }));
  return { topicPartitions };
}
