// The memory for produced batches that are decompressed or recompressed in pieces. A few kilobytes
// of a request can need megabytes here, so the request's own reservation does not cover it.

import type { Clock } from "@odradek/base";
import type { MemoryPool, NodeBounds } from "@odradek/network";
import { free } from "@odradek/network/incoming/spare_buffers";
import { ReservationQueue } from "@odradek/network/memory/reservation_queue";
import { Refusal } from "@odradek/protocol/refusal";

/** One reactor's access to the node's pool "compression". */
export class ConversionMemory {
  /** The limit for one batch. One that exceeds the pool runs alone. */
  readonly bytesMax: number;
  readonly #queue: ReservationQueue;
  readonly #unwritten: MemoryPool;

  constructor(node: NodeBounds, clock: Clock) {
    this.bytesMax = node.memory.requestBytesMax;
    this.#queue = new ReservationQueue(node.pools.compression, clock);
    this.#unwritten = node.pools.produce;
  }

  /** Reserves a converted batch like a Produce request. Returns the release, if it fits now. */
  tryReserveUnwritten(bytes: number): (() => void) | undefined {
    const pool = this.#unwritten;
    if (bytes > pool.freeBytes || !pool.tryReserve(bytes)) return undefined;
    return () => pool.release(bytes);
  }

  /** `work` must not wait for other memory. */
  async withReserved<T>(wantedBytes: number, work: () => Promise<T>): Promise<T> {
    const queue = this.#queue;
    const bytes = Math.min(wantedBytes, this.bytesMax);
    if (!queue.tryReserve(bytes)) {
      await new Promise<void>((granted) => queue.enqueue({ bytes, group: "", granted }));
    }
    try {
      return await work();
    } finally {
      queue.release(bytes);
    }
  }
}

export function checkConversionFits(bytes: number, bytesMax: number): void {
  if (bytes <= bytesMax) return;
  throw new Refusal(
    "MESSAGE_TOO_LARGE",
    `Decompressing or recompressing the batch needs more than the ${bytesMax} bytes that the ` +
      "broker has for requests. Send smaller batches, or give the broker more memory",
  );
}

/** A reader joins a record of up to 256 KiB from its pieces, and holds no earlier ones. */
const HELD_BYTES_MAX = 1024 * 1024;

/** Frees a decoder's output. The garbage collector would let 64 MB of it accumulate. */
export class DecodedBuffers implements Disposable {
  /** The bytes that were decoded so far. */
  sizeBytes = 0;
  /** Whether the decoder has ended. */
  isComplete = false;
  readonly #input: ArrayBufferLike;
  /** The end of each buffer's last piece. Oldest first. */
  readonly #ends = new Map<ArrayBufferLike, number>();

  /** A decoder returns parts of `input` that are not compressed without a copy. */
  constructor(input: Uint8Array) {
    this.#input = input.buffer;
  }

  /** Call it when the reader asks for this piece. */
  add({ buffer, length }: Uint8Array): void {
    for (const [earlier, end] of this.#ends) {
      if (earlier === buffer || this.sizeBytes - end < HELD_BYTES_MAX) break;
      this.#free(earlier);
    }
    this.sizeBytes += length;
    if (buffer !== this.#input) this.#ends.set(buffer, this.sizeBytes);
  }

  /** A decoder that was abandoned may still write to its newest buffer. */
  [Symbol.dispose](): void {
    for (const buffer of [...this.#ends.keys()].slice(0, this.isComplete ? undefined : -1)) {
      this.#free(buffer);
    }
  }

  #free(buffer: ArrayBufferLike): void {
    this.#ends.delete(buffer);
    try {
      free(new Uint8Array(buffer));
    } catch (error) {
      // A small block may lie in Node's pool of buffers, which cannot be detached.
      if (!(error instanceof TypeError)) throw error;
    }
  }
}
