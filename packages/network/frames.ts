// Cuts a stream of bytes into frames: an int32 with the size, then so many bytes. Servers use it in
// `request_frames.ts`, and clients in `peer.ts`.
//
// A frame that arrives whole is passed on as a view of the received bytes. One that arrives in
// pieces is assembled in a buffer that grows with it, so that a declared size alone costs nothing.
// The connections of a server reuse these buffers (`incoming/spare_buffers.ts`), and reserve the
// memory of a large frame before it is allocated (`FrameCutter.admit`).

import { Malformed } from "@odradek/protocol/wire/malformed";
import {
  allocate,
  allocateReusable,
  free,
  type SpareBuffers,
  whenUnpinned,
} from "./incoming/spare_buffers.ts";

export { SpareBuffers } from "./incoming/spare_buffers.ts";

const SIZE_BYTES = 4;
/** The first two bytes of a TLS handshake record: its content type and major version. */
const TLS_HANDSHAKE = 0x1603;
/** The first buffer of a frame in pieces. It doubles until `DOUBLED_BYTES_MAX` have arrived. */
const GATHER_BYTES_MIN = 16 * 1024;
const DOUBLED_BYTES_MAX = 64 * 1024;
/**
 * After that it grows by this factor, so that only a small part of a frame is copied again. Pages
 * that have not been written yet take no memory.
 */
const GROWTH = 16;
/**
 * A server buffers this much of a frame without a reservation. It covers a TLS record, and a
 * Produce request with one batch of the Java client's default size.
 */
export const SMALL_REQUEST_BYTES = 20 * 1024;
/**
 * An admitted frame of up to this size is allocated at once. A larger one grows too: V8 counts the
 * unused pages, so each client that abandons such a frame would cause a full garbage collection.
 */
const WHOLE_BYTES_MAX = 8 * 1024 * 1024;
/** A spare buffer exceeds the reservation of its frame by at most this factor. */
const RESERVED_FACTOR_MAX = 1.5;
/** Enough of a request header to recognize the client id of a node. */
const HEAD_BYTES = 32;

/**
 * Takes a frame without its size. `isShared`: the bytes are good during the call only. False: no
 * further frame is to be cut now.
 */
export type FrameTaker = (frame: Uint8Array, isShared: boolean) => unknown;

/** Thrown for a frame that is larger than `bytesMax`. */
export class TooLarge extends Malformed {}

/** Thrown for a frame that is larger than all the memory for requests. */
export class NeverFits extends TooLarge {}

export class FrameCutter {
  /**
   * Decides whether a frame above `SMALL_REQUEST_BYTES` may be read now. It is first called when
   * that much has arrived, so that a declared size alone reserves nothing. Absent: all frames may.
   */
  admit: ((sizeBytes: number, head: Uint8Array) => boolean) | undefined;
  /** Limits the size of the next frames. */
  bytesMax: number;
  /** The size of the assembled frames whose bytes a handler still retains. */
  retainedBytes = 0;
  /** Called when `retainedBytes` has fallen. */
  released: (() => void) | undefined;
  readonly #spares: SpareBuffers | undefined;
  /** Gathered frames go back to the spares once they have been taken. */
  readonly #isLent: boolean;
  /** What has come of a size, and how much: the last four bytes make an int32. */
  #size = 0;
  #sizeLength = 0;
  /** The size of the frame that is being gathered; -1: it is not known yet. */
  #frameBytes = -1;
  #gathered: Uint8Array = NONE;
  #gatheredLength = 0;
  /** Whether `#gathered` was used before, so that all its pages may be resident. */
  #isSpare = false;
  #hasStopped = false;
  #isAdmitted = false;

  /**
   * Frames of more than `bytesMax` are refused. Frames in pieces are whoever's takes them, unless
   * there are `spares`: then they gather there and are shared as well. `isGiven`: they are not, and
   * whoever takes them gives them back.
   */
  constructor(bytesMax: number, spares?: SpareBuffers, { isGiven = false } = {}) {
    this.bytesMax = bytesMax;
    this.#spares = spares;
    this.#isLent = spares !== undefined && !isGiven;
  }

  /** The memory of an incomplete frame: a spare buffer, or at most twice what has arrived. */
  get heldBytes(): number {
    const { length } = this.#gathered;
    if (this.#isSpare) return length;
    return Math.min(length, Math.max(DOUBLED_BYTES_MAX, this.#gatheredLength));
  }

  /** Size of the frame that has begun and not come whole; 0: there is none. */
  get unfinishedBytes(): number {
    return Math.max(0, this.#frameBytes);
  }

  /** What has not come yet of that frame. */
  get missingBytes(): number {
    return this.unfinishedBytes - this.#gatheredLength;
  }

  /**
   * How many of the bytes were used: all, unless `take` or `admit` has returned false. Malformed
   * for a size below 0, TooLarge for one above the limit; earlier frames have been passed on.
   */
  feed(bytes: Uint8Array, take: FrameTaker): number {
    let at = 0;
    while (at < bytes.length) {
      at = this.#frameBytes < 0 ? this.#readSize(bytes, at) : at;
      if (this.#frameBytes < 0) return at;
      if (this.#frameBytes > SMALL_REQUEST_BYTES && !this.#mayRead(bytes, at)) return at;
      at = this.#readFrame(bytes, at, take);
      if (this.#hasStopped) {
        this.#hasStopped = false;
        return at;
      }
    }
    return at;
  }

  /** What has come of a frame that is not whole, its size first. It is not gathered any further. */
  takeUnfinished(): Uint8Array {
    const hasSize = this.#frameBytes >= 0;
    const sizeLength = hasSize ? SIZE_BYTES : this.#sizeLength;
    const size = hasSize ? this.#frameBytes : this.#size << (8 * (SIZE_BYTES - sizeLength));
    const bytes = new Uint8Array(sizeLength + this.#gatheredLength);
    for (let at = 0; at < sizeLength; at++) bytes[at] = size >>> (8 * (SIZE_BYTES - 1 - at));
    bytes.set(this.#gathered.subarray(0, this.#gatheredLength), sizeLength);
    this.#frameBytes = -1;
    this.#sizeLength = 0;
    this.end();
    return bytes;
  }

  /** The rest of a frame will not come. */
  end(): void {
    free(this.#gathered);
    this.#startAnew();
  }

  #startAnew(): void {
    this.#gathered = NONE;
    this.#gatheredLength = 0;
  }

  #readSize(bytes: Uint8Array, start: number): number {
    let at = start;
    while (this.#sizeLength < SIZE_BYTES && at < bytes.length) {
      this.#size = this.#size << 8 | (bytes[at++] as number);
      this.#sizeLength++;
    }
    if (this.#sizeLength < SIZE_BYTES) return at;
    this.#sizeLength = 0;
    const size = this.#size;
    if (size < 0) throw new Malformed(`Cannot read frame: invalid size ${size}`);
    if (size > this.bytesMax) {
      if (size >>> 16 === TLS_HANDSHAKE) {
        throw new Malformed(
          "Received a TLS handshake on a plaintext connection: " +
            "check the client's port and security.protocol",
        );
      }
      throw new TooLarge(`Cannot read frame: ${size} bytes exceed the limit of ${this.bytesMax}`);
    }
    this.#frameBytes = size;
    this.#isAdmitted = false;
    return at;
  }

  #mayRead(bytes: Uint8Array, at: number): boolean {
    if (this.#isAdmitted || this.admit === undefined) return true;
    if (this.#gatheredLength + bytes.length - at < SMALL_REQUEST_BYTES) return true;
    const before = this.#gathered.subarray(0, Math.min(HEAD_BYTES, this.#gatheredLength));
    const head = joined(before, bytes.subarray(at, at + HEAD_BYTES - before.length));
    this.#isAdmitted = this.admit(this.#frameBytes, head);
    return this.#isAdmitted;
  }

  #readFrame(bytes: Uint8Array, at: number, take: FrameTaker): number {
    const size = this.#frameBytes;
    if (this.#gatheredLength === 0 && bytes.length - at >= size) {
      this.#frameBytes = -1;
      this.#hasStopped = take(bytes.subarray(at, at + size), true) === false;
      return at + size;
    }
    const piece = bytes.subarray(at, at + size - this.#gatheredLength);
    this.#gather(piece, size);
    if (this.#gatheredLength === size) {
      const gathered = this.#gathered;
      this.#frameBytes = -1;
      this.#startAnew();
      this.#spares?.lend(gathered);
      this.#hasStopped = take(gathered.subarray(0, size), this.#isLent) === false;
      if (this.#isLent) this.#giveBack(gathered, size);
    }
    return at + piece.length;
  }

  #giveBack(buffer: Uint8Array, frameBytes: number): void {
    this.#spares?.give(buffer);
    const isRetained = whenUnpinned(buffer, () => {
      this.retainedBytes -= frameBytes;
      this.released?.();
    });
    if (isRetained) this.retainedBytes += frameBytes;
  }

  #gather(piece: Uint8Array, size: number): void {
    const needed = this.#gatheredLength + piece.length;
    if (needed > this.#gathered.length) this.#grow(needed, size);
    this.#gathered.set(piece, this.#gatheredLength);
    this.#gatheredLength = needed;
  }

  #grow(needed: number, size: number): void {
    const old = this.#gathered;
    const spares = this.#spares;
    const planned = this.#plannedBytes(needed, size);
    const spare = spares?.take(planned, this.#isAdmitted ? RESERVED_FACTOR_MAX : undefined);
    this.#isSpare = spare !== undefined;
    if (spare !== undefined) this.#gathered = spare;
    else if (this.#isAdmitted ? size < DOUBLED_BYTES_MAX : needed < DOUBLED_BYTES_MAX) {
      const doubled = Math.max(needed, GATHER_BYTES_MIN, 2 * old.length);
      this.#gathered = allocate(this.admit === undefined ? Math.min(size, doubled) : planned);
    } else this.#gathered = spares === undefined ? allocate(planned) : allocateReusable(planned);
    this.#gathered.set(old.subarray(0, this.#gatheredLength));
    this.#discard(old);
  }

  #plannedBytes(needed: number, size: number): number {
    if (this.#isAdmitted) {
      if (size <= WHOLE_BYTES_MAX) return size;
    } else if (this.admit !== undefined) return Math.min(size, SMALL_REQUEST_BYTES);
    // The frame's size, or the smallest of 1/16, 1/256 and so on of it that suffices.
    let planned = size;
    while (planned >= GROWTH * Math.max(needed, DOUBLED_BYTES_MAX)) {
      planned = Math.ceil(planned / GROWTH);
    }
    return planned;
  }

  #discard(buffer: Uint8Array): void {
    if (this.#spares === undefined || buffer.length < DOUBLED_BYTES_MAX) free(buffer);
    else this.#spares.give(buffer);
  }
}

const NONE = new Uint8Array(0);

/** A copy of both. */
export function joined(first: Uint8Array, second: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(first.length + second.length);
  bytes.set(first);
  bytes.set(second, first.length);
  return bytes;
}
