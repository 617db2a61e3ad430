// Moves a member towards its target. It keeps its epoch until it has revoked what it must give up,
// and it gains a partition only when no other member holds it.

import type { Uuid } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import type { DecisionDraft } from "../decision_draft.ts";
import { cancelMemberTimer, startMemberTimer } from "../member_timers.ts";
import {
  assignmentEpochOf,
  type ConsumerGroup,
  type ConsumerGroupMember,
  isReconciled,
  NO_PARTITIONS,
  NO_TARGET,
} from "./group.ts";
import { type PartitionEpochs, holderCount } from "./holders.ts";
import { currentAssignmentRecord } from "./records.ts";
import { isMemberSubscribed } from "./subscriptions.ts";

/** The partitions that a member reports to own; null: the same as in its last heartbeat. */
export type OwnedPartitions =
  readonly { readonly topicId: Uuid; readonly partitions: readonly number[] }[] | null;

export interface MemberReport {
  readonly member: ConsumerGroupMember;
  readonly owned: OwnedPartitions;
  readonly hasSubscriptionChanged: boolean;
}

interface Reconciliation extends MemberReport {
  readonly group: ConsumerGroup;
  readonly image: ClusterImage;
}

type Partitions = Map<Uuid, Map<number, number>>;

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
  if (member.state === "unknown" && owned?.length !== 0) {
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
  const [assigned, revoked] = split(member.assigned, (topicId) => isSubscribed(step, topicId));
  if (revoked.size === 0) return member;
  for (const [topicId, epochs] of member.revoking) {
    for (const [partition, epoch] of epochs) add(revoked, { topicId, partition }, epoch);
  }
  const next = { ...member, previousEpoch: member.epoch, assigned };
  return ownsAny(owned, revoked) ? { ...next, state: "unrevoked", revoking: revoked } : next;
}

function towardsTarget(step: Reconciliation): ConsumerGroupMember {
  const { group, member, owned } = step;
  const target = new Map<Uuid, ReadonlySet<number>>();
  for (const [topicId, partitions] of group.targets.get(member.id) ?? NO_TARGET) {
    if (isSubscribed(step, topicId)) target.set(topicId, new Set(partitions));
  }
  const [assigned, revoking] = split(
    member.assigned,
    (topicId, partition) => target.get(topicId)?.has(partition) === true,
  );
  const previousEpoch = member.epoch;
  if (revoking.size > 0 && ownsAny(owned, revoking)) {
    return { ...member, state: "unrevoked", previousEpoch, assigned, revoking };
  }
  const epoch = group.assignmentEpoch;
  let state: ConsumerGroupMember["state"] = "stable";
  for (const [topicId, partitions] of target) {
    for (const partition of partitions) {
      if (assigned.get(topicId)?.has(partition) === true) continue;
      if (isHeldByOther(group, member, { topicId, partition })) state = "unreleased";
      else add(assigned, { topicId, partition }, epoch);
    }
  }
  return { ...member, state, epoch, previousEpoch, assigned, revoking: NO_PARTITIONS };
}

/** Whether another member still holds a partition of the member's target. */
export function isWaitingForOthers(group: ConsumerGroup, member: ConsumerGroupMember): boolean {
  return [...(group.targets.get(member.id) ?? NO_TARGET)].some(([topicId, partitions]) =>
    partitions.some((partition) => isHeldByOther(group, member, { topicId, partition })),
  );
}

interface TargetPartition {
  readonly topicId: Uuid;
  readonly partition: number;
}

function isHeldByOther(
  { holders }: ConsumerGroup,
  member: ConsumerGroupMember,
  { topicId, partition }: TargetPartition,
): boolean {
  const own = assignmentEpochOf(member, topicId, partition) === undefined ? 0 : 1;
  return holderCount(holders, topicId, partition) > own;
}

function isSubscribed({ group, member, image }: Reconciliation, topicId: Uuid): boolean {
  const name = image.topics.get(topicId)?.name;
  return name !== undefined && isMemberSubscribed(group, member, name);
}

function ownsAny(owned: OwnedPartitions, held: PartitionEpochs): boolean {
  if (owned === null) return true;
  return owned.some(({ topicId, partitions }) =>
    partitions.some((partition) => held.get(topicId)?.has(partition)),
  );
}

/** The partitions that are kept, and the others. */
function split(
  held: PartitionEpochs,
  isKept: (topicId: Uuid, partition: number) => boolean,
): [Partitions, Partitions] {
  const parts: [Partitions, Partitions] = [new Map(), new Map()];
  for (const [topicId, epochs] of held) {
    for (const [partition, epoch] of epochs) {
      add(parts[isKept(topicId, partition) ? 0 : 1], { topicId, partition }, epoch);
    }
  }
  return parts;
}

function add(held: Partitions, { topicId, partition }: TargetPartition, epoch: number): void {
  held.set(topicId, (held.get(topicId) ?? new Map()).set(partition, epoch));
}

function hasSameProgress(a: ConsumerGroupMember, b: ConsumerGroupMember): boolean {
  return (
    a.epoch === b.epoch &&
    a.previousEpoch === b.previousEpoch &&
    a.state === b.state &&
    hasSamePartitions(a.assigned, b.assigned) &&
    hasSamePartitions(a.revoking, b.revoking)
  );
}

export function hasSamePartitions(a: PartitionEpochs, b: PartitionEpochs): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  return a.entries().every(([topicId, epochs]) => {
    const other = b.get(topicId);
    return other?.size === epochs.size && epochs.keys().every((one) => other.has(one));
  });
}
