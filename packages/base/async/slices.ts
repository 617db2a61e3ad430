// Runs a long computation as fast as possible, while its thread still serves sockets and timers.

import type { Clock } from "../clock.ts";
import type { Steps } from "../steps.ts";

const SLICE_MS = 5;
/** Also ends slices where the clock is simulated, so that tests see what happens between them. */
export const SLICE_STEPS_MAX = 1000;

/**
 * The first slice runs in the caller's turn. Rejects with the signal's reason if it has aborted
 * between two slices.
 */
export async function runInSlices<T>(
  steps: Steps<T>,
  clock: Clock,
  signal?: AbortSignal,
): Promise<T> {
  for (;;) {
    const endMs = clock.monotonic() + SLICE_MS;
    for (let count = 0; count < SLICE_STEPS_MAX; count++) {
      const step = steps.next();
      if (step.done === true) return step.value;
      if (clock.monotonic() >= endMs) break;
    }
    await new Promise<void>((resolve) => clock.soon(resolve));
    signal?.throwIfAborted();
  }
}
