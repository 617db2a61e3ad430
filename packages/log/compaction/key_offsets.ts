// The last offset of each key in the dirty part of a log: a hash table with linear probing, in one
// typed array. A slot has 96 bits of the key's hash, and the other 32 bits select it. The hash has
// a new secret in each round, so a probe mistakes one key for another with a probability of 2^-96.

import { systemRandom } from "@odradek/base";
import { SECRET_BYTES, SipHash } from "./siphash.ts";

/** A slot is three words of the hash, and the offset. */
const [OFFSET_AT, SLOT_WORDS] = [3, 4];
const SLOT_BYTES = SLOT_WORDS * Int32Array.BYTES_PER_ELEMENT;
/** Keeps the indexes of all words below 2^30, where V8 needs no floating-point numbers. */
const SLOTS_MAX = 2 ** 28;
/** A probe for an absent key visits about 200 slots at this load. */
const LOAD_FACTOR_MAX = 0.95;
const RELATIVE_OFFSET_MAX = 0x7fff_ffff;

export interface KeyOffsetsOptions {
  readonly mapBytesMax: number;
  readonly mapLoadFactor: number;
  readonly firstDirtyOffset: number;
  /** No key has this offset or a later one. */
  readonly upTo: number;
}

export class KeyOffsets {
  /** All keys below it are in the table. */
  endOffset: number;
  readonly #words: Int32Array<ArrayBuffer>;
  readonly #slots: number;
  readonly #sizeMax: number;
  // The secret changes only the layout of the table, so simulations stay deterministic.
  readonly #hash = new SipHash(systemRandom.bytes(SECRET_BYTES));
  #size = 0;
  /** Offsets are stored relative to it. It precedes the first one, so 0 marks an empty slot. */
  #baseOffset = 0;

  /** However little memory there is, one key fits, so every round makes progress. */
  constructor({ mapBytesMax, mapLoadFactor, firstDirtyOffset, upTo }: KeyOffsetsOptions) {
    const loadFactor = Math.min(mapLoadFactor, LOAD_FACTOR_MAX);
    const usefulSlots = Math.ceil((2 * (upTo - firstDirtyOffset)) / Math.max(loadFactor, 0.01));
    const slots = Math.min(Math.floor(mapBytesMax / SLOT_BYTES), usefulSlots, SLOTS_MAX);
    this.#slots = Math.max(2, slots);
    this.#sizeMax = Math.max(1, Math.floor(this.#slots * loadFactor));
    this.#words = new Int32Array(this.#slots * SLOT_WORDS);
    this.endOffset = firstDirtyOffset;
  }

  get sizeBytes(): number {
    return this.#words.byteLength;
  }

  /** Offsets must ascend. Returns false, and changes nothing, if the table has no capacity. */
  set(key: Uint8Array, offset: number): boolean {
    if (this.#size === 0) this.#baseOffset = offset - 1;
    if (offset - this.#baseOffset > RELATIVE_OFFSET_MAX) return false;
    const words = this.#words;
    const at = this.#find(key);
    if (words[at + OFFSET_AT] === 0) {
      if (this.#size === this.#sizeMax) return false;
      this.#size++;
      for (let i = 0; i < OFFSET_AT; i++) words[at + i] = this.#hash.digest[i] as number;
    }
    words[at + OFFSET_AT] = offset - this.#baseOffset;
    return true;
  }

  /** Whether the table has no later offset for the key. */
  isLast(key: Uint8Array, offset: number): boolean {
    if (this.#size === 0) return true;
    const relative = this.#words[this.#find(key) + OFFSET_AT] as number;
    return relative === 0 || offset >= this.#baseOffset + relative;
  }

  /** Frees the table. The next round would otherwise allocate its own before a collection. */
  [Symbol.dispose](): void {
    this.#words.buffer.transfer(0);
  }

  /** The index of the key's slot, or of the empty one where it belongs. One is always empty. */
  #find(key: Uint8Array): number {
    this.#hash.hash(key);
    const words = this.#words;
    const { digest } = this.#hash;
    let at = (((digest[3] as number) >>> 0) % this.#slots) * SLOT_WORDS;
    while (words[at + OFFSET_AT] !== 0) {
      if (words[at] === digest[0] && words[at + 1] === digest[1] && words[at + 2] === digest[2]) {
        break;
      }
      at += SLOT_WORDS;
      if (at === words.length) at = 0;
    }
    return at;
  }
}
