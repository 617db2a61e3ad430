// Runs the application's handler for each delivery, and decides its acknowledgement.
//
// Invariant: a delivery occupies one of `concurrency` slots from its fetch until its outcome is
// decided and its handler has returned or is abandoned. That includes a backoff and a dead letter.

import { setMaxListeners } from "node:events";
import { reason, sleep, unlessAborted } from "@odradek/base";
import { type Backoff, backoffMs } from "../cluster/backoff.ts";
import type { Connections } from "../cluster/connections.ts";
import type { ConsumerRecord } from "../consumer/record.ts";
import { placeText, type RecordEvents } from "../consumer/records/record_events.ts";
import { type HandlerContext, RecordTask } from "../groups/running/record_task.ts";
import { allowsRetry } from "../groups/running/rejected.ts";
import type { RunSettings } from "../groups/running/run_options.ts";
import { RecordError } from "../record_error.ts";
import { isPromise } from "../serdes/is_promise.ts";
import { isRetriableSerdeFailure } from "../serdes/retriable_serde_error.ts";
import { QueueDeadLetters } from "./dead_letters.ts";
import { type Acknowledgement, DEFAULT_TIMEOUT_MS, type QueueOptions } from "./options.ts";
import type { QueueDelivery } from "./queue_session.ts";

/** The second argument of a queue's handler. */
export interface QueueContext extends HandlerContext {
  /**
   * Aborts when the worker loses the record's lock or the attempt exceeds `timeoutMs`. If the
   * handler has read it, the record is then not accepted, even if the handler returns normally.
   */
  readonly signal: AbortSignal;
  /** How often the record has been delivered to any worker, including this time. */
  readonly deliveryCount: number;
}

export interface QueueHandlersOptions extends RunSettings, Pick<QueueOptions, "onAcknowledgement"> {
  readonly cluster: Connections;
  readonly events: RecordEvents;
  readonly groupId: string;
  /** Returns a promise only if a serde does. */
  readonly decode: (record: ConsumerRecord) => unknown;
  readonly handle: (decoded: unknown, context: QueueContext) => unknown;
  /** After it aborts no handler starts. */
  readonly stopping: AbortSignal;
  /** Called when a slot becomes free. */
  readonly freed: () => void;
  readonly failed: (error: unknown) => void;
}

type Outcome = Acknowledgement["type"];

const SERDE_BACKOFF: Backoff = { firstMs: 100, mostMs: 30_000 };

class QueueTask extends RecordTask<QueueDelivery> implements QueueContext {
  readonly deliveryCount: number;
  /** Aborts when the worker can no longer acknowledge the record; created for a backoff. */
  waiting: AbortController | undefined;
  isLost = false;
  /** The write of its dead letter, which a timeout can start before the handler fails. */
  deadLetter: Promise<void> | undefined;

  constructor(delivery: QueueDelivery) {
    super(delivery, delivery.record, undefined);
    this.deliveryCount = delivery.lock.deliveryCount;
    this.failures = this.deliveryCount - 1;
  }

  lose(message: string): void {
    this.isLost = true;
    this.waiting?.abort();
    this.abort(new DOMException(message, "AbortError"));
  }
}

export class QueueHandlers {
  readonly #options: QueueHandlersOptions;
  readonly #deadLetters: QueueDeadLetters | undefined;
  readonly #running = new Set<QueueTask>();
  /** Deliveries beyond the limit of their fetch, which a broker should not send. */
  readonly #excess: QueueTask[] = [];
  readonly #abandoning = new AbortController();
  #onIdle: (() => void) | undefined;

  constructor(options: QueueHandlersOptions) {
    const { deadLetters: topic } = options;
    const { signal } = this.#abandoning;
    this.#options = options;
    setMaxListeners(0, signal);
    this.#deadLetters =
      topic === undefined ? undefined : new QueueDeadLetters({ ...options, topic, signal });
  }

  /** The number of free slots. */
  get capacity(): number {
    return Math.floor(this.#options.concurrency) - this.#running.size - this.#excess.length;
  }

  /** Whether a handler ignores its timeout, or a serde is unavailable. */
  get isStuck(): boolean {
    return this.#running.values().some((task) => task.isOverdue || task.decodingFailures > 0);
  }

  /** Resolves when the worker is ready for records. Throws BrokerRefused. */
  async prepare(): Promise<void> {
    await this.#deadLetters?.prepare(this.#options.stopping);
  }

  take(delivery: QueueDelivery): void {
    const task = new QueueTask(delivery);
    delivery.lock.onEnd = (error) => this.#ended(task, error);
    if (this.capacity > 0) void this.#run(task);
    else this.#excess.push(task);
  }

  /** Resolves when no delivery is in progress, or after `abandon`. */
  async idle(): Promise<void> {
    if (this.#running.size > 0) await new Promise<void>((resolve) => (this.#onIdle = resolve));
  }

  /** Aborts the signals of the running handlers, and releases their records. */
  abandon(): void {
    const tasks = [...this.#running, ...this.#excess.splice(0)];
    this.#abandoning.abort();
    this.#running.clear();
    for (const task of tasks) {
      task.timer?.cancel();
      task.work.finish("release");
      task.lose("The queue has stopped waiting");
    }
    this.#onIdle?.();
    if (tasks.length === 0) return;
    const what = `No longer waiting for ${tasks.length} handlers`;
    this.#options.events.warn("ODRADEK_STUCK", `${what}: their records are released`);
  }

  async close(): Promise<void> {
    await this.#deadLetters?.close();
  }

  async #run(task: QueueTask): Promise<void> {
    this.#running.add(task);
    try {
      task.work.finish(await this.#outcomeOf(task));
    } catch (error) {
      task.work.finish("release");
      if (!task.isLost) this.#options.failed(error);
    }
    this.#running.delete(task);
    const next = this.#excess.shift();
    if (next !== undefined) void this.#run(next);
    else if (this.#running.size === 0) this.#onIdle?.();
    this.#options.freed();
  }

  /** Throws what ends the run. */
  async #outcomeOf(task: QueueTask): Promise<Outcome> {
    let decoded: unknown;
    try {
      decoded = await this.#decode(task);
    } catch (error) {
      if (isRetriableSerdeFailure(error)) throw error;
      // The same bytes would fail again.
      if (error instanceof RecordError) return await this.#discard(task, error, 0);
      return await this.#failed(task, error);
    }
    if (!this.#mayStart(task)) return "release";
    try {
      const handling = this.#options.handle(decoded, task);
      if (isPromise(handling)) await this.#timed(task, handling);
      // A handler that has seen its signal abort may have returned without finishing its work.
      if (task.isInterrupted) throw task.abortReason;
      return "accept";
    } catch (error) {
      return await this.#failed(task, error);
    }
  }

  #mayStart(task: QueueTask): boolean {
    return !this.#options.stopping.aborted && !task.isLost;
  }

  /** Retries while the serde is unavailable. It holds the lock, so this uses no delivery. */
  async #decode(task: QueueTask): Promise<unknown> {
    const { cluster, decode, events } = this.#options;
    const untilMs = cluster.clock.monotonic() + DEFAULT_TIMEOUT_MS;
    while (this.#mayStart(task)) {
      try {
        const decoding = decode(task.record);
        const decoded = isPromise(decoding) ? await this.#timed(task, decoding) : decoding;
        task.decodingFailures = 0;
        if (task.isOverdue) throw task.abortReason;
        return decoded;
      } catch (error) {
        if (!isRetriableSerdeFailure(error)) throw error;
        const { cause } = error as RecordError;
        const what = `The serde was unavailable for ${DEFAULT_TIMEOUT_MS} ms on`;
        if (cluster.clock.monotonic() >= untilMs) throw new RecordError(what, task.record, cause);
        events.retried(task.record, ++task.decodingFailures, cause);
        await this.#wait(task, backoffMs(task.decodingFailures, SERDE_BACKOFF, cluster.random));
        task.renew();
      }
    }
    return undefined;
  }

  /** Applies `timeoutMs` and `onTimeout` to an asynchronous handler or serde. */
  async #timed(task: QueueTask, operation: Promise<unknown>): Promise<unknown> {
    const { cluster, events, timeoutMs, onTimeout } = this.#options;
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    operation.then(resolve, reject);
    task.timer = cluster.clock.schedule(timeoutMs, () => {
      const error = new DOMException(`The handler timed out after ${timeoutMs} ms`, "TimeoutError");
      task.isOverdue = true;
      task.abort(error);
      if (onTimeout === "abandon") return reject(error);
      // A record that is never acknowledged would eventually stop its partition for all workers.
      task.work.lock.isRenewed = false;
      const what = `The handler of ${placeText(task.record)} exceeded timeoutMs (${timeoutMs} ms)`;
      events.warn("ODRADEK_STUCK", `${what}: its signal is aborted, and its lock will expire`);
      if (this.#deadLetters !== undefined) void this.#discardOverdue(task, error);
    });
    try {
      return await promise;
    } finally {
      task.timer.cancel();
      task.work.lock.isRenewed = true;
    }
  }

  /** If the last delivery's lock expired, the broker would archive the record without a letter. */
  async #discardOverdue(task: QueueTask, error: unknown): Promise<void> {
    const { deliveryCount, work } = task;
    try {
      if (deliveryCount < (await this.#maxAttempts()) || work.lock.outcome !== undefined) return;
      work.lock.isRenewed = true;
      work.finish(await this.#discard(task, error, deliveryCount));
    } catch (thrown) {
      work.finish("release");
      if (!task.isLost) this.#options.failed(thrown);
    }
  }

  async #failed(task: QueueTask, error: unknown): Promise<Outcome> {
    const { cluster, events, backoff } = this.#options;
    const { record, deliveryCount } = task;
    task.isOverdue = false;
    if (task.isLost) return "release";
    if (!allowsRetry(error, this.#options) || deliveryCount >= (await this.#maxAttempts())) {
      return await this.#discard(task, error, deliveryCount);
    }
    events.released(record, deliveryCount, error);
    const waitMs = backoffMs(deliveryCount, backoff, cluster.random);
    if (waitMs > 0) await this.#wait(task, waitMs);
    return "release";
  }

  /** With dead letters, the worker must act before the broker archives the record. */
  async #maxAttempts(): Promise<number> {
    if (this.#deadLetters === undefined) return this.#options.maxAttempts;
    return await unlessAborted(this.#deadLetters.lastDelivery(), this.#abandoning.signal);
  }

  /** A dead-lettered record is accepted, so that the broker does not write a second letter. */
  async #discard(task: QueueTask, error: unknown, deliveryCount: number): Promise<Outcome> {
    const { record } = task;
    if (task.isLost) return "release";
    if (this.#deadLetters === undefined) {
      this.#options.events.rejected(record, error);
      return "reject";
    }
    const isCancelled = (): boolean => task.isLost;
    const letter = { record, failure: { error, deliveryCount }, isCancelled };
    await (task.deadLetter ??= this.#deadLetters.write(letter));
    return "accept";
  }

  /** Ends early if the run stops or the lock is lost. */
  async #wait(task: QueueTask, ms: number): Promise<void> {
    const { cluster, stopping } = this.#options;
    if (task.isLost) return;
    task.waiting = new AbortController();
    const signal = AbortSignal.any([stopping, task.waiting.signal]);
    await sleep(cluster.clock, ms, signal).catch(() => undefined);
  }

  #ended(task: QueueTask, error: Error | undefined): void {
    const { events, onAcknowledgement, failed } = this.#options;
    const { topic, partition, offset } = task.record;
    const type = task.work.lock.outcome;
    if (error !== undefined) {
      events.lockLost(task.record, error);
      if (type === undefined) task.lose(`The record's lock was lost: ${reason(error)}`);
    }
    if (type === undefined || type === "gap" || onAcknowledgement === undefined) return;
    try {
      const { deliveryCount } = task;
      const result = onAcknowledgement({ topic, partition, offset, deliveryCount, type, error });
      if (isPromise<unknown>(result)) result.then(undefined, failed);
    } catch (thrown) {
      failed(thrown);
    }
  }
}
