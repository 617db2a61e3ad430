// Limits the bytes that a link copies on one reactor. A response may overdraw the limit. The debt
// is kept in bytes, so that a new rate applies at once.

import type { Clock } from "@odradek/base";

export class LinkRateLimit {
  totalBytes = 0;
  readonly #clock: Clock;
  readonly #bytesPerSecond: () => number;
  #debtBytes = 0;
  #settledMs = 0;

  /** A rate of 0 means no limit. */
  constructor(clock: Clock, bytesPerSecond: () => number) {
    this.#clock = clock;
    this.#bytesPerSecond = bytesPerSecond;
  }

  charge(bytes: number): void {
    this.#settle();
    this.#debtBytes += bytes;
    this.totalBytes += bytes;
  }

  /** How long the next fetch must wait. */
  waitMs(): number {
    this.#settle();
    return this.#debtBytes && Math.ceil((1000 * this.#debtBytes) / this.#bytesPerSecond());
  }

  #settle(): void {
    const [nowMs, rate] = [this.#clock.monotonic(), this.#bytesPerSecond()];
    const paidBytes = rate === 0 ? Infinity : (rate * (nowMs - this.#settledMs)) / 1000;
    this.#debtBytes = Math.max(0, this.#debtBytes - paidBytes);
    this.#settledMs = nowMs;
  }
}
