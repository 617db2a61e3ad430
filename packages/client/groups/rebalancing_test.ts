// A member that the coordinator removes during its rebalance.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { topic } from "../serdes/topic.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { singleRecords } from "../testing/single_records.ts";
import { GroupConsumer } from "./group_consumer.ts";

const test = suite("groups/rebalancing");

test("partitions that are lost while their offsets are pending are not reported", async () => {
  const fake = new FakeCluster();
  fake.addTopic("t", 1);
  const pass = (ms: number) => fake.clock.runUntil(fake.clock.monotonic() + ms);
  let isPending = true;
  fake.transactions.isPending = () => isPending;
  const rebalances: string[] = [];
  const consumer = new GroupConsumer(fake.cluster({ onWarning: () => {} }), {
    groupId: "g",
    heartbeatMs: 500,
    onRebalance: ({ type }) => void rebalances.push(type),
  });
  const records = Array.fromAsync(singleRecords(consumer, "t"));
  await pass(1000);
  const [memberId] = fake.group("g").members.keys();
  fake.group("g").leave(memberId as string);
  await pass(1000);
  isPending = false;
  await pass(5000);
  assert.equal([rebalances, consumer.assigned.length], [["assigned"], 1]);
  await fake.clock.runFor(Promise.all([consumer.close(), records]));
});

/** A consumer of a topic with four records, whose group has committed offset 0. */
async function setUp(options = {}) {
  const fake = new FakeCluster();
  fake.addTopic("t", 1);
  const cluster = fake.cluster({ onWarning: () => {} });
  const producer = cluster.producer();
  for (const value of "abcd") await fake.clock.runFor(producer.send({ topic: "t", value }));
  await fake.clock.runFor(producer.close());
  const group = fake.group("g");
  group.offsets.set("t 0", 0);
  return {
    fake,
    consumer: new GroupConsumer(cluster, { groupId: "g", heartbeatMs: 500, ...options }),
    pass: (ms: number) => fake.clock.runUntil(fake.clock.monotonic() + ms),
    removeMember: () => group.leave([...group.members.keys()][0] as string),
  };
}

for (const isSeekFirst of [true, false]) {
  const when = isSeekFirst ? "before" : "after";
  test(`a seek ${when} the loss of a partition does not undo another member's commit`, async () => {
    const { fake, consumer, pass, removeMember } = await setUp();
    const [offsets, slow] = [[] as number[], Promise.withResolvers<void>()];
    const running = consumer.run(topic("t"), async ({ offset }) => {
      offsets.push(offset);
      if (offset === 1) await slow.promise;
    });
    await pass(1000);
    if (isSeekFirst) consumer.seek({ offset: 0 });
    removeMember();
    fake.group("g").offsets.set("t 0", 3);
    await pass(1000);
    if (!isSeekFirst) consumer.seek({ offset: 0 });
    slow.resolve();
    await pass(5000);
    assert.equal(offsets, [0, 1, 3]);
    await fake.clock.runFor(Promise.all([consumer.close(), running]));
  });

  for (const target of [0, "earliest", new Date(0)] as const) {
    test(`a seek to ${JSON.stringify(target)} ${when} the loss skips no batch`, async () => {
      const { fake, consumer, pass, removeMember } = await setUp();
      const [offsets, slow] = [[] as number[], Promise.withResolvers<void>()];
      const running = (async () => {
        for await (const batch of consumer.batches(topic("t"), { maxRecords: 1 })) {
          for (const { offset } of batch) offsets.push(offset);
          if (offsets.length === 2) await slow.promise;
        }
      })();
      await pass(1000);
      if (isSeekFirst) consumer.seek({ offset: target });
      removeMember();
      await pass(1000);
      if (!isSeekFirst) consumer.seek({ offset: target });
      slow.resolve();
      await pass(5000);
      assert.equal(offsets, [0, 1, 0, 1, 2, 3]);
      await fake.clock.runFor(Promise.all([consumer.close(), running]));
    });
  }
}

test("a seek outlasts the loss of a partition that has no committed offset", async () => {
  const { fake, consumer, pass, removeMember } = await setUp({
    reset: "latest",
    autoCommitMs: false,
  });
  const [offsets, slow] = [[] as number[], Promise.withResolvers<void>()];
  const running = consumer.run(topic("t"), async ({ offset }) => {
    offsets.push(offset);
    await slow.promise;
  });
  await pass(1000);
  fake.group("g").offsets.clear();
  removeMember();
  await pass(1000);
  consumer.seek({ offset: 0 });
  slow.resolve();
  await pass(5000);
  assert.equal(offsets, [0, 0, 1, 2, 3]);
  await fake.clock.runFor(Promise.all([consumer.close(), running]));
});

test("a partition that is lost before a seek has an offset resumes at its commit", async () => {
  const { fake, consumer, pass, removeMember } = await setUp({ reset: "latest" });
  const offsets: number[] = [];
  let pause: Disposable | undefined;
  const running = (async () => {
    for await (const batch of consumer.batches(topic("t"), { maxRecords: 1 })) {
      for (const { offset } of batch) offsets.push(offset);
      if (offsets.length !== 2) continue;
      void consumer.commit();
      pause = consumer.pause();
      consumer.seek({ offset: "earliest" });
    }
  })();
  await pass(1000);
  removeMember();
  await pass(5000);
  pause?.[Symbol.dispose]();
  await pass(5000);
  assert.equal(offsets, [0, 1, 2, 3]);
  await fake.clock.runFor(Promise.all([consumer.close(), running]));
});

for (const [event, options] of [
  ["the loss of its partition", { autoCommitMs: 60_000 }],
  ["the loss of its partition", { autoCommitMs: false }],
  ["an eager rebalance", { autoCommitMs: false, assignors: ["range"] }],
] as const) {
  for (const before of ["", "e"]) {
    const when = `${event}, with ${before.length} records read and ${JSON.stringify(options)}`;
    test(`reset "latest" skips no record after ${when}`, async () => {
      const { fake, consumer, pass, removeMember } = await setUp({ ...options, reset: "latest" });
      fake.group("g").offsets.clear();
      const producer = fake.cluster().producer();
      const offsets: number[] = [];
      const running = (async () => {
        for await (const { offset } of singleRecords(consumer, "t")) offsets.push(offset);
      })();
      await pass(1000);
      for (const value of before) await fake.clock.runFor(producer.send({ topic: "t", value }));
      await pass(1000);
      const pause = consumer.pause();
      await fake.clock.runFor(producer.send({ topic: "t", value: "f" }));
      if ("assignors" in options) fake.group("g").state = "Joining";
      else removeMember();
      await pass(5000);
      pause[Symbol.dispose]();
      await pass(5000);
      // With manual commits, the application may not have processed the record that it received.
      const repeated = options.autoCommitMs === false ? [4] : [];
      assert.equal(offsets, before === "" ? [4] : [4, ...repeated, 5]);
      // Auto-commit stores the start position before the first record is processed.
      const committed = options.autoCommitMs === false ? [] : [4];
      assert.equal([...fake.group("g").offsets.values()], committed);
      await fake.clock.runFor(Promise.all([consumer.close(), producer.close(), running]));
    });
  }
}

test.run();
