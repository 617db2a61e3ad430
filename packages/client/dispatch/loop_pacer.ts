// The time slices of a loop over fetched records. Such a loop awaits only resolved promises, so a
// CPU-bound body would keep heartbeats from being sent until the whole fetch is processed.

import type { Clock } from "@odradek/base";
import { TimeSlice } from "./time_slice.ts";

/** The most records between two readings of the clock, while they take less than `FAST_MS`. */
const STRIDE_MAX = 32;
const FAST_MS = 1;

export class LoopPacer {
  readonly #slice: TimeSlice;
  #resumed: PromiseWithResolvers<void> | undefined;
  #stride = 1;
  #count = 0;

  constructor(clock: Clock) {
    this.#slice = new TimeSlice(clock, 1, () => {
      this.#resumed?.resolve();
      this.#resumed = undefined;
    });
  }

  /** Whether the loop must await `nextSlice` before it continues. */
  mustYield(): boolean {
    this.#stride = 1;
    this.#count = 0;
    this.#slice.tick();
    return this.#slice.isOver;
  }

  /** Like `mustYield`, but cheap enough to follow every record. */
  mustYieldAfterRecord(): boolean {
    if (++this.#count < this.#stride) return false;
    const [stride, lastMs] = [this.#stride, this.#slice.nowMs];
    if (this.mustYield()) return true;
    if (this.#slice.nowMs - lastMs < FAST_MS) this.#stride = Math.min(2 * stride, STRIDE_MAX);
    return false;
  }

  async nextSlice(): Promise<void> {
    await (this.#resumed ??= Promise.withResolvers()).promise;
    this.#slice.tick();
  }
}
