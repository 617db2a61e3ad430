// Limits the bytes of large batches that a thread validates in one event loop iteration. A request
// may carry dozens of them, and other connections would wait for all their checksums and records.

import type { Clock } from "@odradek/base";

export const BYTES_PER_ITERATION = 1024 * 1024;

interface Waiter {
  readonly sizeBytes: number;
  readonly resume: () => void;
}

class ValidationBudget {
  readonly #clock: Clock;
  readonly #waiters: Waiter[] = [];
  /** Above 0 while the end of an iteration is awaited. */
  #usedBytes = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  claim(sizeBytes: number): Promise<void> | undefined {
    if (this.#waiters.length === 0 && this.#take(sizeBytes)) return undefined;
    return new Promise((resume) => this.#waiters.push({ sizeBytes, resume }));
  }

  /** The first batch of an iteration fits, whatever its size. */
  #take(sizeBytes: number): boolean {
    if (this.#usedBytes === 0) this.#clock.soon(() => this.#renew());
    else if (this.#usedBytes + sizeBytes > BYTES_PER_ITERATION) return false;
    this.#usedBytes += sizeBytes;
    return true;
  }

  #renew(): void {
    const waiters = this.#waiters;
    this.#usedBytes = 0;
    while (waiters[0] !== undefined && this.#take(waiters[0].sizeBytes)) waiters.shift()?.resume();
  }
}

/** By the clock of a thread: simulated threads share this module. */
const budgets = new WeakMap<Clock, ValidationBudget>();

/** Resolves when a batch may be validated, in arrival order. Undefined: it may be now. */
export function claimValidation(clock: Clock, sizeBytes: number): Promise<void> | undefined {
  const budget = budgets.get(clock) ?? new ValidationBudget(clock);
  budgets.set(clock, budget);
  return budget.claim(sizeBytes);
}
