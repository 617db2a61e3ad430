// The requests of one thread that wait for a pool's memory. Groups of requests take turns, so many
// connections of one client do not delay another client. Within a group, the oldest is first.

import type { Clock, Timer } from "@odradek/base";
import type { Claim, MemoryPool } from "./pool.ts";

/** Other threads release memory without notifying this one. */
const POLL_MS = 2;

export interface Waiter {
  readonly bytes: number;
  readonly group: string;
  /** Called when the bytes are reserved, and never during a call of the queue's methods. */
  readonly granted: () => void;
}

export class ReservationQueue {
  readonly pool: MemoryPool;
  readonly #clock: Clock;
  /** In the order of their turns. */
  readonly #groups = new Map<string, Set<Waiter>>();
  /** The claim for the next waiter. */
  #claim: Claim | undefined;
  #poll: Timer | undefined;
  #isGrantPlanned = false;

  constructor(pool: MemoryPool, clock: Clock) {
    this.pool = pool;
    this.#clock = clock;
  }

  tryReserve(bytes: number): boolean {
    return this.#groups.size === 0 && this.pool.tryReserve(bytes);
  }

  release(bytes: number): void {
    this.pool.release(bytes);
    this.#planGrant();
  }

  enqueue(waiter: Waiter): void {
    const group = this.#groups.get(waiter.group) ?? new Set();
    this.#groups.set(waiter.group, group.add(waiter));
    this.#wait();
  }

  /** Removes a waiter, granted or not. */
  remove(waiter: Waiter): void {
    if (this.#claim !== undefined && waiter === this.#next) {
      this.pool.withdraw(this.#claim);
      this.#claim = undefined;
    }
    const group = this.#groups.get(waiter.group);
    if (group?.delete(waiter) && group.size === 0) this.#groups.delete(waiter.group);
  }

  get #next(): Waiter | undefined {
    return this.#groups.values().next().value?.values().next().value;
  }

  #wait(): void {
    const next = this.#next;
    if (next === undefined) return;
    this.#claim ??= this.pool.claim(next.bytes);
    this.#poll ??= this.#clock.schedule(POLL_MS, () => {
      this.#poll = undefined;
      this.#grant();
    });
  }

  #planGrant(): void {
    if (this.#groups.size === 0 || this.#isGrantPlanned) return;
    this.#isGrantPlanned = true;
    this.#clock.soon(() => {
      this.#isGrantPlanned = false;
      this.#grant();
    });
  }

  #grant(): void {
    let next = this.#next;
    while (next !== undefined && this.pool.tryReserve(next.bytes, this.#claim)) {
      this.remove(next);
      const rest = this.#groups.get(next.group);
      if (rest !== undefined) {
        this.#groups.delete(next.group);
        this.#groups.set(next.group, rest);
      }
      next.granted();
      next = this.#next;
    }
    this.#wait();
  }
}
