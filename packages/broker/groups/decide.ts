// Routes each command and query to the function that decides or answers it.

import { unreachable } from "@odradek/base";
import type { DecisionContext } from "../coordinators/fold.ts";
import { describeGroup } from "./classic/decide/describe_group.ts";
import { decideClassic } from "./classic/decide/mod.ts";
import type { GroupCommand, GroupQuery } from "./commands.ts";
import { decideExpire, decideForgetTopics, decideResume } from "./decide/chores.ts";
import { decideCommitOffsets } from "./decide/commit_offsets.ts";
import { decideDeleteGroup } from "./decide/delete_group.ts";
import { decideDeleteOffsets } from "./decide/delete_offsets.ts";
import { fetchOffsets } from "./decide/fetch_offsets.ts";
import { listGroups } from "./decide/list_groups.ts";
import { guardReservedGroup } from "./reserved/guard.ts";
import type { GroupSettings } from "./settings.ts";
import type { GroupsState } from "./state.ts";
import { type GroupReply, DecisionDraft } from "./decision_draft.ts";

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
    case "commitOffsets":
      return decideCommitOffsets(draft, command);
    case "fetchOffsets":
      return draft.reply(draft.call, fetchOffsets(draft.state, command));
    case "deleteOffsets":
      return decideDeleteOffsets(draft, command);
    case "deleteGroup":
      return decideDeleteGroup(draft, command);
    case "resume":
      return decideResume(draft, command);
    case "expire":
      return decideExpire(draft, command);
    case "forgetTopics":
      return decideForgetTopics(draft, command);
    case "memberTimeout":
      return;
    default:
      return decideClassic(draft, command);
  }
}

/** Answers a query from the committed state. */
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
