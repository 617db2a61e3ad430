// What the program of a group's member hears of a topic that does not exist.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { singleRecords } from "../testing/single_records.ts";
import { GroupConsumer } from "./group_consumer.ts";

const test = suite("groups/missing_topics");

test("a member warns once of a topic that does not exist, and reads it when it does", async () => {
  const fake = new FakeCluster();
  fake.addTopic("there", 1);
  const told: string[] = [];
  const cluster = fake.cluster({
    metadataAgeMsMax: 2000,
    onWarning: ({ code, message }) => void told.push(`${code} ${message}`),
  });
  const assigned: string[] = [];
  const consumer = new GroupConsumer(cluster, {
    groupId: "g",
    heartbeatMs: 500,
    onRebalance: ({ type, partitions }) => {
      if (type === "assigned") assigned.push(...partitions.map(({ topic }) => topic));
    },
  });
  const reading = singleRecords(consumer, ["there", "typo"]).next();
  await fake.clock.runUntil(10_000);
  assert.equal(told, [
    'ODRADEK_REFUSED Group "g" is waiting for topic "typo", which does not exist: ' +
      "it will be consumed once it is created",
  ]);
  fake.addTopic("typo", 1);
  await fake.clock.runUntil(20_000);
  assert.ok(assigned.includes("typo"), `${assigned}`);
  assert.is(told.length, 1);
  await fake.clock.runFor(consumer.close(), 1000);
  await reading;
});

test.run();
