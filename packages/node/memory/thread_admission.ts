// Delays the threads of background jobs while a busy node has no memory for them. The plan has only
// their minimum, because clients can use the rest most of the time.

import { type Clock, sleep } from "@odradek/base";
import { atMost } from "@odradek/base/async/at_most";
import type { Logger } from "@odradek/network";
import type { MemoryPlan } from "./plan.ts";
import { anonymousBytes } from "./pressure.ts";

export interface ThreadAdmissionOptions {
  readonly clock: Clock;
  readonly plan: MemoryPlan;
  readonly logger: Pick<Logger, "warn">;
  /** As `PressureOptions.usedBytes`. */
  readonly usedBytes?: () => number | undefined;
  /** The CPU time of the process so far. */
  readonly cpuMs?: () => number;
}

/** A working thread needs about 30 MiB. A burst of clients can add 50 within a second. */
const FREE_BYTES_MIN = 80 * 2 ** 20;
const CHECK_MS = 1000;
/** Below this share of a core, waiting would free no memory. */
const BUSY_SHARE = 0.15;
/** A shorter lull may mean that all producers wait for a follower. */
const IDLE_CHECKS = 3;
/** A node that never compacted would fill its disk. */
const WAIT_MS_MAX = 300_000;

/** The returned function resolves when a thread may start. */
export function threadAdmission(options: ThreadAdmissionOptions): () => Promise<void> {
  const { clock, plan, logger, usedBytes = anonymousBytes, cpuMs = processCpuMs } = options;
  const fits = (): boolean =>
    plan.totalBytes - plan.parts.kernel - (usedBytes() ?? 0) >= FREE_BYTES_MIN;
  const wait = async (sinceMs: number): Promise<void> => {
    for (let idleChecks = 0; idleChecks < IDLE_CHECKS && !fits();) {
      if (clock.monotonic() - sinceMs >= WAIT_MS_MAX) {
        const problem = "Compaction or scrubbing starts after waiting 5 minutes for memory in vain";
        return logger.warn(`${problem}; give the node more memory, or reduce its load`);
      }
      const beforeMs = cpuMs();
      await sleep(clock, CHECK_MS);
      idleChecks = cpuMs() - beforeMs < BUSY_SHARE * CHECK_MS ? idleChecks + 1 : 0;
    }
  };
  // The next one then sees the CPU time and the memory of the previous thread.
  const inTurn = atMost(1);
  return () => {
    const sinceMs = clock.monotonic();
    return inTurn(() => wait(sinceMs));
  };
}

function processCpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
