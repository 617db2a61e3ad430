// Keeps the remote reads that a Fetch response did not wait for, so that the client's next request
// continues them. Otherwise a busy local partition would restart them with every request.

import type { Clock, Timer } from "@odradek/base";
import type { PartitionRead } from "./partition_read.ts";

/** The time for which a read stays after its `waitMs`. Its records pin a block of the cache. */
const KEPT_MS = 1000;
const PARKED_MAX = 1024;

export class ParkedReads {
  readonly #clock: Clock;
  readonly #parked = new Map<string, { readonly read: PartitionRead; readonly timer: Timer }>();
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Takes over the read. */
  park(key: string, read: PartitionRead): void {
    const isFull = this.#isClosed || this.#parked.size >= PARKED_MAX;
    if (isFull || this.#parked.has(key)) return read.discard();
    const clock = this.#clock;
    const keptMs = Math.max(0, read.startMs + read.request.waitMs - clock.monotonic()) + KEPT_MS;
    this.#parked.set(key, { read, timer: clock.schedule(keptMs, () => this.take(key)?.discard()) });
  }

  /** The caller must use, park or discard the read. */
  take(key: string): PartitionRead | undefined {
    const entry = this.#parked.get(key);
    this.#parked.delete(key);
    entry?.timer.cancel();
    return entry?.read;
  }

  close(): void {
    this.#isClosed = true;
    for (const key of this.#parked.keys()) this.take(key)?.discard();
  }
}
