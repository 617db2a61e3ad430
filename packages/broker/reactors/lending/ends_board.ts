// How far other reactors may read partitions: words of shared memory that the owner of a partition
// writes, and that all others read instead of asking.
//
// A row has these words of 32 bits. Of an offset it has the lower half: the reader reads it has
// known the offset shortly before.
//
//   MARK    changes whenever more changes than the other two: the leader, its epoch, the log start
//   HIGH    the high watermark
//   STABLE  the last stable offset
//
// Why it is right: the owner changes MARK before it lowers an offset, and readers load MARK last.
// If it is still the one that they know, the offsets that they have loaded are those of the same
// leader. They load STABLE before HIGH, and both only rise, so no reader finds them in the wrong
// order.

import type { ReadableEnds, EndsBoard } from "../../partitions/serving/lent.ts";
import { AtomicWords, type SharedWords } from "../ring/shared_words.ts";

const MARK = 0;
const HIGH = 1;
const STABLE = 2;
const ROW_WORDS = 4;
/** Untouched memory costs nothing. Further partitions have to be asked. */
const ROWS = 1 << 16;

export function endsMemory(rows = ROWS): SharedArrayBuffer {
  return new SharedArrayBuffer(rows * ROW_WORDS * Int32Array.BYTES_PER_ELEMENT);
}

/** The side of the reactor that owns the partitions. */
export class EndsWriter implements EndsBoard {
  readonly #words: SharedWords;
  readonly #rows: number;
  /** Rows that were given back. */
  readonly #free: number[] = [];
  #next = 0;

  constructor(words: SharedWords, rows: number) {
    this.#words = words;
    this.#rows = rows;
  }

  static over(memory: SharedArrayBuffer): EndsWriter {
    const words = memory.byteLength / Int32Array.BYTES_PER_ELEMENT;
    return new EndsWriter(new AtomicWords(memory), words / ROW_WORDS);
  }

  open(): number | undefined {
    return this.#free.pop() ?? (this.#next < this.#rows ? this.#next++ : undefined);
  }

  close(row: number): void {
    this.#renew(row);
    this.#free.push(row);
  }

  change(row: number, ends: ReadableEnds): number {
    const mark = this.#renew(row);
    this.advance(row, ends);
    return mark;
  }

  advance(row: number, { highWatermark, lastStableOffset }: ReadableEnds): void {
    const at = row * ROW_WORDS;
    this.#words.store(at + HIGH, highWatermark | 0);
    this.#words.store(at + STABLE, lastStableOffset | 0);
  }

  /** Invalidates the row, so other reactors must query the owner again. */
  #renew(row: number): number {
    const at = row * ROW_WORDS + MARK;
    const mark = (this.#words.get(at) + 1) | 0;
    this.#words.store(at, mark);
    return mark;
  }
}

/** As a reader has them. */
export type KnownEnds = { -readonly [Name in keyof ReadableEnds]: number };

/** The side of any other reactor. */
export class EndsReader {
  readonly #words: SharedWords;

  constructor(words: SharedWords) {
    this.#words = words;
  }

  static over(memory: SharedArrayBuffer): EndsReader {
    return new EndsReader(new AtomicWords(memory));
  }

  /**
   * Brings offsets up to date that were right a short while ago. False: the owner must be asked.
   */
  refresh(row: number, mark: number, ends: KnownEnds): boolean {
    const at = row * ROW_WORDS;
    const stable = this.#words.load(at + STABLE);
    const high = this.#words.load(at + HIGH);
    if (this.#words.load(at + MARK) !== mark) return false;
    ends.lastStableOffset += (stable - (ends.lastStableOffset | 0)) | 0;
    ends.highWatermark += (high - (ends.highWatermark | 0)) | 0;
    return true;
  }

  /** Whether a partition is still as it was when it had this mark. */
  has(row: number, mark: number): boolean {
    return this.#words.load(row * ROW_WORDS + MARK) === mark;
  }
}
