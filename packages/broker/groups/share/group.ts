// A share group (KIP-932), as an immutable value.
//
// Epochs work as in consumer groups, but members share partitions and revoke nothing, so a member
// reaches its target in one heartbeat. A partition is assigned only once it has state at its share
// coordinator.

import type { Uuid } from "@odradek/base";
import { PersistentMap } from "@odradek/metadata";
import { differenceOf, type KeyedPartitions } from "../assignments/assignment.ts";
import { NO_TARGET, type TopicAssignment } from "../assignors/assignor.ts";
import {
  EMPTY_EPOCH_GROUP,
  type EpochGroup,
  INITIAL_EPOCH,
  JOIN_EPOCH,
  type MemberEpochs,
} from "../epochs/group.ts";
import { NO_STATE_WORK, type StateWork } from "./state/operation.ts";

export interface ShareGroupMember extends MemberEpochs {
  readonly id: string;
  readonly rackId: string | null;
  readonly clientId: string;
  /** `/` and the address. */
  readonly clientHost: string;
  /** The subscribed topic names. */
  readonly topics: ReadonlySet<string>;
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

export interface ShareGroup extends EpochGroup<ShareGroupMember, TopicAssignment> {
  readonly type: "share";
  readonly epoch: number;
  /** The hash of the subscribed topics' metadata at `epoch`. */
  readonly metadataHash: bigint;
  readonly statePartitions: StatePartitions;
  /** The number of members that subscribe to each topic name. */
  readonly topicCounts: PersistentMap<number>;

  // Not in the log.

  /** The `topicsVersion` with which `metadataHash` was last compared. */
  readonly checkedTopics: object | undefined;
  /** The `statePartitions` with which the targets were last compared. */
  readonly checkedPartitions: StatePartitions | undefined;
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
    ...EMPTY_EPOCH_GROUP,
    type: "share",
    id,
    epoch: INITIAL_EPOCH,
    metadataHash: 0n,
    statePartitions: NO_STATE_PARTITIONS,
    topicCounts: PersistentMap.empty(),
    checkedTopics: undefined,
    checkedPartitions: undefined,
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
