// Threads that look through files for a report leave the processors to those that serve clients.

import { setPriority } from "node:os";

const NICENESS = 10;

/** Lowers the priority of the calling thread for its lifetime. */
export function yieldToOthers(niceness: number = NICENESS): void {
  // Elsewhere it would be the priority of the whole process.
  if (process.platform !== "linux") return;
  try {
    setPriority(niceness);
  } catch {
    // The priority is already lower, or the call is unavailable, which the node logs at startup.
  }
}
