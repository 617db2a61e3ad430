// Remembers for one second which blocks of a thread's files were in the page cache, so that most
// fetches need no system call to find out. Pages can be evicted at any time, so this only avoids
// blocking: nothing relies on it for safety.

import type { Clock } from "@odradek/base";

export const RESIDENCY_BLOCK_BYTES = 128 * 1024;
const TRUST_MS = 1000;

export class Residency {
  readonly #clock: Clock;
  /** Block numbers by file. Bytes that are appended to a block later are in memory too. */
  readonly #blocks = new Map<object, Set<number>>();
  #expiresMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  has(file: object, position: number, end: number): boolean {
    this.#expire();
    const blocks = this.#blocks.get(file);
    if (blocks === undefined) return false;
    for (let block = blockOf(position); block * RESIDENCY_BLOCK_BYTES < end; block++) {
      if (!blocks.has(block)) return false;
    }
    return true;
  }

  /** Adds every block that the range overlaps. */
  add(file: object, position: number, end: number): void {
    this.#expire();
    const blocks = this.#blocks.get(file) ?? new Set<number>();
    this.#blocks.set(file, blocks);
    for (let block = blockOf(position); block * RESIDENCY_BLOCK_BYTES < end; block++) {
      blocks.add(block);
    }
  }

  #expire(): void {
    const nowMs = this.#clock.monotonic();
    if (nowMs < this.#expiresMs) return;
    this.#blocks.clear();
    this.#expiresMs = nowMs + TRUST_MS;
  }
}

function blockOf(position: number): number {
  return Math.floor(position / RESIDENCY_BLOCK_BYTES);
}

/** The range extended to whole blocks, as far as a file of `size` bytes has them. */
export function wholeBlocks(position: number, length: number, size: number) {
  const start = blockOf(position) * RESIDENCY_BLOCK_BYTES;
  const end = Math.ceil((position + length) / RESIDENCY_BLOCK_BYTES) * RESIDENCY_BLOCK_BYTES;
  return { start, end: Math.min(size, end) };
}
