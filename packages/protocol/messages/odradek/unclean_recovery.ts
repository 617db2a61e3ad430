// The tagged fields with which the controller or a tool compares the replicas of an offline
// partition, and elects one of them. Kafka and older releases ignore these tags (KIP-482).

import { array, boolean, int32, int64, struct, uuid } from "../../schema/mod.ts";

/** Far above Kafka's tags, which count up from 0. */
export const RECOVERY_TAG = 30_110;

/**
 * The election type of an ElectLeaders request with designations. A controller that would ignore
 * them rejects this type, and so cannot elect another replica.
 */
export const DESIGNATED_ELECTION = 100;

/** In a DescribeLogDirs response. */
export const logEnd = struct({
  /** The partition's leader epoch in this broker's metadata. */
  currentLeaderEpoch: int32,
  /** The leader epoch of the last record; -1 if the log is empty or has no epochs. */
  lastEpoch: int32,
  endOffset: int64,
});

/** In an AlterPartition request: the broker's logs of partitions without a leader. */
export const replicaLogs = array({
  topicId: uuid,
  partition: int32,
  /** The partition's leader epoch in this broker's metadata. */
  leaderEpoch: int32,
  directoryId: uuid,
  startOffset: int64,
  /** No record below `startOffset` had a later leader epoch; -1 if the log has no epochs. */
  startEpoch: int32,
  /** The highest offset of `replicaStarts` that the broker has applied in this leader epoch. */
  appliedStartOffset: int64,
  endOffset: int64,
  /** The highest high watermark that it knows. It is beyond a log that has lost records. */
  committedOffset: int64,
  /** The leader epochs of its records, from that of the last committed one on. */
  epochs: array({ epoch: int32, startOffset: int64 }),
  /** The replica was emptied, shortened or restored from a copy, and has not caught up. */
  isIncomplete: boolean,
  /** Its records are in a missing log directory, which an operator may bring back. */
  mayReturn: boolean,
});

/**
 * In an AlterPartition response: other replicas' log start offsets, which the broker must apply
 * before it is elected. The fields are those of their `replicaLogs`.
 */
export const replicaStarts = array({
  topicId: uuid,
  partition: int32,
  leaderEpoch: int32,
  starts: array({ startOffset: int64, startEpoch: int32 }),
});

/** In a topic of an ElectLeaders request. */
export const designations = struct({
  topicId: uuid,
  elections: array({
    partition: int32,
    leader: int32,
    /** The partition's leader epoch when its replicas were compared. */
    leaderEpoch: int32,
    /** The replicas that were available then. The election fails if another one is now. */
    considered: array(int32),
  }),
});
