// Moves a member towards its target. It keeps its epoch until it has revoked what it must give up,
// and it gains a partition only when no other member holds it.

import type { Uuid } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import {
  differenceOf,
  intersectionOf,
  isSameAssignment,
  mapAssignment,
  overlaps,
  parseAssignment,
  unionOf,
} from "../assignments/assignment.ts";
import { SortedPartitions } from "../assignments/sorted_partitions.ts";
import { NO_TARGET } from "../assignors/assignor.ts";
import type { DecisionDraft } from "../decision_draft.ts";
import { cancelMemberTimer, startMemberTimer } from "../epochs/timers.ts";
import {
  type ConsumerGroup,
  type ConsumerGroupMember,
  isReconciled,
  NO_PARTITIONS,
} from "./group.ts";
import { holderCounts, type PartitionEpochs } from "./holders.ts";
import { currentAssignmentRecord } from "./records.ts";
import { isMemberSubscribed } from "./subscriptions.ts";

/** The partitions that a member reports to own; null: the same as in its last heartbeat. */
export type OwnedPartitions = PartitionEpochs | null;

export function parseOwned(
  lists: readonly { readonly topicId: Uuid; readonly partitions: readonly number[] }[] | null,
): OwnedPartitions {
  return lists && parseAssignment(lists, ({ topicId }) => topicId);
}

export interface MemberReport {
  readonly member: ConsumerGroupMember;
  readonly owned: OwnedPartitions;
  readonly hasSubscriptionChanged: boolean;
}

interface Reconciliation extends MemberReport {
  readonly group: ConsumerGroup;
  readonly image: ClusterImage;
}

/** Takes the next step that the report allows, stores it, and returns the member after it. */
export function reconcile(
  draft: DecisionDraft,
  group: ConsumerGroup,
  report: MemberReport,
): ConsumerGroupMember {
  const { member, hasSubscriptionChanged } = report;
  if (!hasSubscriptionChanged && isReconciled(group, member)) return member;
  const next = nextStep({ ...report, group, image: draft.image });
  if (hasSameProgress(member, next)) return member;
  draft.write(currentAssignmentRecord(group.id, next));
  updateRebalanceTimer(draft, group.id, next);
  return next;
}

/** A member that revokes too slowly is removed. Classic members have join and sync timers. */
export function updateRebalanceTimer(
  draft: DecisionDraft,
  groupId: string,
  member: ConsumerGroupMember,
): void {
  const timer = { kind: "rebalance", groupId, memberId: member.id } as const;
  const isRevoking = member.classic === null && member.revoking.size > 0;
  if (isRevoking) startMemberTimer(draft, timer, member.rebalanceTimeoutMs);
  else cancelMemberTimer(draft, timer);
}

function nextStep(step: Reconciliation): ConsumerGroupMember {
  const { group, member, owned, hasSubscriptionChanged } = step;
  if (member.state === "unknown" && owned?.size !== 0) {
    throw new Refusal(
      "FENCED_MEMBER_EPOCH",
      `A newer broker has stored a state of member ${member.id} that this one does not know: ` +
        "the member must release its partitions and rejoin",
    );
  }
  const isRevoking = member.state === "unrevoked" && ownsAny(owned, member.revoking);
  if (!isRevoking && !isReconciled(group, member)) return towardsTarget(step);
  return hasSubscriptionChanged ? withoutUnsubscribed(step) : member;
}

/** Revokes the partitions of topics that the member has left, without waiting for a new target. */
function withoutUnsubscribed(step: Reconciliation): ConsumerGroupMember {
  const { member, owned } = step;
  const assigned = mapAssignment(member.assigned, (set, topicId) =>
    isSubscribed(step, topicId) ? set : undefined,
  );
  if (assigned.size === member.assigned.size) return member;
  const revoked = unionOf(differenceOf(member.assigned, assigned), member.revoking);
  const next = { ...member, previousEpoch: member.epoch, assigned };
  return ownsAny(owned, revoked) ? { ...next, state: "unrevoked", revoking: revoked } : next;
}

function towardsTarget(step: Reconciliation): ConsumerGroupMember {
  const { group, member, owned } = step;
  const epoch = group.assignmentEpoch;
  const target = mapAssignment(group.targets.get(member.id) ?? NO_TARGET, (partitions, topicId) =>
    isSubscribed(step, topicId) ? SortedPartitions.of(partitions, epoch) : undefined,
  );
  const kept = intersectionOf(member.assigned, target);
  const revoking = differenceOf(member.assigned, target);
  const previousEpoch = member.epoch;
  if (revoking.size > 0 && ownsAny(owned, revoking)) {
    return { ...member, state: "unrevoked", previousEpoch, assigned: kept, revoking };
  }
  const missing = differenceOf(target, kept);
  const free = mapAssignment(missing, (set, topicId) => set.filter(isFree(group, member, topicId)));
  const state = isSameAssignment(free, missing) ? "stable" : "unreleased";
  const assigned = unionOf(kept, free);
  return { ...member, state, epoch, previousEpoch, assigned, revoking: NO_PARTITIONS };
}

/** Whether another member still holds a partition of the member's target. */
export function isWaitingForOthers(group: ConsumerGroup, member: ConsumerGroupMember): boolean {
  return [...(group.targets.get(member.id) ?? NO_TARGET)].some(
    ([topicId, partitions]) => !partitions.every(isFree(group, member, topicId)),
  );
}

/** A test of whether no other member holds a partition of a topic. */
function isFree(
  { holders }: ConsumerGroup,
  member: ConsumerGroupMember,
  topicId: Uuid,
): (partition: number) => boolean {
  const countOf = holderCounts(holders, topicId);
  const own = [member.assigned, member.revoking].flatMap((held) => held.get(topicId) ?? []);
  return (partition) => {
    const count = countOf(partition);
    return count === 0 || (count === 1 && own.some((set) => set.has(partition)));
  };
}

function isSubscribed({ group, member, image }: Reconciliation, topicId: Uuid): boolean {
  const name = image.topics.get(topicId)?.name;
  return name !== undefined && isMemberSubscribed(group, member, name);
}

function ownsAny(owned: OwnedPartitions, held: PartitionEpochs): boolean {
  return owned === null || overlaps(owned, held);
}

function hasSameProgress(a: ConsumerGroupMember, b: ConsumerGroupMember): boolean {
  return (
    a.epoch === b.epoch &&
    a.previousEpoch === b.previousEpoch &&
    a.state === b.state &&
    isSameAssignment(a.assigned, b.assigned) &&
    isSameAssignment(a.revoking, b.revoking)
  );
}
