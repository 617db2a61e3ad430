// The state of a cancellable job, in memory that the caller and the worker share. It decides the
// race between the start and a cancellation, and reaches a worker that does not read messages.

import type { JobCancellation } from "@odradek/base/job_scope";

const [QUEUED, RUNNING, ENDED] = [0, 1, 2];

export class JobState {
  readonly memory: SharedArrayBuffer;
  readonly #cell: Int32Array;

  constructor(memory: SharedArrayBuffer = new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)) {
    this.memory = memory;
    this.#cell = new Int32Array(memory);
  }

  /** Returns undefined if the job was cancelled while it was queued. */
  start(): JobCancellation | undefined {
    if (Atomics.compareExchange(this.#cell, 0, QUEUED, RUNNING) !== QUEUED) return undefined;
    return {
      isRequested: () => Atomics.load(this.#cell, 0) === ENDED,
      requested: Promise.resolve(Atomics.waitAsync(this.#cell, 0, RUNNING).value),
    };
  }

  /** Cancels the job, or frees the waiter of a finished one. Returns whether it was queued. */
  end(): boolean {
    const wasQueued = Atomics.exchange(this.#cell, 0, ENDED) === QUEUED;
    Atomics.notify(this.#cell, 0);
    return wasQueued;
  }
}
