// A share group (KIP-932), as an immutable value.
//
// Epochs work as in consumer groups, but members share partitions and revoke nothing, so a member
// reaches its target in one heartbeat. A partition is assigned only once it has state at its share
// coordinator.

import type { Uuid } from "@odradek/base";
import { type ClusterImage, PersistentMap } from "@odradek/metadata";
import { differenceOf, type KeyedPartitions } from "../assignments/assignment.ts";
import { INITIAL_EPOCH } from "../assignments/epochs.ts";
import type { TopicAssignment } from "../assignors/assignor.ts";
import { JOIN_EPOCH, NO_TARGET } from "../consumer/group.ts";
import { NO_STATE_WORK, type StateWork } from "./state/operation.ts";

export interface ShareGroupMember {
  readonly id: string;
  readonly rackId: string | null;
  readonly clientId: string;
  /** `/` and the address. */
  readonly clientHost: string;
  /** The subscribed topic names. */
  readonly topics: ReadonlySet<string>;
  readonly epoch: number;
  /** Still accepted in a heartbeat, since the response with the new epoch may have been lost. */
  readonly previousEpoch: number;
  readonly assigned: TopicAssignment;
}

/** The partitions for which a group has, or may have, state at the share coordinators. */
export interface StatePartitions {
  /** Listed before their state is written, so that deleting the group finds them. */
  readonly initializing: KeyedPartitions<Uuid>;
  /** A partition is also in `initializing` while its start offset is being altered. */
  readonly initialized: KeyedPartitions<Uuid>;
  /** Topics whose state may not be gone yet. */
  readonly deleting: ReadonlySet<Uuid>;
  /** The names of all these topics. */
  readonly names: ReadonlyMap<Uuid, string>;
}

/** The input of a target assignment. */
export interface ShareAssignmentJob {
  readonly group: ShareGroup;
  readonly image: ClusterImage;
}

export interface ShareGroup {
  readonly type: "share";
  readonly id: string;
  readonly epoch: number;
  /** The hash of the subscribed topics' metadata at `epoch`. */
  readonly metadataHash: bigint;
  /** The group epoch for which the targets were computed. */
  readonly assignmentEpoch: number;
  /** Wall clock ms of that computation; 0: unknown. */
  readonly assignedMs: number;
  readonly members: PersistentMap<ShareGroupMember>;
  /** Target assignments by member id. */
  readonly targets: PersistentMap<TopicAssignment>;
  readonly statePartitions: StatePartitions;
  /** The number of members that subscribe to each topic name. */
  readonly topicCounts: PersistentMap<number>;

  // Not in the log.

  /** The `topicsVersion` with which `metadataHash` was last compared. */
  readonly checkedTopics: object | undefined;
  /** The `statePartitions` with which the targets were last compared. */
  readonly checkedPartitions: StatePartitions | undefined;
  /** The assignment that is being computed or written in the background. */
  readonly pendingAssignment: ShareAssignmentJob | undefined;
  readonly work: StateWork;
}

export const NO_STATE_PARTITIONS: StatePartitions = {
  initializing: new Map(),
  initialized: new Map(),
  deleting: new Set(),
  names: new Map(),
};

export function emptyShareGroup(id: string): ShareGroup {
  return {
    type: "share",
    id,
    epoch: INITIAL_EPOCH,
    metadataHash: 0n,
    assignmentEpoch: INITIAL_EPOCH,
    assignedMs: 0,
    members: PersistentMap.empty(),
    targets: PersistentMap.empty(),
    statePartitions: NO_STATE_PARTITIONS,
    topicCounts: PersistentMap.empty(),
    checkedTopics: undefined,
    checkedPartitions: undefined,
    pendingAssignment: undefined,
    work: NO_STATE_WORK,
  };
}

export function newShareMember(id: string): ShareGroupMember {
  return {
    id,
    rackId: null,
    clientId: "",
    clientHost: "",
    topics: new Set(),
    epoch: JOIN_EPOCH,
    previousEpoch: -1,
    assigned: NO_TARGET,
  };
}

export function shareStateOf({ members }: ShareGroup): "Empty" | "Stable" {
  return members.size === 0 ? "Empty" : "Stable";
}

export function subscribedNames({ topicCounts }: ShareGroup): string[] {
  return Array.from(topicCounts, ([name]) => name);
}

/** A member that joins during AlterShareGroupOffsets must not consume from the old offsets. */
export function assignablePartitions({ statePartitions }: ShareGroup): KeyedPartitions<Uuid> {
  return differenceOf(statePartitions.initialized, statePartitions.initializing);
}

/** Whether a call to a share coordinator has been started and is not known to have succeeded. */
export function hasUnfinishedState({ statePartitions }: ShareGroup): boolean {
  return statePartitions.initializing.size > 0 || statePartitions.deleting.size > 0;
}
