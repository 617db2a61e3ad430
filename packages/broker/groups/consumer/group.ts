// A consumer group (KIP-848), as an immutable value.
//
// A member reconciles in steps: it revokes what it must give up, takes the new epoch, and gains
// partitions as others release them.

import type { Uuid } from "@odradek/base";
import { type ClusterImage, PersistentMap } from "@odradek/metadata";
import { unionOf } from "../assignments/assignment.ts";
import type { TopicAssignment } from "../assignors/assignor.ts";
import type { OfferedProtocol } from "../classic/group.ts";
import {
  EMPTY_EPOCH_GROUP,
  type EpochGroup,
  INITIAL_EPOCH,
  JOIN_EPOCH,
  type MemberEpochs,
} from "../epochs/group.ts";
import { NO_HOLDERS, type PartitionEpochs, type PartitionHolders } from "./holders.ts";

/** The index is the number in the log. A newer release may write others, read as `unknown`. */
export const MEMBER_STATES = ["stable", "unrevoked", "unreleased"] as const;

/** What a member that uses the classic protocol has sent in JoinGroup. */
export interface ClassicSession {
  readonly sessionTimeoutMs: number;
  readonly protocols: readonly OfferedProtocol[];
}

export interface ConsumerGroupMember extends MemberEpochs {
  readonly id: string;
  /** Null for a dynamic member. */
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  /** `/` and the address. */
  readonly clientHost: string;
  /** The topics subscribed by name. */
  readonly topics: ReadonlySet<string>;
  /** The subscribed regular expression; empty: none. */
  readonly pattern: string;
  readonly rebalanceTimeoutMs: number;
  /** The preferred server assignor. */
  readonly assignor: string | null;
  /** Null if the member uses the consumer protocol. */
  readonly classic: ClassicSession | null;

  readonly state: (typeof MEMBER_STATES)[number] | "unknown";
  readonly assigned: PartitionEpochs;
  /** Partitions that the member must give up and has not yet reported as released. */
  readonly revoking: PartitionEpochs;

  /** Whether a classic member's timer to rejoin is running. Not in the log. */
  readonly isJoinAwaited: boolean;
}

export interface ResolvedPattern {
  readonly topics: ReadonlySet<string>;
  /** Wall clock ms. */
  readonly resolvedMs: number;
}

/** The latest request to match the group's patterns against the topics. */
export interface PatternScan {
  readonly isRunning: boolean;
  /** Wall clock ms. */
  readonly startedMs: number;
  /** The metadata that the result reflects; undefined: it was computed from an older image. */
  readonly image: Pick<ClusterImage, "endOffset" | "topicIds" | "acls"> | undefined;
}

export interface ConsumerGroup extends EpochGroup<ConsumerGroupMember, TopicAssignment> {
  readonly type: "consumer";
  readonly epoch: number;
  /** The hash of the subscribed topics' metadata at `epoch`. */
  readonly metadataHash: bigint;
  readonly resolved: ReadonlyMap<string, ResolvedPattern>;
  /** Whether the log has the record that Kafka 4.0 wrote instead of the hash. */
  readonly hasPartitionMetadata: boolean;

  // Indexes of the members.

  /** The number of members that subscribe to each topic name. */
  readonly topicCounts: PersistentMap<number>;
  readonly patternCounts: PersistentMap<number>;
  readonly assignorCounts: PersistentMap<number>;
  readonly holders: PartitionHolders;

  // Not in the log.

  /** The `topicsVersion` with which `metadataHash` was last compared. */
  readonly checkedTopics: object | undefined;
  readonly patternScan: PatternScan | undefined;
}

export const NO_PARTITIONS: PartitionEpochs = new Map();
const NO_TOPICS: ReadonlySet<string> = new Set();

const EMPTY_GROUP: ConsumerGroup = {
  ...EMPTY_EPOCH_GROUP,
  type: "consumer",
  id: "",
  epoch: INITIAL_EPOCH,
  metadataHash: 0n,
  resolved: new Map(),
  hasPartitionMetadata: false,
  topicCounts: PersistentMap.empty(),
  patternCounts: PersistentMap.empty(),
  assignorCounts: PersistentMap.empty(),
  holders: NO_HOLDERS,
  checkedTopics: undefined,
  patternScan: undefined,
};

export function emptyConsumerGroup(id: string): ConsumerGroup {
  return { ...EMPTY_GROUP, id };
}

export function newMember(id: string): ConsumerGroupMember {
  return {
    id,
    instanceId: null,
    rackId: null,
    clientId: "",
    clientHost: "",
    topics: NO_TOPICS,
    pattern: "",
    rebalanceTimeoutMs: -1,
    assignor: null,
    classic: null,
    epoch: JOIN_EPOCH,
    previousEpoch: -1,
    state: "stable",
    assigned: NO_PARTITIONS,
    revoking: NO_PARTITIONS,
    isJoinAwaited: false,
  };
}

export function stateOf(group: ConsumerGroup): "Empty" | "Assigning" | "Reconciling" | "Stable" {
  if (group.members.size === 0) return "Empty";
  if (group.epoch > group.assignmentEpoch) return "Assigning";
  return group.members.values().every((one) => isReconciled(group, one)) ? "Stable" : "Reconciling";
}

export function isReconciled(group: ConsumerGroup, member: ConsumerGroupMember): boolean {
  return member.state === "stable" && member.epoch === group.assignmentEpoch;
}

export function hasOnlyClassicMembers({ members }: ConsumerGroup): boolean {
  return members.values().every(({ classic }) => classic !== null);
}

/** A member is responsible for a partition until it has revoked it. */
export function heldPartitions({ assigned, revoking }: ConsumerGroupMember): TopicAssignment {
  const held = [...unionOf(assigned, revoking)];
  return new Map(held.map(([topicId, { partitions }]) => [topicId, partitions]));
}

/** The epoch at which a member got a partition that it holds; undefined if it does not. */
export function assignmentEpochOf(
  { assigned, revoking }: ConsumerGroupMember,
  topicId: Uuid,
  partition: number,
): number | undefined {
  return assigned.get(topicId)?.get(partition) ?? revoking.get(topicId)?.get(partition);
}
