// Consumers whose partitions get a leader that lacks records which were read.

import { buildBatch } from "@odradek/protocol/records/builder";
import { encodeControlRecord } from "@odradek/protocol/schemas/control/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Cluster } from "../../cluster.ts";
import type { GroupConsumer } from "../../groups/group_consumer.ts";
import { text } from "../../serdes/serde.ts";
import { topic } from "../../serdes/topic.ts";
import { FakeCluster } from "../../testing/fake_cluster.ts";
import { singleRecords } from "../../testing/single_records.ts";
import type { Warning } from "../../warning.ts";
import { Consumer } from "../consumer.ts";
import type { ConsumerRecord } from "../record.ts";

const test = suite("consumer/position check");
const orders = topic("orders", { value: text });

/** A client that has read "abcdef", which the next leader may not have. */
async function behind(open: (cluster: Cluster) => AsyncGenerator<ConsumerRecord>) {
  const fake = new FakeCluster({ nodes: 2 });
  fake.addTopic("orders", 1);
  const told: Warning[] = [];
  const cluster = fake.cluster({ onWarning: (warning) => void told.push(warning) });
  const producer = fake.cluster().producer();
  const write = async (values: string): Promise<void> => {
    for (const value of values) await fake.clock.runFor(producer.send(orders, { value }));
  };
  const records = open(cluster);
  const read = async (count: number): Promise<string> => {
    let values = "";
    while (values.length < count) {
      const { value: record } = await fake.clock.runFor(records.next());
      values += new TextDecoder().decode(record?.value ?? undefined);
    }
    return values;
  };
  const elect = (endOffset: number): void => {
    fake.log("orders").truncate(endOffset);
    fake.moveLeader("orders", 0, 2);
  };
  await write("abcdef");
  assert.is(await read(6), "abcdef");
  return { fake, told, read, write, elect };
}

const inGroup = (cluster: Cluster) => singleRecords(cluster.consumer("billing"), "orders");

test("a consumer reads on where the log of a new leader differs, and says so", async () => {
  const { fake, told, read, write, elect } = await behind(inGroup);
  elect(3);
  await write("DEFGHI");
  assert.is(await read(6), "DEFGHI");
  assert.equal(
    told.map(({ code }) => code),
    ["ODRADEK_TRUNCATED"],
  );
  assert.match(String(told[0]?.message), /^Read orders-0 up to offset 6, .* from 3 on/);
  // Commits what was read.
  await fake.clock.runUntil(fake.clock.monotonic() + 6000);
  await write("j");
  assert.is(await read(1), "j");
  const committed = await fake.clock.runFor(fake.cluster().admin.listGroupOffsets("billing"));
  assert.is(committed[0]?.offset, 9);
});

test("a leader that does not know the epoch skips no backlog, even with reset latest", async () => {
  const { fake, told, read, elect } = await behind((cluster) =>
    new Consumer(cluster).consume({ topic: "orders", offset: "earliest", reset: "latest" }),
  );
  elect(0);
  const backlog = [..."ABCDEFGH"].map((value) => ({ value: Buffer.from(value) }));
  fake.log("orders").append(buildBatch(backlog), 1);
  assert.is(await read(8), "ABCDEFGH");
  assert.match(String(told[0]?.message), /Resuming from its earliest offset$/);
});

test("a consumer that must not be reset fails instead", async () => {
  const { read, write, elect } = await behind((cluster) =>
    new Consumer(cluster).consume({ topic: "orders", offset: "earliest", reset: "fail" }),
  );
  elect(3);
  await write("DEFGHI");
  const thrown = await read(1).catch((error: Error) => error.message);
  assert.match(
    String(thrown),
    /^Cannot read orders-0 at offset 6: .* removed the records from 3 on/,
  );
});

test("a leader with all records is asked once", async () => {
  const { fake, told, read, write, elect } = await behind(inGroup);
  elect(6);
  await write("gh");
  assert.is(await read(2), "gh");
  assert.equal(told, []);
  assert.is(fake.asked.filter((api) => api === "OffsetForLeaderEpoch").length, 1);
});

const ways: Record<string, (consumer: GroupConsumer, signal: AbortSignal) => Promise<void>> = {
  batches: async (consumer, signal) => {
    for await (const _ of consumer.batches(orders, { signal }));
  },
  run: (consumer, signal) => consumer.run(orders, () => undefined, { signal }),
};

for (const [name, read] of Object.entries(ways)) {
  test(`${name}() takes no marker of a later leader for a loss`, async () => {
    const fake = new FakeCluster({ nodes: 2 });
    fake.addTopic("orders", 1);
    const log = fake.log("orders");
    log.append(buildBatch([{ value: new Uint8Array(1) }]), 0);
    fake.moveLeader("orders", 0, 2);
    const marker = encodeControlRecord({ type: "COMMIT", coordinatorEpoch: 0 });
    log.append(buildBatch([marker], { isControl: true }), 1);
    const told: Warning[] = [];
    const pass = async (): Promise<void> => {
      const cluster = fake.cluster({ onWarning: (warning) => void told.push(warning) });
      const consumer = cluster.consumer("billing", { reset: "earliest" });
      const stop = new AbortController();
      const reading = read(consumer, stop.signal);
      await fake.clock.runUntil(fake.clock.monotonic() + 8000);
      stop.abort();
      await fake.clock.runFor(reading);
      await fake.clock.runFor(consumer.close());
      cluster.close();
    };
    await pass();
    assert.equal([...fake.group("billing").offsets.values()], [2]);
    fake.moveLeader("orders", 0, 1);
    await pass();
    assert.equal(told, []);
  });
}

test("run() commits no record since one that was lost is done", async () => {
  const fake = new FakeCluster({ nodes: 2 });
  fake.addTopic("orders", 1);
  const write = (values: string, epoch: number): void => {
    const records = [...values].map((value) => ({ value: new TextEncoder().encode(value) }));
    fake.log("orders").append(buildBatch(records), epoch);
  };
  const pass = () => fake.clock.runUntil(fake.clock.monotonic() + 8000);
  const atWork = new Map<string | null, () => void>();
  const consumer = fake.cluster().consumer("billing");
  const handle = ({ value }: { readonly value: string | null }) =>
    new Promise<void>((resolve) => atWork.set(value, resolve));
  const running = consumer.run(orders, handle, { concurrency: 9, order: "key" });
  write("ab", 0);
  await pass();
  fake.log("orders").truncate(0);
  fake.moveLeader("orders", 0, 2);
  write("AB", 1);
  await pass();
  assert.is([...atWork.keys()].join(""), "abAB");
  atWork.get("a")?.();
  atWork.get("b")?.();
  await pass();
  assert.is(consumer.assigned[0]?.offset, 0);
  for (const end of atWork.values()) end();
  await fake.clock.runFor(Promise.all([running, consumer.close()]));
  assert.equal([...fake.group("billing").offsets.values()], [2]);
});

test("run() handles the records that took the place of those it had done", async () => {
  const fake = new FakeCluster({ nodes: 2 });
  fake.addTopic("orders", 1);
  const cluster = fake.cluster();
  const producer = cluster.producer();
  const write = async (values: string): Promise<void> => {
    for (const value of values) await fake.clock.runFor(producer.send(orders, { value }));
  };
  const handled: (string | null)[] = [];
  const ending = new AbortController();
  const consumer = cluster.consumer("billing");
  const handle = (record: { readonly value: string | null }): void => {
    handled.push(record.value);
    if (handled.length === 12) ending.abort();
  };
  const running = consumer.run(orders, handle, { signal: ending.signal });
  await write("abcdef");
  await fake.clock.runUntil(fake.clock.monotonic() + 4000);
  fake.log("orders").truncate(3);
  fake.moveLeader("orders", 0, 2);
  await write("DEFGHI");
  await fake.clock.runFor(running);
  assert.is(handled.join(""), "abcdefDEFGHI");
  assert.is(consumer.assigned[0]?.offset, 9);
  await fake.clock.runFor(consumer.close());
});

test.run();
