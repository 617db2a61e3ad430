// The records and timers of members that enter and leave a streams group.

import { withEpoch } from "../../assignments/assignment.ts";
import type { DecisionDraft } from "../../decision_draft.ts";
import { STATIC_LEAVE_EPOCH } from "../../epochs/group.ts";
import {
  checkCapacity,
  deleteMember,
  type MemberIds,
  predecessorOf,
  requireMember,
} from "../../epochs/members.ts";
import { cancelMemberTimer, startMemberTimer } from "../../epochs/timers.ts";
import { newStreamsMember, type StreamsGroup, type StreamsMember } from "../group.ts";
import {
  currentTasksRecord,
  streamsGroupRecord,
  streamsMemberRecord,
  targetTasksRecord,
} from "../records.ts";
import { NO_TASKS } from "../tasks.ts";
import { resetTargets } from "./targets.ts";

/**
 * The member that a join continues: a known one, one that has taken over a static member's tasks,
 * or a new one that has no records yet. Throws Refusal.
 */
export function admitMember(
  draft: DecisionDraft,
  group: StreamsGroup,
  ids: MemberIds,
): StreamsMember {
  checkCapacity(draft, group, ids);
  const { memberId } = ids;
  const known = group.members.get(memberId);
  const absent = predecessorOf(group, ids, ({ current }) => current.epoch === STATIC_LEAVE_EPOCH);
  if (absent === undefined) return known ?? newStreamsMember(memberId);
  if (known !== undefined && known !== absent) removeStreamsMember(draft, group, known);
  deleteMember(draft, group, absent.id);
  const key = { groupId: group.id, memberId };
  draft.write(streamsMemberRecord(key, absent.metadata));
  draft.write(targetTasksRecord(key, group.targets.get(absent.id) ?? NO_TASKS));
  draft.write(currentTasksRecord(key, { ...absent.current, epoch: 0, previousEpoch: 0 }));
  return requireMember(draft.latest("streams", group.id), ids);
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
  before: StreamsGroup,
  member: StreamsMember,
): void {
  const { id: groupId, metadata } = before;
  deleteMember(draft, before, member.id);
  draft.write(streamsGroupRecord(groupId, { ...metadata, epoch: metadata.epoch + 1 }));
  const group = draft.latest("streams", groupId);
  const hasLostEndpoint = group.hasLostEndpoint || member.metadata.userEndpoint !== null;
  if (group.members.size > 0) draft.put({ ...group, hasLostEndpoint });
  else resetTargets(draft, { ...group, hasLostEndpoint, shutdownMemberId: undefined });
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
