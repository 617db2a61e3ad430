// What a node is in its epoch, and what it remembers only for as long as it is that. How it
// behaves stands in the role's own file.
//
//   (start) ──▶ unattached ──▶ prospective ──▶ candidate ──▶ leader ──▶ resigned
//                 ▲   ▲  election   ▲ majority    │ majority    gives up    │
//                 │   │  timeout    │ of pre-votes│ of votes                │
//                 │   └─── lost ────┤◀─── lost ───┘                         │
//                 │                 │ leader not heard                      │
//                 │              follower ◀── a leader is known (from any)  │
//                 └──── a higher epoch (from any), election timeout ────────┘

import type { Epoch, NodeId, Offset } from "@odradek/base";
import type { Ask, Asks } from "../asks.ts";
import type { LogPrefix } from "../log_view.ts";
import type { RaftFetchRequest } from "../messages.ts";
import type { ReplicaKey } from "../voters.ts";

/** Has no leader, and is trying to discover one. Every node starts in this role. */
export interface Unattached {
  readonly name: "unattached";
  /**
   * When it starts an election, in monotonic ms; undefined for an observer or before the timer
   * starts.
   */
  readonly electionAtMs: number | undefined;
  /** The one Fetch that is sent to discover the leader. */
  readonly asks: Asks;
}

/** The state of an election or pre-vote. */
export interface Campaign {
  /** The voters that would vote, or have voted, for this node. */
  readonly granted: ReadonlySet<NodeId>;
  readonly rejected: ReadonlySet<NodeId>;
  readonly asks: Asks;
  /** When the election times out, in monotonic ms. */
  readonly electionAtMs: number;
}

/**
 * Requests pre-votes before it disrupts the quorum with a new epoch (KIP-996). It remembers its
 * leader, and follows it again if the pre-vote fails.
 */
export interface Prospective extends Campaign {
  readonly name: "prospective";
}

export interface Candidate extends Campaign {
  readonly name: "candidate";
  /** After a lost election, when the next one starts, in monotonic ms. */
  readonly backoffUntilMs: number | undefined;
}

/** Fetches from the leader of its epoch. */
export interface Follower {
  readonly name: "follower";
  /** When it starts an election unless the leader responds, in monotonic ms. */
  readonly campaignAtMs: number;
  /** Whether the leader has responded, with no later sign that it is gone. */
  readonly isHeard: boolean;
  /** The one Fetch or FetchSnapshot to the leader; undefined until fetched records are durable. */
  readonly fetch: Ask | undefined;
  /** The high watermark that the leader last reported. */
  readonly leaderHighWatermark: Offset;
  /** The snapshot being fetched instead of records, and its progress. */
  readonly download: SnapshotDownload | undefined;
}

export interface SnapshotDownload {
  readonly snapshot: LogPrefix;
  /** The number of bytes stored so far. */
  readonly position: number;
  /** Whether the download is complete and being verified. */
  readonly isInstalling: boolean;
}

/** The progress of another voter or an observer, as of its last Fetch. */
export interface ReplicaProgress {
  readonly replica: ReplicaKey;
  /** The offset below which the replica's log is durable. */
  readonly endOffset: Offset;
  /** The time of its last Fetch, in monotonic ms. */
  readonly fetchedAtMs: number;
  /** When it was last caught up with the leader, in monotonic ms. */
  readonly caughtUpAtMs: number | undefined;
  /** The leader's log end offset at the replica's last Fetch. */
  readonly leaderEndOffset: Offset;
}

/** A Fetch that the leader holds until it has something new. */
export interface Waiting {
  readonly token: number;
  readonly request: RaftFetchRequest;
  readonly untilMs: number;
}

export interface Leader {
  readonly name: "leader";
  readonly sinceMs: number;
  /** The offset of the LEADER_CHANGE record. The leader may act once that is committed. */
  readonly epochStartOffset: Offset;
  /** Keyed by `replicaText`; excludes the leader. */
  readonly progress: ReadonlyMap<string, ReplicaProgress>;
  readonly waiting: readonly Waiting[];
  /** BeginQuorumEpoch requests to voters that have not fetched recently. */
  readonly asks: Asks;
}

/** Was the leader of this epoch and resigned. It no longer leads or votes in the epoch. */
export interface Resigned {
  readonly name: "resigned";
  /** When it stops waiting for a successor, in monotonic ms. */
  readonly electionAtMs: number;
  readonly successors: readonly ReplicaKey[];
  /** EndQuorumEpoch requests to voters that have not acknowledged the resignation. */
  readonly asks: Asks;
}

export type Role = Unattached | Prospective | Candidate | Follower | Leader | Resigned;
export type RoleName = Role["name"];

/** A role's decision to change to another role, which that role's `enter…` function performs. */
export type Transition =
  | { readonly to: "prospective" | "candidate" | "leader" }
  | { readonly to: "unattached"; readonly epoch: Epoch }
  | { readonly to: "follower"; readonly epoch: Epoch; readonly leaderId: NodeId }
  | { readonly to: "resigned"; readonly successors: readonly ReplicaKey[] };
