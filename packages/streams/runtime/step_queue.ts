// The steps of a task that have begun, in order. They may finish in any order, but take effect in
// this one, so that a committed offset covers exactly the committed state and output.

import type { ConsumerRecord } from "@odradek/client";
import { type DeadLetter, sizeOf, type StagedOutput } from "@odradek/client/internal";
import type { DueRow } from "../engine/clock.ts";
import type { TaskStep } from "../engine/step.ts";
import { type Binary, toBinary } from "../storage/row.ts";
import type { InputQueue } from "./input_queue.ts";

/** The subject of a step: a record of an input, or a due row. */
export class QueuedStep<Task> {
  readonly task: Task;
  readonly source: InputQueue | DueRow;
  /** For a due row, a record of its changelog with offset -1, for warnings and dead letters. */
  readonly record: ConsumerRecord;
  /** The record's `InputQueue.headTime`. */
  time = -1;
  /** The size of its record, and once it has finished also of its output and writes. */
  bytes = 0;
  /** The current attempt. */
  step: TaskStep | undefined;
  /** Set when it has finished. */
  outputs: readonly StagedOutput[] | undefined;
  letter: DeadLetter | undefined;
  next: QueuedStep<Task> | undefined;
  nextOfKey: QueuedStep<Task> | undefined;

  constructor(task: Task, source: InputQueue | DueRow, record: ConsumerRecord) {
    this.task = task;
    this.source = source;
    this.record = record;
  }

  /** Reverts the current attempt. */
  discard(): void {
    this.step?.cancel();
    this.step = undefined;
  }
}

/** Records that wait for their key or their turn must not starve the handlers. */
const STEPS_PER_HANDLER = 16;
const STEPS_MAX = 10_000;
const BYTES_MAX = 8 * 1024 * 1024;

export class StepQueue<Task> {
  size = 0;
  /** Steps that may start, because the previous one of their key has finished. */
  readonly ready: QueuedStep<Task>[] = [];
  readonly #sizeMax: number;
  /** The last step of each key that has an unfinished one. */
  readonly #lastOfKey = new Map<Binary, QueuedStep<Task>>();
  #first: QueuedStep<Task> | undefined;
  #last: QueuedStep<Task> | undefined;
  #bytes = 0;

  constructor(concurrency: number) {
    this.#sizeMax = concurrency === 1 ? 1 : Math.min(concurrency * STEPS_PER_HANDLER, STEPS_MAX);
  }

  get isFull(): boolean {
    return this.size >= this.#sizeMax || this.#bytes >= BYTES_MAX;
  }

  isBusy(key: Binary): boolean {
    return this.#lastOfKey.has(key);
  }

  /** Returns whether the step may start now. */
  add(work: QueuedStep<Task>): boolean {
    if (this.#last === undefined) this.#first = work;
    else this.#last.next = work;
    this.#last = work;
    this.size++;
    this.#count(work, work.record.value?.length);
    const key = this.#keyOf(work);
    if (key === undefined) return true;
    const previous = this.#lastOfKey.get(key);
    this.#lastOfKey.set(key, work);
    if (previous !== undefined) previous.nextOfKey = work;
    return previous === undefined;
  }

  finish(work: QueuedStep<Task>, outputs: readonly StagedOutput[]): void {
    const key = this.#keyOf(work);
    work.outputs = outputs;
    if (work !== this.#first) {
      for (const output of outputs) this.#count(work, sizeOf(output));
      for (const { after } of work.step?.writes ?? []) this.#count(work, after?.value.length);
    }
    if (work.nextOfKey !== undefined) this.ready.push(work.nextOfKey);
    else if (key !== undefined) this.#lastOfKey.delete(key);
  }

  /** Removes the first step, if it has finished. */
  shift(): QueuedStep<Task> | undefined {
    const work = this.#first;
    if (work?.outputs === undefined) return undefined;
    this.#first = work.next;
    if (work.next === undefined) this.#last = undefined;
    work.next = work.nextOfKey = undefined;
    this.size--;
    this.#bytes -= work.bytes;
    return work;
  }

  /** Reverts all steps, the last one first. The queue must not be used afterwards. */
  discard(): void {
    const all: QueuedStep<Task>[] = [];
    for (let work = this.#first; work !== undefined; work = work.next) all.push(work);
    for (const work of all.reverse()) work.discard();
    this.#first = this.#last = undefined;
  }

  #count(work: QueuedStep<Task>, bytes = 0): void {
    work.bytes += bytes;
    this.#bytes += bytes;
  }

  #keyOf({ record: { key } }: QueuedStep<Task>): Binary | undefined {
    return this.#sizeMax === 1 || key === null ? undefined : toBinary(key);
  }
}
