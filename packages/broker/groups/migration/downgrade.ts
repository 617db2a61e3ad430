// Converts a consumer group to a classic group when only classic members remain.

import { CONFIG_RESOURCE, configKey } from "@odradek/metadata";
import { BATCH_HEADER_BYTES } from "@odradek/protocol/records/batch";
import { sizeOf } from "../../coordinators/runtime/batch_draft.ts";
import { OFFSETS_TOPIC } from "../../cluster/internal_topics/definitions.ts";
import {
  type ClassicGroup,
  type ClassicMember,
  emptyClassicGroup,
  metadataFor,
  NO_BYTES,
  withMembers,
} from "../classic/group.ts";
import { chosenProtocol, supports } from "../classic/protocols.ts";
import { prepareRebalance } from "../classic/rebalance.ts";
import { groupRecord } from "../classic/records.ts";
import { renewSession } from "../classic/sessions.ts";
import {
  type ConsumerGroup,
  type ConsumerGroupMember,
  heldPartitions,
  stateOf,
} from "../consumer/group.ts";
import { consumerGroupTombstones } from "../consumer/records.ts";
import type { DecisionDraft } from "../decision_draft.ts";
import { cancelMemberTimers } from "../epochs/timers.ts";
import { encodeGroupRecord } from "../records.ts";
import { CONSUMER_PROTOCOL_TYPE, encodeAssignment } from "./embedded_protocol.ts";

/**
 * Converts the group without the `leaving` members. Returns false, and changes nothing, if it must
 * stay a consumer group; classic members work in that as well.
 */
export function downgrade(
  draft: DecisionDraft,
  group: ConsumerGroup,
  leaving: ReadonlySet<ConsumerGroupMember>,
): boolean {
  const classic = classicGroupOf(draft, group, leaving);
  if (classic === undefined) return false;
  const mustRebalance = leaving.size > 0 || stateOf(group) !== "Stable";
  // A record without a leader makes the next coordinator rebalance, should this one fail first.
  const record = groupRecord(mustRebalance ? { ...classic, leader: null } : classic, draft.now);
  const records = [...draft.records, ...consumerGroupTombstones(group), record];
  const bytes = BATCH_HEADER_BYTES + sizeOf(records.map(encodeGroupRecord));
  if (bytes > batchBytesMax(draft)) return false;
  for (const { id } of group.members.values()) cancelMemberTimers(draft, group.id, id);
  draft.releaseId(group.id);
  draft.write(record);
  // The record has only the chosen protocol of each member.
  const converted = { ...classic, subscribed: draft.groupOf("classic", group.id)?.subscribed };
  for (const member of converted.members.values()) renewSession(draft, group.id, member);
  if (mustRebalance) prepareRebalance(draft, converted);
  else draft.put(converted);
  return true;
}

/** Records above the limit would be rejected, and the leaving members would stay forever. */
function batchBytesMax({ image, settings }: DecisionDraft): number {
  const overrides = image.configs.get(configKey(CONFIG_RESOURCE.topic, OFFSETS_TOPIC.name));
  return Number(overrides?.get("max.message.bytes") ?? settings.batchBytesMax);
}

function classicGroupOf(
  { settings, image, now }: DecisionDraft,
  group: ConsumerGroup,
  leaving: ReadonlySet<ConsumerGroupMember>,
): ClassicGroup | undefined {
  if (!settings.consumer.mayDowngrade) return undefined;
  const members: ClassicMember[] = [];
  for (const member of group.members.values()) {
    if (leaving.has(member)) continue;
    const { id, instanceId, clientId, clientHost, rebalanceTimeoutMs, classic } = member;
    if (classic === null) return undefined;
    const idle = { assignment: NO_BYTES, joinCall: undefined, syncCall: undefined, isNew: false };
    members.push({ id, instanceId, clientId, clientHost, rebalanceTimeoutMs, ...classic, ...idle });
  }
  const [first] = members;
  if (first === undefined || members.length > settings.membersMax) return undefined;
  const unassigned: ClassicGroup = {
    ...withMembers(emptyClassicGroup(group.id, now), members),
    state: "Stable",
    protocolType: CONSUMER_PROTOCOL_TYPE,
    generation: group.epoch,
    leader: first.id,
  };
  if (!supports(unassigned, CONSUMER_PROTOCOL_TYPE, first.protocols)) return undefined;
  const protocol = chosenProtocol(unassigned);
  const assigned = members.map((member) => {
    // An upgrade during the coming rebalance takes this for what the member owns. Its target could
    // include partitions that another member still consumes.
    const held = heldPartitions(group.members.get(member.id) as ConsumerGroupMember);
    return { ...member, assignment: encodeAssignment(held, metadataFor(member, protocol), image) };
  });
  return { ...withMembers(unassigned, assigned), protocol };
}
