// Log lines on their way from any thread of a node to the thread that writes them. Adding a line
// copies it into shared memory and never waits for a disk. When the queue is full, lines are
// dropped and counted.

import { SharedLock } from "../quotas/shared_lock.ts";

/** Only the pages that lines have reached use memory. */
export const QUEUE_BYTES = 1 << 20;
const [LOCK, LENGTH, LOST, CELLS] = [0, 1, 2, 3];
const HEAD_BYTES = CELLS * Int32Array.BYTES_PER_ELEMENT;
const LOST_MAX = 2 ** 31 - 1;

export interface QueuedLines {
  readonly bytes: Uint8Array;
  /** Lines that were dropped after these. */
  readonly lost: number;
}

export function lineQueueMemory(): SharedArrayBuffer {
  return new SharedArrayBuffer(HEAD_BYTES + QUEUE_BYTES);
}

export class LineQueue {
  readonly #cells: Int32Array<SharedArrayBuffer>;
  readonly #bytes: Uint8Array;
  readonly #lock: SharedLock;

  constructor(memory: SharedArrayBuffer) {
    this.#cells = new Int32Array(memory, 0, CELLS);
    this.#bytes = new Uint8Array(memory, HEAD_BYTES);
    this.#lock = new SharedLock(this.#cells, LOCK);
  }

  /** `line` includes its line break. */
  write(line: string): void {
    const bytes = Buffer.from(line);
    const cells = this.#cells;
    this.#lock.hold(() => {
      const [length, lost] = [Atomics.load(cells, LENGTH), Atomics.load(cells, LOST)];
      // After one line is dropped all are, so that the count stands where the gap is.
      if (lost > 0 || length + bytes.length > QUEUE_BYTES) {
        Atomics.store(cells, LOST, Math.min(lost + 1, LOST_MAX));
        return;
      }
      this.#bytes.set(bytes, length);
      Atomics.store(cells, LENGTH, length + bytes.length);
    });
    Atomics.notify(cells, LENGTH);
  }

  /** Lines that were dropped since the last `take`. */
  get lost(): number {
    return Atomics.load(this.#cells, LOST);
  }

  /** Empties the queue. */
  take(): QueuedLines {
    const cells = this.#cells;
    return this.#lock.hold(() => ({
      bytes: this.#bytes.slice(0, Atomics.exchange(cells, LENGTH, 0)),
      lost: Atomics.exchange(cells, LOST, 0),
    }));
  }

  /** Resolves when there may be lines. The wait does not keep the process alive. */
  async nonEmpty(): Promise<void> {
    await Atomics.waitAsync(this.#cells, LENGTH, 0).value;
  }
}
