// A single node with default syncs loses power: its leaders end the transactions that would hang,
// with the coordinator's outcome where that is known, and leave live ones alone.
// Runs in test:full.

import type { Replica } from "@odradek/broker/replica/replica";
import { Admin, Producer } from "@odradek/client";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { OffsetFetch } from "@odradek/protocol/messages/offset_fetch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { House } from "../node/house.ts";
import { World } from "../world/world.ts";
import { GROUP, ManualProducer, TOPIC } from "./manual_producer.ts";

const test = suite("hanging transactions");

const STATE = "__transaction_state";
const OFFSETS = "__consumer_offsets";

async function started(seed = 1, more: Record<string, string | number> = {}): Promise<House> {
  // By default, no crash loses a write.
  const settings = { "transaction.state.log.num.partitions": 1, "odradek.fsync": "kafka", ...more };
  const house = new House({ settings, world: new World(seed) });
  await house.start();
  const cluster = house.connect();
  const topic = { name: TOPIC, partitions: 2, replicationFactor: 1 };
  await house.within(10_000, new Admin(cluster).createTopics([topic]));
  const link = await house.within(
    10_000,
    cluster.link({ leaderOf: { topic: TOPIC, partition: 0 } }),
  );
  for (const keyType of [0, 1]) {
    await house.within(
      10_000,
      link.ask(FindCoordinator, { key: GROUP, keyType }, { versionMax: 3 }),
    );
  }
  cluster.close();
  await house.pass(1000);
  return house;
}

function replica(house: House, topic: string, partition = 0): Replica {
  const all = [...(house.node?.partitions() ?? [])];
  const found = all.find((one) => one.topic === topic && one.partition === partition);
  assert.ok(found);
  return found;
}

/** Returns a restart that loses whatever partition 0 of a topic gets from now on. */
function losingFromNow(house: House, topic: string): () => Promise<void> {
  const { directory, sizeBytes } = replica(house, topic).log;
  return async () => {
    house.kill();
    const opening = house.disk.mount().open(`${directory}/00000000000000000000.log`);
    await house.within(
      1000,
      opening.then((file) => file.truncate(sizeBytes)),
    );
    await house.start();
  };
}

/** What became of the transaction at offset 0 of a partition. */
async function outcomeIn(house: House, partition = 0): Promise<string> {
  const { log, lastStableOffset, highWatermark } = replica(house, TOPIC, partition);
  if (lastStableOffset < highWatermark) return "open";
  const read = { offset: 0, upTo: log.endOffset, bytesMax: 1 << 20, minOneBatch: true };
  const aborted = await house.within(1000, Promise.resolve(log.abortedIn(read, log.sizeBytes)));
  return aborted.some(({ firstOffset }) => firstOffset === 0) ? "aborted" : "committed";
}

async function opened(raisesEpoch: boolean, timeoutMs?: number) {
  const house = await started();
  const producer = new ManualProducer(house, raisesEpoch);
  await producer.init(timeoutMs);
  await producer.produce(0);
  return { house, producer };
}

for (const outcome of ["committed", "aborted"]) {
  test(`a lost marker is written again at the start: ${outcome}`, async () => {
    const { house, producer } = await opened(true);
    const restart = losingFromNow(house, TOPIC);
    await producer.end(outcome === "committed");
    await restart();
    await house.pass(1000);
    assert.is(await outcomeIn(house), outcome);
  });
}

test("a lost commit marker of consumer offsets is written again", async () => {
  const { house, producer } = await opened(true);
  await producer.commitOffset(7n);
  const restart = losingFromNow(house, OFFSETS);
  await producer.end(true);
  await restart();
  await house.pass(1000);
  const cluster = house.connect();
  const request = { groupId: GROUP, topics: null, requireStable: true };
  const fetching = cluster
    .link({ leaderOf: { topic: TOPIC, partition: 0 } })
    .then((link) => link.ask(OffsetFetch, request, { versionMax: 7 }));
  const { topics } = await house.within(10_000, fetching);
  assert.is(topics[0]?.partitions[0]?.committedOffset, 7n);
});

for (const [name, raisesEpoch, restarts] of [
  ["a later transaction", true, false],
  ["a later transaction of the old protocol", false, false],
  ["a restarted producer of the old protocol", false, true],
] as const) {
  test(`the commit of ${name} does not commit an aborted one`, async () => {
    const { house, producer } = await opened(raisesEpoch);
    const restart = losingFromNow(house, TOPIC);
    await producer.end(false);
    if (restarts) await producer.init();
    await producer.produce(1);
    await producer.end(true);
    await restart();
    await house.pass(80_000);
    assert.equal([await outcomeIn(house, 0), await outcomeIn(house, 1)], ["aborted", "committed"]);
  });
}

test("a transaction of a producer that the coordinator has lost is aborted", async () => {
  const house = await started();
  const restart = losingFromNow(house, STATE);
  const producer = new ManualProducer(house, true);
  await producer.init();
  await producer.produce(0);
  await restart();
  await house.pass(5000);
  assert.is(await outcomeIn(house), "open");
  await house.pass(20_000);
  assert.is(await outcomeIn(house), "aborted");
});

test("odradek.resolve.hanging.transactions=false leaves a hanging transaction open", async () => {
  const house = await started(1, { "odradek.resolve.hanging.transactions": "false" });
  const producer = new ManualProducer(house, true);
  await producer.init();
  await producer.produce(0);
  const restart = losingFromNow(house, TOPIC);
  await producer.end(true);
  await restart();
  await house.pass(20_000);
  assert.is(await outcomeIn(house), "open");
});

test("a transaction that the coordinator has lost can commit within its timeout", async () => {
  const house = await started();
  const producer = new ManualProducer(house, true);
  await producer.init();
  const restart = losingFromNow(house, STATE);
  await producer.produce(0);
  await restart();
  await house.pass(30_000);
  await producer.produce(1);
  await producer.end(true);
  await house.pass(20_000);
  assert.is(await outcomeIn(house), "committed");
});

test("a live transaction stays open across a restart, and commits", async () => {
  const { house, producer } = await opened(true, 600_000);
  await losingFromNow(house, TOPIC)();
  await house.pass(150_000);
  assert.is(await outcomeIn(house), "open");
  await producer.end(true);
  assert.is(await outcomeIn(house), "committed");
});

for (let seed = 1; seed <= 6; seed++) {
  test(`no transaction hangs after a power loss under load (${seed})`, async () => {
    const house = await started(seed);
    const cluster = house.connect();
    const producer = new Producer(cluster, { transactionalId: "id", transactionTimeoutMs: 5000 });
    for (let i = 0; i < 8; i++) {
      const committing = producer.transaction(async (transaction) => {
        for (const partition of [0, 1]) {
          await transaction.send({ topic: TOPIC, partition, value: Uint8Array.of(i) });
        }
      });
      await house.within(10_000, committing);
    }
    cluster.close();
    house.kill();
    house.disk.losePower();
    await house.start();
    await house.pass(40_000);
    for (const partition of [0, 1]) assert.is.not(await outcomeIn(house, partition), "open");
  });
}

test.run();
