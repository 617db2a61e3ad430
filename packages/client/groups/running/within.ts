// Limits how long a caller waits for an operation that cannot be cancelled.

import type { Clock } from "@odradek/base";

/** Resolves to false after `ms`, and leaves the operation running. Otherwise settles with it. */
export function within(clock: Clock, ms: number, operation: Promise<unknown>): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const timer = clock.schedule(ms, () => resolve(false));
    operation.then(() => resolve(true), reject).finally(() => timer.cancel());
  });
}
