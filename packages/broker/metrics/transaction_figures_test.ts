// Transactions as metrics tell them: how many there are, and how old the oldest is.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { NO_TRANSACTIONS, type Transaction, withTransaction } from "../transactions/state.ts";
import { transactionFigures } from "./transaction_figures.ts";

const test = suite("transactionFigures");

function transaction(id: string, state: Transaction["state"], startedMs: number): Transaction {
  return {
    id,
    producerId: 1,
    previousProducerId: -1,
    nextProducerId: -1,
    epoch: 0,
    lastEpoch: -1,
    timeoutMs: 60_000,
    state,
    partitions: new Map(),
    startedMs,
    updatedMs: 0,
    clientVersion: 2,
  };
}

test("transactionFigures count transactions, and take the age of the oldest open one", async () => {
  const clock = new SimulatedClock();
  const now = clock.now();
  const states = [
    [transaction("a", "Ongoing", now - 5000), transaction("b", "Empty", -1)],
    [
      transaction("c", "PrepareAbort", now - 7000),
      // It has ended, however long it took.
      transaction("d", "CompleteCommit", now - 9000),
      ...Array.from({ length: 2000 }, (_, i) => transaction(`${i}`, "Ongoing", now)),
    ],
  ].map((some) => some.reduce((state, one) => withTransaction(state, one), NO_TRANSACTIONS));
  assert.equal(await clock.runFor(transactionFigures(states, clock)), {
    openTransactions: 2001,
    endingTransactions: 1,
    idleTransactionalIds: 2,
    oldestTransactionMs: 7000,
  });
});

test.run();
