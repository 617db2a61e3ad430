// Commits completed steps, one transaction at a time, while the tasks continue.
//
// Later steps have read the state of a failed transaction, so it is not retried. Its tasks restart
// from whatever is committed, which also settles an unknown outcome. If the brokers reject a
// record, transactions are halved until the step that caused it is alone.

import { reason, sleep } from "@odradek/base";
import { TransactionError } from "@odradek/client";
import { backoffMs, commitFailureOf, within } from "@odradek/client/internal";
import type { ActiveTask, TaskCommit } from "./active_task.ts";
import type { InstanceContext } from "./options.ts";
import type { StepBudget } from "./scheduler.ts";
import type { AssignedTasks } from "./assigned_tasks.ts";
import type { TaskWriter } from "./task_writer.ts";

const TRANSACTION_BYTES_MAX = 8 * 1024 * 1024;
/** Steps pause at this share of the transaction timeout: synchronous ones delay each request. */
const OLD_TRANSACTION_SHARE = 0.1;

export class TransactionBudget implements StepBudget {
  stepCount = 0;
  bytes = 0;
  stepsMax: number;
  isPaused = false;
  /** Ends the wait for the next transaction. */
  commitNow: () => void = () => undefined;

  constructor(stepsMax: number) {
    this.stepsMax = stepsMax;
  }

  get isFull(): boolean {
    return this.stepCount >= this.stepsMax || this.bytes >= TRANSACTION_BYTES_MAX;
  }

  admits(runningCount: number): boolean {
    return !this.isPaused && !this.isFull && this.stepCount + runningCount < this.stepsMax;
  }

  add(bytes: number): void {
    this.stepCount++;
    this.bytes += bytes;
    if (this.isFull) this.commitNow();
  }
}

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
  /** Called when the transaction that begins next has ended. */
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
      for (let isReady = false; !signal.aborted; ) {
        const dueMs = clock.monotonic() + Math.max(1, settings.commits.commitIntervalMs);
        const flushes = this.#flushes.splice(0);
        isReady = await this.#commit(isReady).finally(() => {
          for (const done of flushes) done();
        });
        if (!isReady) {
          const { retryBackoff } = cluster.settings;
          await sleep(clock, backoffMs(this.#failures || 1, retryBackoff, cluster.random), signal);
        }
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
    const nowMs = this.#context.cluster.clock.monotonic();
    return nowMs - (this.#attemptingSinceMs ?? nowMs);
  }

  /** Returns false after a failure. A writer that is not ready gets even an empty transaction. */
  async #commit(isReady: boolean): Promise<boolean> {
    const { cluster, settings, tasks, budget, writer } = this.#context;
    const commits = tasks.active
      .filter((task) => task.hasUncommitted)
      .map((task) => task.beginCommit());
    const stepCount = commits.reduce((sum, commit) => sum + commit.stepCount, 0);
    budget.stepCount = budget.bytes = 0;
    if (commits.length === 0 && isReady) {
      if (this.#failures === 0 || tasks.areIdle) this.#recovered();
      return true;
    }
    this.#inFlight = commits;
    this.#attemptingSinceMs ??= cluster.clock.monotonic();
    const oldMs = settings.commits.transactionTimeoutMs * OLD_TRANSACTION_SHARE;
    const timer = cluster.clock.schedule(oldMs, () => (budget.isPaused = true));
    cluster.clock.soon(tasks.scheduler.wake);
    try {
      await writer.write(commits);
    } catch (error) {
      this.#closing.signal.throwIfAborted();
      this.#failed(error, stepCount);
      return false;
    } finally {
      timer.cancel();
      budget.isPaused = false;
      this.#inFlight = [];
    }
    if (commits.length > 0) this.#committed(commits);
    if (stepCount >= budget.stepsMax)
      budget.stepsMax = Math.min(settings.commits.maxRecords, 2 * stepCount);
    return true;
  }

  #committed(commits: readonly TaskCommit[]): void {
    const { cluster, plan, events, meter, run, tasks } = this.#context;
    this.#recovered();
    cluster.meter.transactionEnded(plan.id, "committed");
    for (const commit of commits) {
      commit.task.endCommit(commit);
      meter.count("processed_records_total", { group: plan.id }, commit.recordCount);
      for (const letter of commit.letters) {
        tasks.scheduler.forget(letter);
        events.deadLettered(letter.record, run.deadLetters ?? "", letter.failure.error);
      }
    }
    tasks.state.limitCache();
  }

  #recovered(): void {
    this.#failures = 0;
    this.#attemptingSinceMs = undefined;
    this.lastError = undefined;
  }

  /** Throws unless processing can continue. */
  #failed(error: unknown, stepCount: number): void {
    const { cluster, plan, events, settings, tasks, budget } = this.#context;
    const { commitTimeoutMs } = settings.commits;
    const failure = commitFailureOf(error);
    this.lastError = error;
    cluster.meter.transactionEnded(plan.id, "failed");
    tasks.restart(this.#inFlight.map(({ task }) => task));
    if (failure === "fatal") throw error;
    if (stepCount > 0) budget.stepsMax = Math.ceil(stepCount / 2);
    const suspect = this.#inFlight.find(({ last }) => last !== undefined);
    if ((failure === "too large" || failure === "invalid") && suspect?.last !== undefined) {
      const cause = error instanceof TransactionError ? error.cause : error;
      if (stepCount === 1) tasks.scheduler.reject(suspect.last, suspect.letters[0], cause);
      return;
    }
    if (this.#attemptingMs >= commitTimeoutMs) {
      const what = `Cannot commit for "${plan.id}" within commitTimeoutMs (${commitTimeoutMs} ms)`;
      throw new TransactionError("fatal", `${what}: ${reason(error)}`, { cause: error });
    }
    this.#failures++;
    events.warn("ODRADEK_COMMIT_FAILED", `Resuming from the last commit: ${reason(error)}`);
  }
}
