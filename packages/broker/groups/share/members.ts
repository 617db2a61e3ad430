// The sessions of a share group's members, their removal, and the group epoch.

import { metadataHash } from "../assignors/metadata_hash.ts";
import { INITIAL_EPOCH } from "../assignments/epochs.ts";
import type { DecisionDraft } from "../decision_draft.ts";
import { cancelMemberTimer, startMemberTimer } from "../member_timers.ts";
import { groupSetting } from "../settings.ts";
import { requireShareGroup } from "./describe.ts";
import { type ShareGroup, subscribedNames } from "./group.ts";
import { shareAssignmentEpochRecord, shareEpochRecord, shareMemberTombstones } from "./records.ts";

/** The group after the records that the decision has written so far. */
export function latestShareGroup(draft: DecisionDraft, groupId: string): ShareGroup {
  return requireShareGroup(draft.state, groupId);
}

export function renewShareSession(draft: DecisionDraft, groupId: string, memberId: string): void {
  const timeoutMs = groupSetting(draft.image, groupId, draft.settings.share.sessionTimeout);
  startMemberTimer(draft, { kind: "session", groupId, memberId }, timeoutMs);
}

/** The member's record locks are not affected: the leaders of the partitions keep them. */
export function removeShareMember(draft: DecisionDraft, groupId: string, memberId: string): void {
  if (!latestShareGroup(draft, groupId).members.has(memberId)) return;
  deleteMember(draft, groupId, memberId);
  const group = latestShareGroup(draft, groupId);
  setShareEpoch(draft, group, group.epoch + 1);
}

function deleteMember(draft: DecisionDraft, groupId: string, memberId: string): void {
  cancelMemberTimer(draft, { kind: "session", groupId, memberId });
  for (const tombstone of shareMemberTombstones(groupId, memberId)) draft.write(tombstone);
}

/** An empty group has no heartbeat that could compute an assignment, so it gets one at once. */
export function setShareEpoch(draft: DecisionDraft, group: ShareGroup, epoch: number): void {
  const { id: groupId } = group;
  draft.write(shareEpochRecord(groupId, epoch, metadataHash(subscribedNames(group), draft.image)));
  if (group.members.size > 0) return;
  draft.write(shareAssignmentEpochRecord(groupId, epoch, 0));
  draft.put({ ...latestShareGroup(draft, groupId), pendingAssignment: undefined });
}

/**
 * Restarts the epochs of a group before they overflow. Its members rejoin, and the state of its
 * partitions is kept. A crash between the records leaves the high group epoch, so this runs again.
 */
export function restartShareEpochs(draft: DecisionDraft, { id, members }: ShareGroup): void {
  for (const [memberId] of members) deleteMember(draft, id, memberId);
  draft.write(shareAssignmentEpochRecord(id, INITIAL_EPOCH, 0));
  draft.write(shareEpochRecord(id, INITIAL_EPOCH, 0n));
  draft.put({ ...latestShareGroup(draft, id), pendingAssignment: undefined });
}
