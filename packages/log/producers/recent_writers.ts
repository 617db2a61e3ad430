// Producer ids expire by their records' timestamps, as in Kafka. A producer that backfills old
// records looks idle by those while it writes, and its retry would then be appended twice. So the
// producers of the latest appends are exempt.

import { lastDataOffset, type ProducerState } from "./producer_state.ts";

/** Well above the default of `delivery.timeout.ms`, after which a producer stops retrying. */
const RETRY_MS_MAX = 300_000;
/** Append times are unknown at an opening and at the first check, so this many are exempt. */
const KEPT_AT_FIRST = 100;

export class RecentWriters {
  #firstOffset = 0;
  #mark: { readonly endOffset: number; readonly atMs: number };

  /** A log gets a new one after each opening, truncation and move between reactors. */
  constructor(states: readonly ProducerState[]) {
    this.#mark = { endOffset: firstRecentOffset(states), atMs: Number.NEGATIVE_INFINITY };
  }

  /** Call it at each check. Returns an offset below which no batch is still being retried. */
  firstOffset(endOffset: number, monotonicMs: number, idleMsMax: number): number {
    if (monotonicMs - this.#mark.atMs >= Math.min(RETRY_MS_MAX, idleMsMax / 4)) {
      this.#firstOffset = this.#mark.endOffset;
      this.#mark = { endOffset, atMs: monotonicMs };
    }
    return this.#firstOffset;
  }
}

/** The lowest last offset among the latest producers. */
export function firstRecentOffset(states: readonly ProducerState[]): number {
  if (states.length <= KEPT_AT_FIRST) return 0;
  return Math.max(0, Float64Array.from(states, lastDataOffset).sort().at(-KEPT_AT_FIRST) ?? 0);
}
