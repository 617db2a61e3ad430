// Sends records on a fixed schedule. The schedule does not wait for responses, so a stall of the
// cluster shows in the latency of every record that it delays.

import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";

export interface PacerOptions {
  /** Records per second; Infinity for no limit. */
  readonly rate: number;
  /** Unacknowledged records at which sending pauses. */
  readonly maxInFlight: number;
  /** `delayMs` is how late this process is, not counting pauses at `maxInFlight`. */
  readonly send: (index: number, scheduledMs: number, delayMs: number) => Promise<void>;
  /** Sending ends when this returns false. */
  readonly hasMore: (index: number) => boolean;
  readonly signal: AbortSignal;
}

/** Records sent before the event loop may process responses. */
const BURST = 256;
/** Keeps the loop responsive to `hasMore` and the signal at very low rates. */
const MAX_SLEEP_MS = 100;

/** Resolves when all sent records are acknowledged. Rejects at the first error, or on abort. */
export async function pace(options: PacerOptions): Promise<void> {
  const { rate, maxInFlight, send, hasMore, signal } = options;
  const inFlight = new InFlight(signal);
  const startMs = performance.now();
  let resumedMs = startMs;
  for (let index = 0; hasMore(index);) {
    inFlight.throwIfFailed();
    const nowMs = performance.now();
    const scheduledMs = Number.isFinite(rate) ? startMs + (1000 * index) / rate : nowMs;
    if (inFlight.count >= maxInFlight) {
      await inFlight.below(maxInFlight);
      resumedMs = performance.now();
    } else if (scheduledMs > nowMs) {
      await sleep(Math.min(scheduledMs - nowMs, MAX_SLEEP_MS));
    } else {
      inFlight.add(send(index, scheduledMs, nowMs - Math.max(scheduledMs, resumedMs)));
      if (++index % BURST === 0) await nextTurn();
    }
  }
  await inFlight.below(1);
}

class InFlight {
  count = 0;
  readonly #signal: AbortSignal;
  #failure: { readonly error: unknown } | undefined;
  #wake: (() => void) | undefined;

  constructor(signal: AbortSignal) {
    this.#signal = signal;
    signal.addEventListener("abort", () => this.#wake?.(), { once: true });
  }

  add(sent: Promise<void>): void {
    this.count++;
    sent.then(this.#settled, this.#failed);
  }

  throwIfFailed(): void {
    this.#signal.throwIfAborted();
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  async below(limit: number): Promise<void> {
    for (this.throwIfFailed(); this.count >= limit; this.throwIfFailed()) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  readonly #settled = (): void => {
    this.count--;
    this.#wake?.();
    this.#wake = undefined;
  };

  readonly #failed = (error: unknown): void => {
    this.#failure ??= { error };
    this.#settled();
  };
}
