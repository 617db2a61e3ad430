// Transactions in a coordinator's partition: their records count when their end is written.

import { readBatches } from "@odradek/protocol/records/batch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { TransactionMarker } from "../../replica/writing/transaction_marker.ts";
import { add, now, shardBench, shardBenchOf, told } from "../../testing/shard_bench.ts";
import type { TallyCommand } from "../../testing/tally_fold.ts";

const test = suite("coordinators/runtime/shard_transactions");

const TRANSACTION = { producerId: 7, producerEpoch: 1 };
const addIn = (name: string, amount = 1): TallyCommand => ({
  type: "addIn",
  name,
  amount,
  transaction: TRANSACTION,
});
const end = (isCommit: boolean, more: Partial<TransactionMarker> = {}): TransactionMarker => ({
  producerId: 7,
  epoch: 1,
  coordinatorEpoch: 3,
  raisesEpoch: false,
  isCommit,
  ...more,
});

test("Shard writes the records of a transaction in batches of their own", async () => {
  const { ask, see, partition, world } = await shardBench();
  const commands = [add("a"), addIn("a", 10), addIn("a", 20), add("a")];
  assert.equal(await world.settle(Promise.all(commands.map(ask))), [1, 1, 1, 2]);
  assert.equal([see("a"), partition.log.endOffset], [2, 4]);
  const request = { offset: 0, upTo: 4, bytesMax: 1 << 20, minOneBatch: true };
  const { lease } = await world.settle(partition.log.read(request));
  const batches = [...readBatches(lease?.bytes ?? new Uint8Array(0))];
  assert.equal(
    batches.map((one) => [one.recordCount, one.isTransactional, one.producerId, one.producerEpoch]),
    [
      [1, false, -1, -1],
      [2, true, 7, 1],
      [1, false, -1, -1],
    ],
  );
  lease?.release();
});

test("Shard.endTransaction writes the end in its place, and keeps the state", async () => {
  const { ask, see, shard, partition, warnings, world } = await shardBench();
  const all = [ask(add("a")), ask(addIn("a", 10))];
  const ended = shard.endTransaction(end(true));
  all.push(ask(add("a")), ask(addIn("b", 5)));
  const aborted = shard.endTransaction(end(false));
  assert.equal(await world.settle(Promise.all(all)), [1, 1, 12, 0]);
  await world.settle(Promise.all([ended, aborted]));
  assert.equal([see("a"), see("b"), partition.log.endOffset, warnings], [12, 0, 6, []]);
  assert.is(partition.log.producers.oldestOpenOffset, undefined);
  const again = await shardBenchOf(world, partition);
  assert.equal([again.see("a"), again.see("b")], [12, 0], "the log tells the same");
});

test("Shard.endTransaction waits for the replicas, and what it has ended shows then", async () => {
  const { ask, see, shard, follow, pass, world } = await shardBench();
  await world.settle(ask(addIn("a", 10)));
  follow({ replicas: [1, 2], isr: [1, 2] });
  const ended = told(shard.endTransaction(end(true)).then(() => ({ sum: 0 })));
  await pass(1000);
  assert.equal([await now(ended), see("a")], ["waits", 0]);
  follow({ replicas: [1, 2], isr: [1] });
  assert.equal([await world.settle(ended), see("a")], [0, 10]);
});

test("Shard.endTransaction refuses what comes too late, and nothing has happened", async () => {
  const { ask, see, shard, partition, world } = await shardBench();
  await world.settle(ask(addIn("a", 10)));
  await world.settle(shard.endTransaction(end(true)));
  const refused = [end(true, { epoch: 0 }), end(true, { coordinatorEpoch: 2 })].map((marker) =>
    told(shard.endTransaction(marker).then(() => ({ sum: 0 }))),
  );
  assert.equal(await Promise.all(refused), [
    "INVALID_PRODUCER_EPOCH",
    "TRANSACTION_COORDINATOR_FENCED",
  ]);
  assert.is(await world.settle(ask(add("a"))), 11);
  assert.equal([see("end of 7"), partition.log.endOffset], [1, 3]);
});

test("Shard writes nothing of a producer that was replaced", async () => {
  const { ask, shard, partition, world } = await shardBench();
  const newer = { ...TRANSACTION, producerEpoch: 2 };
  const asked = [
    ask({ type: "addIn", name: "a", amount: 10, transaction: newer }),
    ask(addIn("a", 1)),
  ];
  assert.equal(await world.settle(Promise.all(asked)), [0, "INVALID_PRODUCER_EPOCH"]);
  await world.settle(shard.endTransaction(end(true, { epoch: 3, raisesEpoch: true })));
  assert.is(
    await ask({ type: "addIn", name: "a", amount: 1, transaction: newer }),
    "INVALID_PRODUCER_EPOCH",
  );
  assert.equal([await world.settle(ask(add("a"))), partition.log.endOffset], [11, 3]);
});

test("Shard knows a transaction that was open when an append failed, and its end", async () => {
  const { ask, see, shard, pass, world } = await shardBench();
  await world.settle(ask(addIn("a", 10)));
  world.disk.isFull = true;
  const lost = told(shard.endTransaction(end(true)).then(() => ({ sum: 0 })));
  assert.is(await world.settle(lost), "NOT_COORDINATOR");
  world.disk.isFull = false;
  await pass(1100);
  assert.is(see("a"), 0);
  await world.settle(shard.endTransaction(end(true)));
  assert.is(see("a"), 10);
});

test.run();
