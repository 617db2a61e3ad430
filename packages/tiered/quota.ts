// A node's limit on the bytes per second that it copies or fetches, as a token bucket. A transfer
// may overdraw it, so that one of any size can proceed, and later ones wait for the debt.

import { type Clock, sleep } from "@odradek/base";

/** The bucket holds the bytes of this time. A waiter also checks for a new limit this often. */
const BURST_MS = 1000;

export class Quota {
  readonly #clock: Clock;
  #bytesPerSecond = Number.MAX_SAFE_INTEGER;
  #usedBytes = 0;
  #updatedMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get bytesPerSecond(): number {
    return this.#bytesPerSecond;
  }

  set bytesPerSecond(limit: number) {
    this.record(0);
    this.#bytesPerSecond = Math.min(Math.max(1, limit), Number.MAX_SAFE_INTEGER);
  }

  get isExceeded(): boolean {
    return this.#debtMs() > 0;
  }

  record(bytes: number): void {
    const nowMs = this.#clock.monotonic();
    const refilled = ((nowMs - this.#updatedMs) * this.#bytesPerSecond) / 1000;
    this.#usedBytes = Math.max(0, this.#usedBytes - refilled) + bytes;
    this.#updatedMs = nowMs;
  }

  /** Waits until there is no debt, and records the bytes. */
  async take(bytes: number, signal: AbortSignal): Promise<void> {
    for (let ms = this.#debtMs(); ms > 0; ms = this.#debtMs()) {
      await sleep(this.#clock, Math.min(Math.ceil(ms), BURST_MS), signal);
    }
    this.record(bytes);
  }

  #debtMs(): number {
    this.record(0);
    return (1000 * this.#usedBytes) / this.#bytesPerSecond - BURST_MS;
  }
}
