// A number of bytes that the threads of a node reserve from, counted in shared memory.
//
// A thread whose next reservation does not fit publishes a claim. Later reservations leave its size
// free, so the oldest claim is granted first on whichever thread it is, and no thread has to hand
// anything over to another.

import type { MemoryBudget } from "@odradek/base";

const KIB = 1024;
const INT_MAX = 2 ** 31 - 1;
/** More threads than this can still wait, but without priority. */
const CLAIMS_MAX = 126;
// Int32 words. Each claim has its size in KiB, which is 0 if it is unused, and then its ticket.
const [USED_KIB, MAX_KIB, CLAIMS, TICKETS, FIRST_CLAIM] = [0, 1, 2, 3, 4];
const WORDS = FIRST_CLAIM + 2 * CLAIMS_MAX;

/** The position of a claim's first word. */
export type Claim = number;

/** All sizes are rounded up to KiB, so release exactly the sizes that were reserved. */
export class MemoryPool implements MemoryBudget {
  readonly #words: Int32Array<SharedArrayBuffer>;
  readonly #maxKib: number;

  constructor(memory: SharedArrayBuffer) {
    this.#words = new Int32Array(memory);
    this.#maxKib = Atomics.load(this.#words, MAX_KIB);
  }

  /** The memory of a new pool. */
  static allocate(bytesMax: number): SharedArrayBuffer {
    const words = new Int32Array(new SharedArrayBuffer(WORDS * Int32Array.BYTES_PER_ELEMENT));
    words[MAX_KIB] = Math.min(kibOf(bytesMax), INT_MAX);
    return words.buffer;
  }

  get bytesMax(): number {
    return this.#maxKib * KIB;
  }

  get usedBytes(): number {
    return Atomics.load(this.#words, USED_KIB) * KIB;
  }

  /** Negative if charges have exceeded the limit. */
  get freeBytes(): number {
    return this.bytesMax - this.usedBytes;
  }

  /** Whether any thread waits for memory. */
  get hasClaims(): boolean {
    return Atomics.load(this.#words, CLAIMS) > 0;
  }

  /** A reservation that is larger than the pool succeeds only while the pool is empty. */
  tryReserve(bytes: number, claim?: Claim): boolean {
    const kib = kibOf(bytes);
    const claimedKib = this.hasClaims ? this.#claimedBefore(claim) : 0;
    for (;;) {
      const usedKib = Atomics.load(this.#words, USED_KIB);
      const takenKib = usedKib + claimedKib;
      if (takenKib > 0 && takenKib + kib > this.#maxKib) return false;
      const found = Atomics.compareExchange(this.#words, USED_KIB, usedKib, usedKib + kib);
      if (found === usedKib) return true;
    }
  }

  charge(bytes: number): void {
    Atomics.add(this.#words, USED_KIB, kibOf(bytes));
  }

  release(bytes: number): void {
    Atomics.sub(this.#words, USED_KIB, kibOf(bytes));
  }

  /** Replaces a charge with another. */
  recharge(oldBytes: number, newBytes: number): void {
    const change = kibOf(newBytes) - kibOf(oldBytes);
    if (change !== 0) Atomics.add(this.#words, USED_KIB, change);
  }

  /** Undefined if all claims are in use. */
  claim(bytes: number): Claim | undefined {
    const words = this.#words;
    for (let at = FIRST_CLAIM; at < WORDS; at += 2) {
      if (Atomics.compareExchange(words, at, 0, kibOf(bytes)) !== 0) continue;
      Atomics.store(words, at + 1, Atomics.add(words, TICKETS, 1));
      Atomics.add(words, CLAIMS, 1);
      return at;
    }
    return undefined;
  }

  withdraw(claim: Claim): void {
    Atomics.store(this.#words, claim, 0);
    Atomics.sub(this.#words, CLAIMS, 1);
  }

  /** The KiB of all claims that are older than `own`. */
  #claimedBefore(own: Claim | undefined): number {
    const words = this.#words;
    const ticket = Atomics.load(words, own === undefined ? TICKETS : own + 1);
    let claimedKib = 0;
    for (let at = FIRST_CLAIM; at < WORDS; at += 2) {
      const kib = Atomics.load(words, at);
      // Tickets wrap around.
      if (kib > 0 && ((Atomics.load(words, at + 1) - ticket) | 0) < 0) claimedKib += kib;
    }
    return claimedKib;
  }
}

function kibOf(bytes: number): number {
  return Math.ceil(bytes / KIB);
}
