// Membership in consumer, share and streams groups: admission, fencing, sessions and removal.
// A check that fails throws Refusal.

import { Refusal } from "@odradek/protocol/refusal";
import type { CommitOffsetsCommand } from "../commands.ts";
import type { DecisionDraft } from "../decision_draft.ts";
import { groupSetting } from "../settings.ts";
import { type EpochGroup, type EpochGroupRef, type MemberEpochs, staticMember } from "./group.ts";
import { memberTombstones } from "./records.ts";
import { cancelMemberTimers, startMemberTimer } from "./timers.ts";

/** The heartbeat interval while a background assignment is in progress. */
const ASSIGNING_INTERVAL_MS = 500;

export interface MemberIds {
  readonly memberId: string;
  readonly instanceId?: string | null;
}

/** Rejects a sender that would be one member too many. */
export function checkCapacity(draft: DecisionDraft, group: EpochGroup, ids: MemberIds): void {
  const { membersMax } = draft.settings[group.type];
  if (group.members.size < membersMax || group.members.has(ids.memberId)) return;
  if (staticMember(group, ids.instanceId ?? null) !== undefined) return;
  throw new Refusal(
    "GROUP_MAX_SIZE_REACHED",
    `Group ${group.id} is full: group.${group.type}.max.size is ${membersMax}`,
  );
}

/** Returns the static member whose assignment a joining member takes over, if there is one. */
export function predecessorOf<Member extends { readonly id: string }>(
  group: EpochGroup<Member>,
  { memberId, instanceId = null }: MemberIds,
  isReplaceable: (member: Member) => boolean,
): Member | undefined {
  const holder = staticMember(group, instanceId);
  if (holder === undefined || isReplaceable(holder)) return holder;
  // The holder itself rejoins after it was fenced or has missed the response to its join.
  if (holder.id === memberId) return undefined;
  throw new Refusal(
    "UNRELEASED_INSTANCE_ID",
    `Member ${holder.id} is still using instance id ${instanceId}: ` +
      "stop it or wait for its session to expire",
  );
}

export function requireMember<Member extends { readonly id: string }>(
  group: EpochGroup<Member>,
  { memberId, instanceId = null }: MemberIds,
): Member {
  const member =
    instanceId === null ? group.members.get(memberId) : staticMember(group, instanceId);
  if (member === undefined) {
    const sender = instanceId === null ? `Member ${memberId}` : `Instance id ${instanceId}`;
    throw new Refusal("UNKNOWN_MEMBER_ID", `${sender} is not in group ${group.id}`);
  }
  if (member.id === memberId) return member;
  throw new Refusal(
    "FENCED_INSTANCE_ID",
    `Member ${member.id} has replaced member ${memberId} as instance ${instanceId}`,
  );
}

/** Accepts the member's epoch, and its previous one if it owns nothing that it has lost since. */
export function checkMemberEpoch(
  { epoch, previousEpoch }: MemberEpochs,
  { memberId, memberEpoch }: { readonly memberId: string; readonly memberEpoch: number },
  ownsOnlyAssigned: () => boolean,
): void {
  if (memberEpoch === epoch) return;
  const hasMissedResponse = memberEpoch < epoch && memberEpoch === previousEpoch;
  if (hasMissedResponse && ownsOnlyAssigned()) return;
  throw new Refusal(
    "FENCED_MEMBER_EPOCH",
    `Member ${memberId} has epoch ${epoch}, not ${memberEpoch}: ` +
      "it must release its assignment and rejoin",
  );
}

/** Any client may commit for an empty group; a transactional producer need not name a member. */
export function mayCommitAnonymously(group: EpochGroup, command: CommitOffsetsCommand): boolean {
  const { memberId, instanceId, generation: epoch, transaction } = command;
  if (epoch < 0 && group.members.size === 0) return true;
  return transaction !== undefined && epoch === -1 && memberId === "" && instanceId === null;
}

export function startSessionTimer(
  draft: DecisionDraft,
  { type, id: groupId }: EpochGroupRef,
  memberId: string,
): void {
  const timeoutMs = groupSetting(draft.image, groupId, draft.settings[type].sessionTimeout);
  startMemberTimer(draft, { kind: "session", groupId, memberId }, timeoutMs);
}

/**
 * Shortens the interval around a rebalance: each step waits for a heartbeat, and one rebalance
 * often follows another. `isSettled`: the member has its target at the group epoch.
 */
export function nextHeartbeatMs(
  { image, now, settings }: DecisionDraft,
  group: EpochGroup,
  isSettled: boolean,
): number {
  const { heartbeatInterval, rebalanceHeartbeatMs } = settings[group.type];
  const intervalMs = groupSetting(image, group.id, heartbeatInterval);
  const isRebalancing = !isSettled || Math.abs(now - group.assignedMs) < intervalMs;
  return Math.min(
    intervalMs,
    group.pendingAssignment === undefined ? intervalMs : ASSIGNING_INTERVAL_MS,
    isRebalancing ? (rebalanceHeartbeatMs ?? intervalMs) : intervalMs,
  );
}

/** Deletes a member's records and timers. The caller decides whether the group epoch rises. */
export function deleteMember(draft: DecisionDraft, group: EpochGroupRef, memberId: string): void {
  cancelMemberTimers(draft, group.id, memberId);
  for (const tombstone of memberTombstones(group, memberId)) draft.write(tombstone);
}
