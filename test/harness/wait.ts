// Waits for a condition in real time. Simulations advance their own clock instead.

import { setTimeout as sleep } from "node:timers/promises";

/** Generous, because tests share their machine. Only a failing test waits this long. */
const TIMEOUT_MS = 240_000;
const POLL_MS = { min: 2, max: 500 } as const;

type Condition<T> = () => T | Promise<T>;
type Truthy<T> = Exclude<T, undefined | null | false>;

/** Repeats `check` until it does not throw, and returns its result. Throws its last error. */
export async function eventually<T>(check: Condition<T>, timeoutMs = TIMEOUT_MS): Promise<T> {
  for (const next = poller(timeoutMs); ;) {
    try {
      return await check();
    } catch (error) {
      if (!(await next())) throw error;
    }
  }
}

/**
 * Returns the first result of `condition` other than false, null and undefined. An error of the
 * condition ends the wait. Without `what`, a timeout quotes the condition's source.
 */
export async function until<T>(
  ...args: [condition: Condition<T>] | [what: string | (() => string), condition: Condition<T>]
): Promise<Truthy<T>> {
  const [what, condition] = args.length === 1 ? [`${args[0]}`, args[0]] : args;
  const next = poller(TIMEOUT_MS);
  do {
    const result = await condition();
    if ((result ?? false) !== false) return result as Truthy<T>;
  } while (await next());
  throw new Error(`Timed out waiting: ${typeof what === "string" ? what : what()}`);
}

/** Waits until `obstacle` returns undefined, and retries its errors. Throws the last obstacle. */
export async function untilClear(
  what: string,
  obstacle: Condition<string | undefined>,
  timeoutMs = TIMEOUT_MS,
): Promise<void> {
  await eventually(async () => {
    const found = await obstacle();
    if (found !== undefined) throw new Error(`Timed out waiting for ${what}: ${found}`);
  }, timeoutMs);
}

/** For the duration of a fault or a measurement. A test waits for a condition instead. */
export function pause(ms: number): Promise<void> {
  return sleep(Math.max(0, ms));
}

/** Each call waits for a tenth of the time so far. It returns false after the timeout. */
function poller(timeoutMs: number): () => Promise<boolean> {
  const startMs = performance.now();
  return async () => {
    const elapsedMs = performance.now() - startMs;
    await sleep(Math.min(POLL_MS.max, Math.max(POLL_MS.min, elapsedMs / 10)));
    return elapsedMs < timeoutMs;
  };
}
