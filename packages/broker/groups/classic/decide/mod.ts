// Decides the requests and timers of classic groups.

import { unreachable } from "@odradek/base";
import type { DecisionDraft } from "../../decision_draft.ts";
import type { ClassicCommand } from "../commands.ts";
import { decideAbandonId } from "./abandon_id.ts";
import { decideHeartbeat } from "./heartbeat.ts";
import { decideJoinGroup } from "./join_group.ts";
import { decideLeaveGroup } from "./leave_group.ts";
import { decideSyncGroup } from "./sync_group.ts";
import { decideInitialJoinDue, decideJoinDue, decideSessionDue, decideSyncDue } from "./timers.ts";

export function decideClassic(draft: DecisionDraft, command: ClassicCommand): void {
  switch (command.type) {
    case "joinGroup":
      return decideJoinGroup(draft, command);
    case "syncGroup":
      return decideSyncGroup(draft, command);
    case "heartbeat":
      return decideHeartbeat(draft, command);
    case "leaveGroup":
      return decideLeaveGroup(draft, command);
    case "abandonId":
      return decideAbandonId(draft, command);
    case "sessionDue":
      return decideSessionDue(draft, command);
    case "initialJoinDue":
      return decideInitialJoinDue(draft, command);
    case "joinDue":
      return decideJoinDue(draft, command);
    case "syncDue":
      return decideSyncDue(draft, command);
    default:
      return unreachable(command);
  }
}
