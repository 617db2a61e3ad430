// Finds, admits and updates the members of a consumer group, whichever protocol they use.

import { assert } from "@odradek/base";
import { Refusal } from "@odradek/protocol/refusal";
import { metadataHash } from "../assignors/metadata_hash.ts";
import { isSame } from "../classic/protocols.ts";
import type { DecisionDraft } from "../decision_draft.ts";
import { cancelMemberTimers, startMemberTimer } from "../member_timers.ts";
import { groupSetting } from "../settings.ts";
import { topicsVersion } from "../topics_version.ts";
import {
  type ConsumerGroup,
  type ConsumerGroupMember,
  JOIN_EPOCH,
  NO_TARGET,
  staticMember,
} from "./group.ts";
import {
  currentAssignmentRecord,
  epochRecord,
  memberRecord,
  memberTombstones,
  partitionMetadataTombstone,
  patternTombstone,
  targetRecord,
} from "./records.ts";
import { isSameSet, preferredAssignor, subscribedTopics } from "./subscriptions.ts";

/** Each pattern of a group is matched against all topics when one is created. */
const PATTERNS_MAX = 1000;

export interface MemberIds {
  readonly memberId: string;
  readonly instanceId: string | null;
}

/** The group after the records that the decision has written so far. */
export function current(draft: DecisionDraft, groupId: string): ConsumerGroup {
  const group = draft.groupOf("consumer", groupId);
  assert(group !== undefined, "A consumer group exists once it has a record", { groupId });
  return group;
}

/** Throws Refusal with UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID. */
export function requireMember(
  group: ConsumerGroup,
  { memberId, instanceId }: MemberIds,
): ConsumerGroupMember {
  const member =
    instanceId === null ? group.members.get(memberId) : staticMember(group, instanceId);
  if (member === undefined) {
    const who = instanceId === null ? `Member ${memberId}` : `Instance id ${instanceId}`;
    throw new Refusal("UNKNOWN_MEMBER_ID", `${who} is not in group ${group.id}`);
  }
  if (member.id === memberId) return member;
  throw new Refusal(
    "FENCED_INSTANCE_ID",
    `Member ${member.id} has replaced member ${memberId} as instance ${instanceId}`,
  );
}

/** Throws Refusal with GROUP_MAX_SIZE_REACHED if the member would be one too many. */
export function checkCapacity(draft: DecisionDraft, group: ConsumerGroup, ids: MemberIds): void {
  const { membersMax } = draft.settings.consumer;
  if (group.members.size < membersMax || group.members.has(ids.memberId)) return;
  if (staticMember(group, ids.instanceId) !== undefined) return;
  throw new Refusal(
    "GROUP_MAX_SIZE_REACHED",
    `Group ${group.id} is full: group.consumer.max.size is ${membersMax}`,
  );
}

/** Gives the assignment of a static member to its next incarnation, which has a new member id. */
export function replaceStaticMember(
  draft: DecisionDraft,
  group: ConsumerGroup,
  { old, memberId }: { readonly old: ConsumerGroupMember; readonly memberId: string },
): ConsumerGroupMember {
  const epochs = { epoch: JOIN_EPOCH, previousEpoch: JOIN_EPOCH };
  const member = { ...old, ...epochs, id: memberId, isJoinAwaited: false };
  cancelMemberTimers(draft, group.id, old.id);
  for (const tombstone of memberTombstones(group.id, old.id)) draft.write(tombstone);
  draft.write(memberRecord(group.id, member));
  draft.write(targetRecord(group.id, memberId, group.targets.get(old.id) ?? NO_TARGET));
  draft.write(currentAssignmentRecord(group.id, member));
  // If the new id was another member's, that member's partitions need a new owner.
  if (memberId !== old.id && group.members.has(memberId)) {
    deleteUnusedPatterns(draft, group.id);
    updateEpoch(draft, current(draft, group.id), true);
  }
  return member;
}

export interface MemberUpdate {
  readonly before: ConsumerGroupMember;
  readonly after: ConsumerGroupMember;
  /** Whether the group epoch must rise even if the member has not changed. */
  readonly mustRebalance?: boolean;
}

/**
 * Stores a new or changed member, and raises the group epoch if the targets must be recomputed.
 * Returns whether the member's subscription has changed.
 */
export function updateMember(
  draft: DecisionDraft,
  group: ConsumerGroup,
  { before, after, mustRebalance = false }: MemberUpdate,
): boolean {
  if (group.members.has(after.id) && hasSameMetadata(before, after)) {
    updateEpoch(draft, group, mustRebalance);
    return false;
  }
  draft.write(memberRecord(group.id, after));
  const hasNewTopics = !isSameSet(before.topics, after.topics);
  const hasNewPattern = before.pattern !== after.pattern;
  if (hasNewPattern) changePattern(draft, current(draft, group.id), before.pattern);
  const updated = current(draft, group.id);
  // A pattern that is not resolved raises the epoch when it is.
  const isPatternKnown = after.pattern === "" || updated.resolved.has(after.pattern);
  const { assignors } = draft.settings.consumer;
  const assignor = preferredAssignor(updated, assignors);
  const isOutdated =
    hasNewTopics ||
    (hasNewPattern && isPatternKnown) ||
    assignor !== preferredAssignor(group, assignors) ||
    (assignor === "rack-aware" && before.rackId !== after.rackId);
  updateEpoch(draft, updated, mustRebalance || isOutdated);
  return hasNewTopics || hasNewPattern;
}

function hasSameMetadata(a: ConsumerGroupMember, b: ConsumerGroupMember): boolean {
  if (a === b) return true;
  return (
    a.instanceId === b.instanceId &&
    a.rackId === b.rackId &&
    a.clientId === b.clientId &&
    a.clientHost === b.clientHost &&
    a.pattern === b.pattern &&
    a.rebalanceTimeoutMs === b.rebalanceTimeoutMs &&
    a.assignor === b.assignor &&
    isSameSet(a.topics, b.topics) &&
    a.classic?.sessionTimeoutMs === b.classic?.sessionTimeoutMs &&
    (a.classic === null || b.classic === null || isSame(a.classic.protocols, b.classic.protocols))
  );
}

function changePattern(draft: DecisionDraft, group: ConsumerGroup, previous: string): void {
  if (group.patternCounts.size > PATTERNS_MAX) {
    throw new Refusal(
      "INVALID_REQUEST",
      `Group ${group.id} has reached the limit of ${PATTERNS_MAX} different regular expressions: ` +
        "use one that another member uses, or subscribe to topics by name",
    );
  }
  if (previous !== "" && !group.patternCounts.has(previous)) {
    draft.write(patternTombstone(group.id, previous));
  }
}

export function deleteUnusedPatterns(draft: DecisionDraft, groupId: string): void {
  const { resolved, patternCounts } = current(draft, groupId);
  for (const pattern of resolved.keys()) {
    if (!patternCounts.has(pattern)) draft.write(patternTombstone(groupId, pattern));
  }
}

/** Raises the group epoch if `isOutdated`, or if a subscribed topic has changed. */
export function updateEpoch(draft: DecisionDraft, group: ConsumerGroup, isOutdated: boolean): void {
  const checkedTopics = topicsVersion(draft.image);
  if (!isOutdated && group.checkedTopics === checkedTopics) return;
  const hash = metadataHash(subscribedTopics(group), draft.image);
  if (isOutdated || hash !== group.metadataHash) {
    draft.write(epochRecord(group.id, group.epoch + 1, hash));
  }
  if (group.hasPartitionMetadata) draft.write(partitionMetadataTombstone(group.id));
  draft.put({ ...current(draft, group.id), checkedTopics });
}

export function renewMemberSession(
  draft: DecisionDraft,
  groupId: string,
  { id: memberId, classic }: ConsumerGroupMember,
): void {
  const timeoutMs =
    classic?.sessionTimeoutMs ??
    groupSetting(draft.image, groupId, draft.settings.consumer.sessionTimeout);
  startMemberTimer(draft, { kind: "session", groupId, memberId }, timeoutMs);
}
