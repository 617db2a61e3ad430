// The states of an open replica, and the operations that each allows. A state is a role and an
// origin. `replica.ts` changes them, and reports each change to the features (`feature.ts`).
//
// | event                                           | next role                             |
// |-------------------------------------------------|---------------------------------------|
// | the metadata names no leader                    | leaderless                            |
// | the metadata names another broker               | follower                              |
// | the metadata names this broker, in a new epoch  | elected                               |
// | elected, and no truncation or feature delays it | leader; usually in the same turn      |
// | it is deleted, fails, moves or the broker stops | gone; reopening creates a new replica |
//
// The origin changes from restoring or mirror to promoted. A partition that a restore adds has no
// copied batches, and becomes local. A switch makes a writable topic fenced, and then a mirror.

import type { NodeId } from "@odradek/base";
import type { TopicConfig } from "@odradek/metadata/configs/mod";
import { COPY_EPOCH_GAP, fencedMessage, readOnlyMessage } from "@odradek/metadata/copies";
import { Refusal } from "@odradek/protocol/refusal";

export type ReplicaRole =
  /** The partition has no leader. */
  | "leaderless"
  /** It replicates the log of another broker. */
  | "follower"
  /** The metadata names it as the leader, but a truncation or a feature's check comes first. */
  | "elected"
  | "leader"
  /** It is no longer used. This role is final. */
  | "gone";

/** Where the records of a log come from. */
export type ReplicaOrigin =
  /** From producers of this cluster. */
  | "local"
  /** From a backup, and some are still missing. */
  | "restoring"
  /** From another cluster, which the leader follows. */
  | "mirror"
  /** From producers of this cluster, which are now rejected. Open transactions can still end. */
  | "fenced"
  /** As "fenced", but the new primary has the markers of the transactions that are open again. */
  | "truncated"
  /** A completed restore or a former mirror: copied batches, followed by local ones. */
  | "promoted";

export interface ReplicaState {
  readonly role: ReplicaRole;
  readonly origin: ReplicaOrigin;
}

interface AllowedStates {
  readonly roles: readonly ReplicaRole[];
  readonly origins: readonly ReplicaOrigin[];
}

const ANY_ORIGIN: readonly ReplicaOrigin[] = [
  "local",
  "restoring",
  "mirror",
  "fenced",
  "truncated",
  "promoted",
];
const READABLE: readonly ReplicaOrigin[] = ["local", "mirror", "fenced", "truncated", "promoted"];
const WRITABLE: readonly ReplicaOrigin[] = ["local", "promoted"];

const OPERATIONS = {
  /** Produce, DeleteRecords and the records of coordinators. */
  write: { roles: ["leader"], origins: WRITABLE },
  /** WriteTxnMarkers. */
  endTransaction: { roles: ["leader"], origins: [...WRITABLE, "fenced"] },
  /** A client's Fetch, ShareFetch, ListOffsets and OffsetForLeaderEpoch. */
  read: { roles: ["leader"], origins: READABLE },
  /** The Fetch of a consumer that may read from a follower (KIP-392). */
  readNearest: { roles: ["leader", "follower"], origins: READABLE },
  /** ListOffsets with the replica id of Kafka's debugging tools. */
  inspect: { roles: ["leader", "follower", "elected", "leaderless"], origins: READABLE },
  /** A leader's own work: serving followers and backups, and sealing or trimming a copy. */
  lead: { roles: ["leader"], origins: ANY_ORIGIN },
  /** Appending and truncating to match the leader's log. */
  follow: { roles: ["follower"], origins: ANY_ORIGIN },
  /** Appending the batches of a backup. */
  restore: { roles: ["leader"], origins: ["restoring"] },
  /** Appending the batches of a link's source. */
  mirror: { roles: ["leader"], origins: ["mirror"] },
} as const satisfies Record<string, AllowedStates>;

export type ReplicaOperation = keyof typeof OPERATIONS;

export function allows({ role, origin }: ReplicaState, operation: ReplicaOperation): boolean {
  const { roles, origins }: AllowedStates = OPERATIONS[operation];
  return roles.includes(role) && origins.includes(origin);
}

/** The error for an operation that a state does not allow. */
export function rejectionOf(
  { role, origin, topic }: ReplicaState & { readonly topic: string },
  operation: ReplicaOperation,
): Refusal {
  const { roles }: AllowedStates = OPERATIONS[operation];
  // The role comes first. Other replicas may have a stale origin, whose errors are permanent.
  if (!roles.includes(role) || operation === "mirror") return new Refusal("NOT_LEADER_OR_FOLLOWER");
  if (operation === "restore") {
    return new Refusal("INVALID_REQUEST", `Topic ${topic} is not an incomplete copy`);
  }
  if (origin === "mirror") return new Refusal("POLICY_VIOLATION", readOnlyMessage(topic));
  if (origin === "fenced" || origin === "truncated")
    return new Refusal("POLICY_VIOLATION", fencedMessage(topic));
  // All clients retry this error, in every API.
  return new Refusal("NOT_LEADER_OR_FOLLOWER", `Topic ${topic} is being restored`);
}

/** The role with which a replica begins a leader epoch. `leaderId` is -1 if there is no leader. */
export function initialRole(leaderId: number, self: NodeId): ReplicaRole {
  if (leaderId < 0) return "leaderless";
  return leaderId === self ? "elected" : "follower";
}

/** The controller starts the leader epochs of a copy far above those of its source. */
export function originOf(
  config: Pick<TopicConfig, "isCopying" | "isMirror" | "isFenced" | "isTruncated">,
  leaderEpoch: number,
): ReplicaOrigin {
  if (config.isCopying) return "restoring";
  if (config.isMirror) return "mirror";
  if (config.isFenced) return config.isTruncated ? "truncated" : "fenced";
  return leaderEpoch >= COPY_EPOCH_GAP ? "promoted" : "local";
}

/** Whether a log still receives batches with the offsets and leader epochs of a source. */
export function followsSource(origin: ReplicaOrigin): boolean {
  return origin === "restoring" || origin === "mirror";
}
