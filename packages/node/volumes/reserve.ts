// The pure rules for the reserve of a volume: its size, and which writes may use it.
//
// | free space                | state     | rejected                                         |
// |---------------------------|-----------|--------------------------------------------------|
// | above the reserve         | available | nothing                                          |
// | below the reserve         | full      | the records of producers                         |
// | below a quarter of it     | exhausted | also internal topics; the ballast is deleted     |
//
// Both states last until a quarter more than the reserve is free, so that a volume does not
// alternate between them with each checkpoint file.

import type { DiskSpace } from "@odradek/base";

export type VolumeState = "available" | "full" | "exhausted";

const MIB = 1024 * 1024;
const BALLAST_BYTES_MAX = 4 * MIB;

/** 1 % of the volume, between 64 MiB and 1 GiB, but at most an eighth of a small volume. */
export function defaultReserveBytes(totalBytes: number): number {
  const share = Math.min(1024 * MIB, Math.max(64 * MIB, totalBytes / 100));
  return Math.floor(Math.min(share, totalBytes / 8));
}

export function ballastBytes(reserveBytes: number): number {
  return Math.floor(Math.min(BALLAST_BYTES_MAX, reserveBytes / 2));
}

/**
 * Whether the free space has fallen notably since the previous measurement, and can fall further.
 * The writer would then take the space of a deleted ballast too, before it fails.
 */
export function isStillFilling(
  previousBytes: number,
  usableBytes: number,
  ballast: number,
): boolean {
  return usableBytes > 0 && previousBytes - usableBytes > ballast / 64;
}

/** Whether a start may fail unless it deletes the ballast first. */
export function isTooFullToStart({ totalBytes, usableBytes }: DiskSpace): boolean {
  return usableBytes < ballastBytes(defaultReserveBytes(totalBytes));
}

/** The free space at which a full volume accepts records again. */
export function resumeBytes(reserveBytes: number): number {
  return reserveBytes * 1.25;
}

/**
 * The free space by which the state is decided. The reserve lends up to half of itself to the
 * temporary files of compaction (`log/rewriting/scratch_space.ts`), so these count as free.
 */
export function freeBytesWith(
  scratchBytes: number,
  usableBytes: number,
  reserveBytes: number,
): number {
  if (usableBytes < reserveBytes / 4) return usableBytes;
  return usableBytes + Math.min(scratchBytes, reserveBytes / 2);
}

export function nextState(
  state: VolumeState,
  usableBytes: number,
  reserveBytes: number,
): VolumeState {
  if (usableBytes >= resumeBytes(reserveBytes)) return "available";
  if (state === "exhausted" || usableBytes < reserveBytes / 4) return "exhausted";
  return usableBytes <= reserveBytes ? "full" : state;
}
