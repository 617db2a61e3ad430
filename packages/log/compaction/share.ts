// What all threads of a node that compact logs use together: a few turns, and bytes a second. In
// memory that they share, so that a change holds at once for what is under way.

import { type Clock, sleep } from "@odradek/base";
import { pollUntil } from "../tasks/poll.ts";

// The memory: int32 counts, then an int64.
const [TICKETS, ENDED, RUNNING] = [0, 1, 2];
const RATE_AT = 16;
const BYTES = RATE_AT + BigInt64Array.BYTES_PER_ELEMENT;

/** Tickets wrap at 32 bits. They start just below the wrap, so that every run crosses it. */
const FIRST_TICKET = 2 ** 31 - 2;

/** How often a throttled job checks for a new rate. */
const RATE_CHECK_MS = 1000;
const AHEAD_MS_MAX = 100;

export interface TurnTerms {
  /** As it is now. */
  readonly threadsMax: () => number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

export class CompactionShare {
  /** The memory shared with the other threads. */
  readonly memory: SharedArrayBuffer;
  readonly #counts: Int32Array;
  readonly #rate: BigInt64Array;

  constructor(memory = newMemory()) {
    this.memory = memory;
    this.#counts = new Int32Array(memory, 0, RATE_AT / Int32Array.BYTES_PER_ELEMENT);
    this.#rate = new BigInt64Array(memory, RATE_AT);
  }

  /** Sets the limit for all compactions together; 0 means unlimited. */
  set bytesPerSecondMax(bytes: number) {
    const limit = bytes >= Number.MAX_SAFE_INTEGER ? 0 : Math.max(1, Math.floor(bytes));
    Atomics.store(this.#rate, 0, BigInt(limit));
  }

  /** The rate available to each compaction in progress. */
  get bytesPerSecond(): number {
    const limit = Number(Atomics.load(this.#rate, 0));
    return limit === 0 ? Number.POSITIVE_INFINITY : limit / Math.max(1, this.#count(RUNNING));
  }

  /**
   * Runs `work` once fewer than `threadsMax` compactions are in progress, in arrival order. Skips
   * it if the signal aborts first.
   */
  async take(work: () => Promise<void>, { threadsMax, clock, signal }: TurnTerms): Promise<void> {
    // Who comes next is known by tickets: a thread with much to compact would push in else.
    const ticket = Atomics.add(this.#counts, TICKETS, 1);
    try {
      const isNext = (): boolean => ((ticket - this.#count(ENDED)) | 0) < threadsMax();
      if (!(await pollUntil(clock, isNext, signal))) return;
      Atomics.add(this.#counts, RUNNING, 1);
      try {
        await work();
      } finally {
        Atomics.sub(this.#counts, RUNNING, 1);
      }
    } finally {
      Atomics.add(this.#counts, ENDED, 1);
    }
  }

  #count(which: number): number {
    return Atomics.load(this.#counts, which);
  }
}

function newMemory(): SharedArrayBuffer {
  const memory = new SharedArrayBuffer(BYTES);
  const counts = new Int32Array(memory);
  counts[TICKETS] = counts[ENDED] = FIRST_TICKET;
  return memory;
}

/** Holds one compaction back, so that it reads and writes no faster than it may, on average. */
export class Pacer {
  readonly #share: CompactionShare;
  readonly #clock: Clock;
  #lastMs: number;
  /** Bytes for which no time has passed yet. */
  #ahead = 0;

  constructor(share: CompactionShare, clock: Clock) {
    this.#share = share;
    this.#clock = clock;
    this.#lastMs = clock.monotonic();
  }

  /** So much was read or written. A promise if it must wait before it goes on. */
  took(bytes: number): Promise<void> | undefined {
    this.#ahead += bytes;
    this.#catchUp();
    // Small batches are not worth a timer each.
    return this.#aheadMs > AHEAD_MS_MAX ? this.#wait() : undefined;
  }

  async #wait(): Promise<void> {
    while (this.#ahead > 0) {
      // Never long: the limit may be another one by then.
      await sleep(this.#clock, Math.min(Math.ceil(this.#aheadMs), RATE_CHECK_MS));
      this.#catchUp();
    }
  }

  get #aheadMs(): number {
    return 1000 * this.#ahead / this.#share.bytesPerSecond;
  }

  #catchUp(): void {
    const nowMs = this.#clock.monotonic();
    const { bytesPerSecond } = this.#share;
    const isHeld = Number.isFinite(bytesPerSecond);
    const passed = isHeld ? bytesPerSecond * (nowMs - this.#lastMs) / 1000 : this.#ahead;
    this.#ahead = Math.max(0, this.#ahead - passed);
    this.#lastMs = nowMs;
  }
}
