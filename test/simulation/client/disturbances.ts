// The periods in which a client could not rely on its brokers. At-least-once delivery may repeat
// records then, a member may lose its partitions, and calls may fail. At other times they must not.

import type { Clock } from "@odradek/base";

/** A fault can affect a client after its end, for a session timeout and this time to rejoin. */
const REJOIN_MS = 3000;

interface Period {
  /** Undefined: all clients. */
  readonly client: string | undefined;
  endMs: number;
}

export class Disturbances {
  readonly #clock: Clock;
  readonly #aftermathMs: number;
  readonly #periods: Period[] = [];

  constructor(clock: Clock, sessionTimeoutMs: number) {
    this.#aftermathMs = sessionTimeoutMs + REJOIN_MS;
    this.#clock = clock;
  }

  get count(): number {
    return this.#periods.length;
  }

  /** Begins a period for one client or all. The returned function ends it. */
  begin(client?: string): () => void {
    const period = { client, endMs: Number.POSITIVE_INFINITY };
    this.#periods.push(period);
    return () => void (period.endMs = this.#clock.monotonic());
  }

  /** Whether a fault on this client overlaps the period from `sinceMs` to the current time. */
  affected(client: string, sinceMs = this.#clock.monotonic()): boolean {
    return this.#periods.some(
      (period) =>
        (period.client ?? client) === client && period.endMs + this.#aftermathMs >= sinceMs,
    );
  }
}
