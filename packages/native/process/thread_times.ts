// How the current thread has spent its time so far.

import { readFileSync } from "node:fs";
import { performance } from "node:perf_hooks";

/** All in ms. */
export interface ThreadTimes {
  /** Wall time that the event loop was not idle. */
  readonly active: number;
  readonly cpu: number;
  /** Time that the thread waited for a core; 0 if the kernel does not report it. */
  readonly starved: number;
}

export function threadTimes(): ThreadTimes {
  const { user, system } = process.threadCpuUsage();
  const { active } = performance.eventLoopUtilization();
  return { active, cpu: (user + system) / 1000, starved: runQueueMs() };
}

let lastRunQueueMs = 0;

function runQueueMs(): number {
  try {
    const [, waitedNs] = readFileSync("/proc/thread-self/schedstat", "latin1").split(" ");
    lastRunQueueMs = Number(waitedNs) / 1e6 || 0;
  } catch {
    // Not every kernel has the file, and the process may be out of descriptors.
  }
  return lastRunQueueMs;
}
