// Heartbeat: a member of a classic group is alive, and hears whether it is to join again.

import { errors } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import { memberOfGeneration } from "../membership.ts";
import { renewSession } from "../sessions.ts";
import type { HeartbeatCommand } from "../commands.ts";
import type { DecisionDraft } from "../../decision_draft.ts";

/** Refuses with the errors of Heartbeat. */
export function decideHeartbeat(draft: DecisionDraft, { request }: HeartbeatCommand): void {
  const group = draft.groupOf("classic", request.groupId);
  if (group === undefined) throw new Refusal("UNKNOWN_MEMBER_ID");
  const member = memberOfGeneration(group, request);
  renewSession(draft, group.id, member);
  const isRebalancing = group.state === "PreparingRebalance";
  const { code } = errors[isRebalancing ? "REBALANCE_IN_PROGRESS" : "NONE"];
  draft.reply(draft.call, { errorCode: code });
}
