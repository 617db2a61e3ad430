// Removes members from a consumer group: when they leave, time out or are removed by an operator.

import type { MemberTimeoutCommand } from "../commands.ts";
import type { DecisionDraft } from "../decision_draft.ts";
import { cancelMemberTimers } from "../member_timers.ts";
import { downgrade } from "../migration/downgrade.ts";
import type { ConsumerGroup, ConsumerGroupMember } from "./group.ts";
import { current, deleteUnusedPatterns, updateEpoch } from "./members.ts";
import { assignmentEpochRecord, memberTombstones } from "./records.ts";

/** The members' partitions are free at once. The group may become a classic one. */
export function removeMembers(
  draft: DecisionDraft,
  group: ConsumerGroup,
  leaving: ReadonlySet<ConsumerGroupMember>,
): void {
  if (leaving.size === 0 || downgrade(draft, group, leaving)) return;
  const { id: groupId } = group;
  for (const { id } of leaving) {
    cancelMemberTimers(draft, groupId, id);
    for (const tombstone of memberTombstones(groupId, id)) draft.write(tombstone);
  }
  deleteUnusedPatterns(draft, groupId);
  updateEpoch(draft, current(draft, groupId), true);
  const { members, epoch } = current(draft, groupId);
  if (members.size > 0) return;
  draft.write(assignmentEpochRecord(groupId, epoch, 0));
  draft.put({ ...current(draft, groupId), pendingAssignment: undefined, patternScan: undefined });
}

/** Timers are cancelled when their condition ends, so one that fires has found a failed member. */
export function decideConsumerTimeout(
  draft: DecisionDraft,
  group: ConsumerGroup,
  { memberId }: MemberTimeoutCommand,
): void {
  const member = group.members.get(memberId);
  if (member !== undefined) removeMembers(draft, group, new Set([member]));
}
