// Controllers that do not let this node in, by its password or certificate. Until an operator
// corrects a setting they refuse each attempt, so the pauses between them grow. Controllers that
// are only gone are tried again at once.

import {
  type Address,
  addressText,
  type Clock,
  type Fault,
  type Random,
  sleep,
} from "@odradek/base";
import { exponentialBackoff, withJitter } from "@odradek/base/async/backoff";

export interface RefusalsOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** Called with the first refusal after an answer, or after the start. */
  readonly tell: (by: Address, why: Fault) => void;
}

interface Refused {
  /** In a row. */
  count: number;
  /** Monotonic. */
  untilMs: number;
}

/** Kafka's defaults of `reconnect.backoff.ms` and `reconnect.backoff.max.ms`. */
const FIRST_MS = 50;
const MOST_MS = 1000;

export class Refusals {
  readonly #options: RefusalsOptions;
  readonly #known = new Map<string, Refused>();

  constructor(options: RefusalsOptions) {
    this.#options = options;
  }

  /** The ms until the next attempt; 0: it may be made at once. */
  pauseMs(address: Address): number {
    const untilMs = this.#known.get(addressText(address))?.untilMs ?? 0;
    return Math.max(0, untilMs - this.#options.clock.monotonic());
  }

  /** Resolves when the next attempt may be made. Rejects with the signal's reason. */
  async pass(address: Address, signal: AbortSignal): Promise<void> {
    const pauseMs = this.pauseMs(address);
    if (pauseMs > 0) await sleep(this.#options.clock, pauseMs, signal);
  }

  refused(by: Address, why: Fault): void {
    // Attempts that were in flight together count once.
    if (this.pauseMs(by) > 0) return;
    const { clock, random, tell } = this.#options;
    const count = (this.#known.get(addressText(by))?.count ?? 0) + 1;
    const backoffMs = withJitter(exponentialBackoff(count - 1, FIRST_MS, MOST_MS), random);
    const untilMs = clock.monotonic() + backoffMs;
    this.#known.set(addressText(by), { count, untilMs });
    if (count === 1) tell(by, why);
  }

  /** Notes that the controller has answered. */
  letIn(by: Address): void {
    if (this.#known.size > 0) this.#known.delete(addressText(by));
  }
}
