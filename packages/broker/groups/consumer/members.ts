// Replaces and updates the members of a consumer group, whichever protocol they use.

import { Refusal } from "@odradek/protocol/refusal";
import { isSameSet } from "../assignments/counts.ts";
import { NO_TARGET } from "../assignors/assignor.ts";
import { metadataHash } from "../assignors/metadata_hash.ts";
import { isSame } from "../classic/protocols.ts";
import type { DecisionDraft } from "../decision_draft.ts";
import { JOIN_EPOCH } from "../epochs/group.ts";
import { deleteMember, startSessionTimer } from "../epochs/members.ts";
import { startMemberTimer } from "../epochs/timers.ts";
import { topicsVersion } from "../topics_version.ts";
import type { ConsumerGroup, ConsumerGroupMember } from "./group.ts";
import {
  currentAssignmentRecord,
  epochRecord,
  memberRecord,
  partitionMetadataTombstone,
  patternTombstone,
  targetRecord,
} from "./records.ts";
import { preferredAssignor, subscribedTopics } from "./subscriptions.ts";

/** Each pattern of a group is matched against all topics when one is created. */
const PATTERNS_MAX = 1000;

/** Gives the assignment of a static member to its next incarnation, which has a new member id. */
export function replaceStaticMember(
  draft: DecisionDraft,
  group: ConsumerGroup,
  { old, memberId }: { readonly old: ConsumerGroupMember; readonly memberId: string },
): ConsumerGroupMember {
  const epochs = { epoch: JOIN_EPOCH, previousEpoch: JOIN_EPOCH };
  const member = { ...old, ...epochs, id: memberId, isJoinAwaited: false };
  deleteMember(draft, group, old.id);
  draft.write(memberRecord(group.id, member));
  draft.write(targetRecord(group.id, memberId, group.targets.get(old.id) ?? NO_TARGET));
  draft.write(currentAssignmentRecord(group.id, member));
  // If the new id was another member's, that member's partitions need a new owner.
  if (memberId !== old.id && group.members.has(memberId)) {
    deleteUnusedPatterns(draft, group.id);
    updateEpoch(draft, draft.latest("consumer", group.id), true);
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
  if (hasNewPattern) changePattern(draft, draft.latest("consumer", group.id), before.pattern);
  const updated = draft.latest("consumer", group.id);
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
  const { resolved, patternCounts } = draft.latest("consumer", groupId);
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
  draft.put({ ...draft.latest("consumer", group.id), checkedTopics });
}

export function renewMemberSession(
  draft: DecisionDraft,
  groupId: string,
  { id: memberId, classic }: ConsumerGroupMember,
): void {
  if (classic === null) startSessionTimer(draft, { type: "consumer", id: groupId }, memberId);
  else startMemberTimer(draft, { kind: "session", groupId, memberId }, classic.sessionTimeoutMs);
}
