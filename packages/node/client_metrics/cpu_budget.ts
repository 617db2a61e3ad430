// Limits the CPU time that pushes take from the main thread. Excess work is rejected instead of
// delayed, because a pending push holds up the later requests of its connection.

import type { Clock } from "@odradek/base";

const WINDOW_MS = 1000;
const CPU_MS_MAX = { perSource: 100, total: 250 };

export class CpuBudget {
  readonly #clock: Clock;
  readonly #cpuMs: () => number;
  readonly #msBySource = new Map<string, number>();
  #totalMs = 0;
  #windowEndMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, cpuMs: () => number) {
    this.#clock = clock;
    this.#cpuMs = cpuMs;
  }

  /** Undefined: the budget of this second is used up, and `work` has not run. */
  run<T>(source: string, work: () => T): T | undefined {
    if (this.#clock.monotonic() >= this.#windowEndMs) {
      this.#windowEndMs = this.#clock.monotonic() + WINDOW_MS;
      this.#msBySource.clear();
      this.#totalMs = 0;
    }
    const ownMs = this.#msBySource.get(source) ?? 0;
    if (ownMs >= CPU_MS_MAX.perSource || this.#totalMs >= CPU_MS_MAX.total) return undefined;
    const startMs = this.#cpuMs();
    const result = work();
    const usedMs = this.#cpuMs() - startMs;
    this.#msBySource.set(source, ownMs + usedMs);
    this.#totalMs += usedMs;
    return result;
  }
}
