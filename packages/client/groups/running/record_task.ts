// A record in the hands of a handler, or on its way there again.

import type { Timer } from "@odradek/base";
import type { ConsumerRecord } from "../../consumer/record.ts";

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

/** `Work`: what the record is a part of. */
export class RecordTask<Work> implements HandlerContext {
  readonly work: Work;
  /** Tasks of the same lane are handled one after the other; undefined: it is in none. */
  readonly lane: number | undefined;
  /** As it was fetched. */
  record: ConsumerRecord;
  failures = 0;
  /** The number of times that a serde has thrown RetriableSerdeError. */
  decodingFailures = 0;
  /** Identifies the current attempt, so that the result of an abandoned one is ignored. */
  attempt = 0;
  /** Whether the current attempt has exceeded its timeout. */
  isOverdue = false;
  /** Monotonic ms at which the current attempt started. */
  sinceMs = 0;
  /** The timer for the next attempt. */
  timer: Timer | undefined;
  /** Made when the handler asks for it, which few do. */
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

  /** How much memory it takes while it waits, about. */
  get sizeBytes(): number {
    const { key, value } = this.record;
    return OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
  }

  /**
   * Copies the record out of the answer that it came in. An answer may have megabytes, and would be
   * kept for one record that waits.
   */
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

/** Not by `slice`, which copies nothing of a Buffer. */
function copyOf(bytes: Uint8Array | null): Uint8Array | null {
  return bytes === null ? null : new Uint8Array(bytes);
}
