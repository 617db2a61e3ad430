// Notices that nothing has come for too long.

import { type Clock, systemClock, type Timer } from "@odradek/base";

export interface Idle {
  /** Aborts then. */
  readonly signal: AbortSignal;
  readonly message: string;
  /** Something has come. */
  postpone(): void;
  end(): void;
}

/** Undefined: it waits for ever. */
export function untilIdle(ms: number | undefined, clock: Clock = systemClock): Idle {
  const abort = new AbortController();
  let lastMs = clock.monotonic();
  let timer: Timer | undefined;
  // Records come by the thousand, and a timer for each would cost more than they do.
  const look = (): void => {
    const leftMs = lastMs + (ms ?? 0) - clock.monotonic();
    if (leftMs > 0) timer = clock.schedule(leftMs, look);
    else abort.abort();
  };
  if (ms !== undefined) timer = clock.schedule(ms, look);
  return {
    signal: abort.signal,
    message: `No records received for ${ms} ms (--timeout-ms); exiting`,
    postpone: () => void (lastMs = clock.monotonic()),
    end: () => timer?.cancel(),
  };
}
