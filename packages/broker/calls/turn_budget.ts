// Runs urgent work, such as applying metadata, at full speed, but lets the event loop poll every
// few ms. Small work completes synchronously. Background work uses `Slices`, which also rests.

import type { Clock } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";

const TURN_MS = 4;
/** Small work never pauses, however long the kernel has suspended the thread. */
const STEPS_MIN = 100;
/** Runs that follow each other more closely share a budget, since they may share a turn. */
const IDLE_MS = 50;

export class TurnBudget {
  readonly #clock: Clock;
  readonly #stepped: (() => void) | undefined;
  #steps = 0;
  #usedMs = 0;
  #lastRunEndMs = 0;

  /** `stepped` is called after each pause, so that long work is not taken for a stall. */
  constructor(clock: Clock, stepped?: () => void) {
    this.#clock = clock;
    this.#stepped = stepped;
  }

  /** Runs a computation to its end. Returns a promise only if it had to pause. */
  run<T>(steps: Steps<T>): T | Promise<T> {
    const step = this.#advance(steps);
    return step.done === true ? step.value : this.#resume(steps);
  }

  async #resume<T>(steps: Steps<T>): Promise<T> {
    for (;;) {
      await new Promise<void>((resolve) => this.#clock.soon(resolve));
      this.#stepped?.();
      this.#renew();
      const step = this.#advance(steps);
      if (step.done === true) return step.value;
    }
  }

  #advance<T>(steps: Steps<T>): IteratorResult<undefined, T> {
    const clock = this.#clock;
    const startMs = clock.monotonic();
    if (startMs - this.#lastRunEndMs > IDLE_MS) this.#renew();
    const endMs = startMs + TURN_MS - this.#usedMs;
    let step = steps.next();
    while (step.done !== true && (++this.#steps < STEPS_MIN || clock.monotonic() < endMs)) {
      step = steps.next();
    }
    this.#lastRunEndMs = clock.monotonic();
    this.#usedMs += this.#lastRunEndMs - startMs;
    return step;
  }

  #renew(): void {
    this.#steps = 0;
    this.#usedMs = 0;
  }
}
