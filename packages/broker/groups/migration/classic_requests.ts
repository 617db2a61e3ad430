// Serves the classic protocol in a consumer group, for members that have not migrated.

import { type ErrorName, errors } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import type {
  ClassicMemberCommand,
  HeartbeatCommand,
  LeaveGroupCommand,
  SyncGroupCommand,
} from "../classic/commands.ts";
import { NO_BYTES } from "../classic/group.ts";
import {
  type ConsumerGroup,
  type ConsumerGroupMember,
  hasOnlyClassicMembers,
} from "../consumer/group.ts";
import { renewMemberSession, updateEpoch } from "../consumer/members.ts";
import { isWaitingForOthers } from "../consumer/reconcile.ts";
import { removeMembers } from "../consumer/removal.ts";
import { CONSUMER_TARGETS } from "../consumer/targets.ts";
import type { DecisionDraft } from "../decision_draft.ts";
import { staticMember } from "../epochs/group.ts";
import { requireMember } from "../epochs/members.ts";
import { updateTargets } from "../epochs/targets.ts";
import { cancelMemberTimer, startMemberTimer } from "../epochs/timers.ts";
import { joinConsumerGroup } from "./classic_join.ts";
import { CONSUMER_PROTOCOL_TYPE, encodeAssignment } from "./embedded_protocol.ts";

/** Throws Refusal with the errors of the request. */
export function decideInConsumerGroup(
  draft: DecisionDraft,
  group: ConsumerGroup,
  command: ClassicMemberCommand,
): void {
  switch (command.type) {
    case "joinGroup":
      return joinConsumerGroup(draft, group, command);
    case "syncGroup":
      return sync(draft, group, command);
    case "heartbeat":
      return heartbeat(draft, group, command);
    case "leaveGroup":
      return leave(draft, group, command);
  }
}

function sync(draft: DecisionDraft, group: ConsumerGroup, { request }: SyncGroupCommand): void {
  const { protocolType, protocolName } = request;
  const member = classicMember(group, request);
  const protocols = member.classic?.protocols ?? [];
  const isSame = (sent: string | null, own: string) => sent === null || sent === own;
  const protocol = protocols.find(({ name }) => isSame(protocolName, name));
  if (!isSame(protocolType, CONSUMER_PROTOCOL_TYPE) || protocol === undefined) {
    throw new Refusal("INCONSISTENT_GROUP_PROTOCOL");
  }
  const response = { protocolType: null, protocolName: null, assignment: NO_BYTES };
  // A member that is revoking needs its reduced assignment to know what to give up.
  const isBehind = member.epoch < group.assignmentEpoch && member.state !== "unrevoked";
  // Only a classic group, before its upgrade, chooses a protocol other than the member's first.
  if (isBehind || protocol !== protocols[0]) {
    awaitJoin(draft, group, member);
    return draft.reply(draft.call, { ...response, errorCode: errors.REBALANCE_IN_PROGRESS.code });
  }
  cancelMemberTimer(draft, { kind: "sync", groupId: group.id, memberId: member.id });
  renewMemberSession(draft, group.id, member);
  const assigned = member.assigned.entries().map(([id, epochs]) => [id, epochs.keys()] as const);
  const assignment = encodeAssignment(assigned, protocol.metadata, draft.image);
  draft.reply(draft.call, { errorCode: errors.NONE.code, protocolType, protocolName, assignment });
}

function heartbeat(
  draft: DecisionDraft,
  found: ConsumerGroup,
  { request }: HeartbeatCommand,
): void {
  const member = classicMember(found, request);
  renewMemberSession(draft, found.id, member);
  // Without a member of the consumer protocol, no other request would notice a change.
  if (hasOnlyClassicMembers(found)) {
    updateEpoch(draft, found, false);
    updateTargets(draft, draft.latest("consumer", found.id), CONSUMER_TARGETS);
  }
  const group = draft.latest("consumer", found.id);
  const mustRejoin =
    member.epoch < group.assignmentEpoch ||
    member.state === "unrevoked" ||
    (member.state === "unreleased" && !isWaitingForOthers(group, member));
  if (mustRejoin) awaitJoin(draft, group, member);
  draft.reply(draft.call, {
    errorCode: errors[mustRejoin ? "REBALANCE_IN_PROGRESS" : "NONE"].code,
  });
}

function classicMember(
  group: ConsumerGroup,
  { memberId, groupInstanceId: instanceId, generationId }: HeartbeatCommand["request"],
): ConsumerGroupMember {
  const member = requireMember(group, { memberId, instanceId });
  if (member.classic === null) throw new Refusal("UNKNOWN_MEMBER_ID");
  if (generationId !== member.epoch) throw new Refusal("ILLEGAL_GENERATION");
  return member;
}

/** The rebalance timeout counts from the first response that tells the member to rejoin. */
function awaitJoin(draft: DecisionDraft, group: ConsumerGroup, member: ConsumerGroupMember): void {
  if (member.isJoinAwaited) return;
  const timer = { kind: "join", groupId: group.id, memberId: member.id } as const;
  startMemberTimer(draft, timer, member.rebalanceTimeoutMs);
  const members = group.members.with(member.id, { ...member, isJoinAwaited: true });
  draft.put({ ...group, members });
}

/** Also removes members of the consumer protocol, which operators do by instance id. */
function leave(draft: DecisionDraft, group: ConsumerGroup, command: LeaveGroupCommand): void {
  const leaving = new Set<ConsumerGroupMember>();
  const members = command.members.map(({ memberId, groupInstanceId }) => {
    const isStatic = groupInstanceId !== null;
    const member = isStatic ? staticMember(group, groupInstanceId) : group.members.get(memberId);
    let error: ErrorName = "NONE";
    if (member === undefined) error = "UNKNOWN_MEMBER_ID";
    else if (memberId !== "" && memberId !== member.id) error = "FENCED_INSTANCE_ID";
    else leaving.add(member);
    return { memberId, groupInstanceId, errorCode: errors[error].code };
  });
  draft.reply(draft.call, { errorCode: errors.NONE.code, members });
  removeMembers(draft, group, leaving);
}
