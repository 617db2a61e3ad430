// The asynchronous attempts in progress. All have the same timeout, so one timer serves them.

import type { Clock, Timer } from "@odradek/base";
import type { RecordTask } from "./record_task.ts";

/** Absorbs rounding, which could otherwise reschedule the timer without any delay. */
const TIMER_SLACK_MS = 0.001;

export class RunningAttempts<Task extends RecordTask<unknown>> {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #timedOut: (task: Task) => void;
  /** Oldest first. */
  readonly #tasks = new Set<Task>();
  #timer: Timer | undefined;

  constructor(clock: Clock, timeoutMs: number, timedOut: (task: Task) => void) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#timedOut = timedOut;
  }

  get size(): number {
    return this.#tasks.size;
  }

  get all(): Task[] {
    return [...this.#tasks];
  }

  add(task: Task, nowMs: number): void {
    task.sinceMs = nowMs;
    this.#tasks.add(task);
    if (this.#timer === undefined) this.#watch();
  }

  delete(task: Task): void {
    this.#tasks.delete(task);
  }

  close(): void {
    this.#timer?.cancel();
  }

  #watch(): void {
    const clock = this.#clock;
    const oldest = this.#tasks.values().find((task) => !task.isOverdue);
    if (oldest === undefined) return;
    this.#timer = clock.schedule(this.#timeoutMs - (clock.monotonic() - oldest.sinceMs), () => {
      const beforeMs = clock.monotonic() - this.#timeoutMs + TIMER_SLACK_MS;
      for (const task of this.all) {
        if (task.isOverdue || task.sinceMs > beforeMs) continue;
        task.isOverdue = true;
        this.#timedOut(task);
      }
      this.#timer = undefined;
      this.#watch();
    });
  }
}
