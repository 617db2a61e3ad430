// Keeps reads of bytes that are not in the page cache from blocking a reactor. A lookup is plain
// synchronous code that reads with `readNow`. Under `withoutBlocking` it is abandoned at the first
// cold byte, and the caller repeats it from the start once those bytes are loaded. So a lookup
// always sees one state of the log, and must have no side effect before its last read.

import { type DataFile, Fault } from "@odradek/base";
import { TrustedBytes } from "./trusted_bytes.ts";

/** Bytes that are loaded at a time, since readers go on sequentially. */
const READ_AHEAD_BYTES = 4 * 1024 * 1024;
/** A read of this size is likely that of a consumer or follower that is catching up. */
const LARGE_READ_BYTES = 64 * 1024;

/** The bytes that a lookup needs. It is thrown, but is no Error: a stack trace is expensive. */
export class ColdBytes {
  readonly file: DataFile;
  readonly position: number;
  readonly length: number;

  constructor(file: DataFile, position: number, length: number) {
    this.file = file;
    this.position = position;
    this.length = length;
  }

  /** Loads the bytes on another thread. Rejects with Fault if the disk fails. */
  warm(): Promise<void> {
    const { file, position } = this;
    const length = Math.min(file.size - position, Math.max(this.length, READ_AHEAD_BYTES));
    return load(file, position, length);
  }
}

function load(file: DataFile, position: number, length: number): Promise<void> {
  TrustedBytes.loading(file, position + length);
  return file.warm(position, length);
}

let mayBlock = true;

/** Returns the result of `lookup`, or the bytes that must be loaded before it can succeed. */
export function withoutBlocking<T>(lookup: () => T): T | ColdBytes {
  const before = mayBlock;
  mayBlock = false;
  try {
    return lookup();
  } catch (thrown) {
    if (thrown instanceof ColdBytes) return thrown;
    throw thrown;
  } finally {
    mayBlock = before;
  }
}

/** Returns undefined if the lookup would have to wait for the disk. */
export function unlessCold<T>(lookup: () => T): T | undefined {
  const result = withoutBlocking(lookup);
  return result instanceof ColdBytes ? undefined : result;
}

/** Abandons the current non-blocking lookup if the bytes are not in memory. */
export function requireWarm(file: DataFile, position: number, length: number): void {
  if (mayBlock) return;
  if (!file.isInMemory(position, length)) throw new ColdBytes(file, position, length);
  if (length >= LARGE_READ_BYTES) prefetch(file, position + length, length);
}

const prefetching = new WeakSet<DataFile>();

/**
 * Loads the bytes after a large read while the client processes it, unless those of the next two
 * reads are in memory. Otherwise the disk and the client would wait for each other.
 */
function prefetch(file: DataFile, position: number, readBytes: number): void {
  const length = Math.min(file.size - position, 4 * readBytes, READ_AHEAD_BYTES);
  if (length <= 0 || prefetching.has(file)) return;
  if (file.isInMemory(position + Math.floor(length / 2), 1)) return;
  prefetching.add(file);
  void load(file, position, length)
    .catch(ignoreFault)
    .finally(() => prefetching.delete(file));
}

/** The read that needs the bytes reports the fault. */
function ignoreFault(error: unknown): void {
  if (!(error instanceof Fault)) throw error;
}

/** Fills `target` from the file. Throws Fault if the disk fails. */
export function readNow(file: DataFile, target: Uint8Array, position: number): void {
  requireWarm(file, position, target.length);
  file.readSync(target, position);
}

/** The segment or log that a lookup reads. */
export interface FileOwner {
  /** False once the file's segment is removed or closed. */
  uses(file: DataFile): boolean;
}

/** Loads the bytes. A fault of a file that was removed meanwhile says nothing about the disk. */
export async function warmFor(owner: FileOwner, cold: ColdBytes): Promise<void> {
  try {
    await cold.warm();
  } catch (error) {
    if (owner.uses(cold.file)) throw error;
  }
}

/** Repeats `lookup` until all that it reads is in memory. */
export async function whenWarm<T>(owner: FileOwner, lookup: () => T): Promise<T> {
  for (;;) {
    const result = withoutBlocking(lookup);
    if (!(result instanceof ColdBytes)) return result;
    await warmFor(owner, result);
  }
}
