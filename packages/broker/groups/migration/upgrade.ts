// Converts a classic group with members to a consumer group. The members keep their partitions,
// and use the classic protocol until they restart.

import type { Uuid } from "@odradek/base";
import { Refusal } from "@odradek/protocol/refusal";
import { mapAssignment, parseAssignment } from "../assignments/assignment.ts";
import { metadataHash } from "../assignors/metadata_hash.ts";
import { joinRefused, syncRefused } from "../classic/answers.ts";
import { type ClassicGroup, type ClassicMember, NO_BYTES } from "../classic/group.ts";
import { endJoins, endSession, endSyncs } from "../classic/sessions.ts";
import { type ConsumerGroupMember, newMember } from "../consumer/group.ts";
import { renewMemberSession } from "../consumer/members.ts";
import {
  currentAssignmentRecord,
  epochRecord,
  memberRecord,
  targetRecord,
} from "../consumer/records.ts";
import type { DecisionDraft } from "../decision_draft.ts";
import { JOIN_EPOCH } from "../epochs/group.ts";
import { assignmentEpochRecord } from "../epochs/records.ts";
import {
  byTopicId,
  CONSUMER_PROTOCOL_TYPE,
  readAssignment,
  readSubscription,
} from "./embedded_protocol.ts";

/** Throws Refusal with GROUP_ID_NOT_FOUND if the group cannot be converted. */
export function upgrade(draft: DecisionDraft, group: ClassicGroup): void {
  checkUpgrade(draft, group);
  const { id: groupId } = group;
  // A joining member gets this epoch until its assignment is computed, and 0 would mean a rejoin.
  const epoch = Math.max(group.generation, JOIN_EPOCH + 1);
  const converter = new MemberConverter(draft, group);
  const converted = byPrecedence(group).map((member) => converter.convert(member));
  const members = converted.map((one) => converter.withRevoking(one));
  interruptRebalance(draft, group);
  draft.releaseId(groupId);
  for (const member of members) draft.write(memberRecord(groupId, member));
  const topics = new Set(members.flatMap((member) => [...member.topics]));
  draft.write(epochRecord(groupId, epoch, metadataHash(topics, draft.image)));
  for (const { id, assigned } of members) {
    const target = new Map([...assigned].map(([topicId, held]) => [topicId, held.partitions]));
    draft.write(targetRecord(groupId, id, target));
  }
  draft.write(assignmentEpochRecord({ type: "consumer", id: groupId }, epoch, 0));
  for (const member of members) {
    draft.write(currentAssignmentRecord(groupId, member));
    renewMemberSession(draft, groupId, member);
  }
}

function checkUpgrade({ settings: { consumer } }: DecisionDraft, group: ClassicGroup): void {
  if (!consumer.mayUpgrade) {
    throw cannotUpgrade(group, "group.consumer.migration.policy does not allow it");
  }
  if (group.protocolType !== CONSUMER_PROTOCOL_TYPE) {
    throw cannotUpgrade(group, `its protocol type is "${group.protocolType}", not "consumer"`);
  }
  if (group.members.size > consumer.membersMax) {
    throw cannotUpgrade(group, `it exceeds group.consumer.max.size (${consumer.membersMax})`);
  }
}

function cannotUpgrade({ id }: ClassicGroup, reason: string): Refusal {
  return new Refusal(
    "GROUP_ID_NOT_FOUND",
    `Cannot upgrade classic group ${id} to a consumer group: ${reason}. ` +
      "Stop all its members first, or keep using group.protocol=classic",
  );
}

/** Members that wait for a response are told to rejoin. */
function interruptRebalance(draft: DecisionDraft, group: ClassicGroup): void {
  for (const { id, joinCall, syncCall } of group.members.values()) {
    if (joinCall !== undefined) draft.reply(joinCall, joinRefused("REBALANCE_IN_PROGRESS", id));
    if (syncCall !== undefined) draft.reply(syncCall, syncRefused("REBALANCE_IN_PROGRESS"));
    endSession(draft, group.id, id);
  }
  for (const id of group.promised) endSession(draft, group.id, id);
  endJoins(draft, group.id);
  endSyncs(draft, group.id);
}

/** Undefined: it is malformed. */
function subscriptionOf(group: ClassicGroup, { protocols }: ClassicMember) {
  // No protocol is chosen before the group's first generation.
  const chosen = protocols.find(({ name }) => name === group.protocol) ?? protocols[0];
  return readSubscription(chosen?.metadata ?? NO_BYTES);
}

/**
 * The order in which members claim partitions. A member without an assignment claims those that it
 * has reported, which are stale if it has missed a generation (KIP-792).
 */
function byPrecedence(group: ClassicGroup): ClassicMember[] {
  const generationOf = (member: ClassicMember): number =>
    member.assignment.length > 0
      ? Number.MAX_SAFE_INTEGER
      : (subscriptionOf(group, member)?.generationId ?? -1);
  return [...group.members.values()]
    .map((member) => ({ member, generation: generationOf(member) }))
    .sort((a, b) => b.generation - a.generation)
    .map(({ member }) => member);
}

interface ConvertedMember {
  readonly member: ConsumerGroupMember;
  /** The partitions that it owned when it last joined. */
  readonly owned: ReturnType<typeof byTopicId>;
}

class MemberConverter {
  readonly #draft: DecisionDraft;
  readonly #group: ClassicGroup;
  /** The partitions given to a member so far. Kafka cannot load one that has two owners. */
  readonly #taken = new Map<Uuid, Set<number>>();

  constructor(draft: DecisionDraft, group: ClassicGroup) {
    this.#draft = draft;
    this.#group = group;
  }

  convert(member: ClassicMember): ConvertedMember {
    const group = this.#group;
    const { protocols, sessionTimeoutMs } = member;
    const subscription = subscriptionOf(group, member);
    // A rebalance can have discarded the assignment, while a cooperative member keeps consuming.
    const assignment =
      member.assignment.length > 0
        ? readAssignment(member.assignment)
        : { assignedPartitions: subscription?.ownedPartitions ?? [], userData: null };
    if (subscription === undefined || assignment === undefined) {
      throw cannotUpgrade(group, `member ${member.id} has a malformed subscription or assignment`);
    }
    if ((assignment.userData?.length ?? 0) > 0) {
      throw cannotUpgrade(group, `its assignor "${group.protocol}" has data that would be lost`);
    }
    const converted: ConsumerGroupMember = {
      ...newMember(member.id),
      instanceId: member.instanceId,
      rackId: subscription.rackId || null,
      clientId: member.clientId,
      clientHost: member.clientHost,
      topics: new Set(subscription.topics),
      rebalanceTimeoutMs: member.rebalanceTimeoutMs,
      classic: { sessionTimeoutMs, protocols },
      epoch: group.generation,
      previousEpoch: group.generation,
      assigned: this.#take(byTopicId(assignment.assignedPartitions, this.#draft.image)),
    };
    return { member: converted, owned: byTopicId(subscription.ownedPartitions, this.#draft.image) };
  }

  /**
   * A cooperative rebalance assigns a moving partition to no member, while its owner consumes it
   * until it rejoins. Call it after all members are converted, since assignments take precedence.
   */
  withRevoking({ member, owned }: ConvertedMember): ConsumerGroupMember {
    const revoking = this.#take(owned);
    return revoking.size === 0 ? member : { ...member, state: "unrevoked", revoking };
  }

  #take(wanted: ReturnType<typeof byTopicId>): ConsumerGroupMember["assigned"] {
    const parsed = parseAssignment(wanted, ({ topicId }) => topicId, this.#group.generation);
    return mapAssignment(parsed, (set, topicId) => {
      const taken = this.#taken.getOrInsertComputed(topicId, () => new Set());
      const free = set.filter((partition) => !taken.has(partition));
      for (const partition of free.partitions) taken.add(partition);
      return free;
    });
  }
}
