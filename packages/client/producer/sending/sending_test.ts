// Calls that bring records of a typed topic: their order, their one promise, and what they say of
// records that cannot be written.

import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Fault } from "@odradek/base";
import { readRecords } from "@odradek/protocol/records/record";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { json, type Serde, text } from "../../serdes/serde.ts";
import { topic } from "../../serdes/topic.ts";
import { FakeCluster } from "../../testing/fake_cluster.ts";
import type { ProducerSettings } from "../producer.ts";
import type { Delivery, OffsetRange } from "../record.ts";
import { SendAllError } from "./send_all_error.ts";

const test = suite("producer/sending");

const texts = topic("t", { value: text });

function started(partitions = 1, settings: ProducerSettings = {}) {
  const fake = new FakeCluster();
  fake.addTopic("t", partitions);
  return { fake, producer: fake.cluster().producer(settings) };
}

function numbers(count: number): { value: string }[] {
  return Array.from({ length: count }, (_, i) => ({ value: `${i}` }));
}

const valuesOf = (some: readonly { readonly value: string }[]) => some.map(({ value }) => value);
const errorOf = (promise: Promise<unknown>) =>
  promise.then(
    () => undefined,
    (error: unknown) => error,
  );

/** Answers later, the sooner the longer the value is. */
const slow: Serde<string> = {
  encode: async (value) => {
    for (let turns = 20 - value.length; turns > 0; turns--) await Promise.resolve();
    return value;
  },
  decode: text.decode,
};

test("Producer.send writes what the serdes of a topic make of a record", async () => {
  const { fake, producer } = started();
  const orders = topic("t", { value: json<{ total: number }>() });
  const headers = [{ key: "h", value: "ü" }];
  const record = { key: "7", value: { total: 3 }, headers, timestamp: 5 };
  const place = await fake.clock.runFor(producer.send(orders, record));
  assert.equal(place, { topic: "t", partition: 0, offset: 0, timestamp: 5 });
  const [written] = [...readRecords(fake.log("t").batches[0] as never)];
  assert.is(String(Buffer.from(written?.key as Uint8Array)), "7");
  assert.equal(JSON.parse(String(Buffer.from(written?.value as Uint8Array))), { total: 3 });
  assert.equal(written?.headers[0]?.key, "h");
});

test("Producer.sendAll tells the places of all records by partition", async () => {
  const { fake, producer } = started(3);
  await fake.clock.runFor(producer.send({ topic: "t", partition: 1, value: "first" }));
  const records = Array.from({ length: 3000 }, (_, i) => ({ partition: i % 3, value: `${i}` }));
  const places = await fake.clock.runFor(producer.sendAll(texts, records));
  const common = { topic: "t", count: 1000 };
  assert.equal(places, [
    { ...common, partition: 0, offset: 0 },
    { ...common, partition: 1, offset: 1 },
    { ...common, partition: 2, offset: 0 },
  ]);
  assert.equal(await producer.sendAll(texts, []), []);
});

test("Producer.sendAll takes from a generator only what it has room for", async () => {
  const { fake, producer } = started(1, { bufferBytesMax: 1000, batchBytesMax: 300 });
  await fake.clock.runFor(producer.send({ topic: "t", value: "first" }));
  let taken = 0;
  const source = function* () {
    for (const one of numbers(500)) {
      taken++;
      yield one;
    }
  };
  const sent = producer.sendAll(texts, source());
  assert.ok(taken < 60, `${taken}`);
  const after = producer.send(texts, { value: "last" });
  await fake.clock.runFor(Promise.all([sent, after]));
  assert.equal(fake.log("t").values(), ["first", ...valuesOf(numbers(500)), "last"]);
});

test("Producer keeps the order of the calls, whatever time serdes take", async () => {
  const { fake, producer } = started();
  const slowly = topic("t", { value: slow });
  const all = [
    producer.send(slowly, { value: "a" }),
    producer.send(slowly, { value: "a long one" }),
    producer.sendAll(slowly, numbers(600)),
    producer.send(texts, { value: "z" }),
  ];
  await fake.clock.runFor(Promise.all(all));
  const expected = ["a", "a long one", ...valuesOf(numbers(600)), "z"];
  assert.equal(fake.log("t").values(), expected);
});

test("Producer.sendAll says which records are not written, and writes the others", async () => {
  const picky: Serde<string> = {
    encode: (value) => {
      if (value === "2") throw new Error("no twos");
      return value === "3" ? Promise.reject(new Error("no threes")) : value;
    },
    decode: text.decode,
  };
  const { fake, producer } = started();
  const sent = errorOf(producer.sendAll(topic("t", { value: picky }), numbers(6)));
  const error = await fake.clock.runFor(sent);
  assert.instance(error, SendAllError);
  const { message, failures, written } = error as SendAllError;
  assert.equal([...failures.keys()], [2, 3]);
  assert.equal(written, [{ topic: "t", partition: 0, offset: 0, count: 4 }]);
  const why = "Cannot write to topic t: the value of a record cannot be serialized: no twos";
  assert.is(message, `Cannot write 2 of 6 records to topic t: record 2: ${why}`);
  assert.equal(fake.log("t").values(), ["0", "1", "4", "5"]);
});

test("Producer.sendAll fails with what a broker refuses", async () => {
  const { fake, producer } = started(1, { batchBytesMax: 1 });
  await fake.clock.runFor(producer.send({ topic: "t", value: "first" }));
  fake.plan("Produce", "MESSAGE_TOO_LARGE");
  const error = await fake.clock.runFor(errorOf(producer.sendAll(texts, numbers(5))));
  assert.equal([...(error as SendAllError).failures.keys()], [0]);
  assert.equal(fake.log("t").values(), ["first", "1", "2", "3", "4"]);
});

test("Producer.send ends with its signal or its time, and what follows is written", async () => {
  const { fake, producer } = started();
  fake.topics.delete("t");
  const leaving = new AbortController();
  const aborted = errorOf(producer.send(texts, { value: "a" }, { signal: leaving.signal }));
  const late = errorOf(producer.sendAll(texts, numbers(9), { timeoutMs: 500 }));
  const sent = producer.send(texts, { value: "b" });
  leaving.abort(new Error("enough"));
  assert.is(((await aborted) as Error).message, "enough");
  const error = (await fake.clock.runFor(late)) as Fault;
  assert.match(error.message, /no response within 500 ms$/);
  fake.addTopic("t", 1);
  await fake.clock.runFor(sent);
  assert.equal(fake.log("t").values(), ["b"]);
  const over = errorOf(producer.send(texts, { value: "a" }, { signal: AbortSignal.abort("no") }));
  assert.is(await over, "no");
});

test("Producer goes on behind a serde that hangs, once its call has ended", async () => {
  const hanging = topic("t", {
    value: { encode: () => new Promise<string>(() => undefined), decode: text.decode },
  });
  const { fake, producer } = started();
  const ended = [
    producer.send(hanging, { value: "a" }, { timeoutMs: 500 }),
    producer.sendAll(hanging, numbers(3), { timeoutMs: 700 }),
  ].map(errorOf);
  const sent = producer.send(texts, { value: "b" });
  for (const error of await fake.clock.runFor(Promise.all(ended))) assert.instance(error, Fault);
  await fake.clock.runFor(sent);
  assert.equal(fake.log("t").values(), ["b"]);

  const transactional = fake.cluster().producer({ transactionalId: "id" });
  const failed = transactional.transaction(async (tx) => {
    void tx.sendAll(hanging, numbers(3));
    void tx.send(hanging, { value: "a" });
    await Promise.resolve();
    throw new Error("enough");
  });
  assert.match(((await fake.clock.runFor(errorOf(failed))) as Error).message, /^enough$/);
});

test("Producer shows no more than the beginning of a key", async () => {
  const { fake, producer } = started();
  const failing = topic("t", { value: json() });
  const sent = errorOf(producer.send(failing, { key: "k".repeat(1000), value: 5n }));
  const { message } = (await fake.clock.runFor(sent)) as Fault;
  assert.match(message, /the record with key "k{60}…" cannot be serialized/);
  await fake.clock.runFor(producer.close());
});

test("Producer names the topic that is not there", async () => {
  const { fake, producer } = started(1, { topicTimeoutMs: 500 });
  const sent = numbers(50).map((record) => errorOf(producer.send(topic("none"), record as never)));
  const begun = fake.clock.monotonic();
  for (const error of await fake.clock.runFor(Promise.all(sent))) {
    assert.match((error as Error).message, /^Cannot write to topic none: /);
  }
  assert.ok(fake.clock.monotonic() - begun < 1000, "they wait together");
});

test("Producer.send refuses in words what would take too much memory", async () => {
  const { fake, producer } = started(1, { bufferBytesMax: 2000, waitingBytesMax: 400_000 });
  const outcomes = numbers(1000).map((record) => errorOf(producer.send(texts, record)));
  const errors = (await fake.clock.runFor(Promise.all(outcomes))).filter((one) => one);
  assert.ok(errors.length > 500 && errors.length < 650, `${errors.length}`);
  assert.match((errors[0] as Fault).message, /^The producer queue is full: .* Await the promises/);
  // There is room again.
  await fake.clock.runFor(producer.sendAll(texts, numbers(1000)));
});

test("Producer.stream takes what there is room for, and closes when all is written", async () => {
  const { fake, producer } = started(1, { bufferBytesMax: 2000, batchBytesMax: 500 });
  let taken = 0;
  const source = new ReadableStream<{ value: string }>(
    {
      pull: (controller) => {
        if (taken === 2000) return controller.close();
        controller.enqueue({ value: `${taken++}` });
      },
    },
    { highWaterMark: 0 },
  );
  const piped = source.pipeTo(producer.stream(texts));
  await new Promise((resolve) => setTimeout(resolve, 20));
  assert.ok(taken < 500, `${taken}`);
  await fake.clock.runFor(piped);
  assert.equal(fake.log("t").values(), valuesOf(numbers(2000)));
});

test("Producer.stream fails with the first record that cannot be written", async () => {
  const { fake, producer } = started();
  const writer = producer.stream(texts).getWriter();
  const outcomes = [{ value: "a" }, { value: 5 as never }, { value: "b" }].map((record) =>
    errorOf(writer.write(record)),
  );
  const [first, second, third] = await fake.clock.runFor(Promise.all(outcomes));
  assert.is(first, undefined);
  assert.match((second as Fault).message, /^Invalid value 5/);
  assert.ok(third instanceof Fault);
});

test("Producer forgets calls that have ended while others always wait", async () => {
  const { fake, producer } = started(1, { bufferBytesMax: 2000, batchBytesMax: 500 });
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  const all: WeakRef<object>[] = [];
  let leftCount = 0;
  const write = async (): Promise<void> => {
    for (let i = 0; i < 30; i++) {
      const records = numbers(50);
      all.push(new WeakRef(records));
      await producer.sendAll(texts, records);
    }
    if (leftCount > 0) return;
    await new Promise((resolve) => setImmediate(resolve));
    collect();
    leftCount = all.filter((one) => one.deref() !== undefined).length;
  };
  await fake.clock.runFor(Promise.all(Array.from({ length: 20 }, write)));
  assert.ok(leftCount < 100, `${leftCount} of ${all.length}`);
  await fake.clock.runFor(producer.close());
});

test("Producer.flush waits for earlier calls alone", async () => {
  const { fake, producer } = started(1, { bufferBytesMax: 2000, batchBytesMax: 500 });
  const ended: string[] = [];
  const write = async (): Promise<void> => {
    for (let i = 0; i < 30; i++) await producer.sendAll(texts, numbers(50));
    ended.push("writer");
  };
  const writing = Promise.all(Array.from({ length: 20 }, write));
  const flushing = producer.flush().then(() => ended.push("flush"));
  await fake.clock.runFor(Promise.all([writing, flushing]));
  assert.is(ended[0], "flush");
  await fake.clock.runFor(producer.close());
});

test("Producer loses nothing to the limit of a topic with acks=0", async () => {
  const { fake, producer } = started(1, { acks: 0 });
  fake.log("t").batchBytesMax = 100_000;
  const records = numbers(3000).map(({ value }) => ({ value: value.padEnd(100) }));
  await fake.clock.runFor(producer.sendAll(texts, records));
  await fake.clock.runUntil(fake.clock.monotonic() + 1000);
  assert.is(fake.log("t").endOffset, 3000);
  await fake.clock.runFor(producer.close());
});

test("Producer.stream leaves nothing behind when it fails", async () => {
  const { fake, producer } = started(1, { waitingBytesMax: 50_000 });
  for (let streams = 0; streams < 10; streams++) {
    const writer = producer.stream(texts).getWriter();
    const outcomes = [{ value: 5 as never }, ...numbers(20)].map((one) =>
      errorOf(writer.write(one)),
    );
    const [first] = await fake.clock.runFor(Promise.all(outcomes));
    assert.match((first as Fault).message, /^Invalid value 5/);
  }
});

test("Producer.sendAll ends when the generator of its records aborts it", async () => {
  const { fake, producer } = started();
  const stop = new AbortController();
  let hasCleaned = false;
  function* records() {
    try {
      yield { value: "a" };
      stop.abort(new Error("enough"));
      yield { value: "b" };
    } finally {
      hasCleaned = true;
    }
  }
  const sent = errorOf(producer.sendAll(texts, records(), { signal: stop.signal }));
  assert.is(((await fake.clock.runFor(sent)) as Error).message, "enough");
  await fake.clock.runFor(producer.close());
  assert.equal(fake.log("t").values(), []);
  assert.ok(hasCleaned);
});

test("Producer sends batches that linger when others wait for their room", async () => {
  const { fake, producer } = started(1, { lingerMs: 60_000, bufferBytesMax: 1000 });
  const beganMs = fake.clock.monotonic();
  const sent = producer.sendAll(texts, numbers(500));
  await fake.clock.runUntil(beganMs + 5000);
  assert.ok(fake.log("t").endOffset > 400, `${fake.log("t").endOffset}`);
  await fake.clock.runFor(Promise.all([sent, producer.close()]));
});

test("Producer.stream refuses writers that never wait", async () => {
  const { fake, producer } = started(1, { waitingBytesMax: 50_000 });
  const writer = producer.stream(texts).getWriter();
  writer.closed.catch(() => undefined);
  const outcomes = numbers(500).map((record) => errorOf(writer.write(record)));
  const errors = (await fake.clock.runFor(Promise.all(outcomes))).filter((one) => one);
  assert.match((errors.at(-1) as Fault).message, /^The producer queue is full/);
});

test("A program's own partitioner chooses, or leaves the choice", async () => {
  const logged: Promise<Delivery>[] = [];
  const { fake, producer } = started(4, {
    partitioner: ({ value }, { partitions }, key) => {
      if (value === "elsewhere") return partitions.length;
      // Its own records must not mix with the one in hand.
      if (value === "a") logged.push(producer.send({ topic: "t", partition: 0, value: "log" }));
      return key === null ? partitions.length - 1 : undefined;
    },
  });
  const own = await fake.clock.runFor(producer.send(texts, { value: "a" }));
  assert.is(own.partition, 3);
  assert.equal(fake.log("t", 3).values(), ["a"]);
  await fake.clock.runFor(Promise.all(logged));
  const usual = await fake.clock.runFor(producer.send(texts, { key: "21", value: "a" }));
  assert.is(usual.partition, (-973932308 & 0x7fffffff) % 4);
  const wrong = errorOf(producer.send(texts, { value: "elsewhere" }));
  const message =
    /partitioner result 4: expected a number below 4, the partition count of topic t$/;
  assert.match(((await fake.clock.runFor(wrong)) as Fault).message, message);
});

test("Transactions take typed records, and give up with the first that fails", async () => {
  const { fake, producer } = started(1, { transactionalId: "id" });
  const places = await fake.clock.runFor(
    producer.transaction(async (tx) => {
      void tx.send(texts, { value: "a" });
      return await tx.sendAll(texts, numbers(20));
    }),
  );
  assert.equal(places, [{ topic: "t", partition: 0, offset: 1, count: 20 }]);
  const failing = producer.transaction((tx) => void tx.sendAll(texts, [{ value: 5 as never }]));
  const error = (await fake.clock.runFor(errorOf(failing))) as Error;
  assert.match(error.message, /Invalid value 5/);
  const outside = (await errorOf(producer.sendAll(texts, numbers(1)))) as Error;
  assert.match(outside.message, /only writes in transactions/);
});

const call = fc.record({
  kind: fc.constantFrom("send" as const, "sendAll" as const, "slow send" as const, "slow" as const),
  count: fc.integer({ min: 0, max: 30 }),
  harm: fc.constantFrom(
    undefined,
    "lose" as const,
    "NOT_ENOUGH_REPLICAS" as const,
    "NOT_LEADER_OR_FOLLOWER" as const,
  ),
});

test("Producer tells of each record the place where it is, whatever is called", async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(call, { maxLength: 12 }), fc.nat(98), async (calls, seed) => {
      const fake = new FakeCluster({ nodes: 2, seed: seed + 1 });
      fake.addTopic("t", 2);
      if (seed % 2 === 0) fake.log("t").batchBytesMax = 120;
      const limits = { bufferBytesMax: 1500, batchBytesMax: 400 };
      const producer = fake.cluster().producer(limits);
      const expected: string[][] = [[], []];
      const places: Promise<readonly OffsetRange[]>[] = [];
      let next = 0;
      for (const { kind, count, harm } of calls) {
        const to = topic("t", { value: kind.startsWith("slow") ? slow : text });
        const records = Array.from({ length: count }, () => {
          const record = { partition: next % 2, value: `${next++}` };
          expected[record.partition]?.push(record.value);
          return record;
        });
        if (harm !== undefined) fake.plan("Produce", harm);
        if (kind.endsWith("send")) {
          const one = (place: Delivery) => [{ ...place, count: 1 }];
          places.push(...records.map((record) => producer.send(to, record).then(one)));
        } else places.push(producer.sendAll(to, records));
        await fake.clock.runUntil(fake.clock.monotonic() + 1);
      }
      const all = (await fake.clock.runFor(Promise.all(places))).flat();
      for (const partition of [0, 1]) {
        assert.equal(fake.log("t", partition).values(), expected[partition]);
        const told = all.filter((place) => place.partition === partition);
        const offsets = told.flatMap(({ offset, count }) =>
          Array.from({ length: count }, (_, i) => offset + i),
        );
        const known = offsets.sort((a, b) => a - b);
        assert.equal(
          known,
          Array.from(expected[partition] ?? [], (_, i) => i),
        );
      }
    }),
    { seed: 34, numRuns: 60 },
  );
});

test.run();
