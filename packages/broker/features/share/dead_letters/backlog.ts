// The ranges of one share partition whose dead letters are not committed yet.

import type { ShareStateCounts } from "../counts.ts";
import type { DeadLetterRange } from "../dead_letters.ts";
import type { PendingLetter } from "./records.ts";

interface PendingRange {
  readonly range: DeadLetterRange;
  /** The first offset without a committed dead letter. */
  next: number;
  readonly resolve: (isDone: boolean) => void;
}

export class LetterBacklog {
  readonly #counts: ShareStateCounts;
  readonly #ranges: PendingRange[] = [];
  /** The number of offsets in all ranges. */
  size = 0;

  constructor(counts: ShareStateCounts) {
    this.#counts = counts;
  }

  /** Resolves as `DeadLetterQueue.write`. */
  add(range: DeadLetterRange): Promise<boolean> {
    this.#grow(range.lastOffset + 1 - range.firstOffset);
    return new Promise((resolve) => this.#ranges.push({ range, next: range.firstOffset, resolve }));
  }

  /** Returns the lowest offsets, in ascending order. Ranges that are added later go behind them. */
  peek(countMax: number): PendingLetter[] {
    const letters: PendingLetter[] = [];
    for (const { range, next } of this.#ranges.sort((a, b) => a.next - b.next)) {
      // A range that was added twice waits for the next batch.
      if (letters.length >= countMax || next <= (letters.at(-1)?.offset ?? -1)) break;
      const last = Math.min(range.lastOffset, next + countMax - letters.length - 1);
      for (let offset = next; offset <= last; offset++) letters.push({ range, offset });
    }
    return letters;
  }

  /** Removes the first `count` of the letters that `peek` has returned. */
  commit(count: number): void {
    let left = count;
    let completed = 0;
    for (const pending of this.#ranges) {
      const taken = Math.min(left, pending.range.lastOffset + 1 - pending.next);
      pending.next += taken;
      left -= taken;
      if (pending.next <= pending.range.lastOffset) break;
      completed++;
    }
    this.#grow(left - count);
    for (const { resolve } of this.#ranges.splice(0, completed)) resolve(true);
  }

  /** Removes all ranges, whose promises resolve with `isDone`. */
  clear(isDone: boolean): void {
    this.#grow(-this.size);
    for (const { resolve } of this.#ranges.splice(0)) resolve(isDone);
  }

  #grow(offsets: number): void {
    this.size += offsets;
    this.#counts.deadLettersPending += offsets;
  }
}
