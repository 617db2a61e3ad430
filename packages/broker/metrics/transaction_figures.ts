// What a reactor tells of transactions in its metrics. States are immutable: they
// are gone through a slice at a time, and no request waits for it.

import type { Clock } from "@odradek/base";
import type { Transaction, TransactionsState } from "../transactions/state.ts";

/** The transactional ids that a reactor coordinates, by what they do. */
export interface TransactionFigures {
  openTransactions: number;
  /** The coordinator has decided them, and markers are still to be written. */
  endingTransactions: number;
  idleTransactionalIds: number;
  /** For how long the oldest has been open, in ms; 0: none is open. */
  oldestTransactionMs: number;
}

/** A millisecond's work. */
const SLICE = 1000;

export async function transactionFigures(
  states: readonly TransactionsState[],
  clock: Clock,
): Promise<TransactionFigures> {
  const figures: TransactionFigures = {
    openTransactions: 0,
    endingTransactions: 0,
    idleTransactionalIds: 0,
    oldestTransactionMs: 0,
  };
  const now = clock.now();
  let done = 0;
  for (const { transactions } of states) {
    for (const transaction of transactions.values()) {
      if (++done % SLICE === 0) await new Promise<void>((resolve) => clock.soon(resolve));
      const kind = kindOf(transaction);
      figures[kind]++;
      if (kind === "idleTransactionalIds") continue;
      const openMs = now - transaction.startedMs;
      figures.oldestTransactionMs = Math.max(figures.oldestTransactionMs, openMs);
    }
  }
  return figures;
}

function kindOf({ state }: Transaction) {
  if (state === "Ongoing") return "openTransactions";
  return state.startsWith("Prepare") ? "endingTransactions" : "idleTransactionalIds";
}
