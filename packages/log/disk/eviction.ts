// The steps of `DiskFile.evict`.

import { type ByteRange, Fault } from "@odradek/base";
import type { EvictionCalls } from "@odradek/native/files/eviction";
import type { Window } from "./windows.ts";

/** The largest folio with 4 KB pages. The kernel evicts only whole folios. */
export const EVICTION_UNIT_BYTES = 2 * 1024 * 1024;

/** Rounds both ends down, so that adjacent ranges leave no gap. Undefined: nothing is left. */
export function wholeUnits(position: number, length: number): ByteRange | undefined {
  const start = position - (position % EVICTION_UNIT_BYTES);
  const end = position + length - ((position + length) % EVICTION_UNIT_BYTES);
  return end > start ? { position: start, length: end - start } : undefined;
}

/** An open file, as far as eviction needs it. */
export interface EvictedFile {
  readonly path: string;
  readonly fd: number;
  readonly calls: EvictionCalls;
  /** Resolves to false if one of the syncs that have started so far fails. */
  readonly areSyncsSuccessful: () => Promise<boolean> | undefined;
}

/** The evictions of one file. The log runs them one at a time. */
export class FileEvictions {
  #writing: Promise<unknown> | undefined;
  #lostWrite: Fault | undefined;
  /** The range whose pages are being freed. */
  #dropping: { readonly range: ByteRange; readonly done: Promise<unknown> } | undefined;

  /** Implements `DataFile.evict`. `windows` returns the file's current mappings. */
  async run(file: EvictedFile, range: ByteRange, windows: () => readonly Window[]): Promise<void> {
    const writing = this.#writeBack(file, range);
    this.#writing = Promise.allSettled([writing]);
    await writing;
    await this.checkWrites();
    // A lost write is reported only once, possibly to a sync. The cache then has the only copy.
    if ((await file.areSyncsSuccessful()) === false) return;
    const dropping = dropPages(file, windows(), range);
    this.#dropping = { range, done: Promise.allSettled([dropping]) };
    try {
      await dropping;
    } finally {
      this.#dropping = undefined;
    }
  }

  /** Rejects if the kernel has reported a lost write to a writeback, and thus not to a sync. */
  async checkWrites(): Promise<void> {
    await this.#writing;
    if (this.#lostWrite !== undefined) throw this.#lostWrite;
  }

  /** Resolves when these bytes are no longer being freed. Undefined: they are not. */
  dropping(position: number, length: number): Promise<unknown> | undefined {
    if (this.#dropping === undefined) return undefined;
    const { range, done } = this.#dropping;
    const overlaps = position < range.position + range.length && position + length > range.position;
    return overlaps ? done : undefined;
  }

  async #writeBack({ path, fd, calls }: EvictedFile, range: ByteRange): Promise<void> {
    if (await calls.writeBack(fd, range)) return;
    const message = `Cannot write "${path}" back to disk: the disk failed or is full`;
    this.#lostWrite ??= new Fault("disk", message);
  }
}

/** Frees the pages of a range, unless some are being sent: that would then block the thread. */
async function dropPages(
  { fd, calls }: EvictedFile,
  windows: readonly Window[],
  range: ByteRange,
): Promise<void> {
  const end = range.position + range.length;
  const isBeingSent = windows.some(({ leases }) =>
    leases.values().some((one) => one.position < end && endOf(one) > range.position),
  );
  if (isBeingSent) return;
  for (const window of windows) {
    const start = Math.max(range.position, window.base);
    const length = Math.min(end, window.base + window.length) - start;
    if (length <= 0 || window.retired) continue;
    // The lease keeps the address mapped to this file.
    const lease = window.lease(start, length);
    try {
      await calls.unmapPages(window.address + start - window.base, length);
    } finally {
      lease.release();
    }
  }
  await calls.dropPages(fd, range);
}

function endOf({ position, bytes }: { position: number; bytes: Uint8Array }): number {
  return position + bytes.length;
}
