// Collects the garbage that a thread accumulates slowly. V8 waits until a heap has doubled, which
// takes a thread under moderate load an hour or more. Meanwhile the node's memory grows steadily by
// a third, and an operator cannot tell that from a leak.

const MIB = 2 ** 20;
/** The lowest of this many samples excludes most of the young garbage. */
const SAMPLES_PER_PERIOD = 30;
/** Limits the cost: a collection needs CPU time, and discards some compiled code. */
const PERIODS_MIN = 5;
const GARBAGE_BYTES_MIN = 4 * MIB;
const GARBAGE_SHARE_MIN = 1 / 8;
/** The final pause of a larger heap would delay requests noticeably, so V8 decides alone. */
const LIVE_BYTES_MAX = 128 * MIB;

export class SlowGarbage {
  readonly #beginCollection: () => void;
  #samples = 0;
  /** The lowest usage in the current period. */
  #floorBytes = Number.POSITIVE_INFINITY;
  /** The lowest usage since the last collection, which estimates the live size. */
  #liveBytes = Number.POSITIVE_INFINITY;

  /** `beginCollection` starts an incremental full collection. */
  constructor(beginCollection: () => void) {
    this.#beginCollection = beginCollection;
  }

  /** Call it with the heap usage about every two seconds. */
  sample(usedBytes: number): void {
    this.#floorBytes = Math.min(this.#floorBytes, usedBytes);
    if (++this.#samples % SAMPLES_PER_PERIOD !== 0) return;
    const floor = this.#floorBytes;
    const live = Math.min(this.#liveBytes, floor);
    this.#floorBytes = Number.POSITIVE_INFINITY;
    this.#liveBytes = live;
    if (this.#samples < PERIODS_MIN * SAMPLES_PER_PERIOD || floor > LIVE_BYTES_MAX) return;
    if (floor - live < Math.max(GARBAGE_BYTES_MIN, live * GARBAGE_SHARE_MIN)) return;
    this.#samples = 0;
    this.#liveBytes = Number.POSITIVE_INFINITY;
    this.#beginCollection();
  }
}
