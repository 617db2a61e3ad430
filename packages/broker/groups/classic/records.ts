// The record of a classic group.

import type { GroupRecord } from "@odradek/protocol/schemas/group/mod";
import { TOMBSTONE } from "../records.ts";
import { type ClassicGroup, metadataFor } from "./group.ts";

/** The version that Kafka writes; 4 differs only by being flexible. */
const GROUP_VERSION = 3;

export function groupRecord(group: ClassicGroup, stateSinceMs: number): GroupRecord {
  return {
    type: "GroupMetadata",
    key: { group: group.id },
    version: GROUP_VERSION,
    value: {
      protocolType: group.protocolType ?? "",
      generation: group.generation,
      protocol: group.protocol,
      leader: group.leader,
      currentStateTimestamp: BigInt(stateSinceMs),
      members: [...group.members.values()].map((member) => ({
        memberId: member.id,
        groupInstanceId: member.instanceId,
        clientId: member.clientId,
        clientHost: member.clientHost,
        rebalanceTimeout: member.rebalanceTimeoutMs,
        sessionTimeout: member.sessionTimeoutMs,
        subscription: metadataFor(member, group.protocol),
        assignment: member.assignment,
      })),
    },
  };
}

export function groupTombstone(group: string): GroupRecord {
  return { type: "GroupMetadata", key: { group }, ...TOMBSTONE };
}
