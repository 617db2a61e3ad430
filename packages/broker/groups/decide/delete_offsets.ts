// OffsetDelete: offsets of topics that no member in the group reads any more (KIP-496).

import type { ErrorName } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import type { DeleteOffsetsCommand } from "../commands.ts";
import { typeOf } from "../group_types.ts";
import { isUnstable } from "../offsets/group_offsets.ts";
import { offsetTombstone } from "../records.ts";
import { offsetsOf } from "../state.ts";
import type { DecisionDraft } from "../decision_draft.ts";

/** Refuses with GROUP_ID_NOT_FOUND or NON_EMPTY_GROUP. */
export function decideDeleteOffsets(
  draft: DecisionDraft,
  { groupId, topics }: DeleteOffsetsCommand,
): void {
  const group = draft.group(groupId);
  if (group === undefined) throw new Refusal("GROUP_ID_NOT_FOUND");
  const type = typeOf(group);
  type.validateOffsetDelete(group);
  const errors = topics.map(({ topic, partitions }): ErrorName => {
    if (type.isSubscribed(group, topic)) return "GROUP_SUBSCRIBED_TO_TOPIC";
    for (const partition of partitions) {
      const offsets = offsetsOf(draft.state, groupId);
      const place = { topic, partition };
      if (!offsets.committed.has(place) && !isUnstable(offsets, place)) continue;
      draft.write(offsetTombstone(groupId, place));
    }
    return "NONE";
  });
  draft.reply(draft.call, { errors });
}
