// Removes members from a consumer group: when they leave, time out or are removed by an operator.

import type { DecisionDraft } from "../decision_draft.ts";
import { deleteMember } from "../epochs/members.ts";
import { assignEmptyGroup } from "../epochs/targets.ts";
import { downgrade } from "../migration/downgrade.ts";
import type { ConsumerGroup, ConsumerGroupMember } from "./group.ts";
import { deleteUnusedPatterns, updateEpoch } from "./members.ts";

/** The members' partitions are free at once. The group may become a classic one. */
export function removeMembers(
  draft: DecisionDraft,
  group: ConsumerGroup,
  leaving: ReadonlySet<ConsumerGroupMember>,
): void {
  if (leaving.size === 0 || downgrade(draft, group, leaving)) return;
  const { id: groupId } = group;
  for (const { id } of leaving) deleteMember(draft, group, id);
  deleteUnusedPatterns(draft, groupId);
  updateEpoch(draft, draft.latest("consumer", groupId), true);
  const { members, epoch } = draft.latest("consumer", groupId);
  if (members.size > 0) return;
  assignEmptyGroup(draft, group, epoch);
  draft.put({ ...draft.latest("consumer", groupId), patternScan: undefined });
}
