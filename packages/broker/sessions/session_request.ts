// What a session hears: which partitions a fetch names, and what its answer says of them.

import type { Uuid } from "@odradek/base";

/** A partition as a fetch names it: by topic name, or by id where the request has ids. */
export interface SessionPartition {
  /** If it was named by id, what it was called then; empty: there was no such topic. */
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
  readonly leaderEpoch: number;
  readonly fetchOffset: number;
  readonly lastFetchedEpoch: number;
  readonly bytesMax: number;
  /** The follower's high watermark; undefined if it was not sent. */
  readonly highWatermark?: number | undefined;
  /** The follower's log start offset. */
  readonly logStartOffset?: number;
}

export interface SessionRequest {
  readonly sessionId: number;
  readonly sessionEpoch: number;
  readonly usesIds: boolean;
  /** Identifies the client. Only the client that created a session can use or close it. */
  readonly owner: string;
  /** All partitions of a full fetch; the new and changed ones of an incremental fetch. */
  readonly partitions: readonly SessionPartition[];
  readonly forgotten: readonly Pick<SessionPartition, "topic" | "topicId" | "partition">[];
  /** By whom and how it is read, where partitions may rest; undefined: all are read each time. */
  readonly reader?: string | undefined;
}

/** What an answer says of one partition, as far as a session remembers it. */
export interface PartitionReport {
  readonly hasRecords: boolean;
  readonly hasError: boolean;
  /** Something that must be told once, such as a diverging epoch. */
  readonly isUrgent: boolean;
  readonly highWatermark: number;
  readonly logStartOffset: number;
}
