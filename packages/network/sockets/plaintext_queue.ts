// The writes of a TLS connection that are not encrypted yet. They are encrypted in slices, as fast
// as the peer reads, so a large response is never copied as a whole.

import type { Lease } from "@odradek/base";
import { copyBytes } from "@odradek/base/mapped_memory";

/** Eight full records, which stay in the CPU's cache between the copies. */
const SLICE_BYTES = 128 * 1024;

/** Shared by the connections of a thread. */
let joined: Uint8Array | undefined;

interface QueuedWrite {
  readonly parts: readonly Uint8Array[];
  readonly leases: readonly Lease[];
  next: QueuedWrite | undefined;
}

export class PlaintextQueue {
  bytes = 0;
  #first: QueuedWrite | undefined;
  #last: QueuedWrite | undefined;
  /** The next part of the first write, and the position in that part. */
  #index = 0;
  #offset = 0;

  get isEmpty(): boolean {
    return this.#first === undefined;
  }

  push(parts: readonly Uint8Array[], leases: readonly Lease[]): void {
    const write = { parts, leases, next: undefined };
    if (this.#last === undefined) this.#first = write;
    else this.#last.next = write;
    this.#last = write;
    for (const { length } of parts) this.bytes += length;
  }

  /**
   * Returns a copy of the next bytes, valid until the next call on this thread. Adds the leases of
   * completed writes to `completed`. Throws Fault if mapped bytes cannot be read.
   */
  take(completed: Lease[]): Uint8Array {
    joined ??= new Uint8Array(SLICE_BYTES);
    let length = 0;
    while (this.#first !== undefined) {
      const part = this.#first.parts[this.#index];
      if (part === undefined) this.#remove(this.#first, completed);
      else if (length === SLICE_BYTES) break;
      else length += this.#copy(part, joined, length);
    }
    this.bytes -= length;
    return joined.subarray(0, length);
  }

  /** Discards all writes, and returns their leases. */
  clear(): Lease[] {
    const leases: Lease[] = [];
    while (this.#first !== undefined) this.#remove(this.#first, leases);
    this.bytes = 0;
    return leases;
  }

  /** Returns the number of bytes copied. */
  #copy(part: Uint8Array, target: Uint8Array, at: number): number {
    const start = this.#offset;
    const end = Math.min(part.length, start + target.length - at);
    copyBytes(end - start === part.length ? part : part.subarray(start, end), target, at);
    this.#offset = end < part.length ? end : 0;
    if (end === part.length) this.#index++;
    return end - start;
  }

  #remove({ leases, next }: QueuedWrite, completed: Lease[]): void {
    for (const lease of leases) completed.push(lease);
    this.#first = next;
    if (next === undefined) this.#last = undefined;
    this.#index = 0;
    this.#offset = 0;
  }
}
