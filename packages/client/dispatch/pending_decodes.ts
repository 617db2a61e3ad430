// The tasks that wait for an asynchronous serde. One timer reports a serde that does not return.

import type { Clock, Timer } from "@odradek/base";
import type { RecordTask } from "./record_task.ts";

export class PendingDecodes<Task extends RecordTask<unknown>> {
  /** Oldest first. */
  readonly tasks = new Set<Task>();
  readonly #clock: Clock;
  readonly #limitMs: number;
  readonly #report: (task: Task) => void;
  #timer: Timer | undefined;

  constructor(clock: Clock, limitMs: number, report: (task: Task) => void) {
    this.#clock = clock;
    this.#limitMs = limitMs;
    this.#report = report;
  }

  get isStuck(): boolean {
    const [oldest] = this.tasks;
    return oldest !== undefined && this.#leftMs(oldest) <= 0;
  }

  add(task: Task): void {
    this.tasks.add(task);
    if (this.#timer === undefined) this.#watch();
  }

  close(): void {
    this.#timer?.cancel();
  }

  #leftMs(task: Task): number {
    return Math.ceil(task.sinceMs + this.#limitMs - this.#clock.monotonic());
  }

  #watch(): void {
    const [oldest] = this.tasks;
    this.#timer = undefined;
    if (oldest === undefined) return;
    const leftMs = this.#leftMs(oldest);
    this.#timer = this.#clock.schedule(leftMs > 0 ? leftMs : this.#limitMs, () => this.#watch());
    if (leftMs <= 0) this.#report(oldest);
  }
}
