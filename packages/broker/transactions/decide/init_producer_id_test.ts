// Who gets which producer id and epoch with a transactional id.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TransactionBench } from "../../testing/transaction_bench.ts";

const test = suite("decideInitProducerId");

const producer = (producerId: number, epoch: number) => ({ producerId, epoch });
const LAST = 32_766;

test("decideInitProducerId gives each new producer the next epoch", () => {
  const bench = new TransactionBench();
  assert.equal([bench.init(), bench.init(), bench.init()], ["7:0", "7:1", "7:2"]);
  assert.is(bench.add(producer(7, 1)), "PRODUCER_FENCED");
});

test("decideInitProducerId takes the timeout of the newest request", () => {
  const bench = new TransactionBench();
  bench.init({ timeoutMs: 100 });
  bench.init({ timeoutMs: 5 });
  assert.equal([bench.transaction.timeoutMs, bench.transaction.startedMs], [5, -1]);
});

test("decideInitProducerId lets the newest producer go on, and answers it again", () => {
  const bench = new TransactionBench();
  bench.init();
  const expected = producer(7, 0);
  assert.equal([bench.init({ expected }), bench.init({ expected })], ["7:1", "7:1"]);
  assert.is(bench.init({ expected: producer(7, 1) }), "7:2");
  assert.is(bench.init({ expected }), "PRODUCER_FENCED");
  assert.is(bench.init({ expected: producer(8, 2) }), "PRODUCER_FENCED");
});

test("decideInitProducerId fences a producer that wants to go on after a new one", () => {
  const bench = new TransactionBench();
  bench.init();
  bench.init();
  assert.is(bench.init({ expected: producer(7, 0) }), "PRODUCER_FENCED");
});

test("decideInitProducerId gives an id that was forgotten a new producer id", () => {
  const bench = new TransactionBench();
  assert.is(bench.init({ expected: producer(3, 5) }), "7:0");
});

for (const version of [0, 1, 2]) {
  test(`decideInitProducerId aborts what is open, at transaction.version ${version}`, () => {
    const bench = new TransactionBench(version);
    bench.init();
    bench.add(producer(7, 0), version);
    assert.equal([bench.init(), bench.init()], ["busy", "CONCURRENT_TRANSACTIONS"]);
    assert.equal(bench.markers, [
      {
        type: "writeMarkers",
        transactionalId: "tx",
        producerId: 7,
        epoch: 1,
        isCommit: false,
        raisesEpoch: version === 2,
        timestamp: 1_000_000,
        partitions: [{ topic: "t", partitions: [0] }],
      },
    ]);
    bench.mark();
    assert.is(bench.init(), "7:2");
  });
}

test("decideInitProducerId replaces a producer id whose epochs are used up", () => {
  const bench = new TransactionBench();
  bench.init();
  bench.set({ epoch: LAST - 1 });
  assert.equal([bench.init(), bench.init(), bench.init()], [`7:${LAST}`, "8:0", "8:1"]);
});

test("decideInitProducerId answers again who got another producer id", () => {
  const bench = new TransactionBench();
  bench.init();
  bench.set({ epoch: LAST });
  const expected = producer(7, LAST);
  assert.equal([bench.init({ expected }), bench.init({ expected })], ["8:0", "8:0"]);
});

test("decideInitProducerId gives the epoch of an aborted transaction to its producer", () => {
  const bench = new TransactionBench();
  bench.init();
  bench.add(producer(7, 0));
  const expected = producer(7, 0);
  assert.is(bench.init({ expected }), "busy");
  bench.mark();
  assert.is(bench.init({ expected }), "7:1");
});

for (const [version, next] of [
  [0, "8:0"],
  [2, "8:1"],
] as const) {
  test(`decideInitProducerId aborts in the last epoch, at transaction.version ${version}`, () => {
    const bench = new TransactionBench(version);
    bench.init();
    bench.set({ epoch: LAST });
    bench.add(producer(7, LAST), version);
    assert.is(bench.init(), "busy");
    assert.equal([bench.markers[0]?.producerId, bench.markers[0]?.epoch], [7, LAST + 1]);
    bench.mark();
    assert.is(bench.init(), next);
  });
}

test.run();
