// Admin calls own their arguments, and report unknown names.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { unwrap } from "../admin/outcome.ts";
import { topic } from "../serdes/topic.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { owning } from "./owning.ts";

const test = suite("options/owning");

test("an admin call is not affected by changes to its arguments", async () => {
  const fake = new FakeCluster();
  fake.addTopic("t", 1);
  const query = { topic: "t", partition: 0, timestamp: -1 };
  const queries = [query];
  const listed = fake.cluster().admin.listOffsets(queries);
  query.topic = "other";
  queries.length = 0;
  assert.is(unwrap((await fake.clock.runFor(listed)).get(query)).offset, 0);
});

test("owning copies nested arrays and bytes, and keeps instances and cycles", async () => {
  const item = { replicas: [[1]], bytes: Uint8Array.of(1), at: new Date(0), self: {} };
  item.self = item;
  const [copy] = await owning(async (items: (typeof item)[]) => items)([item]);
  item.replicas[0]?.push(2);
  item.bytes.fill(2);
  assert.equal([copy?.replicas, copy?.bytes], [[[1]], Uint8Array.of(1)]);
  assert.is(copy?.at, item.at);
});

test("createTopics reports kafkajs's names, but not the serdes of a topic", async () => {
  const fake = new FakeCluster();
  const messages: string[] = [];
  const { admin } = fake.cluster({ onWarning: ({ message }) => void messages.push(message) });
  const topics = [{ ...topic("a"), numPartitions: 6 }];
  await fake.clock.runFor(admin.createTopics(topics).catch(() => undefined));
  assert.equal(messages, [
    'Unknown option "numPartitions" of a topic in createTopics() is ignored: use partitions',
  ]);
});

test.run();
