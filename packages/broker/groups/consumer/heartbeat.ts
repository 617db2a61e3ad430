// ConsumerGroupHeartbeat: a member joins, reports what it owns, or leaves.

import { errors } from "@odradek/protocol/errors";
import { isPartOf, isSameAssignment, withEpoch } from "../assignments/assignment.ts";
import type { DecisionDraft } from "../decision_draft.ts";
import { JOIN_EPOCH, STATIC_LEAVE_EPOCH } from "../epochs/group.ts";
import {
  checkCapacity,
  checkMemberEpoch,
  nextHeartbeatMs,
  predecessorOf,
  requireMember,
} from "../epochs/members.ts";
import { updateTargets } from "../epochs/targets.ts";
import { cancelMemberTimer } from "../epochs/timers.ts";
import { upgrade } from "../migration/upgrade.ts";
import type { ConsumerHeartbeatCommand } from "./commands.ts";
import { missingGroup } from "./describe.ts";
import {
  type ConsumerGroup,
  type ConsumerGroupMember,
  emptyConsumerGroup,
  newMember,
  NO_PARTITIONS,
} from "./group.ts";
import { renewMemberSession, replaceStaticMember, updateMember } from "./members.ts";
import { startPatternScan } from "./patterns.ts";
import { type OwnedPartitions, parseOwned, reconcile } from "./reconcile.ts";
import { currentAssignmentRecord } from "./records.ts";
import { removeMembers } from "./removal.ts";
import { CONSUMER_TARGETS } from "./targets.ts";

type MemberRequest = ConsumerHeartbeatCommand["request"];

/** Throws Refusal with the errors of ConsumerGroupHeartbeat. */
export function decideConsumerHeartbeat(
  draft: DecisionDraft,
  command: ConsumerHeartbeatCommand,
): void {
  const { request } = command;
  const { groupId, memberId, memberEpoch } = request;
  const mustRebalance = memberEpoch === JOIN_EPOCH && claimGroupId(draft, groupId);
  const found = draft.groupOf("consumer", groupId);
  if (found === undefined) throw missingGroup(draft.state, groupId);
  if (memberEpoch < JOIN_EPOCH) return leave(draft, found, request);
  checkCapacity(draft, found, request);
  const owned = parseOwned(request.topicPartitions);
  const before =
    memberEpoch === JOIN_EPOCH
      ? joiningMember(draft, found, request)
      : knownMember(found, request, owned);
  const after = withReported(
    memberEpoch === JOIN_EPOCH ? withoutSettings(before) : before,
    command,
  );
  if (before.classic !== null) cancelClassicTimers(draft, groupId, memberId);
  const update = { before, after, mustRebalance };
  const hasSubscriptionChanged = updateMember(draft, draft.latest("consumer", groupId), update);
  const patternsToResolve = startPatternScan(draft, draft.latest("consumer", groupId));
  updateTargets(draft, draft.latest("consumer", groupId), CONSUMER_TARGETS);
  const group = draft.latest("consumer", groupId);
  const member = reconcile(draft, group, { member: after, owned, hasSubscriptionChanged });
  renewMemberSession(draft, groupId, member);
  const isSettled = member.state === "stable" && member.epoch === group.epoch;
  const isSent = isFull(request) || !isSameAssignment(before.assigned, member.assigned);
  draft.reply(draft.call, {
    errorCode: errors.NONE.code,
    memberId,
    memberEpoch: member.epoch,
    heartbeatIntervalMs: nextHeartbeatMs(draft, group, isSettled),
    assignment: isSent ? assignmentOf(member) : null,
    patternsToResolve,
  });
}

/**
 * Makes the id that of a consumer group if it is free or belongs to a classic group. Returns
 * whether that has interrupted a rebalance, which the consumer group must then complete.
 */
function claimGroupId(draft: DecisionDraft, groupId: string): boolean {
  const group = draft.group(groupId);
  if (group !== undefined && group.type !== "classic") return false;
  if (group !== undefined && group.state !== "Empty") {
    upgrade(draft, group);
    return group.state !== "Stable";
  }
  draft.releaseId(groupId);
  // The record of the joining member creates the group in the log.
  draft.put(emptyConsumerGroup(groupId));
  return false;
}

/** A known member may always rejoin, and keeps its assignment. */
function joiningMember(
  draft: DecisionDraft,
  group: ConsumerGroup,
  { memberId, instanceId }: MemberRequest,
): ConsumerGroupMember {
  const old = predecessorOf(group, { memberId, instanceId }, isReplaceable);
  if (old === undefined) return group.members.get(memberId) ?? newMember(memberId);
  return replaceStaticMember(draft, group, { old, memberId });
}

/** A classic member does not announce its shutdown, so it can be replaced at any time. */
function isReplaceable({ classic, epoch }: ConsumerGroupMember): boolean {
  return classic !== null || epoch === STATIC_LEAVE_EPOCH;
}

function knownMember(
  group: ConsumerGroup,
  request: MemberRequest,
  owned: OwnedPartitions,
): ConsumerGroupMember {
  const member = requireMember(group, request);
  checkMemberEpoch(member, request, () => owned !== null && isPartOf(owned, member.assigned));
  return member;
}

/** A join has all settings, so a null field is unset and not inherited from an earlier process. */
function withoutSettings(member: ConsumerGroupMember): ConsumerGroupMember {
  const { rackId, topics, pattern, assignor } = newMember(member.id);
  return { ...member, rackId, topics, pattern, assignor };
}

/** Fields that are null or -1 have not changed since the member's last heartbeat. */
function withReported(
  member: ConsumerGroupMember,
  { request, clientId, clientHost }: ConsumerHeartbeatCommand,
): ConsumerGroupMember {
  const { subscribedTopicNames: names, rebalanceTimeoutMs } = request;
  const isUnchanged =
    (names ?? request.subscribedTopicRegex ?? request.serverAssignor ?? request.rackId) === null &&
    (request.instanceId ?? member.instanceId) === member.instanceId &&
    rebalanceTimeoutMs === -1 &&
    member.classic === null &&
    clientId === member.clientId &&
    clientHost === member.clientHost;
  if (isUnchanged) return member;
  return {
    ...member,
    instanceId: request.instanceId ?? member.instanceId,
    rackId: request.rackId ?? member.rackId,
    clientId,
    clientHost,
    topics: names === null ? member.topics : new Set(names),
    pattern: request.subscribedTopicRegex ?? member.pattern,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? member.rebalanceTimeoutMs : rebalanceTimeoutMs,
    assignor: request.serverAssignor ?? member.assignor,
    classic: null,
  };
}

function cancelClassicTimers(draft: DecisionDraft, groupId: string, memberId: string): void {
  cancelMemberTimer(draft, { kind: "join", groupId, memberId });
  cancelMemberTimer(draft, { kind: "sync", groupId, memberId });
}

/** A member sends all fields when it joins and after an error, and then gets its assignment. */
function isFull(request: MemberRequest): boolean {
  const hasSubscription = (request.subscribedTopicNames ?? request.subscribedTopicRegex) !== null;
  return hasSubscription && request.rebalanceTimeoutMs !== -1 && request.topicPartitions !== null;
}

function assignmentOf({ assigned }: ConsumerGroupMember) {
  const topicPartitions = [...assigned].map(([topicId, { partitions }]) => ({
    topicId,
    partitions,
  }));
  return { topicPartitions };
}

function leave(draft: DecisionDraft, group: ConsumerGroup, request: MemberRequest): void {
  const { memberId, memberEpoch } = request;
  const member = requireMember(group, request);
  const response = { errorCode: errors.NONE.code, memberId, memberEpoch, heartbeatIntervalMs: 0 };
  draft.reply(draft.call, response);
  if (memberEpoch !== STATIC_LEAVE_EPOCH) return removeMembers(draft, group, new Set([member]));
  // The next incarnation starts at epoch 0 and must be able to commit these partitions.
  const assigned = withEpoch(member.assigned, JOIN_EPOCH);
  const away = { ...member, epoch: STATIC_LEAVE_EPOCH, assigned, revoking: NO_PARTITIONS };
  draft.write(currentAssignmentRecord(group.id, away));
  cancelMemberTimer(draft, { kind: "rebalance", groupId: group.id, memberId });
}
