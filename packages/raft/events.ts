// What the driver tells the core, one at a time, through `Raft.step`.

import type { NodeId, Offset } from "@odradek/base";
import type { LogPrefix } from "./log_view.ts";
import type { RaftRequest, RaftResponse } from "./messages.ts";
import type { ReplicaKey, Voter, VoterSet } from "./voters.ts";

/** The first step after startup, and a step whenever the last `wakeAt` is due. */
export interface ElapsedEvent {
  readonly type: "elapsed";
}

/**
 * The driver is about to append records of this epoch up to this end offset. It steps before it
 * appends, so nothing has to be undone if the effects include `refuse`.
 */
export interface ProposedEvent extends LogPrefix {
  readonly type: "proposed";
}

/**
 * Everything below `endOffset` is durable. The event includes the last record's epoch, because an
 * offset alone can come to refer to different records:
 *
 * 1. A leader of epoch 1 has appended up to 10, and a sync is in progress.
 * 2. It learns of epoch 2, truncates to 5, and fetches records of epoch 2 up to 10.
 * 3. The sync of step 1 completes: "durable up to 10" refers to records that are gone.
 *
 * Such an event is ignored.
 */
export interface WrittenEvent extends LogPrefix {
  readonly type: "written";
}

/** A request from another replica. The core responds with this token, immediately or later. */
export interface AskedEvent {
  readonly type: "asked";
  readonly token: number;
  readonly request: RaftRequest;
}

/** The response to a `send`. The driver holds any records in it until the step ends. */
export interface AnsweredEvent {
  readonly type: "answered";
  readonly from: NodeId;
  readonly correlation: number;
  readonly response: RaftResponse;
}

/**
 * A `send` failed: the connection was refused or broke, or the request timed out. `isGone` is true
 * in the first two cases, which suggest that the peer's process has exited.
 */
export interface UnansweredEvent {
  readonly type: "unanswered";
  readonly from: NodeId;
  readonly correlation: number;
  readonly isGone: boolean;
}

/** The result of `installSnapshot`: the installed snapshot, or undefined if it was corrupt. */
export interface SnapshotInstalledEvent {
  readonly type: "snapshotInstalled";
  readonly snapshot: LogPrefix | undefined;
  /** The voters in the snapshot; undefined if it has none. */
  readonly voters: VoterSet | undefined;
}

/** This node has written a snapshot, and its log start offset may have advanced. */
export interface SnapshotTakenEvent {
  readonly type: "snapshotTaken";
  readonly snapshot: LogPrefix;
  readonly logStartOffset: Offset;
}

/** An operator adds or removes a voter, or a voter has new endpoints (KIP-853). */
export interface VoterChangeEvent {
  readonly type: "voterChange";
  readonly token: number;
  readonly change:
    | { readonly kind: "add" | "update"; readonly voter: Voter }
    | { readonly kind: "remove"; readonly voter: ReplicaKey }
    /** Raises kraft.version to 1: the static voters, now with their directory ids. */
    | { readonly kind: "upgrade"; readonly voters: VoterSet };
}

/** The node is shutting down, and resigns if it is the leader (KIP-595, EndQuorumEpoch). */
export interface ResignEvent {
  readonly type: "resign";
}

/** A disk operation is overdue by a fetch timeout, or the last such operation has completed. */
export interface DiskStallEvent {
  readonly type: "diskStall";
  readonly isStalled: boolean;
}

export type Event =
  | ElapsedEvent
  | ProposedEvent
  | WrittenEvent
  | AskedEvent
  | AnsweredEvent
  | UnansweredEvent
  | SnapshotInstalledEvent
  | SnapshotTakenEvent
  | VoterChangeEvent
  | DiskStallEvent
  | ResignEvent;
