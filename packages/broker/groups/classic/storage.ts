// Replays the record of a classic group.

import { safeInteger } from "@odradek/base";
import type { GroupRecord } from "@odradek/protocol/schemas/group/mod";
import type { GroupStorage } from "../group_storage.ts";
import {
  type ClassicGroup,
  type ClassicMember,
  emptyClassicGroup,
  metadataFor,
  type OfferedProtocol,
} from "./group.ts";
import { subscribedTopics } from "./protocols.ts";
import { groupTombstone } from "./records.ts";

type ClassicRecord = Extract<GroupRecord, { readonly type: "GroupMetadata" }>;
type GroupValue = NonNullable<ClassicRecord["value"]>;

export const CLASSIC_STORAGE: GroupStorage<ClassicGroup, ClassicRecord> = {
  type: "classic",
  apply: applyClassicRecord,
  tombstones: ({ id }) => [groupTombstone(id)],
};

function applyClassicRecord(
  known: ClassicGroup | undefined,
  { key: { group: id }, value }: ClassicRecord,
): ClassicGroup | undefined {
  if (value === null) return undefined;
  const members = value.members.map((member): [string, ClassicMember] => [
    member.memberId,
    memberOf(member, value.protocol, known?.members.get(member.memberId)),
  ]);
  const group: ClassicGroup = {
    ...(known ?? emptyClassicGroup(id, -1)),
    state: members.length === 0 ? "Empty" : "Stable",
    stateSinceMs: safeInteger(value.currentStateTimestamp),
    protocolType: value.protocolType === "" ? undefined : value.protocolType,
    generation: value.generation,
    protocol: value.protocol,
    leader: value.leader,
    members: new Map(members),
    isInitial: false,
    hasNewcomer: false,
  };
  return { ...group, subscribed: subscribedTopics(group) };
}

/** Keeps the fields of a known member that are not in the log. */
function memberOf(
  stored: GroupValue["members"][number],
  protocol: string | null,
  known: ClassicMember | undefined,
): ClassicMember {
  const { sessionTimeout, rebalanceTimeout, subscription, assignment } = stored;
  return {
    id: stored.memberId,
    instanceId: stored.groupInstanceId,
    clientId: stored.clientId,
    clientHost: stored.clientHost,
    rebalanceTimeoutMs: rebalanceTimeout < 0 ? sessionTimeout : rebalanceTimeout,
    sessionTimeoutMs: sessionTimeout,
    protocols: protocolsOf(known, { name: protocol ?? "", metadata: subscription }),
    // A copy, since the record's bytes belong to the read buffer.
    assignment: assignment.slice(),
    joinCall: known?.joinCall,
    syncCall: known?.syncCall,
    isNew: known?.isNew ?? false,
  };
}

/** The log has only the chosen protocol. */
function protocolsOf(
  known: ClassicMember | undefined,
  chosen: OfferedProtocol,
): readonly OfferedProtocol[] {
  const before = known === undefined ? undefined : metadataFor(known, chosen.name);
  const isKnown =
    before !== undefined &&
    before.length === chosen.metadata.length &&
    before.every((byte, i) => byte === chosen.metadata[i]) &&
    known?.protocols.some(({ name }) => name === chosen.name);
  if (known !== undefined && isKnown) return known.protocols;
  return [{ name: chosen.name, metadata: chosen.metadata.slice(), isLoaded: true }];
}
