// What the replicas of the quorum say to each other, as values: Kafka's RPCs (KIP-595, 630, 996)
// without their wire form, and without records, which travel beside. Whoever asks is answered once.

import type { Epoch, NodeId, Offset } from "@odradek/base";
import type { LogPrefix } from "./log_view.ts";
import type { ReplicaKey } from "./voters.ts";
import type { VotersAt } from "./voter_history.ts";

/** Requests a vote or a pre-vote in an epoch (KIP-595 Vote, KIP-996). */
export interface RaftVoteRequest {
  readonly type: "vote";
  readonly isPreVote: boolean;
  /** The epoch of the election; in a pre-vote, the sender's current epoch. */
  readonly epoch: Epoch;
  readonly candidate: ReplicaKey;
  /** The intended recipient, as far as the candidate knows it. */
  readonly voter: ReplicaKey;
  /** The candidate's log. A candidate that is behind must not win (Raft §5.4.1). */
  readonly log: LogPrefix;
}

/** Announces a new leader to the voters that have not fetched from it yet. */
export interface RaftBeginEpochRequest {
  readonly type: "beginQuorumEpoch";
  readonly epoch: Epoch;
  readonly leaderId: NodeId;
  readonly voter: ReplicaKey;
}

/** Announces that the leader resigns, with its preferred successors in order. */
export interface RaftEndEpochRequest {
  readonly type: "endQuorumEpoch";
  readonly epoch: Epoch;
  readonly leaderId: NodeId;
  readonly successors: readonly ReplicaKey[];
}

/** Requests records from `fetchOffset`, and confirms that all earlier ones are durable. */
export interface RaftFetchRequest {
  readonly type: "fetch";
  readonly epoch: Epoch;
  readonly replica: ReplicaKey;
  readonly fetchOffset: Offset;
  /** The epoch of the last record below the offset; 0 if there is none. */
  readonly lastFetchedEpoch: Epoch;
  /** The sender's, if given (KIP-1166). A leader with a higher one responds immediately. */
  readonly highWatermark: Offset | undefined;
  readonly maxWaitMs: number;
}

/** Requests a chunk of a snapshot from a byte position (KIP-630). */
export interface RaftFetchSnapshotRequest {
  readonly type: "fetchSnapshot";
  readonly epoch: Epoch;
  readonly replica: ReplicaKey;
  readonly snapshot: LogPrefix;
  readonly position: number;
}

export type RaftRequest =
  | RaftVoteRequest
  | RaftBeginEpochRequest
  | RaftEndEpochRequest
  | RaftFetchRequest
  | RaftFetchSnapshotRequest;

/** Names of Kafka's error codes. */
export type RaftError =
  | "FENCED_LEADER_EPOCH"
  | "UNKNOWN_LEADER_EPOCH"
  | "NOT_LEADER_OR_FOLLOWER"
  | "INVALID_VOTER_KEY"
  | "INVALID_REQUEST"
  | "SNAPSHOT_NOT_FOUND"
  | "POSITION_OUT_OF_RANGE";

/** Every answer says what its sender knows of the epoch, also a refusal. */
interface Answer {
  readonly epoch: Epoch;
  /** `NO_NODE`: not known. */
  readonly leaderId: NodeId;
  readonly refused?: RaftError | undefined;
}

export interface RaftVoteResponse extends Answer {
  readonly type: "vote";
  readonly granted: boolean;
}

export interface RaftBeginEpochResponse extends Answer {
  readonly type: "beginQuorumEpoch";
}

export interface RaftEndEpochResponse extends Answer {
  readonly type: "endQuorumEpoch";
}

export interface RaftFetchResponse extends Answer {
  readonly type: "fetch";
  /** 0 if unknown, which is -1 on the wire. */
  readonly highWatermark: Offset;
  readonly result: FetchResult | undefined;
}

export type FetchResult =
  /** The logs diverge after this prefix, so the sender truncates (KIP-595). */
  | { readonly is: "diverging"; readonly prefix: LogPrefix }
  /** The leader no longer has the requested records, so the sender fetches this snapshot. */
  | { readonly is: "snapshot"; readonly snapshot: LogPrefix }
  /** On the leader: the driver reads zero or more whole batches between `from` and `upTo`. */
  | { readonly is: "available"; readonly from: Offset; readonly upTo: Offset }
  /** On the follower: the received batches, if any, as ascending epoch end offsets. */
  | {
    readonly is: "records";
    readonly prefixes: readonly LogPrefix[];
    /** The voter sets among the received records. */
    readonly voters: readonly VotersAt[];
  };

export interface RaftFetchSnapshotResponse extends Answer {
  readonly type: "fetchSnapshot";
  /** The size of the whole snapshot in bytes; 0 in an error response. */
  readonly size: number;
  /** The size of the chunk in bytes. */
  readonly length: number;
}

export type RaftResponse =
  | RaftVoteResponse
  | RaftBeginEpochResponse
  | RaftEndEpochResponse
  | RaftFetchResponse
  | RaftFetchSnapshotResponse;
