// Keeps handlers from starving the event loop, which also sends heartbeats, commits and renewals.

import type { Clock, Timer } from "@odradek/base";

/** After this time in one turn of the event loop, no handler starts. */
const SLICE_MS = 20;
/** One turn completes no request, so a slice of this length is followed by a gap. */
const LONG_SLICE_MS = 200;
const GAP_SHARE = 0.02;
const GAP_MS_MAX = 100;
/** Handlers that together block the event loop for this long endanger sessions and locks. */
const STALL_MS = 3000;
/** After a stall, the concurrency is what fits in this time. It doubles at this interval. */
const RECOVERY_MS = 1000;

export class TimeSlice {
  /** The last reading of the monotonic clock. */
  nowMs = 0;
  /**
   * The effective concurrency. Handlers that compute after an `await` resume together, which only
   * a lower concurrency prevents.
   */
  concurrency: number;
  /** The asynchronous attempts that have ended in this slice. */
  completions = 0;
  readonly #clock: Clock;
  readonly #concurrencyMax: number;
  readonly #resume: () => void;
  /** Infinite between slices. */
  #startMs = Number.POSITIVE_INFINITY;
  #recovery: Timer | undefined;
  #isClosed = false;

  /** `resume` is called when handlers that had to wait may start. */
  constructor(clock: Clock, concurrency: number, resume: () => void) {
    this.#clock = clock;
    this.concurrency = this.#concurrencyMax = concurrency;
    this.#resume = resume;
  }

  /** As of the last `tick`. */
  get isOver(): boolean {
    return this.nowMs - this.#startMs >= SLICE_MS;
  }

  /** Reads the clock. A slice spans calls, because awaiting a resolved promise does not yield. */
  tick(): void {
    this.nowMs = this.#clock.monotonic();
    if (this.#startMs !== Number.POSITIVE_INFINITY || this.#isClosed) return;
    this.#startMs = this.nowMs;
    this.completions = 0;
    this.#clock.soon(() => this.#yielded());
  }

  close(): void {
    this.#isClosed = true;
    this.#recovery?.cancel();
  }

  #yielded(): void {
    const tookMs = this.nowMs - this.#startMs;
    if (tookMs < LONG_SLICE_MS || this.#isClosed) return this.#end();
    if (tookMs >= STALL_MS && this.completions > 1) {
      this.#throttle(Math.ceil((this.completions * RECOVERY_MS) / tookMs));
    }
    this.#clock.schedule(Math.min(GAP_MS_MAX, tookMs * GAP_SHARE), () => this.#end());
  }

  #end(): void {
    const wasOver = this.isOver;
    this.#startMs = Number.POSITIVE_INFINITY;
    if (wasOver) this.#resume();
  }

  #throttle(concurrency: number): void {
    this.#recovery?.cancel();
    this.concurrency = Math.min(concurrency, this.#concurrencyMax);
    if (concurrency >= this.#concurrencyMax) return;
    this.#recovery = this.#clock.schedule(RECOVERY_MS, () => {
      this.#throttle(concurrency * 2);
      this.#resume();
    });
  }
}
