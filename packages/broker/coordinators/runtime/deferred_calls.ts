// Calls whose commands wait for another decision: see `Decision.deferral`.

import type { Clock, Timer } from "@odradek/base";
import type { Deferral } from "../fold.ts";

interface DeferredCall<Command> {
  readonly call: number;
  readonly command: Command;
  readonly timer: Timer;
}

export class DeferredCalls<Command> {
  readonly #clock: Clock;
  readonly #decide: (command: Command, call: number) => void;
  /** In the order of their arrival. */
  readonly #byKey = new Map<string, Set<DeferredCall<Command>>>();

  /** `decide` must not throw. */
  constructor(clock: Clock, decide: (command: Command, call: number) => void) {
    this.#clock = clock;
    this.#decide = decide;
  }

  add(call: number, { key, timeoutMs, command }: Deferral<Command>): void {
    const calls = this.#byKey.getOrInsertComputed(key, () => new Set());
    const timer = this.#clock.schedule(timeoutMs, () => {
      calls.delete(deferred);
      if (calls.size === 0) this.#byKey.delete(key);
      this.#decide(command, call);
    });
    const deferred = { call, command, timer };
    calls.add(deferred);
  }

  resume(key: string): void {
    const calls = this.#byKey.get(key);
    if (calls === undefined) return;
    this.#byKey.delete(key);
    for (const { call, command, timer } of calls) {
      timer.cancel();
      this.#decide(command, call);
    }
  }

  cancelAll(): void {
    for (const calls of this.#byKey.values()) for (const { timer } of calls) timer.cancel();
    this.#byKey.clear();
  }
}
