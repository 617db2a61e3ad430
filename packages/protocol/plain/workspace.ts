// The memory in which a payload is decompressed: one buffer with the output first and a copy of the
// input behind it. Decoders thus need no view per payload, and native code gets fixed addresses.

import { Malformed } from "../wire/malformed.ts";

/** Decoders copy whole words, so they read and write up to 32 bytes beyond either part. */
const PADDING_BYTES = 64;
/** Decoders calculate positions as 32-bit integers. */
const BYTES_MAX = 2 ** 31 - 1;
/** From this length on, a call of `copyWithin` is faster than a loop. */
const LONG_COPY_BYTES = 128;

/** What a decoder returns instead of a position if the input is invalid or the output too long. */
export const NOT_DECODED = -1;

/** A compressed block and the space for its output, as positions in a workspace. */
export interface BlockRange {
  readonly inputStart: number;
  readonly inputEnd: number;
  readonly outputStart: number;
  readonly outputLimit: number;
  /** The lowest position that a back-reference may reach. Bytes below it are of other payloads. */
  readonly historyStart: number;
}

export class Workspace {
  /** Not zeroed: only bytes that a decoder has written for the current payload may be read. */
  readonly bytes: Uint8Array;
  readonly view: DataView;
  readonly outputBytesMax: number;
  readonly inputStart: number;
  inputEnd: number;

  /** `memory` replaces a new buffer. It must have 128 bytes more than the output and input. */
  constructor(outputBytesMax: number, inputBytesMax: number, memory?: ArrayBuffer) {
    this.outputBytesMax = outputBytesMax;
    this.inputStart = outputBytesMax + PADDING_BYTES;
    this.inputEnd = this.inputStart;
    const size = this.inputStart + inputBytesMax + PADDING_BYTES;
    if (size > BYTES_MAX) throw new Malformed("Cannot decompress a block of 2 GiB or more");
    const buffer = memory ?? Buffer.allocUnsafeSlow(size).buffer;
    this.bytes = new Uint8Array(buffer);
    this.view = new DataView(buffer);
  }

  /** Copies the input, which must not be longer than `inputBytesMax`. */
  load(input: Uint8Array): void {
    this.bytes.set(input, this.inputStart);
    this.inputEnd = this.inputStart + input.length;
  }

  /** Copies input bytes to the output. May overwrite 15 bytes beyond them. */
  copyLiteral(to: number, from: number, length: number): void {
    if (length >= LONG_COPY_BYTES) this.bytes.copyWithin(to, from, from + length);
    else for (let i = 0; i < length; i += 16) copy16(this.view, to + i, from + i);
  }

  /** Repeats output from `distance` bytes back, which may overlap. May overwrite 15 bytes more. */
  copyMatch(to: number, distance: number, length: number): void {
    const { bytes, view } = this;
    const from = to - distance;
    if (length >= LONG_COPY_BYTES) {
      // Each step doubles the repeated pattern.
      for (let at = to; at < to + length; at += at - from) {
        bytes.copyWithin(at, from, Math.min(at, from + to + length - at));
      }
    } else if (distance >= MATCH_STEP_BYTES) {
      for (let i = 0; i < length; i += 16) copy16(view, to + i, from + i);
    } else {
      for (let i = 0; i < length; i++) bytes[to + i] = bytes[from + i] as number;
    }
  }
}

/** `copy16` repeats overlapping output correctly from this distance on. */
export const MATCH_STEP_BYTES = 8;

/** Optimized code keeps the 64-bit integer in a register. A float could change a NaN's bits. */
export function copy8(view: DataView, to: number, from: number): void {
  view.setBigInt64(to, view.getBigInt64(from, true), true);
}

export function copy16(view: DataView, to: number, from: number): void {
  copy8(view, to, from);
  copy8(view, (to + 8) | 0, (from + 8) | 0);
}
