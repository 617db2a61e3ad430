// The timers of one run, which are cancelled together.

import type { Clock, Timer } from "@odradek/base";

export class Timers {
  readonly #clock: Clock;
  readonly #pending = new Set<Timer>();
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Does nothing after `close`. */
  schedule(ms: number, task: () => void): void {
    if (this.#isClosed) return;
    const timer = this.#clock.schedule(ms, () => {
      this.#pending.delete(timer);
      task();
    });
    this.#pending.add(timer);
  }

  close(): void {
    this.#isClosed = true;
    for (const timer of this.#pending) timer.cancel();
    this.#pending.clear();
  }
}
