// Metrics of transactions, and which partitions one holds back.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { PartitionFigures } from "../figures.ts";
import type { Hosted } from "./partitions.ts";
import { transactionFamilies } from "./transactions.ts";

const test = suite("metrics of transactions");

const MINUTE_MS = 60_000;
const NOW = 100 * MINUTE_MS;

/** `writtenMs`: when its oldest open transaction was last written to; 0: none is open. */
function hosted(writtenMs: number, isLed = true): Hosted {
  const figures = { get: () => writtenMs } as unknown as PartitionFigures;
  return { isLed, figures } as Hosted;
}

function valuesOf(partitions: readonly Hosted[]): Record<string, number> {
  const families = transactionFamilies({
    hosted: partitions,
    figures: { total: (name) => name.length, most: () => 1500, isComplete: true },
    timeoutMsMax: 15 * MINUTE_MS,
    nowMs: NOW,
  });
  const samples = families.flatMap(({ name, samples: some }) =>
    some.map(({ labels = {}, value }) => [[name, ...Object.values(labels)].join(" "), value]),
  );
  return Object.fromEntries(samples);
}

test("transactionFamilies tell what coordinators count", () => {
  const { kafka_server_replicamanager_partitionswithlatetransactionscount: late, ...rest } =
    valuesOf([]);
  assert.is(late, 0);
  assert.equal(rest, {
    "odradek_transactional_ids open": "openTransactions".length,
    "odradek_transactional_ids ending": "endingTransactions".length,
    "odradek_transactional_ids idle": "idleTransactionalIds".length,
    "odradek_transactions_ended_total committed": "committedTransactions".length,
    "odradek_transactions_ended_total aborted": "abortedTransactions".length,
    "odradek_hanging_transactions_ended_total committed": "hangingCommitted".length,
    "odradek_hanging_transactions_ended_total aborted": "hangingAborted".length,
    "odradek_hanging_transactions_ended_total unknown": "hangingUnknown".length,
    odradek_oldest_transaction_seconds: 1.5,
    odradek_transaction_verification_failures_total: "unconfirmedTransactions".length,
  });
});

test("a transaction is late five minutes after the longest timeout, at the leader", () => {
  const partitions = [
    hosted(0),
    hosted(NOW - 20 * MINUTE_MS),
    hosted(NOW - 20 * MINUTE_MS - 1),
    hosted(NOW - 90 * MINUTE_MS),
    hosted(NOW - 90 * MINUTE_MS, false),
    { ...hosted(0), figures: undefined },
  ];
  const name = "kafka_server_replicamanager_partitionswithlatetransactionscount";
  assert.is(valuesOf(partitions)[name], 2);
});

test.run();
