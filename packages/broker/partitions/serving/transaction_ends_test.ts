// The ends of transactions at the leader of a partition: what is written, and for how long a
// coordinator waits for it.

import { readBatches } from "@odradek/protocol/records/batch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { TransactionMarker } from "../../replica/writing/transaction_marker.ts";
import { type PartitionSketch, testTopic, testUuid } from "../../testing/images.ts";
import { ownedPartitions } from "../../testing/owned.ts";
import { appendTo, batchOf } from "../../testing/world.ts";
import { isRefused } from "../../calls/refused.ts";
import type { EndAnswer, Outcomes } from "../service.ts";

const test = suite("serving/transaction_ends");

const AT = { topicId: testUuid(1), partition: 0 };

function end(producerId: number, more: Partial<TransactionMarker> = {}): TransactionMarker {
  const marker = { producerId, epoch: 3, coordinatorEpoch: 5, isCommit: true, raisesEpoch: false };
  return { ...marker, ...more };
}

async function bench(sketch: PartitionSketch = {}) {
  const owned = ownedPartitions();
  await owned.apply({ topics: [testTopic(sketch)], brokers: [{ id: 1 }, { id: 2 }] });
  const partition = owned.find(AT.topicId);
  const { world, service } = owned;
  const begin = async (producerId: number, producerEpoch = 3): Promise<void> => {
    const producer = { producerId, producerEpoch, baseSequence: 0, isTransactional: true };
    await world.settle(appendTo(partition, batchOf(["x"], producer), 1));
  };
  const ending = (...markers: TransactionMarker[]) =>
    service.endTransactions([{ ...AT, markers }], { timeoutMs: 1000 });
  return { ...owned, partition, begin, ending };
}

function told([outcome]: Outcomes<EndAnswer>): readonly string[] | string {
  if (outcome === undefined || isRefused(outcome)) return outcome?.refused ?? "nothing";
  return outcome.refusals.map((refused) => refused?.refused ?? "written");
}

test("endTransactions writes the bytes that Kafka's leaders write", async () => {
  const { world, partition, ending } = await bench();
  await world.settle(ending(end(70)));
  const request = { offset: 0, upTo: 1, bytesMax: 1000, minOneBatch: true };
  const { lease } = await world.settle(partition.log.read(request));
  const [batch] = readBatches(lease?.bytes ?? new Uint8Array(0));
  const hex = batch?.bytes.toHex() ?? "";
  // Without CRC and timestamps.
  assert.is(hex.slice(0, 34), "0000000000000000" + "00000042" + "00000000" + "02");
  assert.is(hex.slice(42, 54), "0030" + "00000000");
  const producer = "0000000000000046" + "0003" + "ffffffff" + "00000001";
  assert.is(hex.slice(86), producer + "20" + "000000" + "0800000001" + "0c000000000005" + "00");
});

test("endTransactions ends many in one write, and lets readers go on", async () => {
  const { world, partition, begin, ending } = await bench();
  for (const id of [1, 2, 3]) await begin(id);
  assert.is(partition.lastStableOffset, 0);
  const answers = await world.settle(ending(end(1), end(2, { isCommit: false }), end(3)));
  assert.equal(told(answers), ["written", "written", "written"]);
  assert.equal([partition.log.endOffset, partition.lastStableOffset], [6, 6]);
  const read = { offset: 0, upTo: 6, bytesMax: 1000, minOneBatch: true };
  const aborted = partition.log.abortedIn(read, 1000);
  assert.equal(aborted, [{ producerId: 2, firstOffset: 1, lastOffset: 4, lastStableOffset: 2 }]);
});

test("endTransactions leaves nothing behind in a partition that no consumer reads", async () => {
  const { world, partition, begin, ending } = await bench();
  for (const id of [1, 2]) await begin(id);
  await world.settle(ending(end(1), end(2)));
  assert.is(partition.log.producers.firstUndecidedOffset(0), Number.POSITIVE_INFINITY);
});

test("endTransactions refuses late markers and old coordinators, and writes the rest", async () => {
  const { world, partition, begin, ending } = await bench();
  for (const id of [1, 2, 3]) await begin(id);
  await world.settle(ending(end(2)));
  const late = end(1, { raisesEpoch: true });
  const answers = await world.settle(ending(late, end(2, { coordinatorEpoch: 4 }), end(3)));
  const expected = ["INVALID_PRODUCER_EPOCH", "TRANSACTION_COORDINATOR_FENCED", "written"];
  assert.equal(told(answers), expected);
  assert.is(partition.log.endOffset, 5);
});

test("endTransactions judges the second marker of a producer by the first", async () => {
  const { world, partition, begin, ending } = await bench();
  await begin(1);
  const answers = await world.settle(ending(end(1, { epoch: 4 }), end(1), end(1, { epoch: 5 })));
  assert.equal(told(answers), ["written", "INVALID_PRODUCER_EPOCH", "written"]);
  assert.is(partition.log.endOffset, 3);
});

test("endTransactions waits for the replicas, as long as it may", async () => {
  const { world, apply, ending } = await bench({ replicas: [1, 2] });
  assert.is(told(await world.settle(ending(end(1)))), "REQUEST_TIMED_OUT");
  const waiting = ending(end(2));
  await apply({ topics: [testTopic({ replicas: [1, 2], isr: [1] })] });
  assert.equal(told(await world.settle(waiting)), ["written"]);
});

test("endTransactions refuses where another broker leads, or too few are in sync", async () => {
  const elsewhere = await bench({ replicas: [1, 2], leader: 2 });
  assert.is(told(await elsewhere.ending(end(1))), "NOT_LEADER_OR_FOLLOWER");
  const missing = [{ topicId: testUuid(9), partition: 0, markers: [end(1)] }];
  const gone = await elsewhere.service.endTransactions(missing, { timeoutMs: 10 });
  assert.is(told(gone), "UNKNOWN_TOPIC_OR_PARTITION");
});

test.run();
