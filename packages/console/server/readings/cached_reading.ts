// A cached result of requests to the cluster. Many pages share it, so their number does not change
// the load on the brokers.

import type { Clock } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";

/** A reading is repeated no sooner than this multiple of the time that it took. */
const DUTY_FACTOR = 5;
const PAUSE_MS_MAX = 10_000;
/** An open page repeats its requests within this time. A longer gap is an idle period. */
const POLL_MS_MAX = 5000;
/** Without this wait, a caller that polls rarely would never get an optional value. */
const WAIT_AFTER_IDLE_MS = 1000;
const REFRESH_WAIT_MS = 250;

interface Attempt<T> {
  readonly result: Promise<T>;
  /** Monotonic ms; infinite while it is in flight. */
  expiresAtMs: number;
  /** The same for the end of the pause that its duration requires. */
  pausedUntilMs: number;
}

export interface ReadingPace {
  readonly maxAgeMs: number;
  /** The part of a reading's duration in which it only waits. Default: 0. */
  readonly waitMs?: number;
  /** Multiplies the time that a value is kept, if it cannot hide an outage. Default: 1. */
  readonly slowdown?: () => number;
}

export class CachedReading<T> {
  readonly #clock: Clock;
  readonly #read: () => Promise<T>;
  readonly #pace: ReadingPace;
  #attempt: Attempt<T> | undefined;
  #last: { readonly value: T | undefined; readonly staleAtMs: number } | undefined;

  /** A number stands for `maxAgeMs`. */
  constructor(clock: Clock, pace: number | ReadingPace, read: () => Promise<T>) {
    this.#clock = clock;
    this.#pace = typeof pace === "number" ? { maxAgeMs: pace } : pace;
    this.#read = read;
  }

  /** Never returns an expired value: an outage is what makes a refresh slow. Caches errors too. */
  get(): Promise<T> {
    return this.#reuseUntil("expiresAtMs");
  }

  /** For other readings that build on it: a new value, unless reading it so often is expensive. */
  latest(): Promise<T> {
    return this.#reuseUntil("pausedUntilMs");
  }

  /** Frees a value that `within` would no longer return. */
  releaseIfIdle(): void {
    const nowMs = this.#clock.monotonic();
    if (this.#last === undefined || nowMs < this.#last.staleAtMs) return;
    this.#last = { ...this.#last, value: undefined };
    if (nowMs >= (this.#attempt?.expiresAtMs ?? 0)) this.#attempt = undefined;
  }

  #reuseUntil(limit: "expiresAtMs" | "pausedUntilMs"): Promise<T> {
    const startMs = this.#clock.monotonic();
    if (this.#attempt !== undefined && startMs < this.#attempt[limit]) return this.#attempt.result;
    const attempt = { result: this.#read(), expiresAtMs: Infinity, pausedUntilMs: Infinity };
    this.#attempt = attempt;
    const settle = (outcome: { readonly value: T } | undefined): void => {
      const nowMs = this.#clock.monotonic();
      const tookMs = nowMs - startMs;
      const { maxAgeMs, waitMs = 0, slowdown } = this.#pace;
      const factor = outcome && slowdown ? slowdown() : 1;
      const pauseMsMax = outcome ? PAUSE_MS_MAX : 0;
      const pauseMs = Math.min(DUTY_FACTOR * Math.max(0, tookMs - waitMs), pauseMsMax);
      attempt.expiresAtMs = nowMs + factor * Math.max(maxAgeMs, pauseMs);
      attempt.pausedUntilMs = nowMs + factor * pauseMs;
      if (this.#attempt !== attempt) return;
      this.#last = outcome && { ...outcome, staleAtMs: attempt.expiresAtMs + POLL_MS_MAX + tookMs };
    };
    attempt.result.then(
      (value) => settle({ value }),
      () => settle(undefined),
    );
    return attempt.result;
  }

  /**
   * For measurements that must not delay a page: undefined after an error, or if no value arrives
   * in time. While a page polls, the previous value bridges a refresh of the usual duration.
   */
  async within(ms: number): Promise<T | undefined> {
    const last = this.#recent();
    let waitMs = ms;
    if (last !== undefined) waitMs = Math.min(ms, REFRESH_WAIT_MS);
    else if (this.#last !== undefined) waitMs = Math.max(ms, WAIT_AFTER_IDLE_MS);
    const timeout = { clock: this.#clock, timeoutMs: waitMs, orElse: () => last };
    return await withTimeout(this.get(), timeout).catch(() => undefined);
  }

  /** After a change, nothing that was read before it may be returned. */
  invalidate(): void {
    this.#attempt = undefined;
    this.#last = undefined;
  }

  #recent(): T | undefined {
    const last = this.#last;
    return last !== undefined && this.#clock.monotonic() < last.staleAtMs ? last.value : undefined;
  }
}
