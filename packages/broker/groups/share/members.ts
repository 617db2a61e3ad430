// The removal of a share group's members, and the group epoch.

import { metadataHash } from "../assignors/metadata_hash.ts";
import type { DecisionDraft } from "../decision_draft.ts";
import { INITIAL_EPOCH } from "../epochs/group.ts";
import { deleteMember } from "../epochs/members.ts";
import { assignEmptyGroup } from "../epochs/targets.ts";
import { type ShareGroup, type ShareGroupMember, subscribedNames } from "./group.ts";
import { shareEpochRecord } from "./records.ts";

/** The member's record locks are not affected: the leaders of the partitions keep them. */
export function removeShareMember(
  draft: DecisionDraft,
  group: ShareGroup,
  member: ShareGroupMember,
): void {
  deleteMember(draft, group, member.id);
  setShareEpoch(draft, draft.latest("share", group.id), group.epoch + 1);
}

export function setShareEpoch(draft: DecisionDraft, group: ShareGroup, epoch: number): void {
  draft.write(shareEpochRecord(group.id, epoch, metadataHash(subscribedNames(group), draft.image)));
  if (group.members.size === 0) assignEmptyGroup(draft, group, epoch);
}

/**
 * Restarts the epochs of a group before they overflow. Its members rejoin, and the state of its
 * partitions is kept. A crash between the records leaves the high group epoch, so this runs again.
 */
export function restartShareEpochs(draft: DecisionDraft, group: ShareGroup): void {
  for (const [memberId] of group.members) deleteMember(draft, group, memberId);
  assignEmptyGroup(draft, group, INITIAL_EPOCH);
  draft.write(shareEpochRecord(group.id, INITIAL_EPOCH, 0n));
}
