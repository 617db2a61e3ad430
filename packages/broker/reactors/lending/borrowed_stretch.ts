// A stretch of another reactor's log, from which this one answers fetches until it gives it back.
// The bytes are never looked at here: they may be cut off any time, and reading them would end the
// process.

import { type Lease, revokeLease } from "@odradek/base";
import type { LentStretch } from "../../partitions/serving/lent.ts";

/** What a fetch gets. */
export interface StretchPart {
  readonly lease: Lease | undefined;
  readonly sizeBytes: number;
}

export interface StretchWish {
  readonly offset: number;
  readonly bytesMax: number;
  /** The first batch is given whole even if it is larger than `bytesMax`. */
  readonly minOneBatch: boolean;
  /** How far the client may read now. */
  readonly bound: number;
}

const NOTHING: StretchPart = { lease: undefined, sizeBytes: 0 };

export class BorrowedStretch {
  readonly isCommitted: boolean;
  readonly #from: number;
  readonly #end: number;
  readonly #lease: Lease;
  readonly #batches: Int32Array;
  /** What connections still send. */
  readonly #parts = new Set<Lease>();
  #isOver = false;
  /** In monotonic ms. */
  readonly lentMs: number;

  /** `offset`: the one that was fetched when the stretch was lent. */
  constructor({ lease, batches, isCommitted }: LentStretch, offset: number, lentMs: number) {
    this.lentMs = lentMs;
    this.isCommitted = isCommitted;
    this.#from = offset;
    this.#end = offset + (batches.at(-2) as number) + 1;
    this.#lease = lease;
    this.#batches = batches;
    lease.holder = {
      destroy: (cause) => {
        this.#isOver = true;
        for (const part of this.#parts) revokeLease(part, cause);
      },
    };
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** Returns undefined if the owner has to be asked, because it has more of what is wanted. */
  read({ offset, bytesMax, minOneBatch, bound }: StretchWish): StretchPart | undefined {
    if (this.#isOver || offset < this.#from || offset >= this.#end) return undefined;
    const batch = this.#batchOf(offset - this.#from);
    const start = batch === 0 ? 0 : (this.#batches[2 * batch - 1] as number);
    const firstEnd = this.#batches[2 * batch + 1] as number;
    const left = this.#lease.bytes.length - start;
    if (left < bytesMax && this.#end < bound) return undefined;
    let length = Math.min(bytesMax, left);
    if (length < firstEnd - start) {
      if (!minOneBatch) return NOTHING;
      length = firstEnd - start;
    }
    return { lease: this.#lend(start, length), sizeBytes: length };
  }

  /** What the fetch gets with whose answer it was lent. */
  first(sizeBytes: number): Lease {
    return this.#lend(0, sizeBytes);
  }

  /**
   * No fetch reads from it any more. It goes back when connections have sent what they have of it.
   */
  end(): void {
    this.#isOver = true;
    if (this.#parts.size === 0) this.#lease.release();
  }

  #lend(start: number, length: number): Lease {
    const part: Lease = {
      bytes: this.#lease.bytes.subarray(start, start + length),
      release: () => {
        if (this.#parts.delete(part) && this.#isOver && this.#parts.size === 0) {
          this.#lease.release();
        }
      },
    };
    this.#parts.add(part);
    return part;
  }

  /** The first batch whose last offset is this one or a later one. */
  #batchOf(offset: number): number {
    let [low, high] = [0, this.#batches.length / 2 - 1];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#batches[2 * middle] as number) >= offset) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}
