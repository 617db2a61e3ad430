// Metrics of transactions: what coordinators know of them, and what holds back readers.

import { counter, type Family, gauge } from "../family.ts";
import type { Figures } from "../figures.ts";
import type { Hosted } from "./partitions.ts";

/** So much later than the longest timeout, a transaction will not end by itself. */
const LATE_MS = 5 * 60_000;

export interface TransactionsView {
  /** The partitions with a replica here. */
  readonly hosted: readonly Hosted[];
  readonly figures: Pick<Figures, "total" | "most" | "isComplete">;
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
      help: "Completed transactions of the transactional ids that this broker coordinates.",
      type: "counter",
      samples: ends.map(([result, name]) => ({ labels: { result }, value: figures.total(name) })),
    },
    gauge(
      "odradek_oldest_transaction_seconds",
      "Age of the oldest open transaction that this broker coordinates.",
      figures.most("oldestTransactionMs") / 1000,
    ),
    counter(
      "odradek_transaction_verification_failures_total",
      "Failed transaction verifications on this broker.",
      figures.total("unconfirmedTransactions"),
    ),
    hangingFamily(figures),
    gauge(
      "kafka_server_replicamanager_partitionswithlatetransactionscount",
      "Partitions that this broker leads with an overdue transaction, by its record timestamps.",
      figures.isComplete ? hosted.filter((one) => isLate(one, view)).length : Number.NaN,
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
    help: "Hanging transactions that leaders on this broker have completed, by outcome.",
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
