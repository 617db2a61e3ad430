// Limits how long a caller waits for an operation that cannot be cancelled. After the timeout the
// operation continues, and its result or error is ignored. The timer never outlives the operation.

import type { Clock } from "../clock.ts";

/** Kafka's largest duration means no limit. Its timer would only keep the process alive. */
const UNLIMITED_MS = 0x7fff_ffff;

export interface TimeoutOptions<Fallback> {
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** Called at the timeout; returns the result or throws. The default result is undefined. */
  readonly orElse?: () => Fallback;
}

/** Settles with the operation, or at the timeout with `orElse`. */
export function withTimeout<T, Fallback = undefined>(
  operation: Promise<T>,
  { clock, timeoutMs, orElse }: TimeoutOptions<Fallback>,
): Promise<T | NoInfer<Fallback>> {
  if (timeoutMs >= UNLIMITED_MS) return operation;
  return new Promise((resolve, reject) => {
    const timer = clock.schedule(timeoutMs, () => {
      try {
        resolve(orElse?.() as Fallback);
      } catch (error) {
        reject(error);
      }
    });
    const cancel = (): void => timer.cancel();
    operation.then(cancel, cancel);
    operation.then(resolve, reject);
  });
}

/** Resolves to whether the operation completed in time. Rejects if it fails in time. */
export function within(
  clock: Clock,
  timeoutMs: number,
  operation: Promise<unknown>,
): Promise<boolean> {
  const completed = operation.then(() => true);
  return withTimeout(completed, { clock, timeoutMs, orElse: () => false });
}
