// DescribeGroups: a classic group and its members.

import { errors } from "@odradek/protocol/errors";
import { type ClassicMember, metadataFor, NO_BYTES } from "../group.ts";
import type { GroupDescription, GroupQuery } from "../../commands.ts";
import { groupOf, type GroupsState } from "../../state.ts";

type Query<Type> = Extract<GroupQuery, { readonly type: Type }>;

/** A group that is missing or of another type is reported as dead, with the reason. */
export function describeGroup(
  state: GroupsState,
  { groupId }: Query<"describeGroup">,
): GroupDescription {
  const group = groupOf(state, "classic", groupId);
  const base = { errorCode: errors.NONE.code, groupId };
  if (group === undefined) {
    const problem = state.groups.has(groupId) ? "is not a classic group" : "not found";
    const dead = { groupState: "Dead", protocolType: "", protocolData: "", members: [] };
    return { ...base, ...dead, errorMessage: `Group ${groupId} ${problem}.` };
  }
  const { protocolType = "", members } = group;
  const protocol = group.state === "Stable" ? group.protocol : null;
  return {
    ...base,
    groupState: group.state,
    protocolType,
    protocolData: protocol ?? "",
    members: [...members.values()].map((member) => describeMember(member, protocol)),
  };
}

/** Without a protocol there is nothing that the member has said. */
function describeMember(
  member: ClassicMember,
  protocol: string | null,
): GroupDescription["members"][number] {
  return {
    memberId: member.id,
    groupInstanceId: member.instanceId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    memberMetadata: protocol === null ? NO_BYTES : metadataFor(member, protocol),
    memberAssignment: member.assignment,
  };
}
