// Record limits, undecodable records, patterns and bounded reads.

import { seededRandom } from "@odradek/base/random";
import { buildBatch } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { RetriableSerdeError } from "../../serdes/retriable_serde_error.ts";
import { json, type Serde, text } from "../../serdes/serde.ts";
import { topic } from "../../serdes/topic.ts";
import { topicPattern } from "../../serdes/topic_pattern.ts";
import { ConsumerBench, letters } from "../../testing/consumer_bench.ts";
import type { ReadOptions } from "../consumer.ts";
import { headerBytes, headerText } from "./headers.ts";
import type { RecordBatch } from "./record_batch.ts";

const test = suite("consumer/records/batch_options");

const textOf = (batch: RecordBatch<string, unknown>): string =>
  [...batch].map(({ value }) => value).join("");

function collect<T>(b: ConsumerBench, items: AsyncIterable<T>): Promise<T[]> {
  return b.fake.clock.runFor(Array.fromAsync(items), 120_000);
}

test("a group's batches have 500 records at most, so a slow loop makes progress", async () => {
  const b = new ConsumerBench();
  b.write("x".repeat(1200));
  const sizes: number[] = [];
  const loop = async () => {
    for await (const batch of b.consumer({ rebalanceTimeoutMs: 6000 }).batches(letters)) {
      sizes.push(batch.size);
      await b.sleep(batch.size * 10);
    }
  };
  b.watch(loop());
  await b.pass(15_000);
  assert.equal([sizes, b.committed(), b.rebalances], [[500, 500, 200], 1200, ["assigned 0"]]);
});

test("limited batches cover every record once, from any offset", async () => {
  const random = seededRandom(7);
  const b = new ConsumerBench();
  const log = b.fake.log("t");
  for (let i = 0; i < 12; i++) {
    // A record above 1 MiB has a long length prefix.
    const sizeOf = (j: number) => (i === 5 && j === 0 ? 1_100_000 : random.below(300));
    const records = Array.from({ length: 2 + random.below(9) }, (_, j) => ({
      value: new Uint8Array(sizeOf(j)),
    }));
    log.append(buildBatch(records), 0);
  }
  for (let round = 0; round < 25; round++) {
    const from = random.below(log.endOffset);
    const maxRecords = 1 + random.below(12);
    const options = { from, maxRecords, until: "end" } as const;
    let next = from;
    for (const batch of await collect(b, b.cluster.read(topic("t"), options))) {
      assert.equal([batch.firstOffset, batch.size], [next, [...batch].length]);
      assert.ok(batch.size <= maxRecords);
      for (const { offset } of batch) assert.is(offset, next++);
      assert.equal([batch.nextOffset, batch.lag], [next, log.endOffset - next]);
    }
    assert.is(next, log.endOffset);
  }
});

test("pause and seek apply between the batches of one fetch", async () => {
  const b = new ConsumerBench();
  b.write("abcdefgh");
  const consumer = b.consumer();
  const seen: string[] = [];
  let pause: Disposable | undefined;
  const loop = async () => {
    for await (const batch of consumer.batches(letters, { maxRecords: 2 })) {
      if (seen.push(textOf(batch)) === 1) pause = consumer.pause({ topic: "t" });
      if (seen.length === 2) consumer.seek({ offset: 7 });
    }
  };
  b.watch(loop());
  await b.pass(3000);
  assert.equal([seen, b.committed()], [["ab"], 2]);
  pause?.[Symbol.dispose]();
  await b.pass(3000);
  assert.equal([seen, b.committed()], [["ab", "cd", "h"], 8]);
});

test("partitions take turns in a slow loop", async () => {
  const b = new ConsumerBench(2);
  b.write("x".repeat(100), 0);
  const seen: string[] = [];
  const loop = async () => {
    for await (const batch of b.consumer().batches(letters, { maxRecords: 2 })) {
      seen.push(textOf(batch));
      await b.sleep(200);
    }
  };
  b.watch(loop());
  await b.pass(2000);
  b.write("abcd", 1);
  await b.pass(2000);
  assert.equal(
    seen.filter((values) => values !== "xx"),
    ["ab", "cd"],
  );
  await b.pass(10_000);
  assert.equal([seen.length, b.committed(0), b.committed(1)], [52, 100, 4]);
});

test("onUndecodable skips invalid records, and reports each once", async () => {
  const b = new ConsumerBench();
  b.write("1x2y");
  const skipped: string[] = [];
  const batches = b.consumer().batches(topic("t", { value: json<number>() }), {
    onUndecodable: (error, { value }) =>
      skipped.push(`${error.offset} ${Buffer.from(value ?? [])}`),
  });
  const { value: batch } = await b.fake.clock.runFor(batches.next());
  assert.ok(batch);
  assert.equal([textOf(batch), (await collect(b, batch)).length], ["12", 2]);
  assert.equal([skipped, b.counted("skipped_records")], [["1 x", "3 y"], 2]);
  assert.match(b.messages("ODRADEK_SKIPPED")[0] ?? "", /value of t-0 at offset 1/);
});

test("a batch never skips a RetriableSerdeError, and for await retries it", async () => {
  const b = new ConsumerBench();
  b.write("ab");
  const decode = (bytes: Buffer): string => {
    if (b.nowMs < 5000) throw new RetriableSerdeError("the registry is down");
    // Only a Buffer converts to its content.
    return bytes.toString();
  };
  const value: Serde<string> = { ...text, decode };
  const options = { until: "end", onUndecodable: () => assert.unreachable() } as const;
  const [batch] = await collect(b, b.cluster.read(topic("t", { value }), options));
  assert.ok(batch);
  assert.throws(() => [...batch], /the registry is down/);
  assert.equal(
    (await collect(b, batch)).map((record) => record.value),
    ["a", "b"],
  );
});

test("until: end stops at the end offsets of the start, also in empty partitions", async () => {
  const b = new ConsumerBench(3);
  const read = async (options: ReadOptions): Promise<string[]> =>
    (await collect(b, b.cluster.read(letters, { ...options, until: "end" }))).map(textOf).sort();
  assert.equal(await read({}), []);
  b.write("ab", 0);
  b.write("c", 2);
  assert.equal(await read({}), ["ab", "c"]);
  assert.equal(await read({ from: "latest" }), []);
  assert.equal(await read({ partition: [0, 1], from: 1, reset: "latest" }), ["b"]);
  b.write("de", 0);
  // Each fetch returns one record batch, and the loop writes another meanwhile.
  const seen: string[] = [];
  const loop = async () => {
    const options = { partition: 0, partitionBytesMax: 1, until: "end" } as const;
    for await (const batch of b.cluster.read(letters, options)) {
      seen.push(textOf(batch));
      b.write("z", 0);
    }
  };
  await b.time(loop());
  assert.is(seen.join(""), "abde");
});

test("an offset that is out of range is reset with a warning and a counter", async () => {
  const b = new ConsumerBench();
  b.write("ab");
  b.group.offsets.set("t 0", 90);
  let seen = "";
  b.watch(b.consumer().run(letters, ({ value }) => (seen += value)));
  await b.pass(3000);
  assert.equal([seen, b.counted("offset_resets")], ["ab", 1]);
  assert.match(b.messages("ODRADEK_OFFSET_RESET").join(), /Offset 90 of t-0 is out of range/);
});

test('reset "latest" continues at the log start, unless the offset is beyond the end', async () => {
  for (const [committed, expected, to] of [
    [0, "bcd", "earliest"],
    [90, "d", "latest"],
  ] as const) {
    const b = new ConsumerBench();
    for (const value of "abc") b.write(value);
    b.fake.log("t").cut(1);
    b.group.offsets.set("t 0", committed);
    let seen = "";
    b.watch(b.consumer({ reset: "latest" }).run(letters, ({ value }) => (seen += value)));
    await b.pass(3000);
    b.write("d");
    await b.pass(3000);
    assert.equal([seen, b.counted("offset_resets")], [expected, 1]);
    assert.match(
      `${b.messages("ODRADEK_OFFSET_RESET")}`,
      new RegExp(`Offset ${committed} .* ${to}`),
    );
  }
});

test("a pattern finds later topics, but not the dead letter topic", async () => {
  const b = new ConsumerBench();
  for (const name of ["in.a", "in.dead", "other"]) {
    b.fake.addTopic(name, 1);
    b.write("1", 0, name);
  }
  b.write("a");
  const seen: unknown[] = [];
  const sources = [letters, topicPattern(/^in\./g, { value: json<number>() })];
  const handle = (record: { topic: string; value: unknown }) =>
    seen.push([record.topic, record.value]);
  b.watch(b.consumer().run(sources, handle, { deadLetters: "in.dead" }));
  await b.pass(3000);
  b.fake.addTopic("in.b", 1);
  b.write("2", 0, "in.b");
  await b.pass(25_000);
  assert.equal(seen.sort(), [
    ["in.a", 1],
    ["in.b", 2],
    ["t", "a"],
  ]);
});

test("a second run does not get records of the first run's topics", async () => {
  const b = new ConsumerBench();
  b.fake.addTopic("next", 1);
  const consumer = b.consumer();
  const stop = new AbortController();
  const first = consumer.run(letters, () => undefined, { signal: stop.signal });
  await b.pass(2000);
  stop.abort();
  await b.time(first);
  b.write("a");
  b.write("b", 0, "next");
  await b.pass(1000);
  let seen = "";
  b.watch(consumer.run(topic("next", { value: text }), ({ value }) => (seen += value)));
  await b.pass(3000);
  assert.equal([seen, b.failures, b.committed()], ["b", [], 0]);
});

test('reset "latest" reads added partitions and new topics from their start', async () => {
  const b = new ConsumerBench();
  b.write("old");
  let seen = "";
  const topics = [letters, topic("later", { value: text })];
  b.watch(b.consumer({ reset: "latest" }).run(topics, ({ value }) => (seen += value)));
  await b.pass(3000);
  b.fake.topics.get("t")?.partitions.push(...b.fake.addTopic("spare", 1).partitions);
  b.write("a", 1);
  b.fake.addTopic("later", 1);
  b.write("b", 0, "later");
  await b.pass(25_000);
  assert.is([...seen].sort().join(""), "ab");
});

test("record.topic narrows the type of the value", async () => {
  const b = new ConsumerBench();
  b.fake.addTopic("numbers", 1);
  b.write("a");
  b.write("1", 0, "numbers");
  const numbers = topic("numbers", { value: json<number>() });
  const seen: unknown[] = [];
  const running = b.consumer().run([letters, numbers], (record) => {
    seen.push(record.topic === "t" ? record.value?.toUpperCase() : record.value?.toFixed(1));
  });
  b.watch(running);
  await b.pass(2000);
  assert.equal(seen.sort(), ["1.0", "A"]);
});

test("headers are found by name, and the last one wins", () => {
  const pairs = [
    ["a", Buffer.from("1")],
    ["b", null],
    ["a", Buffer.from("é")],
  ] as const;
  const record = { headers: pairs.map(([key, value]) => ({ key, value })) };
  assert.equal(
    ["a", "b", "c"].map((name) => headerText(record, name)),
    ["é", undefined, undefined],
  );
  assert.equal([headerBytes(record, "b"), headerBytes(record, "c")], [null, undefined]);
});

test("invalid batch options and pause targets are rejected", async () => {
  const b = new ConsumerBench();
  for (const [options, message] of [
    [{ maxRecords: 0 }, /^Invalid maxRecords 0: expected an integer >= 1/],
    [{ onUndecodable: "skip" }, /^Invalid onUndecodable "skip": expected a function/],
    [{ until: 5 }, /^Invalid until 5: expected "end"/],
  ] as const) {
    const reading = b.cluster.read(letters, options as never).next();
    assert.match(String(await reading.catch((error: Error) => error.message)), message);
  }
  assert.throws(() => b.consumer().pause({ partition: 1 } as never), /Invalid partitions/);
  assert.throws(() => topicPattern("in.*" as never), /Invalid pattern "in.\*": expected a RegExp/);
});

test.run();
