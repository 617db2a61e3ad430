// DeleteGroups: a group without members goes, with all its offsets.

import { errors } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import type { DeleteGroupCommand } from "../commands.ts";
import { allOffsets } from "../offsets/group_offsets.ts";
import { typeOf } from "../group_types.ts";
import { offsetTombstone } from "../records.ts";
import { offsetsOf } from "../state.ts";
import type { DecisionDraft } from "../decision_draft.ts";

/** For all types but share groups. Throws Refusal with GROUP_ID_NOT_FOUND or NON_EMPTY_GROUP. */
export function decideDeleteGroup(draft: DecisionDraft, { groupId }: DeleteGroupCommand): void {
  const group = draft.group(groupId);
  const exists = group !== undefined || draft.state.leftovers.has(groupId);
  if (!exists) throw new Refusal("GROUP_ID_NOT_FOUND");
  if (group !== undefined && !typeOf(group).isEmpty(group)) throw new Refusal("NON_EMPTY_GROUP");
  deleteGroupRecords(draft, groupId);
  draft.reply(draft.call, { errorCode: errors.NONE.code });
}

/** Deletes a group and its offsets. */
export function deleteGroupRecords(draft: DecisionDraft, groupId: string): void {
  for (const one of allOffsets(offsetsOf(draft.state, groupId))) {
    draft.write(offsetTombstone(groupId, one));
  }
  draft.releaseId(groupId);
}
