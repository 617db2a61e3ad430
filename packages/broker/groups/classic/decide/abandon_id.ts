// A client that was given a member id will not join with it, as far as its connection tells: it has
// closed, or asks for another id. librdkafka does that now and then. The group need not wait for
// it; should it come after all, the id is still good.

import { errors } from "@odradek/protocol/errors";
import { completeIfAllJoined } from "../rebalance.ts";
import type { AbandonIdCommand } from "../commands.ts";
import type { DecisionDraft } from "../../decision_draft.ts";

export function decideAbandonId(
  draft: DecisionDraft,
  { groupId, memberId }: AbandonIdCommand,
): void {
  draft.reply(draft.call, { errorCode: errors.NONE.code });
  const group = draft.groupOf("classic", groupId);
  if (group?.promised.has(memberId) !== true) return;
  completeIfAllJoined(draft, { ...group, abandoned: new Set(group.abandoned).add(memberId) });
}
