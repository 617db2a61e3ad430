// Members that read many records at a time, against a fake coordinator on a simulated network.

import { buildBatch } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { RecordBatch } from "../consumer/records/record_batch.ts";
import { text } from "../serdes/serde.ts";
import { topic } from "../serdes/topic.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { singleRecords } from "../testing/single_records.ts";
import type { GroupConsumer } from "./group_consumer.ts";

const test = suite("groups/batches");

const letters = topic("t", { value: text });

class Bench {
  readonly fake = new FakeCluster();

  constructor(partitions = 1) {
    this.fake.addTopic("t", partitions);
  }

  /** One batch of the log. */
  write(values: string, partition = 0): void {
    const records = [...values].map((value) => ({ value: new TextEncoder().encode(value) }));
    this.fake.log("t", partition).append(buildBatch(records), 0);
  }

  consumer(): GroupConsumer {
    return this.fake.cluster().consumer("g", { heartbeatMs: 500 });
  }

  pass(ms: number): Promise<void> {
    return this.fake.clock.runUntil(this.fake.clock.monotonic() + ms);
  }

  get committed(): number[] {
    return [...this.fake.group("g").offsets].sort().map(([, offset]) => offset);
  }
}

const textOf = (batch: RecordBatch<string, string>): string =>
  [...batch].map(({ value }) => value).join("");

test("GroupConsumer.batches shows whole batches, and commits what was read", async () => {
  const b = new Bench();
  b.write("ab");
  b.write("cd");
  const consumer = b.consumer();
  const batches = consumer.batches(letters);
  const first = await b.fake.clock.runFor(batches.next());
  assert.is(first.done ? undefined : textOf(first.value), "abcd");
  const next = batches.next();
  b.write("e");
  const second = await b.fake.clock.runFor(next);
  assert.is(second.done ? undefined : textOf(second.value), "e");
  assert.equal(consumer.assigned, [{ topic: "t", partition: 0, offset: 5, lag: 0 }]);
  await b.fake.clock.runFor(consumer.commit());
  assert.equal(b.committed, [5]);
  await b.fake.clock.runFor(consumer.close());
});

test("GroupConsumer gives up a batch that is not done with, and others read it whole", async () => {
  const b = new Bench();
  b.write("abc");
  const hanging = b.fake.cluster().consumer("g", { heartbeatMs: 500, rebalanceTimeoutMs: 3000 });
  await b.fake.clock.runFor(hanging.batches(letters).next());
  assert.is(hanging.health, "reading");
  await b.pass(4000);
  assert.is(hanging.health, "late");
  const other = b.consumer();
  const { value } = await b.fake.clock.runFor(other.batches(letters).next());
  assert.is(value && textOf(value), "abc");
});

test("GroupConsumer.seek reads on elsewhere, and commits from there", async () => {
  const b = new Bench();
  b.write("ab");
  b.write("cd");
  const consumer = b.consumer();
  assert.throws(
    () => consumer.seek({ offset: 1 }),
    /^Cannot seek in any topic: it is not assigned/,
  );
  const read: string[] = [];
  const reading = (async () => {
    for await (const batch of consumer.batches(letters)) {
      read.push(textOf(batch));
      if (read.length === 1) consumer.seek({ topic: "t", partition: 0, offset: 1 });
      if (read.length === 2) consumer.seek({ offset: "earliest" });
    }
  })();
  await b.pass(8000);
  assert.equal(read, ["abcd", "bcd", "abcd"]);
  assert.equal(b.committed, [4]);
  await b.fake.clock.runFor(consumer.close());
  await reading;
  assert.is(consumer.health, "ended");
});

test("GroupConsumer.pause keeps records back until it is disposed", async () => {
  const b = new Bench(2);
  const consumer = b.consumer();
  const read: string[] = [];
  void (async () => {
    for await (const batch of consumer.batches(letters)) read.push(textOf(batch));
  })();
  await b.pass(3000);
  const one = consumer.pause({ topic: "t", partition: 0 });
  b.write("a", 0);
  b.write("b", 1);
  await b.pass(2000);
  assert.equal(read, ["b"]);
  const all = consumer.pause();
  b.write("c", 1);
  one[Symbol.dispose]();
  await b.pass(2000);
  assert.equal(read, ["b"]);
  all[Symbol.dispose]();
  all[Symbol.dispose]();
  await b.pass(2000);
  assert.equal(read.sort(), ["a", "b", "c"]);
  assert.equal(consumer.assigned.length, 2, "it stays in the group");
});

test("GroupConsumer.pause keeps back the rest of what was fetched, too", async () => {
  const b = new Bench();
  b.write("abc");
  const consumer = b.consumer();
  const records = singleRecords(consumer, "t");
  await b.fake.clock.runFor(records.next());
  const pause = consumer.pause();
  let next: number | undefined;
  const reading = records.next().then(({ value }) => (next = value?.offset));
  await b.pass(3000);
  assert.is(next, undefined);
  pause[Symbol.dispose]();
  await b.fake.clock.runFor(reading);
  assert.is(next, 1);
  await b.fake.clock.runFor(consumer.close());
});

test("GroupConsumer goes on with another loop where the last one has ended", async () => {
  const b = new Bench();
  b.write("abcd");
  b.write("e");
  const consumer = b.consumer();
  const readOne = async (): Promise<string> => {
    const stop = new AbortController();
    let text = "";
    for await (const { value } of singleRecords(consumer, "t", stop.signal)) {
      text += Buffer.from(value ?? []).toString();
      stop.abort();
    }
    return text;
  };
  assert.is(await b.fake.clock.runFor(readOne()), "a");
  assert.is(consumer.health, "idle");
  assert.is(await b.fake.clock.runFor(readOne()), "b");
  const { value } = await b.fake.clock.runFor(consumer.batches(letters).next());
  assert.is(value && textOf(value), "cde");
  await b.fake.clock.runFor(consumer.close());
  assert.equal(b.committed, [2]);
});

test("GroupConsumer reads again after an error that was fixed", async () => {
  const b = new Bench();
  b.write("a");
  b.fake.plan("Fetch", "TOPIC_AUTHORIZATION_FAILED");
  const consumer = b.consumer();
  const reading = consumer.batches(letters).next();
  const refused = reading.catch((error: Error) => error.message);
  assert.match(String(await b.fake.clock.runFor(refused)), /^Cannot read t-0/);
  assert.is(consumer.health, "ended");
  const { value } = await b.fake.clock.runFor(consumer.batches(letters).next());
  assert.is(value && textOf(value), "a");
  await b.fake.clock.runFor(consumer.close());
});

test("GroupConsumer shares its partitions by the program's own assignor", async () => {
  const b = new Bench(3);
  const toOne = {
    name: "to-the-last",
    isCooperative: false,
    assign: (members: readonly { memberId: string }[], counts: ReadonlyMap<string, number>) => {
      const last =
        members
          .map(({ memberId }) => memberId)
          .sort()
          .at(-1) ?? "";
      const all = [...counts].flatMap(([name, count]) =>
        Array.from({ length: count }, (_, partition) => ({ topic: name, partition })),
      );
      return new Map([[last, all]]);
    },
  };
  const consumers = [1, 2].map(() =>
    b.fake.cluster().consumer("g", { heartbeatMs: 500, assignors: [toOne] }),
  );
  for (const consumer of consumers) void consumer.batches(letters).next();
  await b.pass(6000);
  assert.equal(consumers.map(({ assigned }) => assigned.length).sort(), [0, 3]);
  assert.is(b.fake.group("g").protocol, "to-the-last");
});

test("Cluster.read shows a topic from any place, without a group", async () => {
  const b = new Bench();
  b.write("ab");
  b.write("cd");
  const cluster = b.fake.cluster();
  const from = async (start?: number | "earliest"): Promise<string> => {
    const options = start === undefined ? {} : { from: start };
    const { value } = await b.fake.clock.runFor(cluster.read(letters, options).next());
    return value ? textOf(value) : "";
  };
  assert.equal([await from(), await from(3), await from("earliest")], ["abcd", "d", "abcd"]);
});

test.run();
