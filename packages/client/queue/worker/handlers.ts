// Offers a worker's deliveries to the dispatcher, and decides their acknowledgements.
//
// Invariants: a delivery is in `#tasks` from its fetch until its outcome is decided and its handler
// has returned or is abandoned; a last delivery that is not accepted is always reported.

import { onAbort, reason, type Timer } from "@odradek/base";
import { backoffMs } from "../../cluster/backoff.ts";
import { Dispatcher, type HandlerOptions } from "../../dispatch/dispatcher.ts";
import type { TaskSource } from "../../dispatch/task_source.ts";
import type { HandlerFailure } from "../../groups/running/dead_letters.ts";
import { isPromise } from "../../serdes/is_promise.ts";
import {
  type Acknowledgement,
  DEFAULT_TIMEOUT_MS,
  type QueueOptions,
  type WorkerSettings,
} from "../options.ts";
import type { QueueDelivery } from "../queue_session.ts";
import { QueueDeadLetters } from "./dead_letters.ts";
import { FailedRecords, HANDOVER_MS } from "./failed_records.ts";
import { GroupConfigs } from "./group_configs.ts";
import { requireIsolation } from "./isolation.ts";
import { OutageDetector } from "./outage.ts";
import { type QueueContext, QueueTask } from "./queue_task.ts";
import { SerdeReadiness, type SerdeReadinessOptions } from "./serde_readiness.ts";
import { StartOrder } from "./start_order.ts";

export interface QueueHandlersOptions
  extends WorkerSettings,
    SerdeReadinessOptions,
    HandlerOptions<QueueContext>,
    Pick<QueueOptions, "onAcknowledgement"> {
  readonly groupId: string;
  /** Whether the worker makes its group skip aborted records. */
  readonly readsCommitted: boolean;
  /** After it aborts only last deliveries start, because releasing one would discard its record. */
  readonly stopping: AbortSignal;
  /** Called when the capacity may have grown. */
  readonly freed: () => void;
}

/** During an outage the backoff stops growing after this many attempts: at 4 s. */
const OUTAGE_BACKOFF_STEPS = 3;

export class QueueHandlers implements TaskSource<QueueTask> {
  readonly #options: QueueHandlersOptions;
  readonly #dispatcher: Dispatcher<QueueTask>;
  readonly #deadLetters: QueueDeadLetters | undefined;
  readonly configs: GroupConfigs;
  readonly #serdes: SerdeReadiness;
  readonly #order: StartOrder;
  readonly #outage = new OutageDetector();
  readonly #tasks = new Set<QueueTask>();
  readonly #retrying = new FailedRecords();
  /** Set while the worker leaves the records that it has handed over to other workers. */
  #handover: Timer | undefined;
  #configuring: Promise<void> | undefined;
  #isStuckOnIsolation = false;
  #sequence = 0;
  #hasReportedOutage = false;
  #onIdle: (() => void) | undefined;

  constructor(options: QueueHandlersOptions) {
    const { cluster, deadLetters: topic, stopping } = options;
    this.#options = options;
    // A run that failed for an unavailable serde would use up a delivery with each restart.
    const serdeTimeoutMs = Number.POSITIVE_INFINITY;
    this.#dispatcher = new Dispatcher<QueueTask>(this, {
      ...options,
      serdeTimeoutMs,
      tickRecordsMax: 1,
    });
    this.configs = new GroupConfigs(options);
    this.#serdes = new SerdeReadiness(options);
    this.#order = new StartOrder(cluster.clock, () => this.#proceed());
    const signal = this.#dispatcher.drain.abandoned;
    this.#deadLetters =
      topic === undefined ? undefined : new QueueDeadLetters({ ...options, topic, signal });
    onAbort(stopping, () => this.#stop());
    onAbort(signal, () => this.#abandon());
  }

  /** The number of records to fetch. */
  get capacity(): number {
    const { concurrency, backoffOccupiesSlot } = this.#options;
    if (!this.configs.isLoaded || !this.#order.allowsFetch || this.#handover) return 0;
    const aside = backoffOccupiesSlot ? 0 : this.#retrying.exemptCount;
    return Math.max(0, Math.floor(concurrency) - this.#tasks.size + aside);
  }

  get isStuck(): boolean {
    if (this.#isStuckOnIsolation) return true;
    const hasFailed = this.#retrying.size > 0 || this.#handover !== undefined;
    return this.#serdes.isStuck || this.#dispatcher.isStuck || (hasFailed && this.#isOutage);
  }

  /** Resolves when the worker may join its group. Throws BrokerRefused. */
  async prepare(): Promise<void> {
    this.#dispatcher.open();
    await this.#deadLetters?.prepare(this.#options.stopping);
    await this.#serdes.wait(this.#options.stopping);
  }

  /** The worker has reached its coordinator. It has no capacity before that. */
  joined(): void {
    const { cluster, events, groupId, readsCommitted, stopping, freed, failed } = this.#options;
    const stuck = (message: string): void => {
      this.#isStuckOnIsolation = true;
      events.warn("ODRADEK_STUCK", message);
    };
    this.#configuring ??= (async () => {
      if (readsCommitted) await requireIsolation(cluster, groupId, { signal: stopping, stuck });
      this.#isStuckOnIsolation = false;
      await this.configs.load();
    })().then(freed, (error: unknown) => (stopping.aborted ? undefined : failed(error)));
  }

  take(delivery: QueueDelivery): void {
    const task = new QueueTask(delivery);
    delivery.lock.onEnd = (error) => this.#lockEnded(task, error);
    this.#tasks.add(task);
    if (this.#isLast(task)) this.#options.events.lastDelivery(task.record, task.deliveryCount);
    if (this.#isOnlyForDeadLetter(task)) {
      const error = new Error(
        "No attempt is left: the last one ended in a crash, stop or lost lock",
      );
      return this.giveUp(task, { error, deliveryCount: task.failures });
    }
    this.putBack(task);
    this.#dispatcher.fill();
  }

  limitDrain(timeoutMs: number): void {
    this.#dispatcher.drain.limit(timeoutMs);
  }

  /** Resolves when no delivery is in progress, or the handlers are abandoned. */
  async drain(): Promise<void> {
    const { drain } = this.#dispatcher;
    if (this.#tasks.size === 0) return;
    if (!drain.isLimited) drain.limit(Math.max(this.#options.timeoutMs, DEFAULT_TIMEOUT_MS));
    await drain.wait(new Promise<void>((resolve) => (this.#onIdle = resolve)));
  }

  async close(): Promise<void> {
    this.#dispatcher.drain.abandon();
    this.#dispatcher.close();
    await this.#deadLetters?.close();
  }

  next(): QueueTask | undefined {
    for (let task = this.#order.next(); task !== undefined; task = this.#order.next()) {
      task.sequence = ++this.#sequence;
      task.deliveryCount = task.failures + 1;
      if (this.mayStart(task)) return task;
      this.putBack(task);
    }
    return undefined;
  }

  mayStart(task: QueueTask): boolean {
    const { drain, nowMs } = this.#dispatcher;
    if (task.isLost || drain.abandoned.aborted) return false;
    const isLocked = nowMs < task.work.lock.times.expiresMs;
    return (isLocked && !this.#options.stopping.aborted) || this.#isLast(task);
  }

  isLost(task: QueueTask): boolean {
    return task.isLost;
  }

  isCancelled(task: QueueTask): boolean {
    return task.isLost || task.isGivenUp;
  }

  overdue(task: QueueTask, error: Error): string {
    const { deliveryCount } = task;
    const isFinal = this.#isLast(task) || deliveryCount >= this.#options.maxAttempts;
    this.#order.delete(task);
    if (isFinal && this.#deadLetters !== undefined && !task.isLost) {
      this.giveUp(task, { error, deliveryCount });
      return "its record becomes a dead letter";
    }
    // A record that is never acknowledged would eventually stop its partition for all workers.
    task.work.lock.isRenewed = false;
    return "its lock will expire";
  }

  succeeded(task: QueueTask): void {
    this.#finish(task, "accept");
    if (!this.#outage.succeeded(task, this.#dispatcher.nowMs)) return;
    this.#hasReportedOutage = false;
    this.#endHandover();
    for (const waiting of this.#retrying.all) {
      this.#dispatcher.forget(waiting);
      this.putBack(waiting);
    }
  }

  retry(task: QueueTask, error: unknown): void {
    const { cluster, events, detectsOutages } = this.#options;
    const isLast = task.work.lock.deliveryCount >= this.configs.deliveryLimit();
    if (detectsOutages) this.#outage.failed(task, cluster.clock.monotonic());
    this.#order.delete(task);
    if (!isLast) events.retried(task.record, task.failures, error);
    if (isLast && !detectsOutages) this.#endDelivery(task, error);
    // A last delivery waits only for other records to show whether this is an outage.
    else this.#backOff(task, isLast ? 1 : task.work.lock.deliveryCount, error);
  }

  postpone(task: QueueTask, waitMs: number, error: unknown): void {
    this.#order.delete(task);
    if (this.#options.stopping.aborted) return this.#endDelivery(task, error);
    this.#dispatcher.backOff(task, waitMs, () => this.#restart(task));
  }

  giveUp(task: QueueTask, failure: HandlerFailure): void {
    task.isGivenUp = true;
    if (this.#deadLetters !== undefined) return void this.#deadLetter(task, failure);
    this.#finish(task, "reject");
    this.#options.events.rejected(task.record, failure.error);
  }

  putBack(task: QueueTask): void {
    this.#retrying.delete(task);
    if (this.isCancelled(task)) return;
    if (this.mayStart(task)) this.#order.add(task, this.#deliveriesLeft(task));
    else this.#release(task, "The queue has stopped");
  }

  ended(task: QueueTask): void {
    task.work.lock.isRenewed = true;
    this.#retire(task);
  }

  get #isOutage(): boolean {
    const hasDeadLetters = this.#deadLetters !== undefined || this.configs.hasDeadLetters;
    return this.#outage.isOutage(this.#options.cluster.clock.monotonic(), hasDeadLetters);
  }

  /** A first delivery is never the last or a suspect, because the lowest limit is 2. */
  #deliveriesLeft({ work: { lock } }: QueueTask): number {
    if (lock.deliveryCount <= 1) return Number.POSITIVE_INFINITY;
    return Math.max(0, this.configs.deliveryLimit() - lock.deliveryCount);
  }

  #isLast(task: QueueTask): boolean {
    return this.#deliveriesLeft(task) === 0;
  }

  /** Another crash would archive the record without a letter. */
  #isOnlyForDeadLetter(task: QueueTask): boolean {
    const hasAttempts = task.failures < this.#options.maxAttempts;
    return !hasAttempts && this.#deadLetters !== undefined && this.#isLast(task);
  }

  #proceed(): void {
    this.#dispatcher.fill();
    this.#options.freed();
  }

  #restart(task: QueueTask): void {
    this.putBack(task);
    this.#proceed();
  }

  /** Holds the record, and then releases it. During an outage it retries it instead. */
  #backOff(task: QueueTask, step: number, error: unknown): void {
    const { cluster, backoff, stopping } = this.#options;
    const steps = this.#isOutage ? Math.min(task.failures, OUTAGE_BACKOFF_STEPS) : step;
    const waitMs = backoffMs(steps, backoff, cluster.random);
    if (waitMs === 0 || stopping.aborted) return this.#endDelivery(task, error);
    this.#retrying.add(task);
    this.#dispatcher.backOff(task, waitMs, () => {
      if (!this.#isOutage) return this.#endDelivery(task, error);
      this.#reportOutage(error);
      if (this.#handOver(task)) return this.#endDelivery(task, error);
      // Retries that queued for a slot would keep out the new records that can end the outage.
      if (this.#dispatcher.hasFreeSlot) this.#restart(task);
      else this.#backOff(task, step, error);
    });
  }

  #handOver(task: QueueTask): boolean {
    const { cluster, stopping } = this.#options;
    const outageMs = this.#outage.endlessSinceMs;
    if (outageMs === undefined || stopping.aborted) return false;
    const nowMs = cluster.clock.monotonic();
    const deliveriesLeft = this.configs.deliveryLimit() - task.work.lock.deliveryCount;
    if (!this.#retrying.handOver(task, { nowMs, outageMs, deliveriesLeft })) return false;
    this.#handover?.cancel();
    this.#handover = cluster.clock.schedule(HANDOVER_MS, () => this.#endHandover());
    return true;
  }

  #endHandover(): void {
    this.#handover?.cancel();
    this.#handover = undefined;
    this.#options.freed();
  }

  #reportOutage(error: unknown): void {
    if (this.#hasReportedOutage) return;
    this.#hasReportedOutage = true;
    const what =
      "All handlers are failing, so the worker retries its records without releasing them";
    const remedy = "If the records are invalid, throw Rejected";
    this.#options.events.warn("ODRADEK_STUCK", `${what}: ${reason(error)}. ${remedy}`);
  }

  /** With dead letters, the worker must act before the broker archives the record. */
  #endDelivery(task: QueueTask, error: unknown): void {
    this.#retrying.delete(task);
    if (this.#deadLetters === undefined || !this.#isLast(task)) this.#release(task, error);
    else this.giveUp(task, { error, deliveryCount: task.work.lock.deliveryCount });
  }

  /** The record is then accepted, so that the broker does not write a second letter. */
  async #deadLetter(task: QueueTask, failure: HandlerFailure): Promise<void> {
    this.#dispatcher.block(task);
    try {
      const letter = { record: task.record, failure, isCancelled: () => task.isLost };
      await this.#deadLetters?.write(letter, this.#isLast(task));
      this.#finish(task, "accept");
    } catch (error) {
      task.isGivenUp = false;
      this.#release(task, error);
      if (!task.isLost) this.#options.failed(error);
    }
  }

  #release(task: QueueTask, error: unknown): void {
    const { record, work } = task;
    const isDiscarded = !task.isGivenUp && work.lock.outcome !== "accept" && this.#isLast(task);
    this.#finish(task, "release");
    if (!isDiscarded) return;
    task.isGivenUp = true;
    this.#options.events.discarded(record, work.lock.deliveryCount, error);
  }

  #finish(task: QueueTask, outcome: Acknowledgement["type"]): void {
    task.work.finish(outcome);
    this.#retire(task);
  }

  #retire(task: QueueTask): void {
    if (task.isDecided && !task.isActive && this.#tasks.delete(task)) {
      this.#retrying.delete(task);
      this.#dispatcher.forget(task);
      if (this.#tasks.size === 0) this.#onIdle?.();
    }
    this.#options.freed();
  }

  #stop(): void {
    this.#handover?.cancel();
    for (const task of this.#order.waiting) {
      this.#order.delete(task);
      this.putBack(task);
    }
    for (const task of [...this.#tasks]) this.#dispatcher.endBackoff(task);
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
    this.#order.delete(task);
    task.lose(message);
    this.#release(task, message);
  }

  #lockEnded(task: QueueTask, error: Error | undefined): void {
    const { events, onAcknowledgement, failed } = this.#options;
    const { topic, partition, offset } = task.record;
    const { outcome: type, deliveryCount } = task.work.lock;
    this.#order.delete(task);
    if (error !== undefined) {
      events.lockLost(task.record, error);
      if (type === undefined) this.#lose(task, `The record's lock was lost: ${reason(error)}`);
    }
    if (type === undefined || type === "gap" || onAcknowledgement === undefined) return;
    try {
      const result = onAcknowledgement({ topic, partition, offset, deliveryCount, type, error });
      if (isPromise<unknown>(result)) result.then(undefined, failed);
    } catch (thrown) {
      failed(thrown);
    }
  }
}
