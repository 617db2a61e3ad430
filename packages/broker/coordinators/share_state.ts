// The calls that partition leaders and group coordinators make on the share coordinator (KIP-932),
// which stores the state of share partitions in `__share_group_state`.

import type { PartitionRef } from "@odradek/base";
import type { CallOutcome } from "../calls/refused.ts";

/** A partition as one share group consumes it. */
export interface SharePartitionRef extends PartitionRef {
  readonly groupId: string;
}

/** Consecutive offsets with the same state and delivery count. */
export interface StateBatch {
  readonly firstOffset: number;
  /** Inclusive. */
  readonly lastOffset: number;
  /** 0: Available, 2: Acknowledged, 3: Archiving, 4: Archived. Acquired (1) is never stored. */
  readonly deliveryState: number;
  readonly deliveryCount: number;
}

/** A call that removes or replaces the state, if there is any. */
export interface ConditionalChange extends SharePartitionRef {
  /** State with another version is kept. Absent state has version 0; -1 matches every version. */
  readonly expectedVersion: number;
}

export interface ConditionalResult {
  /** The version of the state that was kept; -1: the call has taken effect. */
  readonly keptVersion: number;
}

/** Replaces the state with one that has no batches. Repeating the same call changes nothing. */
export interface InitializeState extends ConditionalChange {
  /** The group epoch. Writes with a lower state epoch are fenced from now on. */
  readonly stateEpoch: number;
  /** -1: the partition's leader decides it. */
  readonly startOffset: number;
}

/** A call of a partition's leader, which keeps the state in memory. */
export interface LeaderCall extends SharePartitionRef {
  /**
   * The version that the leader has loaded; 0: none yet. If the state was deleted and created again
   * since then, the call is fenced. Epochs cannot show that, because they restart. -1: no check.
   */
  readonly loadedVersion?: number;
}

export interface ReadState extends LeaderCall {
  /** The caller's leader epoch. Calls with a lower one are fenced from now on. */
  readonly leaderEpoch: number;
}

export interface WriteState extends LeaderCall {
  /** The state epoch that `read` returned. */
  readonly stateEpoch: number;
  /** The leader epoch of that `read`. A write checks the epochs but does not store them. */
  readonly leaderEpoch: number;
  /** The stored start offset never decreases; -1 leaves it unchanged. */
  readonly startOffset: number;
  /** The number of Acknowledged and Archived offsets from `startOffset` on; -1: unknown. */
  readonly deliveryCompleteCount: number;
  /**
   * The ranges that changed, in any order. Where ranges overlap, each other or stored ones, the
   * higher delivery count wins, then the higher state. The caller must not modify them afterwards.
   */
  readonly stateBatches: readonly StateBatch[];
}

export interface StoredState {
  readonly stateEpoch: number;
  /** -1: not decided yet. */
  readonly startOffset: number;
  /** Sorted and disjoint, none below `startOffset`. There can be holes between them. */
  readonly stateBatches: readonly StateBatch[];
  /** Absent if the call had no `loadedVersion`, or the coordinator does not support it. */
  readonly version?: number;
}

/** Without stored state, the epochs are 0, and the start offset and the count are -1. */
export interface StateSummary {
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
  readonly startOffset: number;
  readonly deliveryCompleteCount: number;
}

/** The result of a call that returns no data. */
export type StateChanged = Record<never, never>;

/**
 * A client of the share coordinators, in this broker or another. It creates `__share_group_state`
 * on first use and batches the calls of one event-loop turn, so call it once per share partition.
 *
 * The promises never reject: test the outcome with `isRefused`. The client retries while the
 * coordinator moves, loads or is unreachable, and then returns COORDINATOR_NOT_AVAILABLE. After
 * that error a change may or may not have been stored. Retries can reorder concurrent calls; writes
 * give the same state in any order.
 */
export interface ShareStateClient {
  /**
   * No attempt begins after `signal` aborts. Errors: INVALID_REQUEST, FENCED_STATE_EPOCH,
   * UNKNOWN_TOPIC_OR_PARTITION.
   */
  initialize(call: InitializeState, signal?: AbortSignal): Promise<CallOutcome<ConditionalResult>>;
  /**
   * Errors: INVALID_REQUEST (not initialized), FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH,
   * UNKNOWN_TOPIC_OR_PARTITION.
   */
  read(call: ReadState): Promise<CallOutcome<StoredState>>;
  /** Resolves when the write is committed. Errors: those of `read`. */
  write(call: WriteState): Promise<CallOutcome<StateChanged>>;
  /**
   * Succeeds if there is no state. Kafka and older releases ignore the version, so a caller that
   * loses its role must abort `signal`. Errors: INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION.
   */
  delete(call: ConditionalChange, signal?: AbortSignal): Promise<CallOutcome<ConditionalResult>>;
  /** Errors: INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION. */
  summary(call: SharePartitionRef): Promise<CallOutcome<StateSummary>>;
}
