// Writes the lines of a queue as soon as they arrive, by way of the process's thread pool. It runs
// on the main thread, so the lines of a blocked reactor are written too, and has one write in
// flight at most, so a hung disk occupies one thread of the pool and blocks no event loop.

import { setTimeout as delay } from "node:timers/promises";
import type { LineQueue } from "./line_queue.ts";

/** Where lines go. Both methods write a prefix of the bytes and return its length, or throw. */
export interface LineSink {
  write(bytes: Uint8Array): Promise<number>;
  writeSync(bytes: Uint8Array): number;
  /** Whether `writeSync` overwrites the bytes of a `write` in flight, instead of following them. */
  readonly isPositional: boolean;
}

export interface QueueWriterOptions {
  readonly queue: LineQueue;
  readonly sink: LineSink;
  /** The line that stands in for dropped ones. */
  readonly lostLine: (lost: number) => string;
  readonly retryMs: number;
  readonly failed?: (error: unknown) => void;
}

/** A write counts as stalled after so many checks. A pause of the process delays only one. */
const STALL_CHECKS = 4;
const CHECK_MS = 250;
/** How long `flushSync` lets a write in flight complete before it appends to it. */
const SETTLE_MS = 20;
const DRAIN_POLL_MS = 1;
const EMPTY: Uint8Array = new Uint8Array(0);

export class QueueWriter {
  readonly #options: QueueWriterOptions;
  /** Taken from the queue, and not written yet. */
  #pending = EMPTY;
  /** The bytes of the write in flight. */
  #inFlight: Uint8Array | undefined;
  #isStalled = false;
  #isFailing = false;
  #wake = (): void => undefined;

  constructor(options: QueueWriterOptions) {
    this.#options = options;
    void this.#run();
  }

  /** Whether a write has been in flight for a second. */
  get isStalled(): boolean {
    return this.#isStalled;
  }

  /** For lines of this thread: starts the write before the next turn of the event loop. */
  wake(): void {
    this.#wake();
  }

  /** Resolves when all lines are written, or the sink has failed or stalled. */
  async drained(): Promise<void> {
    while (this.#refill() && !this.#isStalled && !this.#isFailing) await delay(DRAIN_POLL_MS);
  }

  /** Writes all lines before it returns, for an exit. Does nothing if the sink is stalled. */
  flushSync(): void {
    if (this.#isStalled) return;
    const { sink } = this.#options;
    if (this.#inFlight === this.#pending && !sink.isPositional) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, SETTLE_MS);
      this.#pending = EMPTY;
    }
    try {
      while (this.#refill()) this.#pending = this.#pending.subarray(sink.writeSync(this.#pending));
    } catch {
      // The process is exiting, and the log is where this would be reported.
    }
  }

  async #run(): Promise<void> {
    const { retryMs, failed } = this.#options;
    for (;;) {
      try {
        await (this.#refill() ? this.#write(this.#pending) : this.#idle());
        this.#isFailing = false;
      } catch (error) {
        this.#isFailing = true;
        failed?.(error);
        await delay(retryMs, undefined, { ref: false });
      }
    }
  }

  #idle(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
      void this.#options.queue.nonEmpty().then(resolve);
    });
  }

  async #write(bytes: Uint8Array): Promise<void> {
    let checks = 0;
    const check = (): void => {
      this.#isStalled = ++checks >= STALL_CHECKS;
    };
    const timer = setInterval(check, CHECK_MS).unref();
    this.#inFlight = bytes;
    try {
      const count = await this.#options.sink.write(bytes);
      // Otherwise `flushSync` has dealt with these bytes in the meantime.
      if (this.#pending === bytes) this.#pending = bytes.subarray(count);
    } finally {
      clearInterval(timer);
      this.#inFlight = undefined;
      this.#isStalled = false;
    }
  }

  /** Returns whether there is something to write. */
  #refill(): boolean {
    if (this.#pending.length > 0) return true;
    const { queue, lostLine } = this.#options;
    const { bytes, lost } = queue.take();
    this.#pending = lost === 0 ? bytes : Buffer.concat([bytes, Buffer.from(lostLine(lost))]);
    return this.#pending.length > 0;
  }
}
