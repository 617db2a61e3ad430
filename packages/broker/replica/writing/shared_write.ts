// What clients append to a partition within one turn of the event loop: it is written in one go.
// Then the high watermark moves and waiters are woken, once for all of it.

import { GatheredBatches, type PartitionLog } from "@odradek/log";
import type { Batch } from "@odradek/protocol/records/batch";
import { type Appended, appendedAs, appendedBefore } from "./appended.ts";

/** The part of `Replica` that a shared write uses. */
export interface WritablePartition {
  readonly log: PartitionLog;
  readonly leaderEpoch: number;
  isSourceEpoch(batchEpoch: number): boolean;
  written(): void;
}

export class SharedWrite {
  readonly #partition: WritablePartition;
  readonly #batches: GatheredBatches;
  #failure: unknown;

  constructor(partition: WritablePartition) {
    this.#partition = partition;
    this.#batches = new GatheredBatches(partition.log);
  }

  /** Makes the batch the next one of the log. Returns whether it can be written with the others. */
  place(stored: Batch): boolean {
    stored.setBaseOffset(this.#batches.endOffset);
    stored.setLeaderEpoch(this.#partition.leaderEpoch);
    return this.#batches.mayTake(stored);
  }

  /** Answers a batch that its producer has sent before. Refuses as `ProducerStates.check`. */
  repeated(batch: Batch): SharedAppend | undefined {
    const known = batch.producerId < 0 ? undefined : this.#batches.check(batch);
    return known && new SharedAppend(this, appendedBefore(known, batch, this.#partition));
  }

  /** Takes a batch that `place` has placed, with bytes that stay until `write`. */
  add(stored: Batch): SharedAppend {
    this.#batches.add(stored);
    return new SharedAppend(this, appendedAs(stored, this.#partition.log));
  }

  /** Keeps a failure for those who ask for results. */
  write(): void {
    try {
      this.#batches.write();
      this.#partition.written();
    } catch (error) {
      this.#failure = error;
    }
  }

  /** Returns the answer to one append, after `write`. Throws what that has failed with. */
  resultFor(appended: Appended): Appended {
    if (this.#failure !== undefined) throw this.#failure;
    return appended;
  }
}

/** An append that is in the log when the turn of the event loop is over, if the disk takes it. */
export class SharedAppend {
  readonly #write: SharedWrite;
  readonly #appended: Appended;

  constructor(write: SharedWrite, appended: Appended) {
    this.#write = write;
    this.#appended = appended;
  }

  /** As `SharedWrite.resultFor`. */
  get result(): Appended {
    return this.#write.resultFor(this.#appended);
  }
}
