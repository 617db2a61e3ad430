// Remembers which bytes of a segment file a fetch may send without verifying them: those that this
// process has recently written or verified, and so knows to be intact in the page cache.
//
// That stays true only until the kernel evicts a page and reads it from disk again. A load by a
// lookup ends the trust at once (`cold.ts`). A load by another thread or process cannot be
// observed, so trust also expires.

import type { DataFile } from "@odradek/base";

export const TRUST_MS = 60_000;
/** More than the kernel reads ahead of a load. */
const READ_AHEAD_BYTES_MAX = 64 * 1024 * 1024;

/** A position between two batches, and the lowest offset that the second may have. */
export interface Boundary {
  readonly position: number;
  readonly offset: number;
}

interface TimedBoundary extends Boundary {
  /** Monotonic. The bytes after the boundary were written or verified at this time or later. */
  readonly sinceMs: number;
}

const NEVER: TimedBoundary = { position: Infinity, offset: Infinity, sinceMs: -Infinity };

const byFile = new WeakMap<DataFile, TrustedBytes>();

export class TrustedBytes {
  /** Two starts of the written tail, so that appends stay trusted for at least `TRUST_MS / 2`. */
  #olderWrite = NEVER;
  #newerWrite = NEVER;
  #verifiedStart = NEVER;
  #verifiedEnd: Boundary = NEVER;

  constructor(file: DataFile) {
    byFile.set(file, this);
  }

  /** Called before bytes of a file that end at `end` are read from disk. */
  static loading(file: DataFile, end: number): void {
    const trusted = byFile.get(file);
    if (trusted === undefined) return;
    const reach = end + READ_AHEAD_BYTES_MAX;
    trusted.#verifiedStart = NEVER;
    if (reach > trusted.#olderWrite.position) trusted.#olderWrite = NEVER;
    if (reach > trusted.#newerWrite.position) trusted.#newerWrite = NEVER;
  }

  /** Called before validated batches are appended at a position. */
  noteAppend(position: number, offset: number, nowMs: number): void {
    if (nowMs - this.#newerWrite.sinceMs < TRUST_MS / 2) return;
    this.#olderWrite = this.#newerWrite;
    this.#newerWrite = { position, offset, sinceMs: nowMs };
  }

  /** Whether everything from a read's start to the end of the file was written recently. */
  isWritten(start: Boundary, nowMs: number): boolean {
    return covers(this.#olderWrite, start, nowMs) || covers(this.#newerWrite, start, nowMs);
  }

  /** The end of the verified batches from a read's start on; undefined if they are not verified. */
  verifiedFrom(start: Boundary, nowMs: number): Boundary | undefined {
    const end = this.#verifiedEnd;
    const isWithin = start.position < end.position && covers(this.#verifiedStart, start, nowMs);
    return isWithin ? end : undefined;
  }

  /** Extends the verified range if the new one touches it, and otherwise replaces it. */
  noteVerified(start: Boundary, end: Boundary, nowMs: number): void {
    const touches =
      start.position <= this.#verifiedEnd.position && covers(this.#verifiedStart, start, nowMs);
    if (!touches) this.#verifiedStart = { ...start, sinceMs: nowMs };
    this.#verifiedEnd = end;
  }
}

/** The offset counts too: a damaged header before the boundary can make a lookup skip batches. */
function covers(from: TimedBoundary, { position, offset }: Boundary, nowMs: number): boolean {
  return position >= from.position && offset >= from.offset && nowMs - from.sinceMs < TRUST_MS;
}
