// A share coordinator in memory, whose calls a test can delay and fail.

import { idKeyOf } from "@odradek/base";
import type { CallOutcome, Refused } from "../../calls/refused.ts";
import type {
  ReadState,
  SharePartitionRef,
  StateChanged,
  StoredState,
  WriteState,
} from "../../coordinators/share_state.ts";
import {
  furthest,
  normalizeBatches,
  type ShareProgress,
} from "../../features/share/state_batches.ts";

export interface StoredPartition extends StoredState, ShareProgress {
  readonly leaderEpoch: number;
}

export class MemoryStateStore {
  /** Every write that was received. */
  readonly writes: WriteState[] = [];
  /** While it is set, every call fails with it. */
  error: Refused["refused"] | undefined;
  readonly #states = new Map<string, StoredPartition>();
  #gate: PromiseWithResolvers<void> | undefined;

  initialize(ref: SharePartitionRef, state: Partial<StoredPartition> = {}): void {
    const empty = { stateEpoch: 1, leaderEpoch: 0, startOffset: 0, deliveryCompleteCount: 0 };
    this.#states.set(keyOf(ref), { ...empty, stateBatches: [], ...state });
  }

  get(ref: SharePartitionRef): StoredPartition | undefined {
    return this.#states.get(keyOf(ref));
  }

  /** Holds all calls until `resume`. */
  pause(): void {
    this.#gate = Promise.withResolvers();
  }

  resume(): void {
    this.#gate?.resolve();
    this.#gate = undefined;
  }

  async read(call: ReadState): Promise<CallOutcome<StoredState>> {
    await this.#gate?.promise;
    const state = this.#check(call);
    if ("refused" in state) return state;
    this.#states.set(keyOf(call), { ...state, leaderEpoch: call.leaderEpoch });
    return state;
  }

  async write(call: WriteState): Promise<CallOutcome<StateChanged>> {
    this.writes.push(call);
    await this.#gate?.promise;
    const state = this.#check(call);
    if ("refused" in state) return state;
    if (call.stateEpoch < state.stateEpoch) return { refused: "FENCED_STATE_EPOCH" };
    this.#states.set(keyOf(call), { ...state, ...merged(state, call) });
    return {};
  }

  #check(call: ReadState): CallOutcome<StoredPartition> {
    const state = this.get(call);
    if (this.error !== undefined) return { refused: this.error };
    if (state === undefined) return { refused: "INVALID_REQUEST" };
    return call.leaderEpoch < state.leaderEpoch ? { refused: "FENCED_LEADER_EPOCH" } : state;
  }
}

export type StoredRanges = Pick<
  WriteState,
  "startOffset" | "deliveryCompleteCount" | "stateBatches"
>;

/** Merges a write as the share coordinator does. */
export function merged(state: StoredRanges, write: StoredRanges): StoredRanges {
  const { startOffset, deliveryCompleteCount } = furthest(state, write);
  const all = [...state.stateBatches, ...write.stateBatches];
  return { startOffset, deliveryCompleteCount, stateBatches: normalizeBatches(all, startOffset) };
}

function keyOf(ref: SharePartitionRef): string {
  return `${idKeyOf(ref)} ${ref.groupId}`;
}
