// Passes finished segments from a job to the thread that owns the log, through shared memory. The
// job waits for each swap, so it keeps its state and has only one segment on disk at a time.

import { type Clock, Fault } from "@odradek/base";
import { pollUntil } from "../tasks/poll.ts";

/** `.cleaned` files that replace the segments in [baseOffset, endOffset). */
export interface CleanedSegment {
  readonly baseOffset: number;
  readonly endOffset: number;
  /** With this segment, the log is compacted below this offset; 0 if that has not advanced. */
  readonly compactedTo: number;
}

const [IDLE, OFFERED, CLOSED] = [0, 1, 2];

export class SwapChannel {
  readonly memory: SharedArrayBuffer;
  readonly #state: Int32Array;
  readonly #offsets: Float64Array;

  constructor(memory: SharedArrayBuffer = new SharedArrayBuffer(32)) {
    this.memory = memory;
    this.#state = new Int32Array(memory, 0, 1);
    this.#offsets = new Float64Array(memory, 8, 3);
  }

  /** The job's side. Resolves when the segment is in the log; Fault if it never will be. */
  async offer(segment: CleanedSegment, clock: Clock): Promise<void> {
    this.#offsets.set([segment.baseOffset, segment.endOffset, segment.compactedTo]);
    Atomics.compareExchange(this.#state, 0, IDLE, OFFERED);
    await pollUntil(clock, () => !this.#is(OFFERED));
    if (this.#is(CLOSED)) throw new Fault("in use", "The log accepts no more rewritten segments");
  }

  /** The log's side. Swaps each offered segment, until the signal aborts or a swap fails. */
  async serve(
    swap: (segment: CleanedSegment) => Promise<void>,
    clock: Clock,
    signal: AbortSignal,
  ): Promise<void> {
    try {
      while (await pollUntil(clock, () => this.#is(OFFERED), signal)) {
        const [baseOffset = 0, endOffset = 0, compactedTo = 0] = this.#offsets;
        await swap({ baseOffset, endOffset, compactedTo });
        Atomics.store(this.#state, 0, IDLE);
      }
    } finally {
      Atomics.store(this.#state, 0, CLOSED);
    }
  }

  #is(state: number): boolean {
    return Atomics.load(this.#state, 0) === state;
  }
}
