// Reads a file with O_DIRECT: the bytes come from the storage device, and evict nothing from the
// page cache. The thread waits for the disk, so only threads of the job pool call this.

import { closeSync, constants, openSync, readSync } from "node:fs";
import { diskFault, errorCode } from "./errors.ts";

/** A multiple of the logical block size of every common device. */
const ALIGNMENT_BYTES = 4096;
const BUFFER_BYTES = 1024 * 1024 + ALIGNMENT_BYTES;

let aligned: Uint8Array | undefined;

/** Implements `Files.readUncached`. */
export function readUncached(
  path: string,
  position: number,
  length: number,
): Uint8Array | undefined {
  if (constants.O_DIRECT === undefined) return undefined;
  let fd: number | undefined;
  try {
    fd = openSync(path, constants.O_RDONLY | constants.O_DIRECT);
    return readAligned(fd, position, length);
  } catch (error) {
    // The file system has no direct I/O, or needs a larger alignment.
    if (errorCode(error) === "EINVAL") return undefined;
    throw diskFault("read", path, error);
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}

function readAligned(fd: number, position: number, length: number): Uint8Array {
  // V8 takes the memory of a resizable buffer directly from mmap, so it starts at a page boundary.
  aligned ??= new Uint8Array(new ArrayBuffer(BUFFER_BYTES, { maxByteLength: BUFFER_BYTES }));
  const bytes = new Uint8Array(length);
  let done = 0;
  while (done < length) {
    const skipped = (position + done) % ALIGNMENT_BYTES;
    const blocks = Math.ceil((skipped + length - done) / ALIGNMENT_BYTES);
    const wanted = Math.min(BUFFER_BYTES, blocks * ALIGNMENT_BYTES);
    const count = readSync(fd, aligned, 0, wanted, position + done - skipped);
    if (count <= skipped) break;
    const part = aligned.subarray(skipped, Math.min(count, skipped + length - done));
    bytes.set(part, done);
    done += part.length;
  }
  return bytes.subarray(0, done);
}
