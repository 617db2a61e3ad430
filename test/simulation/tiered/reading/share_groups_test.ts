// Share groups on records that are only in the bucket.
// Runs in test:full, for about 5 s.

import { sleep } from "@odradek/base";
import { Consumer, type ConsumerRecord, Producer, Rejected, topic, unwrap } from "@odradek/client";
import { ShareConsumer } from "@odradek/client/queue/share_consumer";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TOPIC, valueAt } from "../tiered_cluster.ts";
import { Readers, range } from "./readers.ts";

const test = suite("share groups on tiered topics");

type Delivery = Pick<ConsumerRecord, "offset" | "value">;

const settings = {
  "offsets.topic.num.partitions": 1,
  "share.coordinator.state.topic.num.partitions": 1,
  "transaction.state.log.num.partitions": 1,
  "errors.deadletterqueue.auto.create.topics.enable": "true",
};
const DEAD_LETTERS = {
  "errors.deadletterqueue.topic.name": "dlq.workers",
  "errors.deadletterqueue.copy.record.enable": "true",
};
const textOf = ({ value }: Delivery): string => new TextDecoder().decode(value ?? undefined);

/** Starts a worker, and returns the list to which it adds each delivered value, and its error. */
async function work(
  { cluster }: Readers,
  configs: Readonly<Record<string, string>> = {},
  handle?: (record: Delivery) => Promise<void>,
): Promise<string[]> {
  const set = { "share.auto.offset.reset": "earliest", ...configs };
  const altering = cluster.admin.alterConfigs([{ type: "group", name: "workers", set }]);
  (await cluster.run(altering)).forEach(unwrap);
  const values: string[] = [];
  const deliver = async (record: Delivery): Promise<void> => {
    values.push(textOf(record));
    await handle?.(record);
  };
  void new ShareConsumer(cluster.connect("worker"), "workers")
    .run([topic(TOPIC)], deliver, { concurrency: 8, signal: new AbortController().signal })
    .catch((error: unknown) => values.push(String(error)));
  return values;
}

async function expectValues({ cluster }: Readers, values: string[], expected: string[]) {
  await cluster.until("all records are delivered", () => values.length >= expected.length);
  await cluster.pass(1000);
  assert.equal(values.toSorted(), expected.toSorted());
}

for (const reactors of [1, 3]) {
  test(`a group skips no offset during an outage, with ${reactors} reactors`, async () => {
    const readers = await Readers.start({ reactors, settings, partitions: 2, records: 0 });
    const { cluster } = readers;
    await readers.produce(22);
    await readers.produce(2, { partition: 1 });
    await readers.tiered();
    cluster.bucket.faults = { isDown: true };
    const values = await work(readers);
    await expectValues(readers, values, [0, 1].map(valueAt));
    const { get } = cluster.bucket.requests;
    await cluster.pass(5000);
    assert.ok(cluster.bucket.requests.get - get < 50, "Retries back off");
    cluster.bucket.faults = { latencyMs: 600 };
    await expectValues(readers, values, [0, 1, ...range(0, 22)].map(valueAt));
  });
}

test("a corrupt object stops a worker, and the next continues once it is restored", async () => {
  const readers = await Readers.start({ settings });
  const restore = readers.damage(5, "corrupt");
  const values = await work(readers);
  await readers.cluster.until("the worker fails", () => values.length > 5);
  assert.match(values[5] ?? "", /Cannot read tiered-0.*fail their checksum/);
  restore();
  await expectValues(readers, await work(readers), range(5, 22).map(valueAt));
});

test("a lost object fails a group's fetches until its records are deleted", async () => {
  const readers = await Readers.start({ settings });
  const { cluster } = readers;
  readers.damage(5, "lost");
  const values = await work(readers);
  await expectValues(readers, values, range(0, 5).map(valueAt));
  await cluster.until("fetches fail", () => cluster.leader.traffic.failedShareFetchRequests > 2);
  assert.is(await cluster.deleteRecords(10), "NONE");
  await expectValues(readers, values, [...range(0, 5), ...range(10, 22)].map(valueAt));
});

test("read_committed skips the aborted records of both tiers", async () => {
  const readers = await Readers.start({ settings, records: 0 });
  const committed = await readers.transact([
    ["abort", 7],
    ["commit", 6],
    ["abort", 9],
  ]);
  await readers.tiered();
  const values = await work(readers, { "share.isolation.level": "read_committed" });
  await expectValues(readers, values, committed);
});

test("by_duration waits for the bucket, and starts at a remote offset", async () => {
  const readers = await Readers.start({ settings, records: 0 });
  const { cluster } = readers;
  await readers.produce(7, { timestamp: Math.floor(cluster.world.clock.now()) - 7_200_000 });
  await readers.produce(15);
  await readers.tiered();
  cluster.bucket.faults = { isDown: true };
  const values = await work(readers, { "share.auto.offset.reset": "by_duration:PT1H" });
  await cluster.pass(20_000);
  cluster.bucket.faults = {};
  await expectValues(readers, values, range(7, 22).map(valueAt));
});

test("the order per key holds for remote records", async () => {
  const readers = await Readers.start({ settings, records: 0 });
  const { cluster } = readers;
  const producer = new Producer(cluster.connect("producer"));
  const expected = range(0, 14).map(valueAt);
  for (const value of expected) await cluster.run(producer.send({ topic: TOPIC, key: "k", value }));
  await readers.tiered();
  const finished: string[] = [];
  await work(readers, { "odradek.share.key.order.enable": "true" }, async (record) => {
    await sleep(cluster.world.clock, 300 - 20 * record.offset);
    finished.push(textOf(record));
  });
  await expectValues(readers, finished, expected);
  assert.equal(finished, expected);
});

test("a dead letter copies a remote record, even after an outage", async () => {
  const readers = await Readers.start({ settings });
  const { cluster } = readers;
  await work(readers, DEAD_LETTERS, async ({ offset }) => {
    if (offset !== 3) return;
    cluster.bucket.faults = { isDown: true };
    cluster.storages.get(1)?.restart();
    throw new Rejected("invalid");
  });
  await cluster.until(
    "it has failed",
    () => cluster.logged(/Cannot write dead letters/).length > 0,
  );
  await cluster.pass(3000);
  cluster.bucket.faults = {};
  const consumer = new Consumer(cluster.connect("reader"));
  const first = async (): Promise<string | undefined> => {
    const start = { topic: "dlq.workers", partition: 0, offset: 0 };
    for await (const letter of consumer.consume(start)) return textOf(letter);
  };
  assert.is(await cluster.run(first()), valueAt(3));
});

test("the dead letter of a corrupt remote record has no content, as for a local one", async () => {
  const readers = await Readers.start({ settings });
  const { cluster } = readers;
  await work(readers, DEAD_LETTERS, async ({ offset }) => {
    if (offset !== 3) return;
    readers.damage(3, "corrupt");
    cluster.storages.get(1)?.restart();
    throw new Rejected("invalid");
  });
  const line = /dead letter for offset 3 .* the record is corrupt/;
  await cluster.until("it is written", () => cluster.logged(line).length > 0);
});

test.run();
