// The wall clock, and the limit that it sets to stream time.

/** The default of the brokers' `message.timestamp.after.max.ms`. */
const DEFAULT_FUTURE_MS = 3_600_000;

export class WallClock {
  readonly now: () => number;
  readonly #futureMs: number;
  #horizon = -1;

  constructor(now: () => number, maxFutureMs = DEFAULT_FUTURE_MS) {
    this.now = now;
    this.#futureMs = maxFutureMs;
  }

  /** The highest timestamp that may advance stream time. */
  get horizon(): number {
    this.#horizon = Math.max(this.#horizon, this.now() + this.#futureMs);
    return this.#horizon;
  }

  /** Rarely reads the clock, because it is called for every record. */
  isFuture(timestamp: number): boolean {
    return timestamp > this.#horizon && timestamp > this.horizon;
  }

  /** The stream time that a timestamp stands for, or -1. */
  timeOf(timestamp: number): number {
    return this.isFuture(timestamp) ? -1 : timestamp;
  }
}
