// Runs the handlers of a consumer, processor or queue: concurrency, yielding, timeouts, the
// classification of errors, backoffs, cancellation and health.
//
//  source.next ─▶ decode ─▶ handler ─▶ source.succeeded, retry, postpone, giveUp or putBack
//
// Invariant: a handler starts only in `fill`, directly after its source has allowed it.

import type { Timer } from "@odradek/base";
import { type Backoff, backoffMs } from "../cluster/backoff.ts";
import type { Connections } from "../cluster/connections.ts";
import type { ConsumerRecord } from "../consumer/record.ts";
import { placeText, type RecordEvents } from "../consumer/records/record_events.ts";
import type { RunSettings } from "../groups/running/run_options.ts";
import { RecordError } from "../record_error.ts";
import { ClusterClosed } from "../refused.ts";
import { isPromise } from "../serdes/is_promise.ts";
import {
  isInvalidRecordFailure,
  isRetriableSerdeFailure,
  unavailableSerdeOf,
} from "../serdes/retriable_serde_error.ts";
import { Drain } from "./drain.ts";
import { PendingDecodes } from "./pending_decodes.ts";
import type { RecordTask } from "./record_task.ts";
import { allowsRetry, isRejected } from "./rejected.ts";
import { RunningAttempts } from "./running_attempts.ts";
import type { TaskSource } from "./task_source.ts";
import { TimeSlice } from "./time_slice.ts";

export interface HandlerOptions<Task> extends RunSettings {
  readonly cluster: Connections;
  readonly events: RecordEvents;
  /** Returns a promise only if a serde does. */
  readonly decode: (record: ConsumerRecord) => unknown;
  readonly handle: (decoded: unknown, context: Task) => unknown;
  /** Ends the run with an error. */
  readonly failed: (error: unknown) => void;
}

export interface DispatcherOptions<Task> extends HandlerOptions<Task> {
  /** How long a record is retried while a serde is unavailable. Then the run fails. */
  readonly serdeTimeoutMs: number;
  /** The most synchronous handlers between two readings of the clock. */
  readonly tickRecordsMax: number;
}

/** The time after which a lack of progress counts as stuck. */
export const STUCK_MS = 5000;
export const SERDE_BACKOFF: Backoff = { initialMs: 100, maxMs: 5000 };

export class Dispatcher<Task extends RecordTask<unknown>> {
  readonly drain: Drain;
  readonly #options: DispatcherOptions<Task>;
  readonly #source: TaskSource<Task>;
  readonly #slice: TimeSlice;
  readonly #running: RunningAttempts<Task>;
  readonly #decoding: PendingDecodes<Task>;
  /** Results of asynchronous serdes, whose handlers start before any other. */
  readonly #decoded: { readonly task: Task; readonly value: unknown }[] = [];
  readonly #backoffs = new Map<Task, { readonly timer: Timer; readonly resume: () => void }>();
  /** Tasks that wait for a serde or a dead letter, with the monotonic ms since when. */
  readonly #blocked = new Map<Task, number>();
  /** Tasks that have failed since the last success, with the monotonic ms since when. */
  readonly #failing = new Map<Task, number>();
  #isFilling = false;
  #hasEnded = false;

  constructor(source: TaskSource<Task>, options: DispatcherOptions<Task>) {
    const { cluster, concurrency, timeoutMs } = options;
    this.#options = options;
    this.#source = source;
    this.#slice = new TimeSlice(cluster.clock, concurrency, () => this.fill());
    this.#running = new RunningAttempts(cluster.clock, timeoutMs, (task) => this.#timeOut(task));
    this.#decoding = new PendingDecodes(cluster.clock, STUCK_MS, ({ record }) => {
      const what = `The serde has been decoding ${placeText(record)} for over ${STUCK_MS} ms`;
      options.events.warn("ODRADEK_STUCK", `${what}: check its schema registry, if it has one`);
    });
    this.drain = new Drain(cluster);
  }

  /** The last reading of the monotonic clock. */
  get nowMs(): number {
    return this.#slice.nowMs;
  }

  get hasFreeSlot(): boolean {
    return this.#running.size < this.#slice.concurrency;
  }

  /** Whether a handler or serde is overdue, or all handlers, a serde or a letter keep failing. */
  get isStuck(): boolean {
    if (this.#decoding.isStuck || this.#running.all.some((task) => task.isOverdue)) return true;
    const beforeMs = this.#options.cluster.clock.monotonic() - STUCK_MS;
    return [...this.#blocked.values(), ...this.#failing.values()].some((ms) => ms <= beforeMs);
  }

  /** Ties the run to its cluster, until `close`. */
  open(): void {
    this.drain.open(() => {
      const hadEnded = this.#hasEnded;
      this.end();
      if (!hadEnded) this.#options.failed(new ClusterClosed());
      this.drain.abandon();
      return this.#running.size > 0;
    });
  }

  /** Starts no more handlers. */
  end(): void {
    this.#hasEnded = true;
  }

  close(): void {
    this.end();
    this.cancelRetries(() => true);
    this.#running.close();
    this.#decoding.close();
    this.#slice.close();
    this.drain.close();
  }

  /** Starts handlers until the concurrency limit is reached or the time slice is over. */
  fill(): void {
    if (this.#isFilling || (this.#hasEnded && this.#decoded.length === 0)) return;
    const slice = this.#slice;
    const { tickRecordsMax } = this.#options;
    this.#isFilling = true;
    try {
      slice.tick();
      for (let count = 1, tickAt = 1; !slice.isOver; count++) {
        const task = this.#startNext();
        if (task === undefined || (!this.hasFreeSlot && this.#decoded.length === 0)) break;
        if (count < tickAt && !task.isActive) continue;
        slice.tick();
        tickAt = count + Math.min(count, tickRecordsMax);
      }
    } finally {
      this.#isFilling = false;
    }
  }

  /** Aborts the signals of the matching handlers. */
  abort(matches: (task: Task) => boolean, reason: unknown): void {
    for (const task of this.#running.all) if (matches(task)) task.abort(reason);
  }

  /** Stops waiting for the serdes of cancelled tasks, whose handlers would not start anyway. */
  cancelDecoding(matches: (task: Task) => boolean): void {
    for (const task of [...this.#decoding.tasks].filter(matches)) {
      this.#decoding.tasks.delete(task);
      task.attempt++;
      this.#putBack(task);
    }
  }

  /** Calls `resume` after a backoff, during which the task has no slot. */
  backOff(task: Task, waitMs: number, resume: () => void): void {
    task.detach();
    task.renew();
    const timer = this.#options.cluster.clock.schedule(waitMs, () => this.endBackoff(task));
    this.#backoffs.set(task, { timer, resume });
  }

  /** Resumes a task now, if it is in a backoff. */
  endBackoff(task: Task): void {
    const backoff = this.#backoffs.get(task);
    this.#backoffs.delete(task);
    backoff?.timer.cancel();
    backoff?.resume();
  }

  /** Cancels the backoff of a task that gets no further attempt. It no longer affects health. */
  forget(task: Task): void {
    this.#backoffs.get(task)?.timer.cancel();
    this.#backoffs.delete(task);
    this.#blocked.delete(task);
    this.#failing.delete(task);
  }

  cancelRetries(matches: (task: Task) => boolean): void {
    for (const tasks of [this.#backoffs, this.#blocked, this.#failing]) {
      for (const task of tasks.keys()) if (matches(task)) this.forget(task);
    }
  }

  /** Counts the task as blocked until `forget`. Returns for how many ms it has been. */
  block(task: Task): number {
    const nowMs = this.#options.cluster.clock.monotonic();
    const sinceMs = this.#blocked.get(task) ?? nowMs;
    this.#blocked.set(task, sinceMs);
    return nowMs - sinceMs;
  }

  #startNext(): Task | undefined {
    const decoded = this.#decoded.length > 0 ? this.#decoded.shift() : undefined;
    if (decoded !== undefined) {
      const { task, value } = decoded;
      if (!this.#hasEnded && this.#source.mayStart(task)) this.#handle(task, value);
      else this.#putBack(task);
      return task;
    }
    if (this.#hasEnded || !this.hasFreeSlot) return undefined;
    const task = this.#source.next(this.#slice.nowMs);
    if (task !== undefined) this.#decode(task);
    return task;
  }

  #decode(task: Task): void {
    let decoded: unknown;
    try {
      decoded = this.#options.decode(task.record);
    } catch (error) {
      // Without I/O, the same bytes would fail again.
      return this.#undecodable(task, error, true);
    }
    if (isPromise(decoded)) this.#awaitDecoding(task, decoded);
    else this.#handle(task, decoded);
  }

  #awaitDecoding(task: Task, decoding: Promise<unknown>): void {
    const attempt = this.#activate(task);
    this.#decoding.add(task);
    decoding.then(
      (value) => {
        if (task.attempt !== attempt) return;
        if (task.isOverdue) return this.#fail(task, task.abortReason);
        this.#running.delete(task);
        this.#decoding.tasks.delete(task);
        this.#decoded.push({ task, value });
        this.fill();
      },
      (error: unknown) =>
        task.attempt === attempt && this.#undecodable(task, error, isInvalidRecordFailure(error)),
    );
  }

  #undecodable(task: Task, error: unknown, isInvalid: boolean): void {
    this.#decoding.tasks.delete(task);
    if (isRetriableSerdeFailure(error)) this.#postpone(task, (error as RecordError).cause);
    else if (!isInvalid) this.#fail(task, error);
    else if (this.#source.isCancelled(task)) this.#putBack(task);
    else this.#giveUp(task, error);
  }

  #handle(task: Task, decoded: unknown): void {
    if (task.serdeFailures > 0 && !task.awaitsOutputSerde) this.#blocked.delete(task);
    let handling: unknown;
    try {
      handling = this.#options.handle(decoded, task);
    } catch (error) {
      return this.#threw(task, error);
    }
    if (!isPromise(handling)) return this.#returned(task, handling);
    const attempt = this.#activate(task);
    handling.then(
      (result) => task.attempt === attempt && this.#returned(task, result),
      (error: unknown) => task.attempt === attempt && this.#threw(task, error),
    );
  }

  /** Registers an asynchronous attempt, and returns its number. */
  #activate(task: Task): number {
    this.#running.add(task, this.#slice.nowMs);
    if (!task.isActive) this.#source.activated?.(task);
    task.isActive = true;
    return task.attempt;
  }

  #returned(task: Task, result: unknown): void {
    // A handler that has seen its signal abort may have returned without finishing its work.
    if (task.isInterrupted || this.#source.isLost(task)) return this.#fail(task, task.abortReason);
    if (task.awaitsOutputSerde) this.#blocked.delete(task);
    if (this.#failing.size > 0) this.#failing.clear();
    this.#source.succeeded(task, result);
    this.#release(task);
  }

  #threw(task: Task, error: unknown): void {
    const cause = isRejected(error) ? undefined : unavailableSerdeOf(error);
    task.awaitsOutputSerde = cause !== undefined;
    if (cause === undefined) this.#fail(task, error);
    else this.#postpone(task, cause);
  }

  #fail(task: Task, error: unknown): void {
    const { cluster, maxAttempts } = this.#options;
    task.failures++;
    this.#decoding.tasks.delete(task);
    this.#blocked.delete(task);
    if (this.#source.isCancelled(task)) return this.#putBack(task);
    if (task.failures >= maxAttempts || !allowsRetry(error, this.#options)) {
      return this.#giveUp(task, error);
    }
    if (!this.#failing.has(task)) this.#failing.set(task, cluster.clock.monotonic());
    this.#source.retry(task, error);
    this.#release(task);
  }

  /** Retries a record whose serde is unavailable. This uses none of its attempts. */
  #postpone(task: Task, cause: unknown): void {
    const { cluster, events, backoff, serdeTimeoutMs, failed } = this.#options;
    if (this.#source.isCancelled(task)) return this.#putBack(task);
    if (this.block(task) >= serdeTimeoutMs) {
      const what = `The serde was unavailable for ${serdeTimeoutMs} ms on`;
      this.end();
      failed(new RecordError(what, task.record, cause));
      return this.#putBack(task);
    }
    const usualMs = backoffMs(++task.serdeFailures, SERDE_BACKOFF, cluster.random);
    const waitMs = Math.min(usualMs, Math.max(backoff.maxMs, SERDE_BACKOFF.initialMs));
    this.#source.postpone(task, waitMs, cause);
    events.retried(task.record, task.serdeFailures, cause);
    this.#release(task);
  }

  #giveUp(task: Task, error: unknown): void {
    this.forget(task);
    this.#source.giveUp(task, { error, deliveryCount: task.failures });
    this.#release(task);
  }

  #putBack(task: Task): void {
    this.#source.putBack(task);
    this.#release(task);
  }

  #release(task: Task): void {
    const wasActive = task.isActive;
    if (wasActive) {
      task.isActive = false;
      this.#running.delete(task);
      this.#slice.completions++;
    }
    this.#source.ended(task, wasActive);
    this.fill();
  }

  #timeOut(task: Task): void {
    const { timeoutMs, onTimeout, events } = this.#options;
    const error = new DOMException(`The handler timed out after ${timeoutMs} ms`, "TimeoutError");
    task.abort(error);
    if (onTimeout === "abandon") {
      task.attempt++;
      return this.#fail(task, error);
    }
    const what = `The handler of ${placeText(task.record)} exceeded timeoutMs (${timeoutMs} ms)`;
    const effect = this.#source.overdue(task, error);
    events.warn("ODRADEK_STUCK", `${what}: its signal is aborted, and ${effect}`);
  }
}
