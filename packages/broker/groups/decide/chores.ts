// What is done for a group without being asked: sessions begin again after loading, old offsets and
// empty groups go, and so do offsets of deleted topics.

import { ZERO_UUID } from "@odradek/base";
import type { DeletedTopic, GroupChore } from "../commands.ts";
import { expiredOffsets } from "../offsets/expiry.ts";
import type { StoredOffset } from "../offsets/offset_table.ts";
import { allOffsets } from "../offsets/group_offsets.ts";
import { typeOf } from "../group_types.ts";
import { offsetTombstone } from "../records.ts";
import { offsetsOf } from "../state.ts";
import type { DecisionDraft } from "../decision_draft.ts";

type Chore<Type> = Extract<GroupChore, { readonly type: Type }>;

export function decideResume(draft: DecisionDraft, { groupId }: Chore<"resume">): void {
  const group = draft.group(groupId);
  if (group !== undefined) typeOf(group).resume(draft, group);
}

export function decideExpire(draft: DecisionDraft, { groupId }: Chore<"expire">): void {
  const group = draft.group(groupId);
  if (group === undefined) return;
  const given = { now: draft.now, retentionMs: draft.settings.retentionMs };
  for (const one of expiredOffsets(group, offsetsOf(draft.state, groupId), given)) {
    draft.write(offsetTombstone(groupId, one));
  }
  if (!draft.state.offsets.has(groupId) && typeOf(group).mayExpire(group)) draft.releaseId(groupId);
}

export function decideForgetTopics(
  draft: DecisionDraft,
  { groupId, topics }: Chore<"forgetTopics">,
): void {
  for (const one of allOffsets(offsetsOf(draft.state, groupId))) {
    if (topics.some((topic) => isOf(one, topic))) draft.write(offsetTombstone(groupId, one));
  }
}

/** There may be another topic of that name by now. */
function isOf({ topic, topicId }: StoredOffset, { name, id }: DeletedTopic): boolean {
  return topic === name && (topicId === id || topicId === ZERO_UUID);
}
