// One delivery of a record to a worker.

import { type HandlerContext, RecordTask } from "../../dispatch/record_task.ts";
import type { QueueDelivery } from "../queue_session.ts";

/** The second argument of a queue's handler. */
export interface QueueContext extends HandlerContext {
  /**
   * Aborts when the worker loses the record's lock or the attempt exceeds `timeoutMs`. If the
   * handler has read it, the record is then not accepted, even if the handler returns normally.
   */
  readonly signal: AbortSignal;
  /**
   * How often the record has been delivered to any worker, including this time, plus this worker's
   * retries during an outage.
   */
  readonly deliveryCount: number;
}

export class QueueTask extends RecordTask<QueueDelivery> implements QueueContext {
  deliveryCount: number;
  /** Monotonic ms. */
  readonly acquiredMs: number;
  /** The position of its latest attempt among all that the worker has started. */
  sequence = 0;
  /** Whether the worker can no longer acknowledge the record. */
  isLost = false;
  /** Whether the record is being dead-lettered, or has been reported as rejected or discarded. */
  isGivenUp = false;

  constructor(delivery: QueueDelivery) {
    super(delivery, delivery.record, undefined);
    this.deliveryCount = delivery.lock.deliveryCount;
    this.acquiredMs = delivery.lock.times.renewedMs;
    this.failures = this.deliveryCount - 1;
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
