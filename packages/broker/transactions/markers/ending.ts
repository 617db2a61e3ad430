// A transaction that ends: it is over when each of its partitions has the marker or is gone.

import type { CoordinatorTerm } from "../../coordinators/driver.ts";
import type { TransactionMarker } from "../../replica/writing/transaction_marker.ts";
import type { WriteMarkers } from "../effects.ts";

/** A partition that is to get the marker of a transaction. */
export interface DuePartition {
  readonly ending: Ending;
  readonly topic: string;
  readonly partition: number;
  /** Counts the attempts so far. */
  failures: number;
}

export class Ending {
  readonly effect: WriteMarkers;
  readonly marker: TransactionMarker;
  readonly #term: CoordinatorTerm;
  readonly #written = Promise.withResolvers<void>();
  #left: number;
  #isFenced = false;

  constructor(effect: WriteMarkers, term: CoordinatorTerm) {
    this.effect = effect;
    const { producerId, epoch, isCommit, raisesEpoch, timestamp } = effect;
    const coordinatorEpoch = term.leaderEpoch;
    this.marker = { producerId, epoch, coordinatorEpoch, isCommit, raisesEpoch, timestamp };
    this.#term = term;
    this.#left = effect.partitions.reduce((sum, { partitions }) => sum + partitions.length, 0);
    if (this.#left === 0) this.#written.resolve();
  }

  /**
   * Resolves when no partition is left. Stays pending if another coordinator has taken over, which
   * then ends the transaction.
   */
  get written(): Promise<void> {
    return this.#written.promise;
  }

  /** Whether the coordinator has dropped the state that asked for the markers. */
  get isDropped(): boolean {
    return this.#isFenced || this.#term.signal.aborted;
  }

  get partitions(): DuePartition[] {
    const due: DuePartition[] = [];
    for (const { topic, partitions } of this.effect.partitions) {
      for (const partition of partitions) due.push({ ending: this, topic, partition, failures: 0 });
    }
    return due;
  }

  /** Called once for each partition. */
  settled(): void {
    if (--this.#left === 0) this.#written.resolve();
  }

  /** Called when a partition knows a later coordinator. */
  fenced(): void {
    this.#isFenced = true;
  }
}
