// A read continues after its deadline, and the client retries it at once. The retry waits here for
// the overdue read. So it learns of a failure that takes longer than any one deadline, and a store
// that hangs does not accumulate reads.

import type { Clock } from "@odradek/base";
import { hasKind, StorageError } from "../failure.ts";

interface RunningRead {
  readonly deadlineMs: number;
  readonly retries: Set<(damage: StorageError | undefined) => void>;
}

/** Timeouts are normal, but a read that is overdue by this time is logged and counted. */
const STALLED_MS = 30_000;

export class OverdueReads {
  readonly #clock: Clock;
  /** The oldest read in progress at each position. */
  readonly #running = new Map<string, RunningRead>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `position` identifies the partition and offset, and appears in errors. */
  async run<Value>(
    position: string,
    deadlineMs: number,
    read: () => Promise<Value>,
  ): Promise<Value> {
    const earlier = this.#running.get(position);
    if (earlier !== undefined && earlier.deadlineMs <= this.#clock.monotonic()) {
      await this.#waitFor(earlier, position, deadlineMs);
    }
    if (this.#running.has(position)) return await read();
    const own: RunningRead = { deadlineMs, retries: new Set() };
    this.#running.set(position, own);
    let damage: StorageError | undefined;
    try {
      return await read();
    } catch (error) {
      if (hasKind(error, "missing", "corrupt")) damage = error;
      throw error;
    } finally {
      this.#running.delete(position);
      for (const resume of own.retries) resume(damage);
    }
  }

  async #waitFor(overdue: RunningRead, position: string, deadlineMs: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<StorageError | undefined>();
    const timer = this.#clock.schedule(deadlineMs - this.#clock.monotonic(), () => {
      const lateMs = Math.round(deadlineMs - overdue.deadlineMs);
      const message = `The read of ${position} is ${lateMs} ms overdue; check the store's health`;
      resolve(new StorageError(lateMs < STALLED_MS ? "timeout" : "unavailable", message));
    });
    overdue.retries.add(resolve);
    const failure = await promise;
    overdue.retries.delete(resolve);
    timer.cancel();
    if (failure !== undefined) throw failure;
  }
}
