// Offers the records of a consumer's partitions to the dispatcher, as `order` allows. A record that
// waits for a retry blocks only the records behind it in its lane.
//
// Invariant: a lane stays occupied until its handler has returned, even after a timeout.

import { backoffMs } from "../../cluster/backoff.ts";
import { Dispatcher, type HandlerOptions } from "../../dispatch/dispatcher.ts";
import type { TaskSource } from "../../dispatch/task_source.ts";
import type { RecordSink } from "../group_reading.ts";
import type { HandlerFailure } from "./dead_letters.ts";
import type { PartitionTask, PartitionWork } from "./partition_work.ts";
import { WorkQueue } from "./work_queue.ts";

export interface PartitionTasksOptions extends HandlerOptions<PartitionTask> {
  /** Memory limit for the waiting records of one partition. */
  readonly heldBackBytesMax: number;
  readonly serdeTimeoutMs: number;
  readonly sink: RecordSink | undefined;
  readonly isPaused: (work: PartitionWork) => boolean;
  /** All available records of a partition have been dispatched. */
  readonly exhausted: (work: PartitionWork) => void;
  /** Disposes of a record that has failed permanently. If it rejects, the run fails. */
  readonly deadLetter: (task: PartitionTask, failure: HandlerFailure) => Promise<void>;
}

/** Reading the clock costs about as much as dispatching a record. */
const TICK_RECORDS_MAX = 32;

export class PartitionTasks implements TaskSource<PartitionTask> {
  readonly dispatcher: Dispatcher<PartitionTask>;
  readonly #options: PartitionTasksOptions;
  readonly #queue = new WorkQueue();

  constructor(options: PartitionTasksOptions) {
    this.#options = options;
    this.dispatcher = new Dispatcher(this, { ...options, tickRecordsMax: TICK_RECORDS_MAX });
  }

  /** Starts handlers for a partition that has new records or was resumed. */
  list(work: PartitionWork): void {
    this.#enqueue(work);
    this.dispatcher.fill();
  }

  next(nowMs: number): PartitionTask | undefined {
    for (;;) {
      const work = this.#queue.next(nowMs);
      if (work === undefined) return undefined;
      const canStart = this.#canStart(work);
      if (canStart && work.ready.length > 0) return work.ready.shift();
      let task: PartitionTask | undefined;
      try {
        task = canStart ? work.next() : undefined;
      } catch (error) {
        // The batch is malformed, so the error belongs to no particular record.
        return void this.#options.failed(error);
      }
      if (task !== undefined) {
        if (work.admit(task)) return task;
        continue;
      }
      this.#queue.removeCurrent();
      if (canStart) this.#options.exhausted(work);
    }
  }

  mayStart({ work }: PartitionTask): boolean {
    return this.#isAllowed(work);
  }

  isLost({ work }: PartitionTask): boolean {
    return work.isLost;
  }

  isCancelled({ work }: PartitionTask): boolean {
    return work.isStopped;
  }

  activated(task: PartitionTask): void {
    task.work.running++;
    task.work.occupy(task);
  }

  overdue(): string {
    return "the records behind it wait until it returns";
  }

  succeeded(task: PartitionTask, result: unknown): void {
    this.#complete(task, result);
  }

  retry(task: PartitionTask, error: unknown): void {
    const { backoff, cluster, events } = this.#options;
    this.postpone(task, backoffMs(task.failures, backoff, cluster.random));
    events.retried(task.record, task.failures, error);
  }

  postpone(task: PartitionTask, waitMs: number): void {
    const { work } = task;
    work.occupy(task);
    work.waiting.add(task);
    work.heldBackBytes += task.sizeBytes;
    this.dispatcher.backOff(task, waitMs, () => {
      work.waiting.delete(task);
      work.heldBackBytes -= task.sizeBytes;
      work.ready.push(task);
      this.list(work);
    });
  }

  giveUp(task: PartitionTask, failure: HandlerFailure): void {
    const { deadLetters, sink } = this.#options;
    // Without a dead letter topic the run fails, so no other handler may start.
    if (deadLetters === undefined) this.dispatcher.end();
    if (sink !== undefined && deadLetters !== undefined) this.#complete(task, undefined, failure);
    else void this.#deadLetter(task, failure);
  }

  putBack(task: PartitionTask): void {
    task.work.occupy(task);
    task.work.ready.push(task);
  }

  ended({ work }: PartitionTask, wasActive: boolean): void {
    if (wasActive) work.left();
    this.#enqueue(work);
  }

  #enqueue(work: PartitionWork): void {
    if (!work.isListed && this.#canStart(work)) this.#queue.add(work, this.dispatcher.nowMs);
  }

  #isAllowed(work: PartitionWork): boolean {
    return !work.isStopped && !this.#options.isPaused(work);
  }

  #canStart(work: PartitionWork): boolean {
    const hasNew = work.hasRecords && work.isOpenTo(this.#options.heldBackBytesMax);
    return (hasNew || work.ready.length > 0) && this.#isAllowed(work);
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
  }

  /** The write occupies the record's lane and delays a revocation, but needs no slot. */
  async #deadLetter(task: PartitionTask, failure: HandlerFailure): Promise<void> {
    const { deadLetter, deadLetters, failed } = this.#options;
    const { work } = task;
    work.occupy(task);
    work.running++;
    work.heldBackBytes += task.sizeBytes;
    this.dispatcher.block(task);
    try {
      await deadLetter(task, failure);
      work.end(task);
    } catch (thrown) {
      // The next owner of a stopped partition processes the record again.
      if (!work.isStopped || deadLetters === undefined) failed(thrown);
    }
    this.dispatcher.forget(task);
    work.heldBackBytes -= task.sizeBytes;
    work.left();
    this.list(work);
  }
}
