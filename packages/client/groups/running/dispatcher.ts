// Starts handlers, within the limits of `concurrency` and `order`, and decides what the outcome of
// each attempt means. A record that waits for a retry blocks only the records behind it in its
// lane.
//
// Invariants: every handler starts after a check that its partition is not paused or stopped; a
// lane stays occupied until its handler has returned, even after a timeout.

import type { Timer } from "@odradek/base";
import { backoffMs } from "../../cluster/backoff.ts";
import type { Connections } from "../../cluster/connections.ts";
import type { ConsumerRecord } from "../../consumer/record.ts";
import { placeText, type RecordEvents } from "../../consumer/records/record_events.ts";
import { RecordError } from "../../record_error.ts";
import { isPromise } from "../../serdes/is_promise.ts";
import { isRetriableSerdeFailure } from "../../serdes/retriable_serde_error.ts";
import type { RecordSink } from "../group_reading.ts";
import type { HandlerFailure } from "./dead_letters.ts";
import type { PartitionTask, PartitionWork } from "./partition_work.ts";
import type { HandlerContext } from "./record_task.ts";
import { allowsRetry } from "./rejected.ts";
import type { RunSettings } from "./run_options.ts";
import { WorkQueue } from "./work_queue.ts";

export interface DispatcherOptions extends RunSettings {
  readonly cluster: Connections;
  readonly events: RecordEvents;
  /** Memory limit for the waiting records of one partition. */
  readonly heldBackBytesMax: number;
  /** How long a record is retried while its serde throws RetriableSerdeError. */
  readonly serdeTimeoutMs: number;
  readonly sink: RecordSink | undefined;
  readonly isPaused: (work: PartitionWork) => boolean;
  /** Returns a promise only if a serde does. */
  readonly decode: (record: ConsumerRecord) => unknown;
  readonly handle: (decoded: unknown, context: HandlerContext) => unknown;
  /** All available records of a partition have been dispatched. */
  readonly exhausted: (work: PartitionWork) => void;
  /** Disposes of a record that has failed permanently. If it rejects, the run fails. */
  readonly deadLetter: (task: PartitionTask, failure: HandlerFailure) => Promise<void>;
  readonly failed: (error: unknown) => void;
}

/** The longest that handlers without I/O may keep the event loop from running. */
const TURN_MS_MAX = 20;
/** Synchronous handlers between two readings of the clock. */
const TURN_RECORDS = 32;

export class Dispatcher {
  readonly #options: DispatcherOptions;
  readonly #queue = new WorkQueue();
  /** The asynchronous attempts in progress, oldest first. */
  readonly #running = new Set<PartitionTask>();
  #isFilling = false;
  #hasEnded = false;
  /** The last reading of the monotonic clock. */
  #nowMs = 0;
  /** Monotonic ms at which to yield to the event loop; infinite: it has just run. */
  #turnEndMs = Number.POSITIVE_INFINITY;
  /** Fires when the oldest attempt times out. */
  #watching: Timer | undefined;

  constructor(options: DispatcherOptions) {
    this.#options = options;
  }

  /** Whether a handler is still running after its timeout. */
  get hasOverdue(): boolean {
    return [...this.#running].some((task) => task.isOverdue);
  }

  /** Starts handlers for a partition that has new records or was resumed. */
  list(work: PartitionWork): void {
    if (!work.isListed && this.#canStart(work)) this.#queue.add(work, this.#nowMs);
    this.#fill();
  }

  /** Aborts the signals of the handlers that are running on these partitions. */
  abort(works: ReadonlySet<PartitionWork>, reason: unknown): void {
    for (const task of [...this.#running]) if (works.has(task.work)) task.abort(reason);
  }

  /** Starts no more handlers. */
  end(): void {
    this.#hasEnded = true;
  }

  close(): void {
    this.#watching?.cancel();
  }

  #isAllowed(work: PartitionWork): boolean {
    return !this.#hasEnded && !work.isStopped && !this.#options.isPaused(work);
  }

  #canStart(work: PartitionWork): boolean {
    const hasNew = work.hasRecords && work.isOpenTo(this.#options.heldBackBytesMax);
    return (hasNew || work.ready.length > 0) && this.#isAllowed(work);
  }

  /** Starts handlers until the concurrency limit is reached or the turn is over. */
  #fill(): void {
    if (this.#isFilling || this.#hasEnded) return;
    const { cluster, concurrency } = this.#options;
    const { clock } = cluster;
    this.#nowMs = clock.monotonic();
    // A turn spans calls: handlers that await only resolved promises never yield by themselves.
    if (this.#turnEndMs === Number.POSITIVE_INFINITY) {
      this.#turnEndMs = this.#nowMs + TURN_MS_MAX;
      clock.soon(() => this.#endTurn());
    }
    this.#isFilling = true;
    try {
      for (let count = 0; this.#running.size < concurrency; count++) {
        if (count % TURN_RECORDS === 1) this.#nowMs = clock.monotonic();
        const task = this.#nowMs < this.#turnEndMs ? this.#next() : undefined;
        if (task === undefined) break;
        this.#start(task);
      }
    } finally {
      this.#isFilling = false;
    }
  }

  #endTurn(): void {
    const wasInterrupted = this.#nowMs >= this.#turnEndMs;
    this.#turnEndMs = Number.POSITIVE_INFINITY;
    if (wasInterrupted) this.#fill();
  }

  /** The next task that may start; undefined if there is none. */
  #next(): PartitionTask | undefined {
    for (;;) {
      const work = this.#queue.next(this.#nowMs);
      if (work === undefined) return undefined;
      const canStart = this.#canStart(work);
      if (canStart && work.ready.length > 0) return work.ready.shift();
      const task = canStart ? this.#taskOf(work) : undefined;
      if (task !== undefined) {
        if (work.admit(task)) return task;
        continue;
      }
      this.#queue.removeCurrent();
      if (canStart) this.#options.exhausted(work);
    }
  }

  #taskOf(work: PartitionWork): PartitionTask | undefined {
    try {
      return work.next();
    } catch (error) {
      // The batch is malformed, so the error belongs to no particular record.
      this.#options.failed(error);
      return undefined;
    }
  }

  #start(task: PartitionTask): void {
    let decoded: unknown;
    try {
      decoded = this.#options.decode(task.record);
    } catch (error) {
      if (isRetriableSerdeFailure(error)) this.#retryDecoding(task, error);
      // The same bytes would fail again.
      else void this.#deadLetter(task, error);
      return;
    }
    if (isPromise(decoded)) this.#awaitDecoding(task, decoded);
    else this.#handle(task, decoded);
  }

  #awaitDecoding(task: PartitionTask, decoding: Promise<unknown>): void {
    const attempt = this.#enter(task);
    decoding.then(
      (decoded) => {
        if (task.attempt !== attempt) return;
        if (task.isOverdue) return this.#fail(task, task.abortReason);
        if (this.#isAllowed(task.work)) return this.#handle(task, decoded);
        // The partition was paused or stopped meanwhile.
        task.work.ready.push(task);
        this.#release(task);
      },
      (error: unknown) => {
        if (task.attempt !== attempt) return;
        if (isRetriableSerdeFailure(error)) this.#retryDecoding(task, error);
        else this.#fail(task, error);
      },
    );
  }

  #handle(task: PartitionTask, decoded: unknown): void {
    if (task.decodingFailures > 0) task.work.blocked.delete(task);
    let handling: unknown;
    try {
      handling = this.#options.handle(decoded, task);
    } catch (error) {
      return this.#fail(task, error);
    }
    if (!isPromise(handling)) return this.#returned(task, handling);
    const attempt = this.#enter(task);
    handling.then(
      (result) => task.attempt === attempt && this.#returned(task, result),
      (error: unknown) => task.attempt === attempt && this.#fail(task, error),
    );
  }

  /** Registers an asynchronous attempt, and returns its number. */
  #enter(task: PartitionTask): number {
    if (this.#running.has(task)) return task.attempt;
    task.sinceMs = this.#nowMs;
    this.#running.add(task);
    task.work.running++;
    task.work.occupy(task);
    if (this.#watching === undefined) this.#watch();
    return task.attempt;
  }

  /** Frees the task's concurrency slot, but not its lane. */
  #release(task: PartitionTask): void {
    if (this.#running.delete(task)) task.work.left();
    this.list(task.work);
  }

  #returned(task: PartitionTask, result: unknown): void {
    // A handler that has seen its signal abort may have returned without finishing its work.
    if (task.work.isLost || task.isInterrupted) return this.#fail(task, task.abortReason);
    this.#complete(task, result);
  }

  /** Marks the record as processed, unless the sink throws. */
  #complete(task: PartitionTask, result: unknown, failure?: HandlerFailure): void {
    const { sink, failed } = this.#options;
    const { record, work } = task;
    try {
      if (failure === undefined) sink?.done(record, result);
      else sink?.deadLetter({ record, failure });
      work.end(task);
    } catch (error) {
      failed(error);
    }
    this.#release(task);
  }

  #fail(task: PartitionTask, error: unknown): void {
    const { maxAttempts, events } = this.#options;
    task.failures++;
    task.work.occupy(task);
    if (task.work.isStopped) return this.#release(task);
    const isFinal = task.failures >= maxAttempts || !allowsRetry(error, this.#options);
    if (isFinal) return void this.#deadLetter(task, error);
    this.#retry(task, task.failures);
    events.retried(task.record, task.failures, error);
  }

  /** Retries a record whose serde is unavailable. This uses none of the handler's attempts. */
  #retryDecoding(task: PartitionTask, error: unknown): void {
    const { cluster, events, serdeTimeoutMs, failed } = this.#options;
    const { work } = task;
    const { cause } = error as RecordError;
    work.occupy(task);
    if (work.isStopped) return this.#release(task);
    const nowMs = cluster.clock.monotonic();
    const sinceMs = work.blocked.get(task) ?? nowMs;
    work.blocked.set(task, sinceMs);
    if (nowMs - sinceMs >= serdeTimeoutMs) {
      failed(
        new RecordError(
          `The serde was unavailable for ${serdeTimeoutMs} ms on`,
          task.record,
          cause,
        ),
      );
      return this.#release(task);
    }
    this.#retry(task, ++task.decodingFailures);
    events.retried(task.record, task.decodingFailures, cause);
  }

  #retry(task: PartitionTask, failures: number): void {
    const { backoff, cluster } = this.#options;
    const { work } = task;
    task.detach();
    task.renew();
    work.waiting.add(task);
    work.heldBackBytes += task.sizeBytes;
    task.timer = cluster.clock.schedule(backoffMs(failures, backoff, cluster.random), () => {
      work.waiting.delete(task);
      work.heldBackBytes -= task.sizeBytes;
      work.ready.push(task);
      this.list(work);
    });
    this.#release(task);
  }

  /**
   * The write occupies the record's lane and delays a revocation, but needs no concurrency slot.
   */
  async #deadLetter(task: PartitionTask, error: unknown): Promise<void> {
    const { cluster, deadLetter, deadLetters, failed, sink } = this.#options;
    const { work } = task;
    const failure = { error, deliveryCount: task.failures };
    if (sink !== undefined && deadLetters !== undefined) {
      return this.#complete(task, undefined, failure);
    }
    // Without a dead letter topic the run fails, so no other handler may start.
    if (deadLetters === undefined) this.end();
    work.occupy(task);
    work.running++;
    work.blocked.set(task, cluster.clock.monotonic());
    work.heldBackBytes += task.sizeBytes;
    const writing = deadLetter(task, failure);
    task.renew();
    this.#release(task);
    try {
      await writing;
      work.end(task);
    } catch (thrown) {
      // The next owner of a stopped partition processes the record again.
      if (!work.isStopped || deadLetters === undefined) failed(thrown);
    }
    work.blocked.delete(task);
    work.heldBackBytes -= task.sizeBytes;
    work.left();
    this.list(work);
  }

  /** Schedules the timeout of the oldest attempt that has not timed out yet. */
  #watch(): void {
    const { timeoutMs, cluster } = this.#options;
    const oldest = this.#running.values().find((task) => !task.isOverdue);
    if (oldest === undefined) return;
    const waitMs = timeoutMs - (cluster.clock.monotonic() - oldest.sinceMs);
    this.#watching = cluster.clock.schedule(waitMs, () => {
      const beforeMs = cluster.clock.monotonic() - timeoutMs + TIMER_SLACK_MS;
      for (const task of [...this.#running]) {
        if (!task.isOverdue && task.sinceMs <= beforeMs) this.#timeOut(task);
      }
      this.#watching = undefined;
      this.#watch();
    });
  }

  #timeOut(task: PartitionTask): void {
    const { timeoutMs, onTimeout, events } = this.#options;
    const error = new DOMException(`The handler timed out after ${timeoutMs} ms`, "TimeoutError");
    task.isOverdue = true;
    task.abort(error);
    if (onTimeout === "abandon") {
      task.attempt++;
      return this.#fail(task, error);
    }
    const what = `The handler of ${placeText(task.record)} exceeded timeoutMs (${timeoutMs} ms)`;
    const effect = "its signal is aborted, and the records behind it wait until it returns";
    events.warn("ODRADEK_STUCK", `${what}: ${effect}`);
  }
}

/** Absorbs rounding, which could otherwise reschedule the timer without any delay. */
const TIMER_SLACK_MS = 0.001;
