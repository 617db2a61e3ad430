// What distinguishes the APIs that share the dispatcher: which record is next, and what the result
// of an attempt means for offsets or acknowledgements.

import type { HandlerFailure } from "../groups/running/dead_letters.ts";

/** Each attempt ends with one of the five results below, followed by `ended`. */
export interface TaskSource<Task> {
  /** Removes and returns the next task that may start. `nowMs` is monotonic. */
  next(nowMs: number): Task | undefined;
  /** Whether the handler may still start, after an asynchronous serde. */
  mayStart(task: Task): boolean;
  /** Whether another member may have the record, so that a success does not count. */
  isLost(task: Task): boolean;
  /** Whether a failure is left to the record's next owner. */
  isCancelled(task: Task): boolean;
  /** The attempt has become asynchronous. */
  activated?(task: Task): void;
  /** The handler has timed out, and is still awaited. Returns the effect, for a warning. */
  overdue(task: Task, error: Error): string;

  succeeded(task: Task, result: unknown): void;
  /** The attempt has failed, and `retry` allows another. */
  retry(task: Task, error: unknown): void;
  /** A serde is unavailable. The task must be offered again after `waitMs`. */
  postpone(task: Task, waitMs: number, error: unknown): void;
  /** The record has failed permanently. */
  giveUp(task: Task, failure: HandlerFailure): void;
  /** The attempt has no result, because `mayStart` was false or `isCancelled` true. */
  putBack(task: Task): void;

  /** The attempt's slot is free. `wasActive`: `activated` was called for it. */
  ended(task: Task, wasActive: boolean): void;
}
