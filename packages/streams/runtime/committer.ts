// Commits completed steps, one transaction at a time, while the tasks continue.
//
// Later steps have read the state of a failed transaction, so it is not retried. Its tasks restart
// from whatever is committed, which also settles an unknown outcome.

import { reason, sleep } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import { TransactionError } from "@odradek/client";
import { backoffMs, commitFailureOf } from "@odradek/client/internal";
import type { ActiveTask, TaskCommit } from "./active_task.ts";
import type { InstanceContext } from "./options.ts";
import type { TransactionBudget } from "./budget.ts";
import type { AssignedTasks } from "./assigned_tasks.ts";
import type { TaskWriter } from "./task_writer.ts";

/** Steps pause at this share of the transaction timeout: synchronous ones delay each request. */
const OLD_TRANSACTION_SHARE = 0.1;

export interface CommitterContext extends InstanceContext {
  readonly tasks: AssignedTasks;
  readonly budget: TransactionBudget;
  readonly writer: TaskWriter;
}

export class TaskCommitter {
  /** The error of the last transaction, if it has failed. */
  lastError: unknown;
  readonly #context: CommitterContext;
  readonly #closing = new AbortController();
  /** Called when the round that begins next has ended. */
  #flushes: (() => void)[] = [];
  #inFlight: readonly TaskCommit[] = [];
  #failures = 0;
  /** Monotonic ms at which the first transaction since the last success began. */
  #attemptingSinceMs: number | undefined;

  constructor(context: CommitterContext) {
    this.#context = context;
  }

  get isStuck(): boolean {
    return this.#attemptingMs >= this.#context.settings.commits.transactionTimeoutMs;
  }

  /** Commits until `close`. Rejects if transactions fail permanently. */
  async run(): Promise<void> {
    const { cluster, settings, budget, tasks } = this.#context;
    const { clock } = cluster;
    const { signal } = this.#closing;
    try {
      await this.#initialize();
      while (!signal.aborted) {
        const dueMs = clock.monotonic() + Math.max(1, settings.commits.commitIntervalMs);
        const flushes = this.#flushes.splice(0);
        await this.#commitRound().finally(() => {
          for (const done of flushes) done();
        });
        tasks.scheduler.wake();
        if (budget.isFull || this.#flushes.length > 0 || signal.aborted) continue;
        const early = new Promise<void>((resolve) => (budget.commitNow = resolve));
        await within(clock, Math.max(0, dueMs - clock.monotonic()), early);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      this.close();
    }
  }

  /** Waits for at most one transaction timeout. Returns whether the halted tasks have committed. */
  async flush(halted: readonly ActiveTask[]): Promise<boolean> {
    const { cluster, settings, budget } = this.#context;
    const isPending = (task: ActiveTask): boolean =>
      task.hasUncommitted || this.#inFlight.some((commit) => commit.task === task);
    if (halted.some(isPending) && !this.#closing.signal.aborted) {
      const flushed = new Promise<void>((resolve) => this.#flushes.push(resolve));
      budget.commitNow();
      await within(cluster.clock, settings.commits.transactionTimeoutMs, flushed);
    }
    return halted.every((task) => task.phase !== "closed" && !isPending(task));
  }

  close(): void {
    this.#closing.abort();
    this.#context.budget.commitNow();
    for (const done of this.#flushes.splice(0)) done();
  }

  get #attemptingMs(): number {
    const { cluster, budget } = this.#context;
    const nowMs = cluster.clock.monotonic();
    return nowMs - Math.min(this.#attemptingSinceMs ?? nowMs, budget.failingSinceMs);
  }

  /** Ends any open transaction of the transactional id, for which restores would wait. */
  async #initialize(): Promise<void> {
    const { clock, settings, random } = this.#context.cluster;
    do {
      if (this.#failures === 0) continue;
      await sleep(
        clock,
        backoffMs(this.#failures, settings.retryBackoff, random),
        this.#closing.signal,
      );
    } while (!(await this.#commit([])));
  }

  async #commitRound(): Promise<void> {
    const { tasks, budget } = this.#context;
    for (const group of budget.nextRound(tasks.active, tasks.owned)) {
      // A task may have been closed during an earlier transaction.
      const commits = group.filter((task) => task.hasUncommitted).map((task) => task.beginCommit());
      if (commits.length > 0 && !(await this.#commit(commits))) await this.#initialize();
    }
  }

  /** Returns false after a failure from which processing can continue. */
  async #commit(commits: readonly TaskCommit[]): Promise<boolean> {
    const { cluster, settings, tasks, budget, writer } = this.#context;
    const beganMs = (this.#attemptingSinceMs ??= cluster.clock.monotonic());
    const oldMs = settings.commits.transactionTimeoutMs * OLD_TRANSACTION_SHARE;
    const timer = cluster.clock.schedule(oldMs, () => (budget.isPaused = true));
    this.#inFlight = commits;
    cluster.clock.soon(tasks.scheduler.wake);
    try {
      await writer.write(commits);
    } catch (error) {
      this.#closing.signal.throwIfAborted();
      for (const commit of commits) budget.failed(commit, beganMs);
      this.#failed(commits, error);
      return false;
    } finally {
      timer.cancel();
      budget.isPaused = false;
      this.#inFlight = [];
    }
    this.#attemptingSinceMs = undefined;
    if (commits.length > 0) this.#committed(commits);
    return true;
  }

  #committed(commits: readonly TaskCommit[]): void {
    const { cluster, plan, events, meter, run, tasks, budget } = this.#context;
    this.#failures = 0;
    this.lastError = undefined;
    cluster.meter.transactionEnded(plan.id, "committed");
    for (const commit of commits) {
      commit.task.endCommit(commit);
      budget.committed(commit);
      meter.count("processed_records_total", { group: plan.id }, commit.recordCount);
      for (const letter of commit.letters) {
        tasks.scheduler.forget(letter);
        events.deadLettered(letter.record, run.deadLetters ?? "", letter.failure.error);
      }
    }
    tasks.state.limitCache();
  }

  #failed(commits: readonly TaskCommit[], error: unknown): void {
    const { cluster, plan, events, settings, tasks } = this.#context;
    const { commitTimeoutMs } = settings.commits;
    const failure = commitFailureOf(error);
    const isRejected = failure === "too large" || failure === "invalid";
    this.lastError = error;
    if (!isRejected) this.#failures++;
    cluster.meter.transactionEnded(plan.id, "failed");
    tasks.restart(commits.map(({ task }) => task));
    if (failure === "fatal") throw error;
    const only = commits.length === 1 ? commits[0] : undefined;
    if (isRejected && only?.last !== undefined && only.stepCount === 1) {
      const cause = error instanceof TransactionError ? error.cause : error;
      return tasks.scheduler.reject(only.last, only.letters[0], cause);
    }
    if (this.#attemptingMs >= commitTimeoutMs) {
      const what = `Cannot commit for "${plan.id}" within commitTimeoutMs (${commitTimeoutMs} ms)`;
      throw new TransactionError("fatal", `${what}: ${reason(error)}`, { cause: error });
    }
    events.warn("ODRADEK_COMMIT_FAILED", `Resuming from the last commit: ${reason(error)}`);
  }
}
