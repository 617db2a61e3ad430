// Metrics of transactions: what coordinators know of them, and what holds back readers.

import { counter, type Family, gauge } from "../family.ts";
import type { Figures } from "../figures.ts";
import type { Hosted } from "./partitions.ts";

/** So much later than the longest timeout, a transaction will not end by itself. */
const LATE_MS = 5 * 60_000;

export interface TransactionsView {
  /** The partitions with a replica here. */
  readonly hosted: readonly Hosted[];
  readonly figures: Pick<Figures, "total" | "most">;
  /** `transaction.max.timeout.ms` */
  readonly timeoutMsMax: number;
  /** Wall clock. */
  readonly nowMs: number;
}

export function transactionFamilies(view: TransactionsView): Family[] {
  const { hosted, figures } = view;
  const states = [
    ["open", "openTransactions"],
    ["ending", "endingTransactions"],
    ["idle", "idleTransactionalIds"],
  ] as const;
  const ends = [
    ["committed", "committedTransactions"],
    ["aborted", "abortedTransactions"],
  ] as const;
  return [
    {
      name: "odradek_transactional_ids",
      help: "Transactional ids that this broker coordinates, by the state of their transaction.",
      type: "gauge",
      samples: states.map(([state, name]) => ({ labels: { state }, value: figures.total(name) })),
    },
    {
      name: "odradek_transactions_ended_total",
      help: "Transactions of these ids that have ended.",
      type: "counter",
      samples: ends.map(([result, name]) => ({ labels: { result }, value: figures.total(name) })),
    },
    gauge(
      "odradek_oldest_transaction_seconds",
      "For how long the oldest transaction of these ids has been open.",
      figures.most("oldestTransactionMs") / 1000,
    ),
    counter(
      "odradek_transaction_verification_failures_total",
      "How often a coordinator did not confirm a transaction to this broker.",
      figures.total("unconfirmedTransactions"),
    ),
    hangingFamily(figures),
    gauge(
      "kafka_server_replicamanager_partitionswithlatetransactionscount",
      "Partitions led here with transactions that are open for too long.",
      hosted.filter((one) => isLate(one, view)).length,
    ),
  ];
}

function hangingFamily(figures: TransactionsView["figures"]): Family {
  const outcomes = [
    ["committed", "hangingCommitted"],
    ["aborted", "hangingAborted"],
    ["unknown", "hangingUnknown"],
  ] as const;
  return {
    name: "odradek_hanging_transactions_ended_total",
    help: "Hanging transactions that leaders on this broker have ended, by their outcome.",
    type: "counter",
    samples: outcomes.map(([outcome, name]) => ({
      labels: { outcome },
      value: figures.total(name),
    })),
  };
}

function isLate({ isLed, figures }: Hosted, { timeoutMsMax, nowMs }: TransactionsView): boolean {
  const writtenMs = figures?.get("openTransactionMs") ?? 0;
  return isLed && writtenMs > 0 && nowMs - writtenMs > timeoutMsMax + LATE_MS;
}
