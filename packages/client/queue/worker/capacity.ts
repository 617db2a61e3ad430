// The number of records that a worker fetches. Pure.
//
// It is one for each free handler. A job that waits for a write or for its time needs no handler.
// While a topic yields only delayed jobs, the worker also reads ahead, since a single handler would
// otherwise pass them on at one per round trip.

import type { QueueTask } from "./queue_task.ts";

/** Half of a partition's default lock limit. Beyond these limits, waiting jobs occupy handlers. */
const PARKED_MAX = 1000;
const PARKED_BYTES_MAX = 64 * 1024 * 1024;
/** The read-ahead is a fraction of the delayed jobs in a row, so that it catches few others. */
const DELAYED_PER_EXTRA = 16;
const EXTRA_MAX = 500;
const READ_AHEAD_MS = 1000;
/** A fetch that was sent with read-ahead has returned by then. */
const SURPLUS_MS = 3000;

export class Capacity {
  readonly #concurrency: number;
  /** With their sizes in bytes. */
  readonly #parked = new Map<QueueTask, number>();
  #parkedBytes = 0;
  #delayedInRow = 0;
  /** Monotonic ms of the last delayed job that caused a read-ahead. */
  #readAheadMs = Number.NEGATIVE_INFINITY;

  constructor(concurrency: number) {
    this.#concurrency = Math.floor(concurrency);
  }

  get mayPark(): boolean {
    return this.#parked.size < PARKED_MAX && this.#parkedBytes < PARKED_BYTES_MAX;
  }

  /** `held` is the number of deliveries in progress, including the parked ones. */
  free(held: number, nowMs: number): number {
    const isReadingAhead = nowMs - this.#readAheadMs < READ_AHEAD_MS && this.mayPark;
    const extra = isReadingAhead ? Math.floor(this.#delayedInRow / DELAYED_PER_EXTRA) : 0;
    return Math.max(0, this.#concurrency + Math.min(extra, EXTRA_MAX) - held + this.#parked.size);
  }

  /** Frees the task's handler, within the limits. */
  park(task: QueueTask): void {
    if (this.#parked.has(task) || !this.mayPark) return;
    this.#parked.set(task, task.sizeBytes);
    this.#parkedBytes += task.sizeBytes;
  }

  unpark(task: QueueTask): void {
    if (this.#parked.size === 0) return;
    this.#parkedBytes -= this.#parked.get(task) ?? 0;
    this.#parked.delete(task);
  }

  tookDelayed(nowMs: number): void {
    if (++this.#delayedInRow >= DELAYED_PER_EXTRA) this.#readAheadMs = nowMs;
  }

  /** Returns true if the job was only read ahead, and no handler is free for it. */
  tookReady(held: number, nowMs: () => number): boolean {
    this.#delayedInRow = 0;
    if (held - this.#parked.size <= this.#concurrency) return false;
    return nowMs() - this.#readAheadMs < SURPLUS_MS;
  }
}
