// The steps of `DiskFile.evict`.

import { type ByteRange, Fault } from "@odradek/base";
import type { EvictionCalls } from "../native/cache/eviction.ts";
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
}

/** Rejects with Fault "disk" if the kernel has lost a write to the file. */
export async function writeBack({ path, fd, calls }: EvictedFile, range: ByteRange): Promise<void> {
  if (await calls.writeBack(fd, range)) return;
  throw new Fault("disk", `Cannot write "${path}" back to disk: the disk failed or is full`);
}

/** Frees the pages of a range, unless some are being sent: that would then block the thread. */
export async function dropPages(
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
