// The transactional ids of one partition of `__transaction_state`. Immutable: each version shares
// with the one before what did not change.

import { type Edit, PersistentMap } from "@odradek/metadata";
import type { TransactionStateName } from "@odradek/protocol/schemas/transaction/mod";

/** The numbers of partitions by topic. */
export type PartitionSet = ReadonlyMap<string, ReadonlySet<number>>;

export const NO_PARTITIONS: PartitionSet = new Map();

/** A transactional id and its newest transaction. */
export interface Transaction {
  readonly id: string;
  readonly producerId: number;
  /** The producer id before the newest record, which may be the same. */
  readonly previousProducerId: number;
  /**
   * The producer id after this transaction, with epoch 0, since the epochs of the present one are
   * used up; -1: it stays.
   */
  readonly nextProducerId: number;
  readonly epoch: number;
  /** An epoch whose owner may ask again for the present one; -1: there is none. */
  readonly lastEpoch: number;
  /** The transaction is aborted if it is open for longer. */
  readonly timeoutMs: number;
  /** Never Dead or PrepareEpochFence, through which Kafka passes in memory alone. */
  readonly state: Exclude<TransactionStateName, "Dead" | "PrepareEpochFence">;
  /** The partitions that are in the transaction. */
  readonly partitions: PartitionSet;
  /** Wall clock; -1: no transaction has begun since the producer was initialized. */
  readonly startedMs: number;
  /** Wall clock. */
  readonly updatedMs: number;
  /**
   * The transaction.version that the client speaks. 2: each transaction raises the epoch
   * (KIP-890).
   */
  readonly clientVersion: number;
}

/** Whether a transaction is decided, and its markers are being written. */
export function isEnding({ state }: Transaction): boolean {
  return state === "PrepareCommit" || state === "PrepareAbort";
}

export interface TransactionsState {
  /** By transactional id. */
  readonly transactions: PersistentMap<Transaction>;
  /** The sum of `weightOf` for all ids. */
  readonly weight: number;
}

export const NO_TRANSACTIONS: TransactionsState = {
  transactions: PersistentMap.empty(),
  weight: 0,
};

export const CHARACTERS_PER_WEIGHT = 256;

/** How often an id counts against the limit. A long one needs the memory of many short ones. */
export function weightOf(id: string): number {
  return Math.max(1, Math.ceil(id.length / CHARACTERS_PER_WEIGHT));
}

export function withTransaction(
  state: TransactionsState,
  transaction: Transaction,
  edit?: Edit,
): TransactionsState {
  // An edit may change the map in place.
  const { size } = state.transactions;
  const transactions = state.transactions.with(transaction.id, transaction, edit);
  const weight = state.weight + (transactions.size - size) * weightOf(transaction.id);
  const isSame = transactions === state.transactions && weight === state.weight;
  return isSame ? state : { transactions, weight };
}

export function withoutTransaction(state: TransactionsState, id: string): TransactionsState {
  const transactions = state.transactions.without(id);
  const removed = state.transactions.size - transactions.size;
  return { transactions, weight: state.weight - removed * weightOf(id) };
}
