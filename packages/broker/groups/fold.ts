// Groups as the coordinators' runtime knows them: a fold over a partition of `__consumer_offsets`.

import { decodeGroupRecord, type GroupRecord } from "@odradek/protocol/schemas/group/mod";
import { deletedTopics } from "../coordinators/deleted_topics.ts";
import type { Decision, Fold } from "../coordinators/fold.ts";
import { applyGroupRecord, applyTransactionEnd } from "./apply.ts";
import type {
  RequestCommand,
  GroupChore,
  GroupCommand,
  GroupEffect,
  GroupQuery,
  GroupReplies,
} from "./commands.ts";
import { answerGroups, decideGroups } from "./decide.ts";
import { encodeGroupRecord } from "./records.ts";
import { type GroupsState, NO_GROUPS } from "./state.ts";
import type { GroupReply } from "./decision_draft.ts";
import type { GroupSettings } from "./settings.ts";

export interface GroupTypes {
  settings: GroupSettings;
  state: GroupsState;
  record: GroupRecord;
  command: GroupCommand;
  request: RequestCommand;
  query: GroupQuery;
  reply: GroupReply;
  replies: GroupReplies;
  effect: GroupEffect;
}

/** Commands whose records may be written in several batches, since any prefix is consistent. */
const SPLIT: ReadonlySet<GroupCommand["type"]> = new Set<GroupCommand["type"]>([
  "deleteGroup",
  "deleteOffsets",
  "expire",
  "forgetTopics",
  "shareStateChanged",
  "shareStateDue",
  "targetsComputed",
]);

export const groupsFold: Fold<GroupTypes> = {
  empty: NO_GROUPS,
  decide(state, command, given): Decision<GroupTypes> {
    const draft = decideGroups(state, command, given);
    const { state: next, records, transaction, replies, effects, timers } = draft;
    const mayBeSplit = SPLIT.has(command.type);
    return { state: next, records, transaction, replies, effects, timers, mayBeSplit };
  },
  // A stale offset makes the consumer reprocess records.
  mustBeCurrent: ({ type }) => type === "fetchOffsets",
  answer: answerGroups,
  encode: encodeGroupRecord,
  decode: decodeGroupRecord,
  apply: applyGroupRecord,
  applyEnd: applyTransactionEnd,
  *resume({ groups }): Generator<GroupChore> {
    for (const { id: groupId, type, members } of groups.values()) {
      if (members.size > 0 || type === "share") yield { type: "resume", groupId };
    }
  },
  *chores({ groups }): Generator<GroupChore> {
    for (const { id: groupId } of groups.values()) yield { type: "expire", groupId };
  },
  *changed({ groups, offsets }, delta): Generator<GroupChore> {
    const topics = deletedTopics(delta);
    if (topics.length === 0) return;
    for (const [groupId] of offsets) yield { type: "forgetTopics", groupId, topics };
    for (const { id: groupId, type } of groups.values()) {
      if (type === "share") yield { type: "forgetTopics", groupId, topics };
    }
  },
};
