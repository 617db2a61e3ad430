// Finds the bytes that were loaded from disk for one sequential reader, and that it has passed.
// Evicting them keeps the replay of an old log from displacing recent records in the page cache.
// Once evicted bytes are loaded again, the file has several readers, and its bytes stay cached.

import type { ByteRange, DataFile } from "@odradek/base";

const MIB = 1024 * 1024;
/** Stays cached behind the reader: its last response, which may still be in a socket's buffer. */
const KEPT_BYTES = 3 * MIB;
const EVICTED_BYTES_MIN = 4 * MIB;
const EVICTED_BYTES_MAX = 64 * MIB;
/** The kernel's own read-ahead leaves gaps between the loads of a sequential reader. */
const GAP_BYTES_MAX = 16 * MIB;

interface Scan {
  /** The bytes that were loaded and are not evicted yet. */
  start: number;
  end: number;
  /** The end of the last evicted range. */
  evictedEnd: number;
  isShared: boolean;
}

const scans = new WeakMap<DataFile, Scan>();

/** Called before bytes are loaded from disk. */
export function noteLoad(file: DataFile, position: number, length: number): void {
  const end = position + length;
  const scan = scans.get(file) ?? { start: position, end, evictedEnd: 0, isShared: false };
  scans.set(file, scan);
  scan.isShared ||= position < scan.evictedEnd;
  const isSequential = position >= scan.start && position <= scan.end + GAP_BYTES_MAX;
  if (!isSequential) scan.start = position;
  scan.end = isSequential ? Math.max(scan.end, end) : end;
}

/** Returns the bytes to evict after a read at `position`, if they are worth the system calls. */
export function takeScanned(file: DataFile, position: number): ByteRange | undefined {
  const scan = scans.get(file);
  // A read beyond the loaded bytes is that of another reader, such as one at the end of the log.
  if (scan === undefined || scan.isShared || position > scan.end) return undefined;
  const end = position - KEPT_BYTES;
  const start = Math.max(scan.start, end - EVICTED_BYTES_MAX);
  if (end - start < EVICTED_BYTES_MIN) return undefined;
  scan.start = end;
  scan.evictedEnd = end;
  return { position: start, length: end - start };
}
