// Leases on copies whose memory is reserved.

import type { Lease, MemoryBudget } from "./files.ts";

/** A smaller buffer is left to the garbage collector, and may be part of a pool. */
const FREED_BYTES_MIN = 32 * 1024;

/** Owns a copy and the reservation of its size, and frees both when it is released. */
export class ReservedLease implements Lease {
  readonly bytes: Uint8Array;
  readonly isBuffered = true;
  readonly isReserved = true;
  #memory: MemoryBudget | undefined;

  constructor(bytes: Uint8Array, memory: MemoryBudget) {
    this.bytes = bytes;
    this.#memory = memory;
  }

  release(): void {
    const memory = this.#memory;
    if (memory === undefined) return;
    this.#memory = undefined;
    const { length, buffer } = this.bytes;
    memory.release(length);
    // The garbage collector would let many times the budget pile up.
    const isOwn = buffer instanceof ArrayBuffer && length === buffer.byteLength;
    if (isOwn && length >= FREED_BYTES_MIN) buffer.transfer(0);
  }
}
