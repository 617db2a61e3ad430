// The records that a worker holds after a failed attempt. Pure.
//
// An endless outage has two other possible causes, and holding the same records would turn either
// into a stopped queue. If only this worker is broken, its locks block the partitions for the
// others, so it hands its records over. If the records are bad, they come back, and the worker then
// fetches beyond them. A handover costs a delivery, so each one waits ten times as long.

import { OUTAGE_RECORDS_MAX } from "./outage.ts";
import type { QueueTask } from "./queue_task.ts";

/** Half of a partition's default lock limit, so that other workers keep the rest. */
const HELD_MAX = 1000;
const HELD_BYTES_MAX = 64 * 1024 * 1024;
const FIRST_HOLD_MS = 30_000;
const HOLD_FACTOR = 10;
/** These deliveries are reserved for restarts of workers during the outage. */
const DELIVERIES_LEFT_MIN = 3;
/** Redelivered records are handed over singly, at a rate that busy workers can take. */
const HANDOVER_INTERVAL_MS = 1000;
/** How long the other workers have to take a record before this one fetches again. */
export const HANDOVER_MS = 10_000;

export interface HandoverContext {
  readonly nowMs: number;
  /** Monotonic ms at which the outage began. */
  readonly outageMs: number;
  readonly deliveriesLeft: number;
}

export class FailedRecords {
  readonly #tasks = new Set<QueueTask>();
  #redeliveredCount = 0;
  #sizeBytes = 0;
  /** Monotonic ms of the latest handover. */
  #handoverMs = Number.NEGATIVE_INFINITY;

  get size(): number {
    return this.#tasks.size;
  }

  get all(): QueueTask[] {
    return [...this.#tasks];
  }

  /** How many of them do not count towards the concurrency. */
  get exemptCount(): number {
    const extra = this.#sizeBytes < HELD_BYTES_MAX ? this.#redeliveredCount : 0;
    return Math.min(this.size, OUTAGE_RECORDS_MAX + extra, HELD_MAX);
  }

  add(task: QueueTask): void {
    if (this.#tasks.has(task)) return;
    this.#tasks.add(task);
    this.#count(task, 1);
  }

  delete(task: QueueTask): void {
    if (this.#tasks.delete(task)) this.#count(task, -1);
  }

  /** Returns true if the caller must release the record now. */
  handOver(task: QueueTask, { nowMs, outageMs, deliveriesLeft }: HandoverContext): boolean {
    const { deliveryCount } = task.work.lock;
    const isFirst = deliveryCount === 1;
    const heldMs = nowMs - (isFirst ? outageMs : task.acquiredMs);
    if (deliveriesLeft < DELIVERIES_LEFT_MIN) return false;
    if (heldMs < FIRST_HOLD_MS * HOLD_FACTOR ** (deliveryCount - 1)) return false;
    if (!isFirst && nowMs - this.#handoverMs < HANDOVER_INTERVAL_MS) return false;
    this.#handoverMs = nowMs;
    return true;
  }

  #count(task: QueueTask, change: 1 | -1): void {
    this.#sizeBytes += change * task.sizeBytes;
    if (task.work.lock.deliveryCount > 1) this.#redeliveredCount += change;
  }
}
