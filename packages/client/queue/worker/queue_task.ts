// One delivery of a job to a worker.

import type { Timer } from "@odradek/base";
import { type HandlerContext, RecordTask } from "../../dispatch/record_task.ts";
import type { StoredJob } from "../jobs/job.ts";
import type { Acknowledgement } from "../options.ts";
import type { QueueDelivery } from "../queue_session.ts";

/** The second argument of a queue's handler. */
export interface QueueContext extends HandlerContext {
  /**
   * Aborts when the worker loses the job's lock or the attempt exceeds `timeoutMs`. If the handler
   * has read it, the job is then not accepted, even if the handler returns normally.
   */
  readonly signal: AbortSignal;
  /** `failures` plus one, plus the deliveries since the last failure that a crash or stop ended. */
  readonly deliveryCount: number;
}

export class QueueTask extends RecordTask<QueueDelivery> implements QueueContext, StoredJob {
  deliveryCount: number;
  dueMs: number;
  passes: number;
  /** Whether the worker can no longer acknowledge the record. */
  isLost = false;
  /** Set once the job is being written to another topic: what its acceptance then stands for. */
  written: Exclude<Acknowledgement["type"], "accept"> | undefined;
  /** Whether an attempt of this delivery has failed. A release would forget that. */
  hasFailed = false;
  /** Set while a handler that has timed out may still finish. */
  grace: Timer | undefined;
  /** Set while the job of a handler that has not returned waits for its release. */
  releasing: Timer | undefined;

  /** `job` is undefined for a record that has no time and has not failed. */
  constructor(delivery: QueueDelivery, job?: StoredJob) {
    super(delivery, job?.record ?? delivery.record, undefined);
    this.failures = job?.failures ?? 0;
    this.passes = job?.passes ?? 0;
    this.dueMs = job?.dueMs ?? 0;
    this.deliveryCount = this.failures + delivery.lock.deliveryCount;
  }

  /** Whether nothing remains to be acknowledged. */
  get isDecided(): boolean {
    return this.isLost || this.work.lock.outcome !== undefined;
  }

  lose(message: string): void {
    this.isLost = true;
    this.abort(new DOMException(message, "AbortError"));
  }
}
