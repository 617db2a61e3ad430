// What time does to transactions, and how another coordinator goes on with them.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TransactionBench } from "../../testing/transaction_bench.ts";

const test = suite("transactions/decide/chores");

const producer = (epoch: number) => ({ producerId: 7, epoch });

function opened(version = 2): TransactionBench {
  const bench = new TransactionBench(version);
  bench.init({ timeoutMs: 100 });
  bench.add(producer(0), version);
  return bench;
}

test("decideTimeOut aborts and fences", () => {
  const bench = opened(0);
  bench.pass(100);
  assert.is(bench.transaction.state, "Ongoing");
  bench.pass(10);
  const { state, epoch } = bench.transaction;
  assert.equal([state, epoch, bench.markers.length], ["PrepareAbort", 1, 1]);
  bench.mark();
  assert.is(bench.end(producer(0), false, 0), "PRODUCER_FENCED");
  assert.is(bench.add(producer(0), 0), "PRODUCER_FENCED");
});

test("decideTimeOut lets the producer abort and go on at transaction.version 2", () => {
  const bench = opened();
  bench.pass(110);
  bench.mark();
  assert.is(bench.add(producer(0)), "PRODUCER_FENCED");
  assert.is(bench.end(producer(0), true), "INVALID_TXN_STATE");
  assert.is(bench.end(producer(0), false), "7:1");
});

test("decideTimeOut gives no producer the last epoch", () => {
  const bench = opened();
  bench.end(producer(0), true);
  bench.mark();
  bench.set({ epoch: 32_766 });
  bench.add(producer(32_766));
  bench.pass(110);
  bench.mark();
  assert.is(bench.end(producer(32_766), false), "PRODUCER_FENCED");
  assert.is(bench.init(), "8:0");
});

test("decideTimeOut looks at the newest transaction alone", () => {
  const bench = opened(0);
  bench.pass(60);
  bench.end(producer(0), true, 0);
  assert.is(bench.due.size, 0);
  bench.mark();
  bench.add(producer(0), 0);
  bench.pass(60);
  assert.is(bench.transaction.state, "Ongoing");
  bench.pass(60);
  assert.is(bench.transaction.state, "PrepareAbort");
});

test("decideTimeOut leaves transactions open that have no timeout", () => {
  const bench = new TransactionBench();
  bench.init({ timeoutMs: 2_147_483_647 });
  bench.add(producer(0));
  assert.is(bench.due.size, 0);
});

test("the timer aborts a transaction, although the wall clock has not reached its timeout", () => {
  const bench = opened();
  const [due] = bench.due.values();
  assert.ok(due);
  bench.ask(due.command);
  assert.is(bench.transaction.state, "PrepareAbort");
});

test("another coordinator aborts in time what is open", () => {
  const bench = opened();
  bench.pass(50);
  bench.restart();
  bench.pass(40);
  assert.is(bench.transaction.state, "Ongoing");
  bench.pass(20);
  assert.is(bench.transaction.state, "PrepareAbort");
});

test("another coordinator has the markers written that are missing", () => {
  const bench = opened();
  bench.end(producer(0), true);
  const markers = [...bench.markers];
  bench.restart();
  assert.equal(bench.markers, markers);
  bench.mark();
  assert.equal([bench.transaction.state, bench.transaction.partitions.size], ["CompleteCommit", 0]);
  bench.restart();
  assert.equal(bench.markers, []);
});

test("decideMarkersWritten passes over the markers of an earlier transaction", () => {
  const bench = opened(0);
  bench.end(producer(0), true, 0);
  const [first] = bench.markers;
  assert.ok(first);
  bench.mark();
  bench.init();
  bench.add(producer(1), 0);
  bench.end(producer(1), false, 0);
  const { transactionalId, producerId, epoch } = first;
  bench.ask({ type: "markersWritten", transactionalId, producerId, epoch });
  assert.is(bench.transaction.state, "PrepareAbort");
});

test("decideExpire forgets ids that no producer has used for long, but no open transaction", () => {
  const bench = new TransactionBench();
  bench.init();
  bench.pass(999);
  bench.chores();
  assert.is(bench.state.transactions.size, 1);
  bench.pass(1);
  bench.chores();
  assert.is(bench.state.transactions.size, 0);
  assert.is(bench.log.at(-1)?.value, null);
  assert.is(bench.add(producer(0)), "INVALID_PRODUCER_ID_MAPPING");

  assert.is(bench.init({ timeoutMs: 5000 }), "8:0");
  bench.add({ producerId: 8, epoch: 0 });
  bench.pass(2000);
  bench.chores();
  assert.is(bench.transaction.state, "Ongoing");
});

test.run();
