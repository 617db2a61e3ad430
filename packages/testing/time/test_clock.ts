// The clock of a broker in a test. It goes with the machine's, and a test can let any time pass at
// once: what was to happen meanwhile happens in its order.

import { type Clock, scheduleBy, type Timer } from "@odradek/base";

interface Task {
  /** Monotonic ms. */
  readonly dueMs: number;
  readonly run: () => void;
  /** Undefined while time passes at once. */
  timer: Timer | undefined;
}

/** A clock that a test can advance. Several brokers can share one. */
export class TestClock implements Clock {
  readonly #source: Omit<Clock, "soon">;
  /** How far it is ahead of its source. */
  #aheadMs = 0;
  readonly #tasks = new Set<Task>();
  /** Tasks of `soon` that have not run. */
  #soon = 0;
  #passing: Promise<void> = Promise.resolve();
  #isPassing = false;

  /** `source` is the time that passes between advances. Default: the machine's. */
  constructor(source: Omit<Clock, "soon"> = MACHINE_TIME) {
    this.#source = source;
  }

  now(): number {
    return Math.floor(this.#source.now() + this.#aheadMs);
  }

  monotonic(): number {
    return this.#source.monotonic() + this.#aheadMs;
  }

  schedule(ms: number, run: () => void): Timer {
    const dueMs = this.monotonic() + Math.max(0, ms);
    const task: Task = { dueMs, run, timer: undefined };
    this.#tasks.add(task);
    if (!this.#isPassing) this.#wait(task);
    return {
      cancel: () => {
        this.#tasks.delete(task);
        task.timer?.cancel();
      },
    };
  }

  soon(run: () => void): void {
    this.#soon++;
    setImmediate(() => {
      this.#soon--;
      run();
    });
  }

  /**
   * Advances the clock, and resolves when all timers due by then have run. Clients keep their own
   * clocks, so group members miss their heartbeats.
   */
  advance(ms: number): Promise<void> {
    if (!(ms >= 0 && ms < Number.POSITIVE_INFINITY)) {
      throw new RangeError(`Cannot advance the clock by ${ms} ms: expected a number >= 0`);
    }
    this.#passing = this.#passing.then(() => this.#pass(ms));
    return this.#passing;
  }

  /** Resolves when the advance in progress is complete; undefined if there is none. */
  get advancing(): Promise<void> | undefined {
    return this.#isPassing ? this.#passing : undefined;
  }

  async #pass(ms: number): Promise<void> {
    this.#isPassing = true;
    for (const task of this.#tasks) task.timer?.cancel();
    const untilMs = this.monotonic() + ms;
    await this.#rest();
    for (let next = this.#next(); next !== undefined; next = this.#next()) {
      if (next.dueMs > untilMs) break;
      this.#goTo(next.dueMs);
      this.#run(next);
      await this.#rest();
    }
    this.#goTo(untilMs);
    this.#isPassing = false;
    for (const task of this.#tasks) this.#wait(task);
  }

  #wait(task: Task): void {
    task.timer = this.#source.schedule(task.dueMs - this.monotonic(), () => this.#run(task));
  }

  /** The task that is due first. */
  #next(): Task | undefined {
    let first: Task | undefined;
    for (const task of this.#tasks) {
      if (first === undefined || task.dueMs < first.dueMs) first = task;
    }
    return first;
  }

  #goTo(monotonicMs: number): void {
    this.#aheadMs += Math.max(0, monotonicMs - this.monotonic());
  }

  #run(task: Task): void {
    if (this.#tasks.delete(task)) task.run();
  }

  /** Resolves when the brokers have done what there was to do. */
  async #rest(): Promise<void> {
    do await new Promise<void>((resolve) => setImmediate(resolve));
    while (this.#soon > 0);
  }
}

/** Its timers do not keep the process alive. */
const MACHINE_TIME: Omit<Clock, "soon"> = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  schedule: scheduleBy({ setTimeout: (task, ms) => setTimeout(task, ms).unref(), clearTimeout }),
};
