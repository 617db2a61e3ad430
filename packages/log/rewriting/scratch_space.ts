// Limits the disk space of `.cleaned` files. Those of a volume together may take half of its free
// space. The reserve lends them up to half of itself, so they never make the volume count as full,
// and compaction can still free a volume that is.

import { Fault, type Files } from "@odradek/base";

export interface ScratchVolume {
  readonly reserveBytes: number;
  /** One cell of shared memory: the KiB that all rewrites on the volume have claimed. */
  readonly claimedKib: Int32Array;
}

/** The claims of one rewrite. It can be sent to a job. */
export interface ScratchAccount extends ScratchVolume {
  readonly ownKib: Int32Array;
}

/** Rewrites leave this much of the reserve free. Below a quarter, offset commits would fail. */
const RESERVE_KEPT = 3 / 8;

export function scratchAccount(volume: ScratchVolume | undefined): ScratchAccount {
  const cell = (): Int32Array => new Int32Array(new SharedArrayBuffer(4));
  return { ...(volume ?? { reserveBytes: 0, claimedKib: cell() }), ownKib: cell() };
}

/** Claims bytes before they are written. Throws Fault "disk full" if they exceed the limit. */
export async function claimScratch(
  { reserveBytes, claimedKib, ownKib }: ScratchAccount,
  { files, directory }: { readonly files: Files; readonly directory: string },
  bytes: number,
): Promise<void> {
  const kib = Math.ceil(bytes / 1024);
  Atomics.add(ownKib, 0, kib);
  const claimedBytes = (Atomics.add(claimedKib, 0, kib) + kib) * 1024;
  const { totalBytes, usableBytes } = await files.space(directory);
  // Some network and FUSE file systems report no size.
  if (totalBytes === 0) return;
  if (usableBytes - bytes >= Math.max(claimedBytes, reserveBytes * RESERVE_KEPT)) return;
  const cause = "its volume needs free space of twice the segment's new size";
  const remedy = "delete records or topics, or enlarge the volume";
  throw new Fault("disk full", `Cannot rewrite a segment of "${directory}": ${cause}; ${remedy}`);
}

/** Called once the rewritten files, or those that they replace, are deleted. */
export function releaseScratch({ claimedKib, ownKib }: ScratchAccount): void {
  Atomics.sub(claimedKib, 0, Atomics.exchange(ownKib, 0, 0));
}
