// The consumer against fake brokers on a simulated network.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readBatches } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { buildMessages } from "@odradek/protocol/testing/messages";
import type { Cluster } from "../cluster.ts";
import { Producer } from "../producer/producer.ts";
import { BrokerRefused } from "../refused.ts";
import type { FakePartition } from "../testing/fake_broker.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { FakeLog } from "../testing/fake_log.ts";
import type { Warning } from "../warning.ts";
import { type ConsumeOptions, Consumer } from "./consumer.ts";

const test = suite("consumer");
const text = (value: string): Uint8Array => new TextEncoder().encode(value);

function fakeWith(partitions: number, options = {}): { fake: FakeCluster; producer: Producer } {
  const fake = new FakeCluster(options);
  fake.addTopic("t", partitions);
  return { fake, producer: new Producer(fake.cluster(), { batchBytesMax: 1 }) };
}

async function write(fake: FakeCluster, producer: Producer, values: string): Promise<void> {
  const count = fake.topics.get("t")?.partitions.length ?? 1;
  const sends = [...values].map((value, i) =>
    producer.send({ topic: "t", partition: i % count, value })
  );
  await fake.clock.runFor(Promise.all(sends));
}

/** The first `count` values. */
async function read(
  fake: FakeCluster,
  count: number,
  { cluster = fake.cluster(), ...options }: Partial<ConsumeOptions> & { cluster?: Cluster } = {},
): Promise<string> {
  const take = async (): Promise<string> => {
    let values = "";
    const consumer = new Consumer(cluster);
    for await (const record of consumer.consume({ topic: "t", offset: "earliest", ...options })) {
      values += new TextDecoder().decode(record.value ?? undefined);
      if (values.length === count) break;
    }
    return values;
  };
  return await fake.clock.runFor(take());
}

test("Consumer.consume reads from the beginning, an offset, and the end", async () => {
  const { fake, producer } = fakeWith(1);
  await write(fake, producer, "abcdef");
  assert.is(await read(fake, 6), "abcdef");
  assert.is(await read(fake, 3, { offset: 3 }), "def");
  const late = read(fake, 2, { offset: "latest" });
  await fake.clock.runUntil(fake.clock.monotonic() + 3000);
  await write(fake, producer, "gh");
  assert.is(await late, "gh");
});

test("Consumer.consume finds topics and partitions that are made while it reads", async () => {
  const fake = new FakeCluster();
  const { partitions } = fake.addTopic("t1", 1);
  const cluster = (): Cluster => fake.cluster({ metadataAgeMsMax: 2000 });
  const write = (topic: string, partition: number, value: string) =>
    fake.clock.runFor(new Producer(fake.cluster()).send({ topic, partition, value }));
  const topic = (name: string): boolean => name.startsWith("t");
  await write("t1", 0, "x");
  const matching = read(fake, 4, { cluster: cluster(), topic, offset: "latest" });
  const named = read(fake, 2, { cluster: cluster(), topic: "t1", offset: "latest" });
  await fake.clock.runUntil(1000);
  await write("t1", 0, "a");
  partitions.push({ ...partitions[0] as FakePartition, log: new FakeLog() });
  await fake.clock.runUntil(1500);
  await write("t1", 1, "b");
  fake.addTopic("t2", 1);
  fake.addTopic("other", 1);
  await write("other", 0, "y");
  await write("t2", 0, "c");
  await fake.clock.runUntil(5000);
  fake.topics.delete("t1");
  await fake.clock.runUntil(8000);
  await write("t2", 0, "d");
  assert.equal([[...await matching].sort().join(""), await named], ["abcd", "ab"]);
});

test("Consumer.consume refuses by name what cannot be read", async () => {
  const { fake } = fakeWith(1);
  const cases: [object, RegExp][] = [
    [{ topic: undefined }, /^Invalid topic undefined: expected a topic name, an array of names/],
    [{ topic: [] }, /^Invalid topic \[\]/],
    [{ partition: "0" }, /^Invalid partition "0"/],
    [{ offset: "first" }, /^Invalid offset "first"/],
    [{ isolationLevel: "READ_COMMITTED" }, /^Invalid isolationLevel .*"read_committed"$/],
  ];
  for (const [options, message] of cases) {
    const thrown = await read(fake, 1, options).catch((error: Error) => error.message);
    assert.match(thrown, message);
  }
});

test("Consumer.consume waits while it is over its quota, and then goes on", async () => {
  const { fake, producer } = fakeWith(1);
  await write(fake, producer, "abc");
  const beganMs = fake.clock.monotonic();
  fake.throttles.push(5000, 2000);
  assert.is(await read(fake, 3), "abc");
  assert.ok(fake.clock.monotonic() - beganMs >= 7000);
  assert.is(fake.asked.filter((api) => api === "Fetch").length, 3);
});

test("Consumer.consume skips what stands before the offset in its batch", async () => {
  const fake = new FakeCluster();
  fake.addTopic("t", 1);
  await write(fake, new Producer(fake.cluster()), "abcdef");
  assert.is(fake.log("t").batches.length, 1);
  assert.is(await read(fake, 2, { offset: 4 }), "ef");
});

test("Consumer.consume reads several partitions of several leaders at once", async () => {
  const { fake, producer } = fakeWith(5, { nodes: 3 });
  await write(fake, producer, "abcdefghij");
  assert.is([...await read(fake, 10)].sort().join(""), "abcdefghij");
  assert.is(await read(fake, 2, { partition: 1 }), "bg");
  assert.is([...await read(fake, 4, { partition: [0, 4] })].sort().join(""), "aefj");
});

test("Consumer.consume follows the leader, and lives through cuts and refusals", async () => {
  const { fake, producer } = fakeWith(1, { nodes: 2 });
  const all = read(fake, 12);
  for (const part of ["abc", "def", "ghi", "jkl"]) {
    fake.moveLeader("t", 0, part === "def" || part === "jkl" ? 2 : 1);
    if (part === "ghi") fake.cut();
    if (part === "jkl") fake.plan("Fetch", "KAFKA_STORAGE_ERROR", 3);
    await write(fake, producer, part);
    await fake.clock.runUntil(fake.clock.monotonic() + 700);
  }
  assert.is(await all, "abcdefghijkl");
});

test("Consumer.consume goes on where the log begins if its offset is gone", async () => {
  const { fake, producer } = fakeWith(1);
  await write(fake, producer, "abcdef");
  fake.log("t").cut(4);
  assert.is(await read(fake, 2, { offset: 1, reset: "earliest" }), "ef");
  const failed = await read(fake, 2, { offset: 1, reset: "fail" }).catch((error) => error);
  assert.ok(failed instanceof BrokerRefused && failed.error === "OFFSET_OUT_OF_RANGE");
});

test("Consumer.consume ends when its signal aborts", async () => {
  const { fake, producer } = fakeWith(1);
  await write(fake, producer, "ab");
  const abort = new AbortController();
  const values = read(fake, 10, { signal: abort.signal });
  await fake.clock.runUntil(fake.clock.monotonic() + 5000);
  abort.abort();
  assert.is(await values, "ab");
});

test("Consumer.consume reads what was written before Kafka 0.11", async () => {
  const { fake, producer } = fakeWith(1);
  const drafts = [..."abc"].map((value) => ({ value: new TextEncoder().encode(value) }));
  const log = fake.log("t");
  log.batches.push(...readBatches(buildMessages(drafts, { magic: 1, codec: 1 })));
  log.endOffset = 3;
  await write(fake, producer, "d");
  assert.is(await read(fake, 4), "abcd");
  assert.is(await read(fake, 3, { offset: 1 }), "bcd");
});

test("Consumer.consume reads a batch that unpacks to more than it holds", async () => {
  const { fake } = fakeWith(1);
  const value = (letter: string) => new Uint8Array(3_000_000).fill(letter.charCodeAt(0));
  const records = [..."abc"].map((letter) => ({ value: value(letter) }));
  fake.log("t").append(buildBatch([{ value: text("1") }], { codec: 1 }), 0);
  fake.log("t").append(buildBatch(records, { codec: 1 }), 0);
  fake.log("t").append(buildBatch([{ value: text("2") }], { codec: 1 }), 0);
  const seen: string[] = [];
  const consumer = new Consumer(fake.cluster());
  const take = async (): Promise<void> => {
    for await (const { offset, value } of consumer.consume({ topic: "t", offset: "earliest" })) {
      seen.push(`${offset} ${value?.length} ${value?.at(-1)}`);
      if (seen.length === 5) break;
    }
  };
  let isDone = false;
  const taken = take().then(() => void (isDone = true));
  // Threads that unpack know nothing of simulated time.
  while (!isDone) {
    await fake.clock.runUntil(fake.clock.monotonic() + 1);
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
  await taken;
  assert.equal(seen, ["0 1 49", "1 3000000 97", "2 3000000 98", "3 3000000 99", "4 1 50"]);
});

test("Consumer.consume does not take damaged batches for records", async () => {
  const { fake, producer } = fakeWith(1);
  await write(fake, producer, "a");
  const bytes = fake.log("t").batches[0]?.bytes as Uint8Array;
  bytes[bytes.length - 2] = (bytes[bytes.length - 2] as number) ^ 1;
  const failed = await read(fake, 1).catch((error) => error);
  assert.match(String(failed), /t-0 at offset 0: CRC mismatch/);
});

test("Consumer.consume goes by name where brokers have no topic ids", async () => {
  const { fake, producer } = fakeWith(2, { hasTopicIds: false });
  await write(fake, producer, "ab");
  assert.is((await read(fake, 2)).length, 2);
});

test("Consumer.consume does not let a partition wait for one that has nothing", async () => {
  const { fake, producer } = fakeWith(3);
  await write(fake, producer, "abc");
  const readAtMs: number[] = [];
  const follow = async (): Promise<void> => {
    const records = new Consumer(fake.cluster()).consume({ topic: "t", offset: "earliest" });
    for await (const _ of records) if (readAtMs.push(fake.clock.monotonic()) === 4) break;
  };
  const following = follow();
  await fake.clock.runUntil(fake.clock.monotonic() + 100);
  assert.is(readAtMs.length, 3);
  const writtenAtMs = fake.clock.monotonic();
  await fake.clock.runFor(producer.send({ topic: "t", partition: 2, value: "d" }));
  await fake.clock.runFor(following);
  const lateMs = (readAtMs.at(-1) as number) - writtenAtMs;
  assert.ok(lateMs < 100, `${lateMs} ms`);
});

test("Consumer.consume ends with what the broker finds damaged, and says where", async () => {
  const { fake, producer } = fakeWith(1);
  await write(fake, producer, "ab");
  fake.plan("Fetch", "CORRUPT_MESSAGE");
  const thrown = await read(fake, 1, { offset: 1 }).catch((error: unknown) => error);
  assert.ok(thrown instanceof BrokerRefused && thrown.error === "CORRUPT_MESSAGE");
  assert.match(thrown.message, /^Cannot read t-0 at offset 1: .*\. To skip it, consume/);
});

test("Consumer.consume goes on after an error that nobody knows, and tells once", async () => {
  const { fake, producer } = fakeWith(1);
  await write(fake, producer, "ab");
  const told: Warning[] = [];
  const cluster = fake.cluster({ onWarning: (warning) => void told.push(warning) });
  fake.plan("ListOffsets", "UNKNOWN_SERVER_ERROR", 2);
  fake.plan("Fetch", "UNKNOWN_SERVER_ERROR", 3);
  assert.is(await read(fake, 2, { cluster }), "ab");
  assert.equal(told.map(({ code }) => code), ["ODRADEK_FETCH_FAILED"]);
  assert.match(`${told[0]?.message}`, /^Cannot read t-0 from its earliest .* Still trying\.$/);
});

test("Consumer.consume ends with what it may not read, and says which partition", async () => {
  const { fake, producer } = fakeWith(1);
  await write(fake, producer, "a");
  fake.plan("Fetch", "TOPIC_AUTHORIZATION_FAILED");
  const thrown = await read(fake, 1).catch((error: unknown) => error);
  assert.match(String(thrown), /Cannot read t-0 at offset 0: Not authorized to access the topic/);
});

test.run();
