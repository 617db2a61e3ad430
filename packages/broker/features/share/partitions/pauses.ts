// Detects pauses of a reactor, during which members cannot renew or acknowledge their locks.

import type { Clock, Timer } from "@odradek/base";

/** A third of the shortest lock duration that a group can have by default. */
export const STALL_MS = 5000;
const CHECK_INTERVAL_MS = 2000;

export class PauseDetector {
  readonly #clock: Clock;
  #timer: Timer | undefined;
  #timerDueMs = Number.POSITIVE_INFINITY;
  #resumedMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The end of the last pause, in monotonic ms. Requests can run before the overdue timer. */
  get resumedMs(): number {
    const nowMs = this.#clock.monotonic();
    return nowMs - this.#timerDueMs >= STALL_MS ? nowMs : this.#resumedMs;
  }

  readonly start = (): void => {
    this.#resumedMs = this.resumedMs;
    this.#timerDueMs = this.#clock.monotonic() + CHECK_INTERVAL_MS;
    this.#timer = this.#clock.schedule(CHECK_INTERVAL_MS, this.start);
  };

  stop(): void {
    this.#timer?.cancel();
    this.#timerDueMs = Number.POSITIVE_INFINITY;
  }
}
