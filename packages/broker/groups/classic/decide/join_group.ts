// JoinGroup: a client joins the group, or rejoins it for the next generation. Rules:
// KIP-394 (ids first), KIP-345 (static members), KIP-814 (no needless assignment).

import { assert } from "@odradek/base";
import type { ErrorName } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import { joined, joinRefused } from "../answers.ts";
import {
  type ClassicGroup,
  type ClassicMember,
  emptyClassicGroup,
  memberOfInstance,
  NO_BYTES,
  without,
  withMember,
  withoutMember,
} from "../group.ts";
import { memberNamed } from "../membership.ts";
import { isSame, supports } from "../protocols.ts";
import { rebalanceOrComplete } from "../rebalance.ts";
import { NEWCOMER_JOIN_MS, renewSession } from "../sessions.ts";
import { takeOver } from "../statics.ts";
import type { JoinGroupCommand } from "../commands.ts";
import { typeOf } from "../../group_types.ts";
import { groupRecord } from "../records.ts";
import type { DecisionDraft } from "../../decision_draft.ts";

/** From here on a newcomer gets its id first, and joins with it. */
const ID_FIRST_SINCE = 4;

export function decideJoinGroup(draft: DecisionDraft, command: JoinGroupCommand): void {
  const { groupId, memberId, protocolType, protocols } = command.request;
  const isNewcomer = memberId === "";
  if (draft.groupOf("classic", groupId) === undefined) {
    const other = draft.group(groupId);
    if (other !== undefined && (other.type === "share" || !typeOf(other).isEmpty(other))) {
      return refuse(draft, "INCONSISTENT_GROUP_PROTOCOL", "");
    }
    if (!isNewcomer) return refuse(draft, "UNKNOWN_MEMBER_ID", memberId);
    draft.releaseId(groupId);
    draft.write(groupRecord(emptyClassicGroup(groupId, draft.now), draft.now));
  }
  const group = draft.groupOf("classic", groupId);
  assert(group !== undefined, "A group exists once its record is written");
  if (!hasRoom(group, memberId, draft.settings.membersMax)) {
    draft.put(withoutMember(group, memberId));
    return refuse(draft, "GROUP_MAX_SIZE_REACHED", "");
  }
  if (!supports(group, protocolType, protocols)) {
    return refuse(draft, "INCONSISTENT_GROUP_PROTOCOL", memberId);
  }
  if (isNewcomer) joinAnew(draft, group, command);
  else joinAgain(draft, group, command);
}

function refuse(draft: DecisionDraft, error: ErrorName, memberId: string): void {
  draft.reply(draft.call, joinRefused(error, memberId));
}

/**
 * While members join, those who have count: a group that has become too large loses those who come
 * last.
 */
function hasRoom({ state, members }: ClassicGroup, memberId: string, membersMax: number): boolean {
  const member = members.get(memberId);
  switch (state) {
    case "Empty":
      return true;
    case "PreparingRebalance":
      return (
        member?.joinCall !== undefined ||
        [...members.values()].filter(({ joinCall }) => joinCall !== undefined).length < membersMax
      );
    case "CompletingRebalance":
    case "Stable":
      return member !== undefined || members.size < membersMax;
  }
}

function joinAnew(draft: DecisionDraft, group: ClassicGroup, command: JoinGroupCommand): void {
  const {
    request: { groupInstanceId, sessionTimeoutMs },
    clientId,
    uuid,
    version,
  } = command;
  const memberId = `${groupInstanceId ?? clientId}-${uuid}`;
  if (groupInstanceId !== null) {
    const old = memberOfInstance(group, groupInstanceId);
    if (old !== undefined) return takeOver(draft, group, { old, memberId, command });
    return addMember(draft, group, { memberId, command });
  }
  if (version < ID_FIRST_SINCE) return addMember(draft, group, { memberId, command });
  renewSession(draft, group.id, { id: memberId, sessionTimeoutMs });
  draft.put({ ...group, promised: new Set(group.promised).add(memberId) });
  refuse(draft, "MEMBER_ID_REQUIRED", memberId);
}

function addMember(
  draft: DecisionDraft,
  group: ClassicGroup,
  { memberId, command }: { readonly memberId: string; readonly command: JoinGroupCommand },
): void {
  const { request, clientId, clientHost } = command;
  const member: ClassicMember = {
    id: memberId,
    instanceId: request.groupInstanceId,
    clientId,
    clientHost,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs,
    sessionTimeoutMs: request.sessionTimeoutMs,
    protocols: request.protocols,
    assignment: NO_BYTES,
    joinCall: draft.call,
    syncCall: undefined,
    isNew: true,
  };
  const own = new Set([memberId]);
  renewSession(draft, group.id, { id: memberId, sessionTimeoutMs: NEWCOMER_JOIN_MS });
  rebalanceOrComplete(draft, {
    ...withMember(group, member),
    promised: without(group.promised, own),
    abandoned: without(group.abandoned, own),
    protocolType: group.members.size === 0 ? request.protocolType : group.protocolType,
    leader: group.leader ?? memberId,
    hasNewcomer: true,
  });
}

function joinAgain(draft: DecisionDraft, group: ClassicGroup, command: JoinGroupCommand): void {
  const {
    request: { memberId, groupInstanceId, protocols },
  } = command;
  if (group.promised.has(memberId)) {
    if (groupInstanceId !== null) throw new Refusal("UNKNOWN_SERVER_ERROR");
    return addMember(draft, group, { memberId, command });
  }
  const member = knownMember(draft, group, command);
  if (member === undefined) return;
  const isUnchanged = isSame(member.protocols, protocols);
  switch (group.state) {
    case "PreparingRebalance":
      return updateMember(draft, group, { member, command });
    case "CompletingRebalance":
      // The answer may have got lost.
      if (isUnchanged) return draft.reply(draft.call, joined(group, member));
      return updateMember(draft, group, { member, command });
    case "Stable":
      // A leader joins again if what it assigns by has changed: topics, for one.
      if (group.leader !== memberId && isUnchanged) {
        return draft.reply(draft.call, joined(group, member));
      }
      return updateMember(draft, group, { member, command });
    case "Empty":
      return refuse(draft, "UNKNOWN_MEMBER_ID", memberId);
  }
}

/** Undefined: there is none, and the caller has been told so. */
function knownMember(
  draft: DecisionDraft,
  group: ClassicGroup,
  { request: { memberId, groupInstanceId } }: JoinGroupCommand,
): ClassicMember | undefined {
  try {
    return memberNamed(group, memberId, groupInstanceId);
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    refuse(draft, error.error, memberId);
    return undefined;
  }
}

function updateMember(
  draft: DecisionDraft,
  group: ClassicGroup,
  { member, command }: { readonly member: ClassicMember; readonly command: JoinGroupCommand },
): void {
  const { request } = command;
  // Its client has given up on that one.
  if (member.joinCall !== undefined) {
    draft.reply(member.joinCall, joinRefused("REBALANCE_IN_PROGRESS", member.id));
  }
  const updated: ClassicMember = {
    ...member,
    protocols: request.protocols,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs,
    sessionTimeoutMs: request.sessionTimeoutMs,
    joinCall: draft.call,
  };
  rebalanceOrComplete(draft, withMember(group, updated));
}
