// Keeps clients and offset expiration away from groups of protocols that are not served.

import { Refusal } from "@odradek/protocol/refusal";
import { joinRefused } from "../classic/answers.ts";
import type { GroupCommand } from "../commands.ts";
import type { DecisionDraft } from "../decision_draft.ts";

/** Returns true if the command needs no further decision. Throws Refusal to reject it. */
export function guardReservedGroup(draft: DecisionDraft, command: GroupCommand): boolean {
  if (draft.state.reserved.size === 0) return false;
  const groupId = "request" in command ? command.request.groupId : command.groupId;
  const group = draft.state.reserved.get(groupId);
  if (group === undefined || group.isOverwritten) return false;
  if (command.type === "expire") return true;
  const detail = `Group ${groupId} is a share group, which this broker cannot serve`;
  switch (command.type) {
    case "joinGroup":
      draft.reply(draft.call, joinRefused("INCONSISTENT_GROUP_PROTOCOL", ""));
      return true;
    case "consumerHeartbeat":
    case "streamsHeartbeat":
    case "commitOffsets":
      throw new Refusal("GROUP_ID_NOT_FOUND", detail);
    case "deleteOffsets":
    case "deleteGroup":
      // A share group also has state in `__share_group_state`, which would be left behind.
      throw new Refusal("NON_EMPTY_GROUP", detail);
    default:
      return false;
  }
}
