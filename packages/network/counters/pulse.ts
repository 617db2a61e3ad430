// A thread's pulse: twice a second it says that it is alive, and how late it is. What waits for
// an event loop that is busy waits as long.

import type { Clock, Timer } from "@odradek/base";
import type { ThreadCounters } from "./thread_counters.ts";

/** An idle node is not to work for it. */
const BEAT_MS = 500;

/**
 * Starts the thread's heartbeat. Cancel it, or its timer keeps the thread alive. `beaten` is called
 * on each beat.
 */
export function startPulse(
  clock: Clock,
  counters: ThreadCounters,
  beaten: () => void = () => undefined,
): Timer {
  let dueMs = clock.monotonic();
  let timer: Timer;
  let isCounting = false;
  const beat = (): void => {
    if (!isCounting && counters.isWatched) {
      isCounting = true;
      // A node whose metrics nobody wants does not load it.
      void import("./collections.ts").then(({ countCollections }) => countCollections(counters));
    }
    const nowMs = clock.monotonic();
    counters.beat(nowMs, Math.max(0, nowMs - dueMs));
    // Checking at each beat dates a step of the wall clock.
    clock.history?.();
    beaten();
    dueMs = nowMs + BEAT_MS;
    timer = clock.schedule(BEAT_MS, beat);
  };
  beat();
  return {
    cancel: () => {
      timer.cancel();
      counters.endPulse();
    },
  };
}
