// How members enter and leave a streams group, and how a heartbeat is matched to a member by its
// member id, instance id and epoch.

import type { StreamsGroupHeartbeatRequest } from "@odradek/protocol/messages/streams_group_heartbeat";
import { Refusal } from "@odradek/protocol/refusal";
import { withEpoch } from "../../assignments/assignment.ts";
import type { MemberTimeoutCommand } from "../../commands.ts";
import { STATIC_LEAVE_EPOCH } from "../../consumer/group.ts";
import type { DecisionDraft } from "../../decision_draft.ts";
import { cancelMemberTimer, cancelMemberTimers, startMemberTimer } from "../../member_timers.ts";
import { groupSetting } from "../../settings.ts";
import {
  memberOfInstance,
  newStreamsMember,
  type StreamsGroup,
  type StreamsMember,
} from "../group.ts";
import {
  currentTasksRecord,
  streamsGroupRecord,
  streamsMemberRecord,
  streamsMemberTombstones,
  targetTasksRecord,
} from "../records.ts";
import { containsTasks, NO_TASKS, type Tasks } from "../tasks.ts";
import { latest } from "./group_epoch.ts";
import { resetTargets } from "./targets.ts";

type Sender = Pick<StreamsGroupHeartbeatRequest, "memberId" | "instanceId">;

/** Throws Refusal. */
export function requireStreamsMember(group: StreamsGroup, memberId: string): StreamsMember {
  const member = group.members.get(memberId);
  if (member !== undefined) return member;
  throw new Refusal("UNKNOWN_MEMBER_ID", `Group ${group.id} has no member ${memberId}`);
}

/** The member that sends a heartbeat other than a join. Throws Refusal. */
export function senderOf(group: StreamsGroup, { memberId, instanceId }: Sender): StreamsMember {
  if (instanceId === null) return requireStreamsMember(group, memberId);
  const member = memberOfInstance(group, instanceId, memberId);
  if (member === undefined) {
    throw new Refusal("UNKNOWN_MEMBER_ID", `Group ${group.id} has no instance ${instanceId}`);
  }
  if (member.id === memberId) return member;
  const detail = `Instance id ${instanceId} belongs to member ${member.id}, not to ${memberId}`;
  throw new Refusal("FENCED_INSTANCE_ID", detail);
}

/** The previous epoch passes if the member holds nothing that it has lost. Throws Refusal. */
export function checkMemberEpoch(member: StreamsMember, epoch: number, owned?: Tasks): void {
  const { current } = member;
  if (epoch === current.epoch) return;
  const isPrevious = epoch < current.epoch && epoch === current.previousEpoch;
  if (isPrevious && owned !== undefined && containsTasks(current.assigned, owned)) return;
  throw new Refusal(
    "FENCED_MEMBER_EPOCH",
    `Member ${member.id} sent epoch ${epoch} but has epoch ${current.epoch}; ` +
      "it must drop its tasks and join again",
  );
}

/**
 * The member that a join continues: a known one, one that has taken over a static member's tasks,
 * or a new one that has no records yet. Throws Refusal.
 */
export function admitMember(
  draft: DecisionDraft,
  group: StreamsGroup,
  { memberId, instanceId }: Sender,
): StreamsMember {
  const known = group.members.get(memberId);
  const absent = instanceId === null ? undefined : memberOfInstance(group, instanceId, memberId);
  if (absent === undefined) {
    const { membersMax } = draft.settings.streams;
    if (known !== undefined || group.members.size < membersMax) {
      return known ?? newStreamsMember(memberId);
    }
    const detail = `Group ${group.id} has ${group.members.size} members`;
    throw new Refusal("GROUP_MAX_SIZE_REACHED", `${detail}; raise group.streams.max.size`);
  }
  if (absent.current.epoch !== STATIC_LEAVE_EPOCH) {
    // It was fenced, or has missed the response to its join. The error would be fatal.
    if (absent === known) return known;
    const detail = `Instance id ${instanceId} is in use by member ${absent.id}`;
    throw new Refusal("UNRELEASED_INSTANCE_ID", `${detail}, which must leave or time out first`);
  }
  if (known !== undefined && known !== absent) removeStreamsMember(draft, group.id, known);
  deleteRecords(draft, group.id, absent.id);
  const key = { groupId: group.id, memberId };
  draft.write(streamsMemberRecord(key, absent.metadata));
  draft.write(targetTasksRecord(key, group.targets.get(absent.id) ?? NO_TASKS));
  draft.write(currentTasksRecord(key, { ...absent.current, epoch: 0, previousEpoch: 0 }));
  return requireStreamsMember(latest(draft, group.id), memberId);
}

/** A static member keeps its tasks until its session ends. Its successor commits from epoch 0. */
export function suspendMember(draft: DecisionDraft, groupId: string, member: StreamsMember): void {
  const { assigned } = member.current;
  const active = withEpoch(assigned.active, 0);
  const released = { assigned: { ...assigned, active }, revoking: NO_TASKS };
  const key = { groupId, memberId: member.id };
  draft.write(
    currentTasksRecord(key, { ...member.current, ...released, epoch: STATIC_LEAVE_EPOCH }),
  );
  cancelMemberTimer(draft, { kind: "rebalance", ...key });
}

export function removeStreamsMember(
  draft: DecisionDraft,
  groupId: string,
  member: StreamsMember,
): void {
  deleteRecords(draft, groupId, member.id);
  const { metadata } = latest(draft, groupId);
  draft.write(streamsGroupRecord(groupId, { ...metadata, epoch: metadata.epoch + 1 }));
  const group = latest(draft, groupId);
  const hasLostEndpoint = group.hasLostEndpoint || member.metadata.userEndpoint !== null;
  if (group.members.size > 0) draft.put({ ...group, hasLostEndpoint });
  else resetTargets(draft, { ...group, hasLostEndpoint, shutdownMemberId: undefined });
}

function deleteRecords(draft: DecisionDraft, groupId: string, memberId: string): void {
  for (const tombstone of streamsMemberTombstones({ groupId, memberId })) draft.write(tombstone);
  cancelMemberTimers(draft, groupId, memberId);
}

export function startSessionTimer(draft: DecisionDraft, groupId: string, memberId: string): void {
  const timeoutMs = groupSetting(draft.image, groupId, draft.settings.streams.sessionTimeout);
  startMemberTimer(draft, { kind: "session", groupId, memberId }, timeoutMs);
}

/** A member has its rebalance timeout to release the tasks that it has lost. */
export function updateRevocationTimer(
  draft: DecisionDraft,
  groupId: string,
  { id: memberId, current, metadata }: StreamsMember,
): void {
  const timer = { kind: "rebalance", groupId, memberId } as const;
  const isRevoking = current.state === "unrevoked" && current.epoch !== STATIC_LEAVE_EPOCH;
  if (isRevoking) startMemberTimer(draft, timer, metadata.rebalanceTimeoutMs);
  else cancelMemberTimer(draft, timer);
}

export function decideStreamsTimeout(
  draft: DecisionDraft,
  group: StreamsGroup,
  { memberId }: MemberTimeoutCommand,
): void {
  const member = group.members.get(memberId);
  if (member !== undefined) removeStreamsMember(draft, group.id, member);
}
