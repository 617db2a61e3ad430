// Parts that lie one after another in a file, written by as few calls as can be.

import { write, writeSync, writevSync } from "node:fs";
import { promisify } from "node:util";

const writeAsync = promisify(write);

export function writeAll(
  fd: number,
  given: readonly Uint8Array[],
  position: number,
): void {
  const parts = joinedWhereAdjacent(given);
  const [first] = parts;
  if (first !== undefined && parts.length === 1) {
    return writePart(fd, first, position);
  }
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const written = writevSync(fd, parts, position);
  if (written === length) return;
  // A short write is rare: the rest goes part by part.
  let at = 0;
  for (const part of parts) {
    const done = Math.max(0, Math.min(part.length, written - at));
    if (done < part.length) {
      writePart(fd, part.subarray(done), position + at + done);
    }
    at += part.length;
  }
}

/** Like `writeAll`, on the process's thread pool. */
export async function writeAllAsync(
  fd: number,
  parts: readonly Uint8Array[],
  position: number,
): Promise<void> {
  let start = position;
  for (const part of joinedWhereAdjacent(parts)) {
    for (let at = 0; at < part.length; ) {
      at += (await writeAsync(fd, part, at, part.length - at, start + at)).bytesWritten;
    }
    start += part.length;
  }
}

/** Batches of one fetch lie behind each other in memory, as they will on disk: one part, then. */
function joinedWhereAdjacent(parts: readonly Uint8Array[]): readonly Uint8Array[] {
  if (parts.length === 1) return parts;
  const joined: Uint8Array[] = [];
  for (const part of parts) {
    const last = joined.at(-1);
    if (last !== undefined && last.buffer === part.buffer && endOf(last) === part.byteOffset) {
      const length = last.length + part.length;
      joined[joined.length - 1] = new Uint8Array(last.buffer, last.byteOffset, length);
    } else joined.push(part);
  }
  return joined;
}

function endOf({ byteOffset, byteLength }: Uint8Array): number {
  return byteOffset + byteLength;
}

function writePart(fd: number, part: Uint8Array, position: number): void {
  let at = 0;
  while (at < part.length) {
    at += writeSync(fd, part, at, part.length - at, position + at);
  }
}
