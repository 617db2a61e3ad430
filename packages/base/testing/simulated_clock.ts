// The simulated driver of the port `Clock`: time passes only when a test lets it. Two runs that
// schedule the same tasks run them in the same order at the same times.

import type { Clock, Timer } from "../clock.ts";
import { type ClockHistory, ClockWatch } from "../clock_steps.ts";

interface Task {
  readonly atMs: number;
  /** Tasks that are due at the same time run in this order. */
  readonly order: number;
  readonly run: () => void;
  /** Whether the task will not run, since it was cancelled or has run. */
  cancelled: boolean;
}

/** With fewer cancelled tasks, the heap is not rebuilt. */
const CANCELLED_MIN = 64;

/** Begins at 0 monotonic ms and at a wall clock of the test's choice. */
export class SimulatedClock implements Clock {
  #monotonicMs = 0;
  #wallMs: number;
  readonly #watch: ClockWatch;
  #order = 0;
  /** A binary heap, earliest first. */
  #tasks: Task[] = [];
  /** The number of cancelled tasks in the heap. */
  #cancelled = 0;

  constructor(wallMs = Date.UTC(2030, 0, 1)) {
    this.#wallMs = wallMs;
    this.#watch = new ClockWatch({
      now: () => this.now(),
      monotonic: () => Math.floor(this.#monotonicMs),
    });
  }

  history(): ClockHistory {
    return this.#watch.state.history;
  }

  now(): number {
    return Math.floor(this.#wallMs + this.#monotonicMs);
  }

  monotonic(): number {
    return this.#monotonicMs;
  }

  /** Sets the wall clock forward or back, as an operator or a time server does. */
  jump(ms: number): void {
    this.#watch.check();
    this.#wallMs += ms;
    this.#watch.check();
  }

  schedule(ms: number, run: () => void): Timer {
    const atMs = this.#monotonicMs + Math.max(0, ms);
    const task: Task = { atMs, order: this.#order++, run, cancelled: false };
    this.#push(task);
    return { cancel: () => this.#cancel(task) };
  }

  soon(run: () => void): void {
    this.schedule(0, run);
  }

  /** Lets time pass until `untilMs` monotonic, and runs everything that is due by then. */
  async runUntil(untilMs: number): Promise<void> {
    await inTurnOfItsOwn(() => this.#run(untilMs));
  }

  /** Lets time pass until the promise has settled. Throws if that takes longer than `msMax`. */
  async runFor<T>(promise: Promise<T>, msMax = 60_000): Promise<T> {
    let isSettled = false;
    const done = (): void => void (isSettled = true);
    promise.then(done, done);
    const deadline = this.#monotonicMs + msMax;
    await inTurnOfItsOwn(settle);
    while (!isSettled) {
      const next = this.#tasks[0];
      if (next === undefined || next.atMs > deadline) {
        throw new Error(`Nothing settled within ${msMax} simulated ms`);
      }
      await this.runUntil(next.atMs);
    }
    return await promise;
  }

  #run(untilMs: number): void {
    settle();
    for (let task = this.#tasks[0]; task !== undefined; task = this.#tasks[0]) {
      if (task.atMs > untilMs) break;
      this.#pop();
      if (task.cancelled) {
        this.#cancelled--;
        continue;
      }
      task.cancelled = true;
      this.#monotonicMs = task.atMs;
      task.run();
      settle();
    }
    this.#monotonicMs = Math.max(this.#monotonicMs, untilMs);
  }

  /** Most timers are timeouts that get cancelled, so that they must not fill the heap. */
  #cancel(task: Task): void {
    if (task.cancelled) return;
    task.cancelled = true;
    if (++this.#cancelled < CANCELLED_MIN || this.#cancelled * 2 < this.#tasks.length) return;
    const left = this.#tasks.filter(({ cancelled }) => !cancelled);
    this.#tasks = [];
    this.#cancelled = 0;
    for (const one of left) this.#push(one);
  }

  #push(task: Task): void {
    const tasks = this.#tasks;
    let at = tasks.push(task) - 1;
    while (at > 0) {
      const parent = (at - 1) >>> 1;
      if (!isBefore(task, tasks[parent] as Task)) break;
      tasks[at] = tasks[parent] as Task;
      at = parent;
    }
    tasks[at] = task;
  }

  #pop(): void {
    const tasks = this.#tasks;
    const last = tasks.pop();
    if (last === undefined || tasks.length === 0) return;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= tasks.length) break;
      const right = tasks[child + 1];
      if (right !== undefined && isBefore(right, tasks[child] as Task)) child++;
      if (!isBefore(tasks[child] as Task, last)) break;
      tasks[at] = tasks[child] as Task;
      at = child;
    }
    tasks[at] = last;
  }
}

function isBefore(a: Task, b: Task): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}

/** Runs outside of a microtask, since `settle` could not run other microtasks within one. */
function inTurnOfItsOwn(run: () => void): Promise<void> {
  return new Promise((resolve, reject) => {
    setImmediate(() => {
      try {
        run();
        resolve();
      } catch (error) {
        reject(error);
      }
    });
  });
}

/**
 * Runs all microtasks and reports unhandled rejections, as Node does after each task. A turn of the
 * event loop would cost several times as much.
 */
const settle: () => void = (process as unknown as { _tickCallback: () => void })._tickCallback;
