// Cuts what a connection reads into the frames of requests. Keeps the bytes after the last frame
// that could be taken, until `connection.ts` takes more.

import { FrameCutter, joined, SMALL_REQUEST_BYTES, type SpareBuffers } from "../frames.ts";
import { free } from "./spare_buffers.ts";

export interface RequestFramesOptions {
  /** The largest frame that is taken. */
  readonly bytesMax: number;
  /** Memory that all connections of the listener share. */
  readonly spares: SpareBuffers;
  /**
   * Takes a frame, which comes without its size field. Returns whether it takes another one.
   * `isShared`: the bytes are valid only during the call.
   */
  readonly take: (frame: Uint8Array, isShared: boolean) => boolean;
  /** As `FrameCutter.admit`. */
  readonly admit: (sizeBytes: number, head: Uint8Array) => boolean;
  /** Called when `retainedBytes` has fallen, in the middle of a handler's work. */
  readonly released: () => void;
}

export class RequestFrames {
  readonly #cutter: FrameCutter;
  readonly #take: RequestFramesOptions["take"];
  #isClosed = false;
  #left: Uint8Array | undefined;

  constructor({ bytesMax, spares, take, admit, released }: RequestFramesOptions) {
    this.#cutter = new FrameCutter(bytesMax, spares);
    this.#cutter.released = released;
    this.#cutter.admit = (sizeBytes, head) => !this.#isClosed && admit(sizeBytes, head);
    this.#take = take;
  }

  /** Whether no frame is taken any more. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Bytes that have come and wait until more frames may be taken. */
  get leftBytes(): number {
    return this.#left?.length ?? 0;
  }

  /** Memory of the bytes that wait and of an incomplete frame. */
  get heldBytes(): number {
    return this.#cutter.heldBytes + this.leftBytes;
  }

  /** The size of the taken frames that are still in use, such as batches that await their write. */
  get retainedBytes(): number {
    return this.#cutter.retainedBytes;
  }

  /** The bytes that an incomplete frame still needs. */
  get missingBytes(): number {
    return this.#cutter.missingBytes;
  }

  /** Sets the size limit for the next frames. */
  set bytesMax(bytesMax: number) {
    this.#cutter.bytesMax = bytesMax;
  }

  /**
   * Passes on the frames in what was left and in `bytes`, until `take` or `admit` returns false.
   * Malformed for an invalid size.
   */
  read(bytes: Uint8Array): void {
    const left = this.#left;
    if (left !== undefined) {
      this.#left = joined(left, bytes);
      return this.readLeft();
    }
    const usedBytes = this.#cutter.feed(bytes, this.#hand);
    // The socket will overwrite its buffer.
    if (usedBytes < bytes.length && !this.#isClosed) this.#left = bytes.slice(usedBytes);
  }

  /** Continues with the bytes that were left. */
  readLeft(): void {
    const left = this.#left;
    if (left === undefined) return;
    this.#left = undefined;
    const usedBytes = this.#cutter.feed(left, this.#hand);
    if (usedBytes < left.length && !this.#isClosed) this.#left = left.subarray(usedBytes);
    // Requests in flight still have views of the buffer, which would keep all of it allocated.
    else if (left.buffer.byteLength > 2 * SMALL_REQUEST_BYTES) free(left);
  }

  /** Begins with bytes that another thread has read. */
  goOnWith(received: Uint8Array): void {
    this.#left = new Uint8Array(received);
  }

  /** Closes, and returns all that has come and was not taken. */
  takeOut(): Uint8Array {
    const unfinished = this.#cutter.takeUnfinished();
    const all = this.#left === undefined ? unfinished : joined(unfinished, this.#left);
    this.end();
    return all;
  }

  /** Takes no further frame, and drops the bytes that were left. */
  close(): void {
    this.#isClosed = true;
    this.#left = undefined;
  }

  /** Closes, and frees the memory of an incomplete frame. */
  end(): void {
    this.close();
    this.#cutter.end();
  }

  readonly #hand = (frame: Uint8Array, isShared: boolean): boolean => {
    if (this.#isClosed) return false;
    return this.#take(frame, isShared);
  };
}
