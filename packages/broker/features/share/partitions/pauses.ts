// Detects when a reactor keeps members from renewing and acknowledging their locks: it was paused,
// or it waits for a share coordinator. A member has one request in flight per broker, so a slow
// write also delays the member's other partitions.

import type { Clock, Timer } from "@odradek/base";

/** A third of the shortest lock duration that a group can have by default. */
const STALL_MS = 5000;
const CHECK_INTERVAL_MS = 2000;

export class ShareStalls {
  readonly #clock: Clock;
  /** The start of each write in flight, oldest first. All times are monotonic ms. */
  readonly #writes = new Map<object, number>();
  #timer: Timer | undefined;
  #timerDueMs = Number.POSITIVE_INFINITY;
  #stalledMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Watches for pauses until `stop`. */
  readonly start = (): void => {
    const nowMs = this.#clock.monotonic();
    this.#check(nowMs);
    this.#timerDueMs = nowMs + CHECK_INTERVAL_MS;
    this.#timer = this.#clock.schedule(CHECK_INTERVAL_MS, this.start);
  };

  stop(): void {
    this.#timer?.cancel();
    this.#timerDueMs = Number.POSITIVE_INFINITY;
  }

  beginWrite(writer: object): void {
    this.#writes.set(writer, this.#clock.monotonic());
  }

  endWrite(writer: object): void {
    this.#writes.delete(writer);
  }

  /** Whether a lock that ends now may have been given up during a stall. */
  affects(lockDurationMs: number): boolean {
    const nowMs = this.#clock.monotonic();
    this.#check(nowMs);
    // A renewal that waited for the end of the stall has extended the lock once more.
    return nowMs - this.#stalledMs <= lockDurationMs + STALL_MS;
  }

  #check(nowMs: number): void {
    const [oldestMs = nowMs] = this.#writes.values();
    if (nowMs - Math.min(oldestMs, this.#timerDueMs) >= STALL_MS) this.#stalledMs = nowMs;
  }
}
