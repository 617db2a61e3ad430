// Long work a little at a time, so that a thread that has other things to do gets to do them. It
// takes about half of the thread's time: what collects garbage beside it must keep up, else the
// thread waits for that.

import { type Clock, sleep } from "@odradek/base";

/** A collection of garbage may come on top. */
const SLICE_MS = 0.5;
/** The clock is not read for each small step. */
const STEPS_UNWATCHED = 4;

/** More computations than this share the time of so many slices, as when 50 coordinators load. */
const FULL_SLICES_MAX = 8;

/** The number of computations that are in a pause, by the clock of their thread. */
const paused = new WeakMap<Clock, number>();

function sliceEndMs(clock: Clock): number {
  const share = Math.min(1, FULL_SLICES_MAX / (1 + (paused.get(clock) ?? 0)));
  return clock.monotonic() + share * SLICE_MS;
}

export class Slices {
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  #endMs: number;
  #steps = 0;
  #pauses = 0;

  constructor(clock: Clock, signal: AbortSignal) {
    this.#clock = clock;
    this.#signal = signal;
    this.#endMs = sliceEndMs(clock);
  }

  /** Whether it is time to `pause`. */
  get isOver(): boolean {
    return this.#clock.monotonic() >= this.#endMs;
  }

  /** Asked after each small step: whether it is time to `pause`. */
  get isOverAfterStep(): boolean {
    return ++this.#steps % STEPS_UNWATCHED === 0 && this.isOver;
  }

  /** Runs a computation to its end, with pauses where it yields. Rejects like `pause`. */
  async run<T>(steps: Generator<unknown, T, undefined>): Promise<T> {
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      if (this.isOver) await this.pause();
    }
  }

  /** Lets others go on. Rejects with the signal's reason if it aborts. */
  async pause(): Promise<void> {
    const clock = this.#clock;
    paused.set(clock, (paused.get(clock) ?? 0) + 1);
    try {
      // A timer is at least 1 ms long: as long as two slices.
      if (++this.#pauses % 2 === 0) await sleep(clock, 0, this.#signal);
      else await new Promise<void>((resolve) => clock.soon(resolve));
    } finally {
      paused.set(clock, (paused.get(clock) ?? 1) - 1);
    }
    this.#signal.throwIfAborted();
    this.#endMs = sliceEndMs(clock);
  }
}
