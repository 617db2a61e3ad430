// The parts of a Fetch request that concern its session, as plain values.

import type { Uuid } from "@odradek/base";

/** A partition as a fetch names it: by topic name, or by id where the request has ids. */
export interface SessionPartition {
  /** With an id: the topic's name at the time of the request, or empty if it was unknown. */
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
  readonly leaderEpoch: number;
  readonly fetchOffset: number;
  readonly lastFetchedEpoch: number;
  readonly bytesMax: number;
  /** The follower's high watermark; undefined if it was not sent. */
  readonly highWatermark?: number | undefined;
  /** The follower's log start offset; undefined for a consumer. */
  readonly logStartOffset?: number | undefined;
}

export type PartitionName = Pick<SessionPartition, "topic" | "topicId" | "partition">;

/** Everything besides its offset that decides whether a partition has something for a client. */
export interface SessionReader {
  readonly replicaId: number;
  readonly brokerEpoch: number;
  readonly isReadCommitted: boolean;
  readonly mayReadFollower: boolean;
  /** `Hooks.revision`: after a change of the ACLs, all partitions are authorized again. */
  readonly aclRevision: number;
}

export function isSameReader(a: SessionReader | undefined, b: SessionReader | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  return (
    a.replicaId === b.replicaId &&
    a.brokerEpoch === b.brokerEpoch &&
    a.isReadCommitted === b.isReadCommitted &&
    a.mayReadFollower === b.mayReadFollower &&
    a.aclRevision === b.aclRevision
  );
}

export interface SessionRequest {
  readonly sessionId: number;
  readonly sessionEpoch: number;
  readonly usesIds: boolean;
  /** Identifies the client. Only the client that created a session can use or close it. */
  readonly owner: string;
  /** All partitions of a full fetch; the new and changed ones of an incremental fetch. */
  readonly partitions: readonly SessionPartition[];
  readonly forgotten: readonly PartitionName[];
  /** Undefined: no partition may be skipped. */
  readonly reader?: SessionReader | undefined;
}

/** The epoch of a full fetch that wants no session. */
export const NO_SESSION_EPOCH = -1;
/** The epoch of a full fetch that wants a new session. */
export const NEW_SESSION_EPOCH = 0;
