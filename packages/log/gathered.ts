// Batches that a log is to take in one append, and what it will know once it has them: those that
// come next are judged by that. The log itself knows nothing of them until they are written, so
// there is nothing to undo if the disk refuses.

import type { Batch } from "@odradek/protocol/records/batch";
import type { PartitionLog } from "./log.ts";
import { type KeptBatch, type ProducerState, stateAfter } from "./producers/producer_state.ts";

export class GatheredBatches {
  readonly #log: PartitionLog;
  readonly #batches: Batch[] = [];
  #endOffset: number;
  #sizeBytes = 0;
  /** Holds by their ids the producers whose batches are among them. */
  #producers: Map<number, ProducerState> | undefined;

  constructor(log: PartitionLog) {
    this.#log = log;
    this.#endOffset = log.endOffset;
  }

  /** The next batch gets this offset. */
  get endOffset(): number {
    return this.#endOffset;
  }

  /**
   * Whether a batch can be written together with the others. Also false if that is uncertain:
   * `PartitionLog.mustRoll` decides once they are written.
   */
  mayTake(batch: Batch): boolean {
    const ahead = { batchCount: this.#batches.length, sizeBytes: this.#sizeBytes };
    const mustWait = this.#log.segments.at(-1)?.file.isWriteSlow(0) === true;
    return !mustWait && !this.#log.mustRoll([batch], ahead);
  }

  /** Validates a client's batch as `ProducerStates.check` would after the others are written. */
  check(batch: Batch): KeptBatch | undefined {
    return this.#log.producers.check(batch, this.#stateOf(batch));
  }

  #stateOf({ producerId }: Batch): ProducerState | undefined {
    return this.#producers?.get(producerId) ?? this.#log.producers.get(producerId);
  }

  /**
   * Adds a client's batch, with offset and leader epoch set. Keep its bytes valid until `write`.
   */
  add(batch: Batch): void {
    this.#batches.push(batch);
    this.#endOffset = batch.nextOffset;
    this.#sizeBytes += batch.bytes.length;
    if (batch.producerId < 0) return;
    this.#producers ??= new Map();
    this.#producers.set(batch.producerId, stateAfter(this.#stateOf(batch), batch));
  }

  /** Appends all batches, like `PartitionLog.append`. Call it only once. */
  write(): void {
    if (this.#batches.length > 0) this.#log.append(this.#batches);
  }
}
