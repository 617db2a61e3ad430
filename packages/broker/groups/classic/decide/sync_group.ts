// SyncGroup: the leader submits the assignment, and the other members wait for it.

import { Refusal } from "@odradek/protocol/refusal";
import { synced, syncRefused } from "../answers.ts";
import { type ClassicGroup, NO_BYTES, withMember, withMembers } from "../group.ts";
import { memberOfGeneration } from "../membership.ts";
import { endSyncs, renewSession } from "../sessions.ts";
import type { SyncGroupCommand } from "../commands.ts";
import { groupRecord } from "../records.ts";
import type { DecisionDraft } from "../../decision_draft.ts";

/** Refuses with the errors of SyncGroup. */
export function decideSyncGroup(draft: DecisionDraft, { request }: SyncGroupCommand): void {
  const group = draft.groupOf("classic", request.groupId);
  if (group === undefined || group.state === "Empty") throw new Refusal("UNKNOWN_MEMBER_ID");
  const member = memberOfGeneration(group, request);
  if (differs(request.protocolType, group.protocolType ?? null)) {
    throw new Refusal("INCONSISTENT_GROUP_PROTOCOL");
  }
  if (differs(request.protocolName, group.protocol)) {
    // A consumer group responds to JoinGroup with the member's first protocol, and a downgrade can
    // then choose another. INCONSISTENT_GROUP_PROTOCOL would stop the client.
    const [first] = member.protocols;
    const mayBeOutdated = first?.isLoaded === true || request.protocolName === first?.name;
    throw new Refusal(mayBeOutdated ? "REBALANCE_IN_PROGRESS" : "INCONSISTENT_GROUP_PROTOCOL");
  }
  if (group.state === "PreparingRebalance") throw new Refusal("REBALANCE_IN_PROGRESS");
  const syncing = withSynced(draft, group, member.id);
  if (group.state === "Stable") {
    draft.put(syncing);
    return draft.reply(draft.call, synced(group, member));
  }
  // Its client has given up on that one.
  if (member.syncCall !== undefined) {
    draft.reply(member.syncCall, syncRefused("REBALANCE_IN_PROGRESS"));
  }
  const waiting = withMember(syncing, { ...member, syncCall: draft.call });
  draft.put(waiting);
  if (group.leader === member.id) assign(draft, waiting, request.assignments);
}

/** What either side does not say does not differ. */
function differs(ours: string | null, theirs: string | null): boolean {
  return ours !== null && theirs !== null && ours !== theirs;
}

function withSynced(draft: DecisionDraft, group: ClassicGroup, memberId: string): ClassicGroup {
  const unsynced = new Set(group.unsynced);
  unsynced.delete(memberId);
  if (unsynced.size === 0) endSyncs(draft, group.id);
  return { ...group, unsynced };
}

/** Members that the leader has forgotten get nothing. */
function assign(
  draft: DecisionDraft,
  group: ClassicGroup,
  assignments: SyncGroupCommand["request"]["assignments"],
): void {
  const byMember = new Map(assignments.map((one) => [one.memberId, one.assignment]));
  const members = [...group.members.values()].map((member) => ({
    ...member,
    assignment: byMember.get(member.id) ?? NO_BYTES,
  }));
  const assigned = withMembers(group, members);
  draft.put(assigned);
  draft.write(groupRecord(assigned, draft.now));
  const stable = draft.group(group.id) as ClassicGroup;
  for (const member of members) {
    if (member.syncCall === undefined) continue;
    draft.reply(member.syncCall, synced(stable, member));
    renewSession(draft, group.id, member);
  }
  const answered = [...stable.members.values()]
    .map((member) => ({ ...member, syncCall: undefined }));
  draft.put(withMembers(stable, answered));
}
