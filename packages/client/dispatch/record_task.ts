// The state of one record across its attempts. It is also the context that its handler receives.

import type { ConsumerRecord } from "../consumer/record.ts";

/** The second argument of a handler. */
export interface HandlerContext {
  /**
   * Aborts when the member loses the partition or the attempt exceeds `timeoutMs`. If the handler
   * has read it, the record is then processed again, even if the handler returns normally.
   */
  readonly signal: AbortSignal;
  /** The number of earlier failed attempts for this record. */
  readonly failures: number;
}

/** `Work` is the partition or the delivery that the record belongs to. */
export class RecordTask<Work> implements HandlerContext {
  readonly work: Work;
  /** Tasks of the same lane are handled one after the other; undefined: it is in none. */
  readonly lane: number | undefined;
  /** As it was fetched. */
  record: ConsumerRecord;
  failures = 0;
  /** The number of attempts that have found a serde unavailable. */
  serdeFailures = 0;
  /** Whether the last attempt has found the serde of a `send` unavailable. */
  awaitsOutputSerde = false;
  /** Identifies the current attempt, so that the result of an abandoned one is ignored. */
  attempt = 0;
  /** Whether the current attempt has exceeded its timeout. */
  isOverdue = false;
  /** Monotonic ms at which the current attempt started. */
  sinceMs = 0;
  /** Whether an asynchronous attempt is in progress. */
  isActive = false;
  /** Created on first use, because few handlers read their signal. */
  #aborting: AbortController | undefined;
  #aborted: { readonly reason: unknown } | undefined;

  constructor(work: Work, record: ConsumerRecord, lane: number | undefined) {
    this.work = work;
    this.record = record;
    this.lane = lane;
  }

  get signal(): AbortSignal {
    this.#aborting ??= new AbortController();
    if (this.#aborted !== undefined) this.#aborting.abort(this.#aborted.reason);
    return this.#aborting.signal;
  }

  abort(reason: unknown): void {
    this.#aborted ??= { reason };
    this.#aborting?.abort(reason);
  }

  /** Whether the signal has aborted and the handler has read it. */
  get isInterrupted(): boolean {
    return this.#aborted !== undefined && this.#aborting !== undefined;
  }

  get abortReason(): unknown {
    return this.#aborted?.reason;
  }

  /** Prepares the next attempt. */
  renew(): void {
    this.isOverdue = false;
    this.#aborting = undefined;
    this.#aborted = undefined;
  }

  /** The approximate memory of a waiting task. */
  get sizeBytes(): number {
    const { key, value } = this.record;
    return OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
  }

  /** Copies the record, so that it does not keep its whole fetch response in memory. */
  detach(): void {
    const { key, value, headers } = this.record;
    this.record = {
      ...this.record,
      key: copyOf(key),
      value: copyOf(value),
      headers: headers.map((header) => ({ key: header.key, value: copyOf(header.value) })),
    };
  }
}

const OVERHEAD_BYTES = 200;

/** `slice` would not copy a Buffer. */
function copyOf(bytes: Uint8Array | null): Uint8Array | null {
  return bytes === null ? null : new Uint8Array(bytes);
}
