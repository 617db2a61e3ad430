// Marks a thread as background work for Linux's scheduler. A nice value alone only sets a thread's
// share of a busy core: a reactor that wakes up may still wait for the rest of its time slice.

import { getPriority, setPriority } from "node:os";
import { koffi } from "../ffi.ts";

/** sched_setattr, for which the C library had no function before glibc 2.41. */
const SCHED_SETATTR: Partial<Record<string, number>> = { x64: 314, arm64: 274 };
const SCHED_BATCH = 3;
/** Since Linux 6.12, threads with a shorter slice preempt this one. Older kernels ignore it. */
const SLICE_NS = 100_000_000n;
const ATTRIBUTES_BYTES = 48;
const BULK_NICE = 10;
const NICE_MAX = 19;

/**
 * Lets other threads run first when they wake up. The thread keeps its nice value, and so its share
 * of the CPU time. Returns false if the system does not support it.
 */
export function runInBackground(): boolean {
  if (!hasPriorities()) return false;
  const attributes = Buffer.alloc(ATTRIBUTES_BYTES);
  attributes.writeUInt32LE(ATTRIBUTES_BYTES, 0);
  attributes.writeUInt32LE(SCHED_BATCH, 4);
  attributes.writeInt32LE(getPriority(), 16);
  attributes.writeBigUInt64LE(SLICE_NS, 24);
  return setAttributes(attributes) === 0;
}

/**
 * Gives the calling thread about a tenth of a reactor's share of a busy core. It then still makes
 * progress on a saturated node. Only Linux has a priority for each thread.
 */
export function yieldToRequests(): void {
  if (process.platform !== "linux" || !hasPriorities()) return;
  setPriority(Math.min(NICE_MAX, getPriority(process.pid) + BULK_NICE));
}

export function hasPriorities(): boolean {
  try {
    setPriority(getPriority());
    return true;
  } catch {
    return false;
  }
}

/** Changes nothing: the kernel rejects missing attributes with EINVAL. */
export function hasSchedSetattr(): boolean {
  return setAttributes(null) === -1 && koffi.errno() === koffi.os.errno["EINVAL"];
}

function setAttributes(attributes: Buffer | null): number | undefined {
  const number = process.platform === "linux" ? SCHED_SETATTR[process.arch] : undefined;
  if (number === undefined) return undefined;
  const syscall = koffi
    .load(null)
    .func("long syscall(long number, int tid, void *attr, int flags)");
  return Number(syscall(number, 0, attributes, 0));
}
