// Decides when collected records are written. By default that is the end of the current turn of the
// event loop. Under load, when many turns would each write a small batch, it is one ms later.

import type { Clock } from "@odradek/base";

/** Batches that may be written within one ms before records are collected for longer. */
const BATCHES_MAX = 4;

export class Pace {
  readonly #clock: Clock;
  readonly #flush: () => void;
  #isPlanned = false;
  #windowMs = Number.NEGATIVE_INFINITY;
  #batches = 0;

  constructor(clock: Clock, flush: () => void) {
    this.#clock = clock;
    this.#flush = flush;
  }

  /** Plans a write, after `lingerMs`; -1: by the rule above. */
  plan(lingerMs: number): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    const waitMs = lingerMs < 0 ? this.#waitMs() : lingerMs;
    if (waitMs > 0) this.#clock.schedule(waitMs, () => this.#run());
    // Not `queueMicrotask`, for which Node.js creates an AsyncResource.
    else void Promise.resolve().then(() => this.#run());
  }

  #waitMs(): number {
    const now = this.#clock.monotonic();
    if (now - this.#windowMs >= 1) {
      this.#windowMs = now;
      this.#batches = 0;
    }
    return ++this.#batches <= BATCHES_MAX ? 0 : this.#windowMs + 1 - now;
  }

  #run(): void {
    this.#isPlanned = false;
    this.#flush();
  }
}
