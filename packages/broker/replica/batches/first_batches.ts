// Keeps an idempotent producer's batches in order when its first one gets a retriable error. A log
// accepts any sequence from a producer that it does not know, so without this:
//
// 1. Sequence 0 arrives just before the broker learns that it leads the partition, and is rejected.
// 2. The next batch is already in flight, and is appended.
// 3. Every retry of sequence 0 is out of order, and its records are never written.
//
// The state is local to a reactor, so it does not cover batches that reach different brokers, or a
// connection or partition that moves between the two batches.

import { type ErrorName, errors } from "@odradek/protocol/errors";
import type { Batch } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";

export interface ArrivedBatch {
  /** The topic's name or id. */
  readonly topic: string;
  readonly partition: number;
  readonly batch: Batch;
  /** Monotonic. */
  readonly nowMs: number;
  /** Whether the log knows the producer, and so checks the sequence itself. */
  readonly isKnown?: boolean;
}

/** Outlasts the requests in flight. The retry may go to another broker, or never be sent. */
const RETENTION_MS = 5000;
const ENTRIES_MAX = 10_000;
const TOPIC_LENGTH_MAX = 249;

export class RejectedFirstBatches {
  /** Oldest first. */
  readonly #entries = new Map<string, { readonly error: ErrorName; readonly atMs: number }>();

  get isEmpty(): boolean {
    return this.#entries.size === 0;
  }

  /** Ignores all but retriable errors of first batches. */
  add(arrived: ArrivedBatch, error: ErrorName): void {
    const { topic, batch, nowMs } = arrived;
    if (batch.producerId < 0 || batch.baseSequence !== 0 || !errors[error].retriable) return;
    if (topic.length > TOPIC_LENGTH_MAX) return;
    const key = keyOf(arrived);
    this.#entries.delete(key);
    this.#entries.set(key, { error, atMs: nowMs });
    this.#evict(nowMs);
  }

  /** Throws the first batch's Refusal for each later batch, until the first one is retried. */
  check(arrived: ArrivedBatch): void {
    this.#evict(arrived.nowMs);
    const key = keyOf(arrived);
    if (arrived.isKnown || arrived.batch.baseSequence === 0) this.#entries.delete(key);
    const error = this.#entries.get(key)?.error;
    if (error === undefined) return;
    const { producerId } = arrived.batch;
    throw new Refusal(error, `The first batch of producer ${producerId} was rejected: retry it`);
  }

  #evict(nowMs: number): void {
    for (const [key, { atMs }] of this.#entries) {
      if (nowMs - atMs < RETENTION_MS && this.#entries.size <= ENTRIES_MAX) return;
      this.#entries.delete(key);
    }
  }
}

function keyOf({ topic, partition, batch }: ArrivedBatch): string {
  return `${batch.producerId} ${batch.producerEpoch} ${partition} ${topic}`;
}
