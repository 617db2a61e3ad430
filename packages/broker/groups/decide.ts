// A command on the newest state makes a decision: the one door to everything in decide/.

import { unreachable } from "@odradek/base";
import type { DecisionContext } from "../coordinators/fold.ts";
import type { GroupCommand, GroupQuery } from "./commands.ts";
import { decideAbandonId } from "./decide/abandon_id.ts";
import { decideExpire, decideForgetTopics, decideResume } from "./decide/chores.ts";
import { decideCommitOffsets } from "./decide/commit_offsets.ts";
import { decideDeleteGroup } from "./decide/delete_group.ts";
import { decideDeleteOffsets } from "./decide/delete_offsets.ts";
import { describeGroup, listGroups } from "./decide/describe_group.ts";
import { fetchOffsets } from "./decide/fetch_offsets.ts";
import { decideHeartbeat } from "./decide/heartbeat.ts";
import { decideJoinGroup } from "./decide/join_group.ts";
import { decideLeaveGroup } from "./decide/leave_group.ts";
import { decideSyncGroup } from "./decide/sync_group.ts";
import {
  decideInitialJoinDue,
  decideJoinDue,
  decideSessionDue,
  decideSyncDue,
} from "./decide/timers.ts";
import { guardReservedGroup } from "./reserved/guard.ts";
import type { GroupsState } from "./state.ts";
import { type GroupSettings, type GroupReply, DecisionDraft } from "./decision_draft.ts";

/** Throws Refusal for the caller: then nothing has changed. */
export function decideGroups(
  state: GroupsState,
  command: GroupCommand,
  given: DecisionContext<GroupSettings>,
): DecisionDraft {
  const draft = new DecisionDraft(state, given);
  if (!guardReservedGroup(draft, command)) carryOut(draft, command);
  return draft;
}

function carryOut(draft: DecisionDraft, command: GroupCommand): void {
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
    case "commitOffsets":
      return decideCommitOffsets(draft, command);
    case "fetchOffsets":
      return draft.reply(draft.call, fetchOffsets(draft.state, command));
    case "deleteOffsets":
      return decideDeleteOffsets(draft, command);
    case "deleteGroup":
      return decideDeleteGroup(draft, command);
    case "sessionDue":
      return decideSessionDue(draft, command);
    case "initialJoinDue":
      return decideInitialJoinDue(draft, command);
    case "joinDue":
      return decideJoinDue(draft, command);
    case "syncDue":
      return decideSyncDue(draft, command);
    case "resume":
      return decideResume(draft, command);
    case "expire":
      return decideExpire(draft, command);
    case "forgetTopics":
      return decideForgetTopics(draft, command);
    default:
      return unreachable(command);
  }
}

/** Of the committed state. */
export function answerGroups(committed: GroupsState, query: GroupQuery): GroupReply {
  switch (query.type) {
    case "fetchOffsets":
      return fetchOffsets(committed, query);
    case "describeGroup":
      return describeGroup(committed, query);
    case "listGroups":
      return listGroups(committed, query);
    default:
      return unreachable(query);
  }
}
