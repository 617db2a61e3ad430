// Waits for another thread to change shared memory. Unlike `Atomics.waitAsync`, polling also works
// in simulated time.

import { type Clock, sleep } from "@odradek/base";

/** The interval grows with the wait, so polling lengthens it by at most this fraction. */
const DELAY_FRACTION = 1 / 8;
const INTERVAL_MS_MAX = 250;

/** Resolves with true once `isMet` returns true, and with false as soon as the signal aborts. */
export async function pollUntil(
  clock: Clock,
  isMet: () => boolean,
  signal?: AbortSignal,
): Promise<boolean> {
  const startMs = clock.monotonic();
  while (signal?.aborted !== true) {
    if (isMet()) return true;
    const intervalMs = 1 + Math.floor((clock.monotonic() - startMs) * DELAY_FRACTION);
    await sleep(clock, Math.min(intervalMs, INTERVAL_MS_MAX), signal).catch((error: unknown) => {
      if (error !== signal?.reason) throw error;
    });
  }
  return false;
}
