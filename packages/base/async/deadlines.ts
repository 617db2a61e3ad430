// The timeouts of many requests on one timer. Nearly all are removed before they expire, so a
// removal leaves the timer running, and an addition sets it only if it must fire sooner.

import type { Clock, Timer } from "../clock.ts";

export const NO_DEADLINE = -1;
/** Limits how long the timer keeps a thread alive after the last entry is gone. */
const SLEEP_MS_MAX = 1000;

/** Only `Deadlines` writes the fields. */
export interface Expiring {
  /** Monotonic. */
  deadlineMs: number;
  /** Its position in the heap. It starts as `NO_DEADLINE`. */
  deadlineIndex: number;
  /** Called after it has been removed. */
  expire(): void;
}

export class Deadlines {
  readonly #clock: Clock;
  /** A binary heap, earliest first. */
  readonly #heap: Expiring[] = [];
  #timer: Timer | undefined;
  #timerMs = Number.POSITIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(entry: Expiring, timeoutMs: number): void {
    const nowMs = this.#clock.monotonic();
    entry.deadlineMs = nowMs + timeoutMs;
    this.#heap.push(entry);
    this.#place(entry, this.#heap.length - 1);
    if (entry.deadlineMs < this.#timerMs) this.#setTimer(timeoutMs, nowMs);
  }

  /** Does nothing if the entry has no deadline. */
  remove(entry: Expiring): void {
    const index = entry.deadlineIndex;
    if (index === NO_DEADLINE) return;
    entry.deadlineIndex = NO_DEADLINE;
    const last = this.#heap.pop() as Expiring;
    if (last !== entry) this.#place(last, index);
  }

  /** Removes all entries, and cancels the timer. */
  clear(): void {
    for (const entry of this.#heap.splice(0)) entry.deadlineIndex = NO_DEADLINE;
    this.#timer?.cancel();
    this.#timerMs = Number.POSITIVE_INFINITY;
  }

  /** Puts an entry into the gap at `index`, or as far above or below it as the order requires. */
  #place(entry: Expiring, index: number): void {
    const heap = this.#heap;
    let gap = index;
    for (;;) {
      let from = (gap - 1) >> 1;
      if (gap === 0 || (heap[from] as Expiring).deadlineMs <= entry.deadlineMs) {
        from = 2 * gap + 1;
        if (from >= heap.length) break;
        const { deadlineMs } = heap[from] as Expiring;
        if (from + 1 < heap.length && (heap[from + 1] as Expiring).deadlineMs < deadlineMs) from++;
        if ((heap[from] as Expiring).deadlineMs >= entry.deadlineMs) break;
      }
      const moved = heap[from] as Expiring;
      heap[gap] = moved;
      moved.deadlineIndex = gap;
      gap = from;
    }
    heap[gap] = entry;
    entry.deadlineIndex = gap;
  }

  #setTimer(timeoutMs: number, nowMs: number): void {
    const sleepMs = Math.min(timeoutMs, SLEEP_MS_MAX);
    this.#timer?.cancel();
    this.#timerMs = nowMs + sleepMs;
    this.#timer = this.#clock.schedule(sleepMs, this.#fire);
  }

  readonly #fire = (): void => {
    // A system timer can fire up to a millisecond early.
    const nowMs = Math.max(this.#clock.monotonic(), this.#timerMs);
    this.#timerMs = Number.POSITIVE_INFINITY;
    for (let first = this.#heap[0]; first !== undefined; first = this.#heap[0]) {
      if (first.deadlineMs > nowMs) return this.#setTimer(first.deadlineMs - nowMs, nowMs);
      this.remove(first);
      first.expire();
    }
  };
}
