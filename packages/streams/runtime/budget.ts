// Limits the steps that wait for a commit, and tracks the tasks whose transaction has failed.
//
// Such a task repeats its steps in transactions of its own, which each failure halves. That finds a
// step whose output the brokers reject, and lets the other tasks commit meanwhile.

import type { TaskSpec } from "../group/topics.ts";
import type { ActiveTask, TaskCommit } from "./active_task.ts";

const TRANSACTION_BYTES_MAX = 8 * 1024 * 1024;

interface Setback {
  readonly stepsMax: number;
  /** The steps of the failed transaction that are not committed yet. */
  remaining: number;
  /** Monotonic ms at which the first transaction since the task's last commit began. */
  sinceMs: number;
}

export class TransactionBudget {
  isPaused = false;
  /** Ends the wait for the next transaction. */
  commitNow: () => void = () => undefined;
  readonly #stepsMax: number;
  readonly #setbacks = new Map<TaskSpec, Setback>();
  #stepCount = 0;
  #bytes = 0;

  constructor(stepsMax: number) {
    this.#stepsMax = stepsMax;
  }

  get isFull(): boolean {
    return this.#stepCount >= this.#stepsMax || this.#bytes >= TRANSACTION_BYTES_MAX;
  }

  /** Infinite if the last transaction of every task has succeeded. */
  get failingSinceMs(): number {
    return Math.min(...this.#setbacks.values().map(({ sinceMs }) => sinceMs));
  }

  /** How many uncommitted steps the task may have. */
  stepsMaxOf({ spec }: ActiveTask): number {
    if (this.#setbacks.size === 0) return this.#stepsMax;
    return this.#setbacks.get(spec)?.stepsMax ?? this.#stepsMax;
  }

  /** Counts a completed step. */
  add(bytes: number): void {
    this.#stepCount++;
    this.#bytes += bytes;
    if (this.isFull) this.commitNow();
  }

  /** Groups the tasks with uncommitted work into transactions, and admits further steps. */
  nextRound(active: readonly ActiveTask[], owned: readonly TaskSpec[]): ActiveTask[][] {
    for (const spec of this.#setbacks.keys()) {
      const task = active.find((one) => one.spec === spec);
      // A transaction with an unknown outcome may have left nothing to repeat.
      if (!owned.includes(spec) || (task?.isIdle && !task.hasUncommitted))
        this.#setbacks.delete(spec);
    }
    this.#stepCount = this.#bytes = 0;
    const pending = active.filter((task) => task.hasUncommitted);
    return [...Map.groupBy(pending, ({ spec }) => this.#setbacks.get(spec)).values()];
  }

  committed({ task, stepCount }: TaskCommit): void {
    const setback = this.#setbacks.get(task.spec);
    if (setback === undefined) return;
    setback.remaining -= stepCount;
    setback.sinceMs = Number.POSITIVE_INFINITY;
    if (setback.remaining <= 0) this.#setbacks.delete(task.spec);
  }

  failed({ task: { spec }, stepCount }: TaskCommit, beganMs: number): void {
    const sinceMs = Math.min(beganMs, this.#setbacks.get(spec)?.sinceMs ?? beganMs);
    const stepsMax = Math.max(1, Math.ceil(stepCount / 2));
    this.#setbacks.set(spec, { stepsMax, remaining: stepCount, sinceMs });
  }
}
