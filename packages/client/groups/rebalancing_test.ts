// A member that the coordinator removes during its rebalance.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { topic } from "../serdes/topic.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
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
  const records = Array.fromAsync(consumer.consume({ topic: "t" }));
  await pass(1000);
  const [memberId] = fake.group("g").members.keys();
  fake.group("g").leave(memberId as string);
  await pass(1000);
  isPending = false;
  await pass(5000);
  assert.equal([rebalances, consumer.assigned.length], [["assigned"], 1]);
  await fake.clock.runFor(Promise.all([consumer.close(), records]));
});

for (const isSeekFirst of [true, false]) {
  const when = isSeekFirst ? "before" : "after";
  test(`a seek ${when} the loss of a partition does not undo another member's commit`, async () => {
    const fake = new FakeCluster();
    fake.addTopic("t", 1);
    const pass = (ms: number) => fake.clock.runUntil(fake.clock.monotonic() + ms);
    const cluster = fake.cluster({ onWarning: () => {} });
    const producer = cluster.producer();
    for (const value of "abcd") await fake.clock.runFor(producer.send({ topic: "t", value }));
    const consumer = new GroupConsumer(cluster, {
      groupId: "g",
      heartbeatMs: 500,
      reset: "earliest",
    });
    const [offsets, slow] = [[] as number[], Promise.withResolvers<void>()];
    const running = consumer.run(topic("t"), async ({ offset }) => {
      offsets.push(offset);
      if (offset === 1) await slow.promise;
    });
    await pass(1000);
    const [memberId] = fake.group("g").members.keys();
    if (isSeekFirst) consumer.seek({ offset: 0 });
    fake.group("g").leave(memberId as string);
    fake.group("g").offsets.set("t 0", 3);
    await pass(1000);
    if (!isSeekFirst) consumer.seek({ offset: 0 });
    slow.resolve();
    await pass(5000);
    assert.equal(offsets, [0, 1, 3]);
    await fake.clock.runFor(Promise.all([consumer.close(), producer.close(), running]));
  });
}

test.run();
