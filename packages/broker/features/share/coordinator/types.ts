// The types of the share coordinator's state machine.

import type { PersistentMap } from "@odradek/metadata";
import type {
  ConditionalChange,
  ConditionalResult,
  InitializeState,
  ReadState,
  SharePartitionRef,
  StateBatch,
  StateChanged,
  StateSummary,
  StoredState,
  WriteState,
} from "../../../coordinators/share_state.ts";

export interface ShareCalls {
  initialize: InitializeState;
  read: ReadState;
  write: WriteState;
  delete: ConditionalChange;
  summary: SharePartitionRef;
}

export interface ShareResults {
  initialize: ConditionalResult;
  read: StoredState;
  write: StateChanged;
  delete: ConditionalResult;
  summary: StateSummary;
}

export type ShareCallType = keyof ShareCalls;

/** A call of one of the five APIs for one share partition. */
export type ShareOperation<Type extends ShareCallType = ShareCallType> = {
  [T in Type]: {
    readonly type: T;
    /** `shareKeyOf(call)`. */
    readonly key: string;
    readonly call: ShareCalls[T];
  };
}[Type];

export type ShareMaintenance =
  /** Deletes the state if its topic no longer exists. */
  | { readonly type: "dropIfDeleted"; readonly key: string }
  /** Writes a new snapshot if the last one is old, so that it does not prevent pruning. */
  | { readonly type: "snapshotIfCold"; readonly key: string }
  | { readonly type: "schedulePruning" }
  | { readonly type: "prune" };

/** Deletes the records below an offset from the coordinator's log. */
export interface PruneLog {
  readonly offset: number;
}

/** The value of a ShareUpdate record. */
export interface ShareStateUpdate {
  readonly snapshotEpoch: number;
  readonly leaderEpoch: number;
  readonly startOffset: number;
  readonly deliveryCompleteCount: number;
  /** Sorted and disjoint. */
  readonly stateBatches: readonly StateBatch[];
}

/** The value of a ShareSnapshot record. */
export interface ShareStateSnapshot extends ShareStateUpdate {
  readonly stateEpoch: number;
  /** Wall clock, ms. A snapshot of an idle share partition changes only `writeTimestamp`. */
  readonly createTimestamp: number;
  readonly writeTimestamp: number;
}

export type ShareStateRecord = { readonly key: string; readonly ref: SharePartitionRef } & (
  | { readonly type: "update"; readonly value: ShareStateUpdate }
  | { readonly type: "snapshot"; readonly value: ShareStateSnapshot }
  | { readonly type: "tombstone" }
);

/** A share partition: its last snapshot with the later updates applied. */
export interface ShareEntry extends ShareStateSnapshot {
  readonly ref: SharePartitionRef;
  /** The highest leader epoch so far. Initializing resets `leaderEpoch`, but not this. */
  readonly fencingLeaderEpoch: number;
  /** The start offset that the state epoch began with, as far as the log shows it. */
  readonly initialStartOffset: number | undefined;
  /** The offset of the snapshot that created the state; -1 if it was pruned before the load. */
  readonly createdOffset: number;
  /** The offset of the last snapshot in the coordinator's log. */
  readonly snapshotOffset: number;
  /** The offset after its last record. It survives failovers, and never repeats or decreases. */
  readonly version: number;
  /** The number of updates since the last snapshot. */
  readonly updates: number;
}

/** The share partitions of one partition of `__share_group_state`. Immutable. */
export interface ShareCoordinatorState {
  /** By `shareKeyOf`. */
  readonly entries: PersistentMap<ShareEntry>;
  /** The offset after the last record. */
  readonly endOffset: number;
}

export interface ShareCoordinatorSettings {
  readonly updatesPerSnapshot: number;
  readonly coldSnapshotMs: number;
  readonly pruneMs: number;
}

export interface ShareTypes {
  settings: ShareCoordinatorSettings;
  state: ShareCoordinatorState;
  record: ShareStateRecord;
  command: ShareOperation | ShareMaintenance;
  /** Reads are commands too, so that they see all earlier writes and wait for their commit. */
  query: never;
  reply: ShareResults[ShareCallType];
  effect: PruneLog;
}
