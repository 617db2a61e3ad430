// Admin, consumer and transaction calls own their arguments. Admin calls report unknown names.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { unwrap } from "../admin/outcome.ts";
import { Consumer } from "../consumer/consumer.ts";
import { topic } from "../serdes/topic.ts";
import { ConsumerBench, letters } from "../testing/consumer_bench.ts";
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

test("a transaction commits the offsets as they were passed", async () => {
  const bench = new ConsumerBench(2);
  bench.write("a", 0);
  const consumer = bench.consumer({ autoCommitMs: false });
  await bench.time(consumer.batches(letters).next());
  const committing = bench.cluster.producer({ transactionalId: "x" }).transaction(({ commit }) => {
    const reused = { topic: "t", partition: 0, offset: 1, leaderEpoch: 0 };
    commit(consumer, [reused]);
    reused.offset = 70;
  });
  await bench.time(committing);
  assert.is(bench.committed(0), 1);
});

test("read and consume keep their arguments, although their loops start later", async () => {
  const bench = new ConsumerBench(2);
  bench.write("a", 0);
  bench.write("b", 1);
  const topics = [letters];
  const options = { partition: [0], from: new Date(0) };
  const batches = bench.cluster.read(topics, options);
  const where = { topic: ["t"], partition: 0, offset: 0 };
  const records = new Consumer(bench.cluster).consume(where);
  topics.length = where.topic.length = 0;
  options.partition[0] = where.partition = 1;
  options.from.setTime(Number.NaN);
  assert.is((await bench.fake.clock.runFor(batches.next())).value?.partition, 0);
  assert.is((await bench.fake.clock.runFor(records.next())).value?.partition, 0);
});

test("batches keeps its arguments, although its loop starts later", async () => {
  const bench = new ConsumerBench();
  bench.write("abc");
  const topics = [letters];
  const options = { maxRecords: 2 };
  const batches = bench.consumer().batches(topics, options);
  topics.length = 0;
  options.maxRecords = 1;
  assert.is((await bench.fake.clock.runFor(batches.next())).value?.size, 2);
});

test("seek keeps its Date", async () => {
  const bench = new ConsumerBench();
  const timestamp = bench.fake.clock.now();
  await bench.time(bench.cluster.producer().send(letters, { value: "a", timestamp }));
  const consumer = bench.consumer();
  let seen = "";
  bench.watch(consumer.run(letters, ({ value }) => (seen += value)));
  await bench.pass(5000);
  const offset = new Date(timestamp);
  consumer.seek({ offset });
  offset.setTime(timestamp + 1000);
  await bench.pass(5000);
  assert.equal([seen, bench.failures], ["aa", []]);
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

test("createTopics rejects kafkajs's names, but not the serdes of a topic", () => {
  const { admin } = new FakeCluster().cluster();
  assert.throws(
    () => admin.createTopics([{ ...topic("a"), ...{ numPartitions: 6 } }]),
    /^Unknown option "numPartitions" of a topic in createTopics\(\): use partitions$/,
  );
});

test.run();
