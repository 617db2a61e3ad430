// A member that the coordinator removes during its rebalance.

import { suite } from "uvu";
import * as assert from "uvu/assert";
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

test.run();
