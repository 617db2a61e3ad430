// Lets the records of a coordinator join a transaction only while that is open (KIP-890), as
// `partitions/serving/transaction_entry.ts` does for the records of clients. Otherwise offsets that
// are committed too late would open a transaction that no coordinator ends.

import type { Clock } from "@odradek/base";
import { Refusal } from "@odradek/protocol/refusal";
import type { TransactionTerms } from "../partitions/service.ts";
import {
  TransactionEntry,
  type TransactionEntryOptions,
} from "../partitions/serving/transaction_entry.ts";
import type { Replica } from "../replica/replica.ts";
import type { ProducerTransaction } from "./fold.ts";

/** The transaction that the records of a command are to join. */
export interface TransactionClaim extends ProducerTransaction, TransactionTerms {}

export class TransactionClaims {
  readonly #entry: TransactionEntry;
  /** Producers whose markers are being written. */
  readonly #ending = new WeakMap<Replica, Set<number>>();

  constructor(options: TransactionEntryOptions, clock: Clock) {
    this.#entry = new TransactionEntry(options, clock);
  }

  /** Calls `write` when the transaction is confirmed. Rejects with Refusal if it is not. */
  async join<T>(partition: Replica, claim: TransactionClaim, write: () => Promise<T>): Promise<T> {
    if (!this.#entry.isGuarded(claim)) return await write();
    const { transactionalId, adds, ...transaction } = claim;
    const batch = { ...transaction, baseSequence: 0 };
    try {
      await this.#entry.confirm(partition, batch, { transactionalId, adds });
    } catch (error) {
      throw asOfCoordinator(error);
    }
    if (this.#ending.get(partition)?.has(claim.producerId) === true) {
      throw new Refusal("INVALID_TXN_STATE", "The transaction has ended");
    }
    partition.log.producers.checkGuard(batch);
    return await write();
  }

  /** Calls `write`, which writes a marker. Until that is done, no records join the transaction. */
  async end(partition: Replica, producerId: number, write: () => Promise<void>): Promise<void> {
    const ending = this.#ending.get(partition) ?? new Set<number>();
    this.#ending.set(partition, ending.add(producerId));
    try {
      await write();
    } finally {
      ending.delete(producerId);
    }
  }
}

/** The client tries again, without looking for another coordinator. */
function asOfCoordinator(error: unknown): unknown {
  const isPassing = error instanceof Refusal && error.error === "NOT_ENOUGH_REPLICAS";
  return isPassing ? new Refusal("COORDINATOR_LOAD_IN_PROGRESS", error.detail) : error;
}
