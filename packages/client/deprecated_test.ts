// Programs that use the names of earlier releases keep working.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Admin } from "./admin/admin.ts";
import { done, type LargerTopic, type Offer, type RecordsBefore } from "./deprecated.ts";
import { GroupConsumer } from "./groups/group_consumer.ts";
import { BrokerRefused } from "./refused.ts";
import { FakeCluster } from "./testing/fake_cluster.ts";

const test = suite("deprecated");

test("done returns a result, and throws a refusal", () => {
  const refusal = new BrokerRefused("TOPIC_ALREADY_EXISTS");
  assert.is(done<number>(7), 7);
  assert.throws(
    () => done(refusal),
    (error: unknown) => error === refusal,
  );
});

test("Admin takes LargerTopic and RecordsBefore, and returns Offer", async () => {
  const fake = new FakeCluster();
  fake.addTopic("t", 1);
  const admin = new Admin(fake.cluster());
  const larger: LargerTopic[] = [];
  assert.is((await fake.clock.runFor(admin.createPartitions(larger))).size, 0);
  const cut: RecordsBefore = { topic: "t", partition: 0, offset: 0 };
  const cuts = await fake.clock.runFor(admin.deleteRecords([cut]));
  assert.throws(() => done(cuts.get(cut)), /does not support DeleteRecords/);
  const offer: Offer = await fake.clock.runFor(admin.apiVersions());
  assert.ok(offer.versions.size > 0);
});

test("GroupConsumer calls rebalanced where there is no onRebalance", async () => {
  const fake = new FakeCluster();
  fake.addTopic("t", 1);
  const types: string[] = [];
  const consumer = new GroupConsumer(fake.cluster(), {
    groupId: "g",
    rebalanced: ({ type }) => void types.push(type),
  });
  const reading = consumer.consume({ topic: "t" }).next();
  await fake.clock.runUntil(10_000);
  assert.equal(types, ["assigned"]);
  await fake.clock.runFor(consumer.close(), 1000);
  await reading;
});

test.run();
