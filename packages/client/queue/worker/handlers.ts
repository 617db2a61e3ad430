// Offers a worker's jobs to the dispatcher, and decides where each goes next.
//
//  take ─▶ handler ─▶ accept
//    │        ├─▶ no attempt left ─▶ dead-letter topic ─▶ accept
//    └────────┴─▶ not due yet ─────▶ delay topic ───────▶ accept
//
// Invariants: a job is accepted only after it has succeeded or is written to another topic; it is
// in `#tasks` from its fetch until its outcome is decided and its handler has returned.

import { onAbort, reason } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import { Dispatcher, type HandlerOptions } from "../../dispatch/dispatcher.ts";
import { allowsRetry } from "../../dispatch/rejected.ts";
import type { TaskSource } from "../../dispatch/task_source.ts";
import { type HandlerFailure, isTooLarge } from "../../groups/running/dead_letters.ts";
import { isPromise } from "../../serdes/is_promise.ts";
import { isPlainJob, parseJob } from "../jobs/job.ts";
import type { JobStore } from "../jobs/job_store.ts";
import type { LockOutcome } from "../locks.ts";
import { DEFAULT_TIMEOUT_MS, type QueueOptions, type WorkerSettings } from "../options.ts";
import type { DeliveryHandlers, RunHooks } from "../queue_run.ts";
import type { QueueDelivery } from "../queue_session.ts";
import { Capacity } from "./capacity.ts";
import { FailureStreak } from "./failure_streak.ts";
import { type QueueContext, QueueTask } from "./queue_task.ts";
import { RetrySchedule } from "./retry_policy.ts";
import { SerdeReadiness, type SerdeReadinessOptions } from "./serde_readiness.ts";
import { StartOrder } from "./start_order.ts";

export interface QueueHandlersOptions
  extends WorkerSettings,
    SerdeReadinessOptions,
    HandlerOptions<QueueContext>,
    RunHooks,
    Pick<QueueOptions, "onAcknowledgement"> {
  readonly store: JobStore;
  /** Whether the worker has a handler for jobs of this topic. */
  readonly consumes: (topic: string) => boolean;
  /** The job topic, if the worker has exactly one. */
  readonly onlyTopic: string | undefined;
}

/** Until its scheduler has joined, a worker keeps jobs that are due this soon. */
const STARTUP_HOLD_MS_MAX = 6000;
/** Each pass delays a job that belongs to the workers of another topic by this much more. */
const PASS_DELAY_MS = 1000;
/** These take 85 minutes, in which a worker of the job's topic can return. */
const PASSES_MAX = 100;
const COMMIT_WAIT_MS_MAX = 1000;

export class QueueHandlers implements TaskSource<QueueTask>, DeliveryHandlers {
  readonly #options: QueueHandlersOptions;
  readonly #dispatcher: Dispatcher<QueueTask>;
  readonly #serdes: SerdeReadiness;
  readonly #order: StartOrder;
  readonly #policy: RetrySchedule;
  readonly #capacity: Capacity;
  readonly #streak = new FailureStreak();
  readonly #tasks = new Set<QueueTask>();
  readonly #monotonic = (): number => this.#options.cluster.clock.monotonic();
  #scheduling: Promise<void> | undefined;
  #onIdle: (() => void) | undefined;

  constructor(options: QueueHandlersOptions) {
    const { cluster, concurrency, retryLimits, store, stopping } = options;
    this.#options = options;
    this.#dispatcher = new Dispatcher<QueueTask>(this, {
      ...options,
      // `retry` counts the attempts, since the group's config can change their limit.
      maxAttempts: Number.POSITIVE_INFINITY,
      // A run that failed for an unavailable serde would use up a delivery with each restart.
      serdeTimeoutMs: Number.POSITIVE_INFINITY,
      tickRecordsMax: 1,
    });
    this.#serdes = new SerdeReadiness(options);
    this.#order = new StartOrder(cluster.clock, () => this.#proceed());
    this.#policy = new RetrySchedule(retryLimits, store.setup.configs);
    this.#capacity = new Capacity(concurrency);
    onAbort(stopping, () => this.#stop());
    onAbort(this.#dispatcher.drain.abandoned, () => this.#abandon());
  }

  get capacity(): number {
    return this.#order.allowsFetch ? this.#capacity.free(this.#tasks.size, this.#monotonic()) : 0;
  }

  get isStuck(): boolean {
    if (this.#streak.isStuck(this.#monotonic())) return true;
    return this.#options.store.setup.isStuck || this.#serdes.isStuck || this.#dispatcher.isStuck;
  }

  async prepare(): Promise<void> {
    const { store, stopping, failed } = this.#options;
    this.#dispatcher.open();
    await store.setup.prepare(stopping);
    this.#scheduling = store.schedule(stopping).catch(failed);
    await this.#serdes.wait(stopping);
  }

  take(delivery: QueueDelivery): void {
    const { cluster, store, onlyTopic } = this.#options;
    const { due } = store.setup.names;
    const { record, lock } = delivery;
    const job = isPlainJob(record, due)
      ? undefined
      : parseJob(record, { ownTopic: due, onlyTopic }, cluster.clock.now());
    const task = new QueueTask(delivery, job);
    lock.onEnd = (error) => this.#lockEnded(task, error);
    this.#tasks.add(task);
    if (job?.problem !== undefined) {
      return this.giveUp(task, { error: new Error(job.problem), deliveryCount: 0 });
    }
    // A job that crashed or blocked this process before the scheduler's commit would be duplicated.
    const moving = record.topic === due ? store.moving : undefined;
    if (moving === undefined) return this.#admit(task);
    void within(cluster.clock, COMMIT_WAIT_MS_MAX, moving).then(() => this.#admit(task));
  }

  limitDrain(timeoutMs: number): void {
    this.#dispatcher.drain.limit(timeoutMs);
  }

  async drain(): Promise<void> {
    const { drain } = this.#dispatcher;
    if (this.#tasks.size === 0) return;
    if (!drain.isLimited) drain.limit(Math.max(this.#options.timeoutMs, DEFAULT_TIMEOUT_MS));
    await drain.wait(new Promise<void>((resolve) => (this.#onIdle = resolve)));
  }

  async close(): Promise<void> {
    this.#dispatcher.drain.abandon();
    this.#dispatcher.close();
    await this.#scheduling;
    await this.#options.store.close();
  }

  next(): QueueTask | undefined {
    for (let task = this.#order.next(); task !== undefined; task = this.#order.next()) {
      task.deliveryCount = task.failures + task.work.lock.deliveryCount;
      if (this.mayStart(task)) return task;
      this.putBack(task);
    }
    return undefined;
  }

  /** During a stop only last deliveries start, because releasing one would end its job. */
  mayStart(task: QueueTask): boolean {
    const { drain, nowMs } = this.#dispatcher;
    if (task.isLost || drain.abandoned.aborted) return false;
    const isLocked = nowMs < task.work.lock.times.expiresMs;
    return (isLocked && !this.#options.stopping.aborted) || this.#deliveriesLeft(task) === 0;
  }

  isLost(task: QueueTask): boolean {
    return task.isLost;
  }

  isCancelled(task: QueueTask): boolean {
    return task.isDecided || task.written !== undefined || task.releasing !== undefined;
  }

  /** The handler gets the rest of its lock to finish. Then the attempt has failed. */
  overdue(task: QueueTask, error: Error): string {
    const graceMs = Math.max(0, task.work.lock.times.expiresMs - this.#monotonic());
    this.#order.delete(task);
    task.grace = this.#options.cluster.clock.schedule(graceMs, () => {
      if (this.isCancelled(task)) return;
      const deliveryCount = ++task.failures;
      if (allowsRetry(error, this.#options)) this.#retry(task, error, false);
      else this.giveUp(task, { error, deliveryCount });
    });
    return `the attempt fails unless it ends within ${Math.ceil(graceMs / 1000)} s`;
  }

  succeeded(task: QueueTask): void {
    this.#streak.succeeded();
    if (task.written === undefined) this.#finish(task, "accept");
  }

  retry(task: QueueTask, error: unknown): void {
    this.#retry(task, error, true);
  }

  postpone(task: QueueTask, waitMs: number, error: unknown): void {
    this.#order.delete(task);
    if (this.#options.stopping.aborted) return this.#giveBack(task, error);
    this.#dispatcher.backOff(task, waitMs, () => this.#start(task));
  }

  /** The record is accepted afterwards, so that the broker does not write a second letter. */
  giveUp(task: QueueTask, failure: HandlerFailure): void {
    const { cluster, store, deadLetterTimeoutMs } = this.#options;
    const letter = { record: task.record, failure, isCancelled: () => task.isLost };
    const writing = store.writer.deadLetter(letter, {
      deadLetterTimeoutMs,
      signal: this.#dispatcher.drain.abandoned,
      isLastDelivery: this.#deliveriesLeft(task) === 0,
    });
    cluster.meter.consumerEvent("rejected", task.record.topic);
    task.written = "reject";
    void this.#acceptAfter(task, writing);
  }

  putBack(task: QueueTask): void {
    if (this.isCancelled(task)) return;
    if (this.mayStart(task)) this.#order.add(task, this.#deliveriesLeft(task));
    else this.#giveBack(task, "The queue has stopped");
  }

  ended(task: QueueTask): void {
    task.grace?.cancel();
    this.#retire(task);
  }

  /** A job that left the share partition would let the next job of its key start. */
  get #isOrdered(): boolean {
    return this.#options.store.setup.configs.isEnabled("keyOrder");
  }

  /** A first delivery is never the last or a suspect, because the lowest limit is 2. */
  #deliveriesLeft({ work: { lock } }: QueueTask): number {
    if (lock.deliveryCount <= 1) return Number.POSITIVE_INFINITY;
    return Math.max(0, this.#options.store.setup.configs.deliveryLimit - lock.deliveryCount);
  }

  #admit(task: QueueTask): void {
    const { cluster, consumes, events, store } = this.#options;
    if (this.isCancelled(task)) return;
    if (task.record !== task.work.record && !consumes(task.record.topic)) return this.#pass(task);
    if (task.dueMs > 0 && task.dueMs > cluster.clock.now()) {
      if (!this.#isOrdered) this.#capacity.tookDelayed(this.#monotonic());
      return this.#wait(task);
    }
    if (this.#deliveriesLeft(task) === 0) {
      const { deliveryCount } = task.work.lock;
      // The broker's letter would name the due topic as the job's origin.
      if (!store.setup.brokerKeepsJobs || task.work.record.topic === store.setup.names.due) {
        const why = `${deliveryCount - 1} deliveries have ended in a crash, stop or lost lock`;
        return this.giveUp(task, { error: new Error(why), deliveryCount: task.deliveryCount - 1 });
      }
      events.lastDelivery(task.record, deliveryCount);
    }
    if (this.#capacity.tookReady(this.#tasks.size, this.#monotonic)) this.#delay(task);
    else this.#start(task);
  }

  /** All job topics of a queue share its due topic, even if its workers consume different ones. */
  #pass(task: QueueTask): void {
    const { cluster, events } = this.#options;
    if (++task.passes > PASSES_MAX) {
      const why = `No worker of the queue consumes topic "${task.record.topic}"`;
      const error = new Error(`${why}: the job was passed on ${PASSES_MAX} times`);
      return this.giveUp(task, { error, deliveryCount: task.failures });
    }
    const what = `Passing on a job of topic "${task.record.topic}", which is not consumed here`;
    events.warn("ODRADEK_SKIPPED", `${what}: give all workers of a queue the same topics`);
    // Without jitter, the fetch of this worker would be the first to wait for the job every time.
    const waitMs = task.passes * PASS_DELAY_MS + cluster.random.below(PASS_DELAY_MS);
    task.dueMs = Math.max(task.dueMs, cluster.clock.now() + waitMs);
    this.#delay(task);
  }

  #start(task: QueueTask): void {
    this.#capacity.unpark(task);
    this.putBack(task);
    this.#dispatcher.fill();
  }

  #proceed(): void {
    this.#dispatcher.fill();
    this.#options.freed();
  }

  #retry(task: QueueTask, error: unknown, hasReturned: boolean): void {
    const { cluster, events } = this.#options;
    // With key order a job is released, which keeps only the broker's count.
    const failures = task.failures + (this.#isOrdered ? task.work.lock.deliveryCount - 1 : 0);
    this.#order.delete(task);
    this.#dispatcher.forget(task);
    this.#streak.failed(failures, this.#monotonic());
    if (failures >= this.#policy.maxAttempts) {
      return this.giveUp(task, { error, deliveryCount: failures });
    }
    events.retried(task.record, failures, error);
    task.hasFailed = true;
    task.passes = 0;
    task.dueMs = cluster.clock.now() + this.#policy.backoffMs(failures);
    if (hasReturned) this.#wait(task);
    else this.#giveBackHung(task, failures, error);
  }

  /** The job of a handler that still runs goes to any worker, but not before its backoff ends. */
  #giveBackHung(task: QueueTask, failures: number, error: unknown): void {
    const { cluster, stopping } = this.#options;
    if (!this.#isOrdered || this.#deliveriesLeft(task) === 0) {
      task.failures = failures;
      return this.#delay(task, true);
    }
    if (stopping.aborted) return this.#release(task, error);
    const waitMs = task.dueMs - cluster.clock.now();
    task.releasing = cluster.clock.schedule(waitMs, () => this.#release(task, error));
  }

  /** Has the job start again at its time. The worker keeps it only if the ladder cannot. */
  #wait(task: QueueTask): void {
    const { cluster, store, stopping, freed } = this.#options;
    const waitMs = task.dueMs - cluster.clock.now();
    const isStarting = !store.isScheduling && waitMs <= STARTUP_HOLD_MS_MAX;
    const keeps = (task.hasFailed && this.#isOrdered) || (isStarting && this.#capacity.mayPark);
    if (!keeps) return this.#delay(task);
    if (stopping.aborted) return this.#giveBack(task, "The queue has stopped");
    this.#capacity.park(task);
    this.#dispatcher.backOff(task, waitMs, () => {
      if (cluster.clock.now() < task.dueMs) this.#wait(task);
      else this.#start(task);
    });
    freed();
  }

  /** Leaves the job to other workers, with its failures and its time if it has any. */
  #giveBack(task: QueueTask, error: unknown): void {
    const isWaiting = task.hasFailed || task.dueMs > this.#options.cluster.clock.now();
    const keepsOrder = task.hasFailed && this.#isOrdered && this.#deliveriesLeft(task) > 0;
    if (isWaiting && !keepsOrder) this.#delay(task);
    else this.#release(task, error);
  }

  /** A handler that still runs is not free: the worker would fetch a job that cannot start. */
  #delay(task: QueueTask, isRunning = false): void {
    const { cluster, store, freed } = this.#options;
    task.dueMs = Math.max(task.dueMs, cluster.clock.now());
    task.written = "release";
    if (!isRunning) this.#capacity.park(task);
    void this.#acceptAfter(
      task,
      store.writer.delay(task, () => task.isLost),
    );
    freed();
  }

  async #acceptAfter(task: QueueTask, writing: Promise<void>): Promise<void> {
    this.#dispatcher.block(task);
    try {
      await writing;
      this.#finish(task, "accept");
    } catch (error) {
      if (task.isLost) return;
      if (task.written === "release" && error instanceof Error && isTooLarge(error.cause)) {
        return this.giveUp(task, { error, deliveryCount: task.failures });
      }
      this.#release(task, error);
      this.#options.failed(error);
    }
  }

  #release(task: QueueTask, error: unknown): void {
    const { record, work } = task;
    const isEnded = work.lock.outcome === undefined && this.#deliveriesLeft(task) === 0;
    this.#finish(task, "release");
    if (isEnded) this.#options.events.discarded(record, work.lock.deliveryCount, error);
  }

  #finish(task: QueueTask, outcome: LockOutcome): void {
    task.releasing?.cancel();
    task.work.finish(outcome);
    this.#retire(task);
  }

  #retire(task: QueueTask): void {
    // A handler that ignores its timeout keeps its slot.
    if (task.isDecided) this.#capacity.unpark(task);
    if (task.isDecided && !task.isActive && this.#tasks.delete(task)) {
      this.#dispatcher.forget(task);
      if (this.#tasks.size === 0) this.#onIdle?.();
    }
    this.#options.freed();
  }

  #stop(): void {
    for (const task of this.#order.waiting) {
      this.#order.delete(task);
      this.putBack(task);
    }
    for (const task of [...this.#tasks]) {
      if (task.releasing === undefined) this.#dispatcher.endBackoff(task);
      else this.#release(task, "The queue has stopped");
    }
    this.#dispatcher.cancelDecoding((task) => !this.mayStart(task));
  }

  /** Aborts the signals of the running handlers, and releases their records. */
  #abandon(): void {
    const tasks = [...this.#tasks];
    this.#dispatcher.end();
    for (const task of tasks) this.#lose(task, "The queue has stopped waiting");
    this.#tasks.clear();
    if (tasks.length === 0) return;
    const what = `No longer waiting for ${tasks.length} handlers`;
    this.#options.events.warn("ODRADEK_STUCK", `${what}: their records are released`);
  }

  #lose(task: QueueTask, message: string): void {
    if (task.isLost) return;
    this.#order.delete(task);
    task.grace?.cancel();
    task.lose(message);
    this.#release(task, message);
  }

  #lockEnded(task: QueueTask, error: Error | undefined): void {
    const { events, onAcknowledgement, failed } = this.#options;
    const { outcome } = task.work.lock;
    this.#order.delete(task);
    if (error !== undefined) {
      events.lockLost(task.record, error);
      if (outcome === undefined) this.#lose(task, `The record's lock was lost: ${reason(error)}`);
    }
    if (outcome === undefined || outcome === "gap" || onAcknowledgement === undefined) return;
    const { topic, partition, offset } = task.record;
    const type = (outcome === "accept" && task.written) || outcome;
    const { deliveryCount } = task;
    try {
      const result = onAcknowledgement({ topic, partition, offset, deliveryCount, type, error });
      if (isPromise<unknown>(result)) result.then(undefined, failed);
    } catch (thrown) {
      failed(thrown);
    }
  }
}
