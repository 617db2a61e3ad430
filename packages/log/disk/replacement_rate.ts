// Limits how often a full cache of mappings replaces one. Readers that cycle through more files
// than the cache holds would otherwise map and unmap a window for each read, at many times the
// cost of copying the bytes.

import type { Clock } from "@odradek/base";

/** Enough for sequential reads of 4 GB/s, at about 1 % of a core. */
export const REPLACEMENTS_PER_SECOND = 64;

export class ReplacementRate {
  readonly #clock: Clock;
  #left = 0;
  #renewalMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns whether a mapping may be replaced now, and counts the replacement if so. */
  take(): boolean {
    const nowMs = this.#clock.monotonic();
    if (nowMs >= this.#renewalMs) {
      this.#left = REPLACEMENTS_PER_SECOND;
      this.#renewalMs = nowMs + 1000;
    }
    return this.#left-- > 0;
  }
}
