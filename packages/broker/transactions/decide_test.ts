// The change of producer id when a producer has exhausted its epochs.

import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TEST_TRANSACTION, TransactionBench } from "../testing/transaction_bench.ts";
import { answerTransactions } from "./decide.ts";
import { CLIENT_EPOCH_MAX } from "./epochs.ts";

const test = suite("decideTransaction");

const OLD = { producerId: 7, epoch: CLIENT_EPOCH_MAX };
const NEW = { producerId: 8, epoch: 0 };

/** A transaction has ended in the last epoch, and its markers are not written yet. */
function exhausted(isCommit: boolean): TransactionBench {
  const bench = new TransactionBench();
  bench.init();
  bench.set({ epoch: OLD.epoch });
  bench.add(OLD);
  assert.is(bench.end(OLD, isCommit), "8:0");
  return bench;
}

const REQUESTS: readonly [string, (bench: TransactionBench) => string, string][] = [
  ["AddPartitionsToTxn", (bench) => bench.add(NEW), "done"],
  ["EndTxn", (bench) => bench.end(NEW, false), "8:1"],
  ["InitProducerId", (bench) => bench.init({ expected: NEW }), "8:1"],
];

for (const [name, send, accepted] of REQUESTS) {
  test(`decideTransaction makes ${name} with the new producer id wait for the markers`, () => {
    for (const isCommit of [true, false]) {
      const bench = exhausted(isCommit);
      assert.is(send(bench), "CONCURRENT_TRANSACTIONS");
      bench.restart();
      assert.is(send(bench), "CONCURRENT_TRANSACTIONS", "after a coordinator failover");
      bench.mark();
      assert.is(send(bench), accepted);
    }
  });
}

test("answerTransactions makes a verification with the new producer id wait", () => {
  const { state } = exhausted(true);
  const query = { transactionalId: TEST_TRANSACTION, ...NEW, partitions: [] };
  assert.throws(
    () => answerTransactions(state, { type: "verifyPartitions", ...query }),
    (error: unknown) => error instanceof Refusal && error.error === "CONCURRENT_TRANSACTIONS",
  );
});

test("decideTransaction still rejects an unrelated producer id while the id changes", () => {
  assert.is(exhausted(true).add({ producerId: 9, epoch: 0 }), "INVALID_PRODUCER_ID_MAPPING");
});

test.run();
