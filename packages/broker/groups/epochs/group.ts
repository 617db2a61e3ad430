// The state that consumer, share and streams groups have in common.
//
// A change of the assignor's input raises the group epoch. The next heartbeat computes a target
// assignment for that epoch. Each member then reconciles on its own, by the rules of its type.

import { PersistentMap } from "@odradek/metadata";
import type { StoredOffset } from "../offsets/offset_table.ts";

/** The member epoch of a static member that has left temporarily. */
export const STATIC_LEAVE_EPOCH = -2;
export const LEAVE_EPOCH = -1;
export const JOIN_EPOCH = 0;

/**
 * The group epoch and assignment epoch of a new group, as in Kafka. Members get the assignment
 * epoch, and would take a lower one for that of a join or a leave.
 */
export const INITIAL_EPOCH = 1;

/**
 * Epochs have 31 bits, and a faulty client can raise one with each heartbeat. The next check for
 * expired offsets restarts a group that has reached this epoch; the margin lasts for hours.
 */
export const RESTART_EPOCH = 2 ** 31 - 2 ** 28;

export interface MemberEpochs {
  readonly epoch: number;
  /** Still accepted in a heartbeat, since the response with the new epoch may have been lost. */
  readonly previousEpoch: number;
}

export interface EpochGroupRef {
  readonly type: "consumer" | "share" | "streams";
  readonly id: string;
}

export interface EpochGroup<Member = unknown, Target = unknown> extends EpochGroupRef {
  readonly members: PersistentMap<Member>;
  /** The ids of static members by instance id. */
  readonly instances: PersistentMap<string>;
  /** Target assignments by member id. */
  readonly targets: PersistentMap<Target>;
  /** The group epoch for which the targets were computed. */
  readonly assignmentEpoch: number;
  /** Wall clock ms of that computation; 0 if it is unknown. */
  readonly assignedMs: number;
  /** Identifies the job that computes or writes targets in the background. Not in the log. */
  readonly pendingAssignment: object | undefined;
}

export const EMPTY_EPOCH_GROUP: Omit<EpochGroup<never, never>, keyof EpochGroupRef> = {
  members: PersistentMap.empty(),
  instances: PersistentMap.empty(),
  targets: PersistentMap.empty(),
  assignmentEpoch: INITIAL_EPOCH,
  assignedMs: 0,
  pendingAssignment: undefined,
};

/** As in a classic group, retention starts again when the last member leaves. */
export function retentionStart({ targets, assignedMs }: EpochGroup) {
  return ({ committedMs }: StoredOffset): number =>
    Math.max(committedMs, targets.size === 0 ? assignedMs : 0);
}

export function staticMember<Member>(
  group: EpochGroup<Member>,
  instanceId: string | null,
): Member | undefined {
  const memberId = instanceId === null ? undefined : group.instances.get(instanceId);
  return memberId === undefined ? undefined : group.members.get(memberId);
}

/** Returns the `instances` of a group after a member's instance id has changed. */
export function reindexInstance(
  { instances }: EpochGroup,
  memberId: string,
  { from, to }: { readonly from: string | null; readonly to: string | null },
): PersistentMap<string> {
  // During replay, a replacement can appear before the tombstone of the member that it replaces.
  const isIndexed = from !== null && instances.get(from) === memberId;
  const others = isIndexed ? instances.without(from) : instances;
  return to === null ? others : others.with(to, memberId);
}
