// Feeds the steps of active tasks to the client's dispatcher, which provides the concurrency,
// yielding, timeouts and retries of a processor.

import { type ConsumerRecord, RecordError } from "@odradek/client";
import {
  backoffMs,
  type DeadLetter,
  Dispatcher,
  type HandlerFailure,
  isPromise,
  RecordTask,
  type StagedOutput,
  smallerLetter,
  type TaskSource,
  tracedHandler,
  unwrittenLetter,
} from "@odradek/client/internal";
import { decodeInput } from "../engine/input.ts";
import { UnreadableValue } from "../engine/state_serdes.ts";
import type { TaskStep } from "../engine/step.ts";
import type { ActiveTask, TaskWork } from "./active_task.ts";
import type { TransactionBudget } from "./budget.ts";
import { InputQueue } from "./input_queue.ts";
import type { InstanceContext } from "./options.ts";
import { SizeLimits } from "./size_limits.ts";

type Attempt = RecordTask<TaskWork>;

const TICK_RECORDS_MAX = 32;
/** The serde of a third party may not mark its transient errors. */
const UNREADABLE_ATTEMPTS_MAX = 5;

export class StepScheduler implements TaskSource<Attempt> {
  readonly dispatcher: Dispatcher<Attempt>;
  tasks: readonly ActiveTask[] = [];
  readonly #context: InstanceContext;
  readonly #budget: TransactionBudget;
  /** Attempts whose backoff is over. */
  #retries: Attempt[] = [];
  /** Steps whose output the brokers have rejected, by `idOf`. They repeat as these dead letters. */
  readonly #rejected = new Map<string, DeadLetter>();
  readonly #running = new Set<Attempt>();
  #drained: (() => void) | undefined;
  #turn = 0;
  #turnMs = 0;

  constructor(context: InstanceContext, budget: TransactionBudget) {
    const { cluster, plan, run, settings } = context;
    const limits = new SizeLimits(context);
    const runStep = ({ work }: Attempt, step: TaskStep): unknown => {
      work.step = step;
      const outputs = step.run();
      return isPromise(outputs)
        ? outputs.then((all) => limits.check(work, all))
        : limits.check(work, outputs);
    };
    const process = tracedHandler(
      cluster,
      plan.id,
      (record: ConsumerRecord<unknown, unknown>, attempt: Attempt) => {
        const { work } = attempt;
        const { engine, inputs, wall } = work.task;
        // The queue's extraction has failed. With other inputs, the record is then out of order.
        if (work.time < 0 && inputs.length === 1) work.time = wall.timeOf(record.timestamp);
        return runStep(attempt, engine.recordStep(attempt.record, record, attempt));
      },
    );
    this.#context = context;
    this.#budget = budget;
    this.dispatcher = new Dispatcher<Attempt>(this, {
      ...context,
      ...run,
      serdeTimeoutMs: settings.consumer.rebalanceTimeoutMs,
      tickRecordsMax: TICK_RECORDS_MAX,
      decode: (record) => {
        const input = record.offset < 0 ? undefined : plan.inputs.get(record.topic);
        return input && decodeInput(input, record);
      },
      handle: (record, attempt) => {
        const { task, source } = attempt.work;
        return source instanceof InputQueue
          ? process(record, attempt)
          : runStep(attempt, task.engine.dueStep(source, attempt));
      },
    });
  }

  /** Starts the steps that can run now. */
  readonly wake = (): void => this.dispatcher.fill();

  /** Cancels the task's steps without waiting for their handlers, and starts no other. */
  halt(task: ActiveTask): void {
    const isOwn = ({ work }: Attempt): boolean => work.task === task;
    task.phase = "stopping";
    task.queue.discard();
    this.#retries = this.#retries.filter((attempt) => !isOwn(attempt));
    this.dispatcher.cancelRetries(isOwn);
    this.dispatcher.abort(isOwn, new DOMException("The task was stopped", "AbortError"));
    this.dispatcher.cancelDecoding(isOwn);
  }

  /** Starts no more steps, and waits for the running handlers. */
  async drain(): Promise<void> {
    this.dispatcher.end();
    this.dispatcher.cancelDecoding(() => true);
    if (this.#running.size === 0) return;
    const idle = new Promise<void>((resolve) => (this.#drained = resolve));
    await this.dispatcher.drain.wait(idle, this.#context.run.timeoutMs);
  }

  /** Replaces an output with a dead letter, or that with a smaller one. Throws RecordError. */
  reject(work: TaskWork, written: DeadLetter | undefined, cause: unknown): void {
    const { record } = work;
    const error = written
      ? unwrittenLetter(record, cause)
      : new RecordError("Cannot write the output or state of", record, cause);
    const letter = written
      ? smallerLetter(written)
      : { record, failure: { error, deliveryCount: 1 } };
    if (letter === undefined || this.#context.run.deadLetters === undefined) throw error;
    this.#rejected.set(idOf(work), letter);
  }

  /** A dead letter is committed, so its step will not repeat. */
  forget(letter: DeadLetter): void {
    for (const [id, other] of this.#rejected) if (other === letter) this.#rejected.delete(id);
  }

  next(nowMs: number): Attempt | undefined {
    try {
      return this.#next(nowMs);
    } catch (error) {
      this.#context.failed(error);
      return undefined;
    }
  }

  mayStart({ work }: Attempt): boolean {
    return work.task.phase === "running";
  }

  isLost(attempt: Attempt): boolean {
    return !this.mayStart(attempt);
  }

  isCancelled(attempt: Attempt): boolean {
    return this.isLost(attempt) || this.#context.signal.aborted;
  }

  activated(attempt: Attempt): void {
    this.#running.add(attempt);
  }

  overdue(): string {
    return "its task waits until it returns";
  }

  succeeded({ work }: Attempt, outputs: unknown): void {
    this.#budget.add(work.task.complete(work, outputs as StagedOutput[]));
  }

  retry(attempt: Attempt, error: unknown): void {
    const { events, run, cluster } = this.#context;
    if (error instanceof UnreadableValue && attempt.failures >= UNREADABLE_ATTEMPTS_MAX) {
      return this.giveUp(attempt, { error, deliveryCount: attempt.failures });
    }
    this.postpone(attempt, backoffMs(attempt.failures, run.backoff, cluster.random));
    events.retried(attempt.record, attempt.failures, error);
  }

  postpone(attempt: Attempt, waitMs: number): void {
    attempt.work.discard();
    this.dispatcher.backOff(attempt, waitMs, () => {
      this.#retries.push(attempt);
      this.wake();
    });
  }

  giveUp({ work, record }: Attempt, failure: HandlerFailure): void {
    const { run, failed } = this.#context;
    const { error, deliveryCount } = failure;
    work.discard();
    // Dead letters would delete every window that the serde cannot read.
    if (run.deadLetters !== undefined && !(error instanceof UnreadableValue))
      return this.#budget.add(work.task.deadLetter(work, { record, failure }));
    const times = deliveryCount === 1 ? "once" : `${deliveryCount} times`;
    failed(
      error instanceof RecordError
        ? error
        : new RecordError(`The handler failed ${times} on`, record, error),
    );
  }

  putBack({ work }: Attempt): void {
    work.discard();
  }

  ended(attempt: Attempt, wasActive: boolean): void {
    if (wasActive && this.#running.delete(attempt) && this.#running.size === 0) this.#drained?.();
  }

  #next(nowMs: number): Attempt | undefined {
    if (this.#budget.isPaused || this.#budget.isFull) return undefined;
    if (this.#retries.length > 0) return this.#retries.shift();
    const work = this.#nextWork(nowMs);
    if (work === undefined) return undefined;
    const letter = this.#rejected.size > 0 ? this.#rejected.get(idOf(work)) : undefined;
    if (letter === undefined) return new RecordTask(work, work.record, undefined);
    this.#budget.add(work.task.deadLetter(work, letter));
    return this.#next(nowMs);
  }

  /** Tasks take turns of 1 ms, because searching all of them for each record is expensive. */
  #nextWork(nowMs: number): TaskWork | undefined {
    const { tasks } = this;
    if (nowMs - this.#turnMs >= 1) {
      this.#turnMs = nowMs;
      this.#turn++;
    }
    for (let left = tasks.length; left > 0; left--, this.#turn++) {
      this.#turn %= tasks.length;
      const task = tasks[this.#turn] as ActiveTask;
      const work = task.next(this.#budget.stepsMaxOf(task));
      if (work !== undefined) return work;
    }
    return undefined;
  }
}

/** Identifies a step across the restarts of its task. */
function idOf({ record: { topic, partition, offset }, source }: TaskWork): string {
  return JSON.stringify([topic, partition, source instanceof InputQueue ? offset : source.row]);
}
