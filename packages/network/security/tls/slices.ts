// How large answers are handed to TLS. Node copies what is written together into new memory of that
// size, and keeps all of it encrypted until it is sent: for an answer of 1 MB that is a fifth of
// what it costs. So only its beginning is joined, and the rest goes in slices.

import { copyBytes, isMapped } from "@odradek/base/mapped_memory";

/** What one record of TLS holds. */
const RECORD_BYTES = 16 * 1024;
/** Node passes on as much of what is encrypted in one turn. */
const SLICE_BYTES = 8 * RECORD_BYTES;

/** Cuts buffers into groups. Those with more than one buffer are small enough to be joined. */
export function slicesOf(buffers: readonly Uint8Array[]): Uint8Array[][] {
  // Mapped bytes are copied anyway, so joining costs nothing and saves writes.
  const joinedBytesMax = buffers.some(isMapped) ? SLICE_BYTES : RECORD_BYTES;
  const groups: Uint8Array[][] = [];
  let small: Uint8Array[] = [];
  let smallBytes = 0;
  const end = (): void => {
    if (small.length > 0) groups.push(small);
    small = [];
    smallBytes = 0;
  };
  for (const buffer of buffers) {
    let at = 0;
    if (small.length > 0 || buffer.length < joinedBytesMax) {
      at = Math.min(buffer.length, joinedBytesMax - smallBytes);
      small.push(buffer.subarray(0, at));
      smallBytes += at;
      if (smallBytes === joinedBytesMax) end();
    }
    for (; at < buffer.length; at += SLICE_BYTES) {
      const slice = buffer.subarray(at, at + SLICE_BYTES);
      if (joinedBytesMax === RECORD_BYTES || slice.length === SLICE_BYTES) groups.push([slice]);
      else [small, smallBytes] = [[slice], slice.length];
    }
  }
  end();
  return groups;
}

/** One per thread is enough: before a write returns, Node has encrypted or copied its bytes. */
let plaintext: Uint8Array | undefined;

/**
 * A group of `slicesOf` that OpenSSL may read: mapped bytes are copied first. The result is valid
 * until the next call. Throws Fault if the disk cannot deliver them.
 */
export function readableSlice(slice: readonly Uint8Array[]): readonly Uint8Array[] {
  if (!slice.some(isMapped)) return slice;
  plaintext ??= new Uint8Array(SLICE_BYTES);
  let length = 0;
  for (const part of slice) {
    copyBytes(part, plaintext, length);
    length += part.length;
  }
  return [plaintext.subarray(0, length)];
}
