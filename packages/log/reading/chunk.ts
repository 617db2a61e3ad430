// The part of a segment whose batch headers are being inspected, copied by pread. One buffer serves
// the whole thread, since a lookup never waits while it uses the buffer.

import type { DataFile } from "@odradek/base";
import { readNow } from "./cold.ts";

export const CHUNK_BYTES_MAX = 32 * 1024;

const buffer = new Uint8Array(CHUNK_BYTES_MAX);
let chunkFile: DataFile | undefined;
let chunkStart = 0;
let chunkEnd = 0;

/** Reads up to `length` bytes. They are valid until the next call. */
export function readChunk(file: DataFile, position: number, length: number): Uint8Array {
  const bytes = buffer.subarray(0, Math.min(length, file.size - position));
  chunkFile = undefined;
  readNow(file, bytes, position);
  chunkFile = file;
  chunkStart = position;
  chunkEnd = position + bytes.length;
  return bytes;
}

/**
 * The last chunk from `position` on; undefined unless it has at least `lengthMin` bytes there. Only
 * for the lookup that has read the chunk, because the file may be truncated after it.
 */
export function restOfChunk(
  file: DataFile,
  position: number,
  lengthMin: number,
): Uint8Array | undefined {
  if (file !== chunkFile || position < chunkStart || position + lengthMin > chunkEnd) return;
  return buffer.subarray(position - chunkStart, chunkEnd - chunkStart);
}
