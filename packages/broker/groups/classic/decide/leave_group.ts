// LeaveGroup: members leave the group, or an admin client removes them.

import { type ErrorName, errors } from "@odradek/protocol/errors";
import type { LeaveGroupResponse } from "@odradek/protocol/messages/leave_group";
import { Refusal } from "@odradek/protocol/refusal";
import { type ClassicGroup, memberOfInstance, withoutMember } from "../group.ts";
import { memberNamed } from "../membership.ts";
import { completeIfAllJoined, rebalanceOrComplete, withoutDeparted } from "../rebalance.ts";
import { endSession } from "../sessions.ts";
import type { LeaveGroupCommand } from "../commands.ts";
import type { DecisionDraft } from "../../decision_draft.ts";

type Leaving = LeaveGroupCommand["members"][number];
type LeftMember = NonNullable<LeaveGroupResponse["members"]>[number];

export function decideLeaveGroup(
  draft: DecisionDraft,
  { groupId, members }: LeaveGroupCommand,
): void {
  let group = draft.groupOf("classic", groupId);
  const answers: LeftMember[] = [];
  let hasLeft = false;
  for (const leaving of members) {
    const { memberId, groupInstanceId } = leaving;
    let error: ErrorName = "NONE";
    try {
      group = withoutLeaving(draft, group, leaving);
      hasLeft = true;
    } catch (refusal) {
      if (!(refusal instanceof Refusal)) throw refusal;
      error = refusal.error;
    }
    answers.push({ memberId, groupInstanceId, errorCode: errors[error].code });
  }
  draft.reply(draft.call, { errorCode: errors.NONE.code, members: answers });
  if (group === undefined || !hasLeft) return;
  switch (group.state) {
    case "Stable":
    case "CompletingRebalance":
      return rebalanceOrComplete(draft, group);
    case "PreparingRebalance":
    case "Empty":
      return completeIfAllJoined(draft, group);
  }
}

/** Refuses with UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID. */
function withoutLeaving(
  draft: DecisionDraft,
  group: ClassicGroup | undefined,
  { memberId, groupInstanceId }: Leaving,
): ClassicGroup {
  if (group === undefined) throw new Refusal("UNKNOWN_MEMBER_ID");
  if (memberId === "") {
    const member = groupInstanceId === null ? undefined : memberOfInstance(group, groupInstanceId);
    if (member === undefined) throw new Refusal("UNKNOWN_MEMBER_ID");
    return withoutDeparted(draft, group, member);
  }
  if (group.promised.has(memberId)) {
    endSession(draft, group.id, memberId);
    return withoutMember(group, memberId);
  }
  return withoutDeparted(draft, group, memberNamed(group, memberId, groupInstanceId));
}
