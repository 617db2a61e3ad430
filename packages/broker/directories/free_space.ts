// The free space of a log directory's volume, in memory that all threads share. The main thread
// measures it at intervals (`node/volumes/`). In between, reactors subtract what they write, so
// that fast producers cannot overrun the reserve of a small volume.

import { Fault } from "@odradek/base";
import type { ScratchVolume } from "@odradek/log";
import { isInternalTopicName } from "@odradek/metadata";

export interface MeasuredSpace {
  /** The bytes that clients may still write; 0 if the volume is full. */
  readonly budgetBytes: number;
  readonly reserveBytes: number;
  /** Whether the reserve is nearly used up too, so that only the metadata log may grow. */
  readonly isExhausted: boolean;
}

interface Volume {
  readonly path: string;
  readonly space: Int32Array;
}

/** The cells of `space`. The budget is in units, the reserve and the scratch files in KiB. */
const [BUDGET, RESERVE, EXHAUSTED, SCRATCH] = [0, 1, 2, 3];
const UNIT_BYTES = 64;
/** A budget that cannot be spent before the next measurement, and is therefore not counted. */
const UNLIMITED = 2 ** 30;
export const UNLIMITED_BUDGET_BYTES = UNLIMITED * UNIT_BYTES;

/** Returns `LogDirectory.space` for a volume that has not been measured. It accepts all writes. */
export function unmeasuredSpace(): Int32Array {
  const space = new Int32Array(new SharedArrayBuffer(4 * Int32Array.BYTES_PER_ELEMENT));
  space[BUDGET] = UNLIMITED;
  return space;
}

export function publishSpace({ space }: Volume, measured: MeasuredSpace): void {
  const { budgetBytes, reserveBytes, isExhausted } = measured;
  Atomics.store(space, BUDGET, Math.min(UNLIMITED, Math.ceil(budgetBytes / UNIT_BYTES)));
  Atomics.store(space, RESERVE, Math.min(2 ** 31 - 1, Math.ceil(reserveBytes / 1024)));
  Atomics.store(space, EXHAUSTED, isExhausted ? 1 : 0);
}

export function reserveBytesOf({ space }: Volume): number {
  return Atomics.load(space, RESERVE) * 1024;
}

/** What compaction and reindexing charge their temporary files to. */
export function scratchVolumeOf(volume: Volume): ScratchVolume {
  return { reserveBytes: reserveBytesOf(volume), claimedKib: volume.space.subarray(SCRATCH) };
}

export function scratchBytesOf({ space }: Volume): number {
  return Atomics.load(space, SCRATCH) * 1024;
}

/** Whether the volume rejects the records of producers. */
export function isFull({ space }: Volume): boolean {
  return Atomics.load(space, BUDGET) <= 0;
}

/** Whether so many more bytes would leave the volume open to producers, as far as is known. */
export function hasBudgetFor({ space }: Volume, bytes: number): boolean {
  const budget = Atomics.load(space, BUDGET);
  return budget >= UNLIMITED || bytes < budget * UNIT_BYTES;
}

/** Whether the volume also rejects offset commits, transaction state and compaction. */
export function isExhausted({ space }: Volume): boolean {
  return Atomics.load(space, EXHAUSTED) !== 0;
}

/** Whether the volume rejects the records of a topic. Internal topics may use the reserve. */
export function isFullFor(volume: Volume, topic: string): boolean {
  return isFull(volume) && (isExhausted(volume) || !isInternalTopicName(topic));
}

/** Subtracts records from the budget before they are written. Returns false if none is left. */
export function claimSpace({ space }: Volume, bytes: number): boolean {
  const budget = Atomics.load(space, BUDGET);
  if (budget <= 0) return false;
  if (budget < UNLIMITED) Atomics.sub(space, BUDGET, Math.ceil(bytes / UNIT_BYTES));
  return true;
}

export function fullVolumeFault({ path }: Volume): Fault {
  const remedy = "delete records or topics, lower retention.ms, or enlarge the volume";
  const cause = "its free space is below the reserve (odradek.disk.reserve.bytes)";
  return new Fault("disk full", `Cannot write to log directory "${path}": ${cause}; ${remedy}`);
}
