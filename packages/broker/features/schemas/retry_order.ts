// Keeps an idempotent producer's batches from overtaking one that schema validation has failed with
// a retriable error. Sequence numbers do not prevent that for a producer's first batch, because a
// partition accepts any sequence from a new producer; and that is when a schema id is new.

import type { Clock } from "@odradek/base";
import { Batch } from "@odradek/protocol/records/batch";
import type { Refused } from "../../calls/refused.ts";
import type { AppendCall } from "../../partitions/service.ts";

/** A partition of a Produce request. A rejected one loses its call and gets an outcome. */
export interface ProducedPart {
  call: AppendCall | undefined;
  outcome: object | undefined;
}

interface FailedBatch {
  readonly producer: string;
  readonly sequence: number;
  readonly outcome: Refused;
  /** Monotonic. A producer that has not retried by then has given the batch up. */
  readonly untilMs: number;
}

const HOLD_MS = 30_000;

export class RetryOrder {
  readonly #clock: Clock;
  /** By connection, then by partition. */
  readonly #failed = new WeakMap<object, Map<string, FailedBatch>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Call it before the parts are validated. Call the result afterwards, in the order of the
   * connection's requests: it rejects the parts that would overtake.
   */
  prepare(connection: object, parts: readonly ProducedPart[]): () => void {
    const batches = parts.flatMap((part) => {
      if (part.call === undefined) return [];
      const { producerId, producerEpoch, baseSequence: sequence } = new Batch(part.call.batch);
      const partition = `${part.call.topicId} ${part.call.partition}`;
      const producer = `${producerId} ${producerEpoch}`;
      return producerId < 0 ? [] : [{ part, partition, producer, sequence }];
    });
    return () => {
      const nowMs = this.#clock.monotonic();
      for (const { part, partition, producer, sequence } of batches) {
        const failed = this.#failed.get(connection) ?? new Map<string, FailedBatch>();
        const earlier = failed.get(partition);
        const outcome = part.outcome as Refused | undefined;
        if (
          earlier?.producer === producer &&
          earlier.sequence < sequence &&
          nowMs < earlier.untilMs
        ) {
          part.call = undefined;
          part.outcome = earlier.outcome;
        } else if (outcome?.refused === "REQUEST_TIMED_OUT") {
          failed.set(partition, { producer, sequence, outcome, untilMs: nowMs + HOLD_MS });
          this.#failed.set(connection, failed);
        } else {
          failed.delete(partition);
        }
      }
    };
  }
}
