// Ends the batches of `consume` at `--max-messages`, or when the command is interrupted.

import type { ConsumerRecord } from "@odradek/client";

/** Records in batches. The caller iterates over each batch once, before it takes the next. */
export type RecordBatches = AsyncIterable<Iterable<ConsumerRecord>>;

export interface BatchLimit<Batch> {
  readonly maxMessages: number | undefined;
  /** Ends the iteration within a batch. */
  readonly signal: AbortSignal | undefined;
  /** Called if the iteration ends within a batch, with the last record that was processed. */
  readonly onIncomplete?: (batch: Batch, last: ConsumerRecord | undefined) => void;
}

/** Ends after the last record, without waiting for the next one. */
export async function* limitedBatches<Batch extends Iterable<ConsumerRecord>>(
  batches: AsyncIterable<Batch>,
  { maxMessages = Number.POSITIVE_INFINITY, signal, onIncomplete }: BatchLimit<Batch>,
): RecordBatches {
  let left = maxMessages;
  if (left <= 0) return;
  for await (const batch of batches) {
    const walk = new LimitedWalk(batch, left, signal);
    try {
      yield walk;
    } finally {
      if (!walk.isComplete) onIncomplete?.(batch, walk.last);
    }
    if (!walk.isComplete) return;
    left = walk.left;
  }
}

class LimitedWalk implements Iterable<ConsumerRecord> {
  left: number;
  /** A record counts as processed when the caller requests the next one. */
  last: ConsumerRecord | undefined;
  isComplete = false;
  readonly #records: Iterable<ConsumerRecord>;
  readonly #signal: AbortSignal | undefined;

  constructor(records: Iterable<ConsumerRecord>, left: number, signal: AbortSignal | undefined) {
    this.#records = records;
    this.left = left;
    this.#signal = signal;
  }

  *[Symbol.iterator](): Generator<ConsumerRecord> {
    for (const record of this.#records) {
      yield record;
      this.last = record;
      if (--this.left === 0 || this.#signal?.aborted) return;
    }
    this.isComplete = true;
  }
}
