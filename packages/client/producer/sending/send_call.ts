// A call of `send`, and what all calls that bring records have in common.

import { type Clock, Fault } from "@odradek/base";
import type { CallOptions } from "../../cluster/connections.ts";
import type { AnyTopic } from "../../serdes/topic.ts";
import type { Delivery } from "../record.ts";
import { type AnyRecord, OutgoingRecord } from "./outgoing_record.ts";
import { memoryOf, WAITING_CALL_BYTES } from "./send_buffer.ts";

/** A batch that is in the log. */
export interface WrittenBatch {
  readonly topic: string;
  readonly partition: number;
  /** The offset of its first record; -1 if unknown. */
  readonly offset: number;
  /** That of all records, given by the broker; -1: each has its own. */
  readonly timestamp: number;
  /** The first offset that the partition still has; -1: unknown. */
  readonly startOffset: number;
}

/** A call that has brought records into batches. It is told what becomes of each. */
export interface BatchedCall {
  /** Whether the call was cancelled or has timed out, so that its unsent records are dropped. */
  readonly isOver?: boolean;
  /** So many records, from the one at `at` on, are in the log with their batch. */
  written(batch: WrittenBatch, at: number, count: number): void;
  /** A record cannot be written. `index`: its number within the call. */
  failed(index: number, error: unknown): void;
}

/** A call that brings records. */
export interface SendCall extends BatchedCall {
  /** The next one that is in no batch; undefined: none is left, or `pending` is not over. */
  readonly record: OutgoingRecord | undefined;
  /** Resolves when the serdes have answered for the next record. Never rejects. */
  readonly pending: Promise<void> | undefined;
  /** About what it takes in memory while it waits. */
  readonly waitingBytes: number;
  /** Called once if the call must wait: it copies what the caller can still change. */
  own?(): void;
  /** Goes on to the next record: the present one is in a batch, or cannot be written. */
  advance(): void;
  /** None of its records waits any more. */
  entered?(): void;
  /** The records that are in no batch cannot be written. */
  giveUp(error: unknown): void;
}

/** A call whose promise may end before its records do. */
export interface EndableCall extends SendCall {
  readonly promise: Promise<unknown>;
  /** Rejects the promise. Records that have not been sent are not written. */
  end(reason: unknown): void;
}

export class SingleSend implements EndableCall {
  readonly promise: Promise<Delivery>;
  record: OutgoingRecord | undefined;
  pending: Promise<void> | undefined;
  #resolve!: (delivery: Delivery) => void;
  #reject!: (error: unknown) => void;
  #timestamp = 0;
  #isOver = false;
  #markEnd: (() => void) | undefined;

  constructor() {
    this.promise = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
  }

  get waitingBytes(): number {
    return WAITING_CALL_BYTES + memoryOf(this.record ?? {});
  }

  take(source: AnyRecord, topic: AnyTopic, now: number): void {
    const record = new OutgoingRecord();
    try {
      const pending = record.take(source, topic, now);
      this.#timestamp = record.timestamp;
      if (pending === undefined) this.record = record;
      else this.pending = this.#orEnd(this.#await(record, pending));
    } catch (error) {
      this.#reject(error);
    }
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  own(): void {
    this.record?.own();
  }

  advance(): void {
    this.record = undefined;
  }

  written({ topic, partition, offset, timestamp }: WrittenBatch, at: number): void {
    this.#resolve({
      topic,
      partition,
      offset: offset < 0 ? -1 : offset + at,
      timestamp: timestamp < 0 ? this.#timestamp : timestamp,
    });
  }

  failed(_index: number, error: unknown): void {
    this.#reject(error);
  }

  giveUp(error: unknown): void {
    this.end(error);
  }

  end(reason: unknown): void {
    this.record = undefined;
    this.pending = undefined;
    this.#isOver = true;
    this.#reject(reason);
    this.#markEnd?.();
  }

  /** A serde that hangs must not hold up others once the call has ended. */
  #orEnd(pending: Promise<void>): Promise<void> {
    const ended = new Promise<void>((resolve) => (this.#markEnd = resolve));
    return Promise.race([pending, ended]);
  }

  async #await(record: OutgoingRecord, pending: Promise<void>): Promise<void> {
    try {
      await pending;
      if (!this.#isOver) this.record = record;
    } catch (error) {
      this.#reject(error);
    }
    this.pending = undefined;
  }
}

/** Ends a call when its signal aborts or its time is up, whatever becomes of its records. */
export function limit(
  call: EndableCall,
  { signal, timeoutMs }: CallOptions,
  { clock, topic }: { readonly clock: Clock; readonly topic: string },
): void {
  if (signal === undefined && timeoutMs === undefined) return;
  const stop = (): void => call.end(signal?.reason);
  if (signal?.aborted === true) return stop();
  const late = (): void => {
    const what = `Cannot confirm that all records were written to topic ${topic}`;
    call.end(new Fault("network", `${what}: no response within ${timeoutMs} ms`));
  };
  const timer = timeoutMs === undefined ? undefined : clock.schedule(timeoutMs, late);
  signal?.addEventListener("abort", stop, { once: true });
  const clean = (): void => {
    timer?.cancel();
    signal?.removeEventListener("abort", stop);
  };
  call.promise.then(clean, clean);
}
