// Cuts a stream of bytes into frames: an int32 with the size, then so many bytes. Servers use it in
// `request_frames.ts`, and clients in `peer.ts`.
//
// A frame that arrives whole is passed on as a view of the received bytes. One that arrives in
// pieces is gathered in memory that grows with it, so that a claimed size alone costs nothing.
//
// The connections of a server share that memory. To allocate, zero and unmap a megabyte takes
// longer than to handle the request in it.

import { Malformed } from "@odradek/protocol/wire/malformed";

const SIZE_BYTES = 4;
/** First allocation for a frame in pieces; doubles as the bytes come. */
const GATHER_BYTES_MIN = 16 * 1024;
/**
 * From then on a frame gets another one of as much each time, and is joined when it is whole: to
 * copy 40 MB takes 30 ms, and nobody else is served meanwhile.
 */
const GATHER_BYTES_MAX = 1024 * 1024;

/** Bounds all spare buffers together. */
const SPARE_BYTES_MAX = 8 * 1024 * 1024;
/** A spare buffer that is larger by more than this is kept for larger frames. */
const SPARE_FACTOR_MAX = 8;

/**
 * Takes a frame without its size. `isShared`: the bytes are good during the call only. False: no
 * further frame is to be cut now.
 */
export type FrameTaker = (frame: Uint8Array, isShared: boolean) => unknown;

/** Thrown for a frame that is larger than `bytesMax`. */
export class TooLarge extends Malformed {}

/** Keeps the memory of frames that are done for the next ones. */
export class SpareBuffers {
  readonly #spares: Uint8Array[] = [];
  #bytes = 0;

  /** The smallest that is large enough; undefined if there is none, or it is far too large. */
  take(bytesMin: number): Uint8Array | undefined {
    let best: Uint8Array | undefined;
    for (const spare of this.#spares) {
      const fits = spare.length >= bytesMin && spare.length <= bytesMin * SPARE_FACTOR_MAX;
      if (fits && spare.length < (best?.length ?? Number.POSITIVE_INFINITY)) best = spare;
    }
    if (best === undefined) return undefined;
    this.#spares.splice(this.#spares.indexOf(best), 1);
    this.#bytes -= best.length;
    return best;
  }

  give(buffer: Uint8Array): void {
    // What is not kept goes at once: collecting garbage would let it pile up.
    if (this.#bytes + buffer.length > SPARE_BYTES_MAX) return void free(buffer);
    this.#spares.push(buffer);
    this.#bytes += buffer.length;
  }
}

export class FrameCutter {
  /** Limits the size of the next frames. */
  bytesMax: number;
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
  /** Earlier buffers of the same frame, which are full. */
  #before = NONE_BEFORE;
  #beforeBytes = 0;
  #hasStopped = false;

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

  /** Memory that the frame takes that has not come whole yet: at most twice what has come. */
  get heldBytes(): number {
    return this.#beforeBytes + this.#gathered.length;
  }

  /** Size of the frame that has begun and not come whole; 0: there is none. */
  get unfinishedBytes(): number {
    return Math.max(0, this.#frameBytes);
  }

  /** What has not come yet of that frame. */
  get missingBytes(): number {
    return this.unfinishedBytes - this.#beforeBytes - this.#gatheredLength;
  }

  /**
   * How many of the bytes were used: all, unless `take` has said no. Malformed for a size below 0,
   * TooLarge for one above the limit; what came before it has been handed on.
   */
  feed(bytes: Uint8Array, take: FrameTaker): number {
    let at = 0;
    while (at < bytes.length) {
      at = this.#frameBytes < 0 ? this.#readSize(bytes, at) : at;
      if (this.#frameBytes < 0) return at;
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
    const bytes = new Uint8Array(sizeLength + this.#beforeBytes + this.#gatheredLength);
    for (let at = 0; at < sizeLength; at++) bytes[at] = size >>> (8 * (SIZE_BYTES - 1 - at));
    let at = sizeLength;
    for (const one of this.#before) {
      bytes.set(one, at);
      at += one.length;
    }
    bytes.set(this.#gathered.subarray(0, this.#gatheredLength), at);
    this.#frameBytes = -1;
    this.#sizeLength = 0;
    this.end();
    return bytes;
  }

  /** The rest of a frame will not come. */
  end(): void {
    for (const one of this.#before) free(one);
    free(this.#gathered);
    this.#startAnew();
  }

  #startAnew(): void {
    this.#gathered = NONE;
    this.#gatheredLength = 0;
    this.#before = NONE_BEFORE;
    this.#beforeBytes = 0;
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
      throw new TooLarge(`Cannot read frame: ${size} bytes exceed the limit of ${this.bytesMax}`);
    }
    this.#frameBytes = size;
    return at;
  }

  #readFrame(bytes: Uint8Array, at: number, take: FrameTaker): number {
    const size = this.#frameBytes;
    if (this.#gatheredLength === 0 && bytes.length - at >= size) {
      this.#frameBytes = -1;
      this.#hasStopped = take(bytes.subarray(at, at + size), true) === false;
      return at + size;
    }
    const piece = bytes.subarray(at, at + size - this.#beforeBytes - this.#gatheredLength);
    this.#gather(piece, size);
    if (this.#beforeBytes + this.#gatheredLength === size) {
      const gathered = this.#join(size);
      this.#frameBytes = -1;
      this.#startAnew();
      this.#hasStopped = take(gathered.subarray(0, size), this.#isLent) === false;
      if (this.#isLent) this.#spares?.give(gathered);
    }
    return at + piece.length;
  }

  #gather(piece: Uint8Array, size: number): void {
    let left = piece;
    while (left.length > 0) {
      const length = this.#gatheredLength;
      if (length === this.#gathered.length) this.#grow(length + left.length, size);
      const part = left.subarray(0, this.#gathered.length - this.#gatheredLength);
      this.#gathered.set(part, this.#gatheredLength);
      this.#gatheredLength += part.length;
      left = left.subarray(part.length);
    }
  }

  /** What has been gathered is full: there are so many bytes with those that have come. */
  #grow(needed: number, size: number): void {
    const gathered = this.#gathered;
    if (gathered.length >= GATHER_BYTES_MAX) {
      this.#before = [...this.#before, gathered];
      this.#beforeBytes += gathered.length;
      this.#gathered = new Uint8Array(Math.min(size - this.#beforeBytes, GATHER_BYTES_MAX));
      this.#gatheredLength = 0;
      return;
    }
    const length = Math.max(needed, GATHER_BYTES_MIN, gathered.length * 2);
    this.#gathered = this.#spares?.take(size) ?? new Uint8Array(Math.min(size, length));
    this.#gathered.set(gathered);
    free(gathered);
  }

  #join(size: number): Uint8Array {
    if (this.#beforeBytes === 0) return this.#gathered;
    const whole = new Uint8Array(size);
    let at = 0;
    for (const one of [...this.#before, this.#gathered]) {
      whole.set(one, at);
      at += one.length;
      free(one);
    }
    return whole;
  }
}

const NONE_BEFORE: readonly Uint8Array[] = [];
const NONE = new Uint8Array(0);

/** Nobody sees the buffer any more: its memory goes back now, not when garbage is collected. */
function free({ buffer, length }: Uint8Array): void {
  if (length > 0) (buffer as ArrayBuffer).transfer(0);
}

/** A copy of both. */
export function joined(first: Uint8Array, second: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(first.length + second.length);
  bytes.set(first);
  bytes.set(second, first.length);
  return bytes;
}
