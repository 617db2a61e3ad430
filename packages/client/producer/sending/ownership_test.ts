// A call owns its arguments by the time it returns, and a call that has ended sends nothing more.

import { Fault } from "@odradek/base";
import { readRecords } from "@odradek/protocol/records/record";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { ClusterSettings } from "../../cluster/connections.ts";
import { bytes, json, type Serde, text } from "../../serdes/serde.ts";
import { topic } from "../../serdes/topic.ts";
import { FakeCluster } from "../../testing/fake_cluster.ts";
import type { ProducerSettings } from "../producer.ts";

const test = suite("producer/ownership");

const texts = topic("t", { value: text });
const errorOf = (promise: Promise<unknown>) => promise.catch((error: unknown) => error);
const numbers = (count: number) => Array.from({ length: count }, (_, i) => `${i}`);

function started(settings: ProducerSettings = {}, more: ClusterSettings = {}) {
  const fake = new FakeCluster();
  fake.addTopic("t", 1);
  const codes: string[] = [];
  const kafka = fake.cluster({ ...more, onWarning: ({ code }) => void codes.push(code) });
  return { fake, codes, producer: kafka.producer(settings) };
}

/** A producer that is connected, and knows the topic. The log has the record "first". */
async function warm(settings: ProducerSettings = {}) {
  const all = started(settings);
  await all.fake.clock.runFor(all.producer.send(texts, { value: "first" }));
  return all;
}

function later<T>({ encode, decode }: Serde<T>): Serde<T> {
  return { encode: async (value, about) => await encode(value, about), decode };
}

const WAITS: Readonly<Record<string, () => ReturnType<typeof warm>>> = {
  nothing: () => warm(),
  metadata: async () => started(),
  "buffer space": () => warm({ bufferBytesMax: 200 }),
};

for (const [cause, start] of Object.entries(WAITS)) {
  for (const isAsync of [false, true]) {
    const name = `waits for ${cause}, with ${isAsync ? "an asynchronous" : "a synchronous"} serde`;

    test(`sendAll owns its array and objects when it ${name}`, async () => {
      const { fake, producer } = await start();
      const value = isAsync ? later(json<number[]>()) : json<number[]>();
      const records = numbers(300).map((one) => ({ value: [Number(one)] }));
      const sent = producer.sendAll(topic("t", { value }), records);
      for (const record of records) record.value[0] = -1;
      records.length = 0;
      await fake.clock.runFor(sent);
      const expected = numbers(300).map((one) => `[${one}]`);
      assert.equal(fake.log("t").values().slice(-300), expected);
    });

    test(`send owns its key, value and headers when it ${name}`, async () => {
      const { fake, producer } = await start();
      const to = topic("t", { key: isAsync ? later(text) : text, value: bytes });
      const reused = Buffer.alloc(1);
      const headers = [{ key: "h", value: reused }];
      const letters = [..."abcdefghijklmnop"];
      const sends = letters.map((letter) => {
        reused.write(letter);
        return producer.send(to, { key: letter, value: reused, headers });
      });
      reused.write("!");
      headers.length = 0;
      await fake.clock.runFor(Promise.all(sends));
      const records = fake.log("t").batches.flatMap((batch) => [...readRecords(batch as never)]);
      const found = records
        .slice(-letters.length)
        .map(({ key, value, headers }) =>
          Buffer.concat([key, value, headers[0]?.value] as Uint8Array[]).toString(),
        );
      assert.equal(
        found,
        letters.map((letter) => letter.repeat(3)),
      );
    });
  }
}

test("sendAll owns a Set, also in a transaction and with a propagator", async () => {
  const propagator = { inject: (headers: Record<string, string>) => void (headers["t"] = "1") };
  const { fake, producer } = started({ transactionalId: "id" }, { propagator });
  const records = new Set(numbers(100).map((value) => ({ value })));
  const committed = producer.transaction(({ sendAll }) => {
    void sendAll(texts, records);
    records.clear();
  });
  await fake.clock.runFor(committed);
  assert.equal(fake.log("t").values().slice(0, 100), numbers(100));
});

test("sendAll takes over each record of a generator that reuses its buffer", async () => {
  const { fake, producer } = started();
  function* records() {
    const value = Buffer.alloc(1);
    for (const letter of "abc") yield { key: "k", value: value.fill(letter) };
  }
  await fake.clock.runFor(producer.sendAll(topic("t", { key: later(text) }), records()));
  assert.equal(fake.log("t").values(), ["a", "b", "c"]);
});

test("a custom partitioner sees the record as it was passed", async () => {
  const seen: unknown[] = [];
  const { fake, producer } = started({ partitioner: ({ key }) => void seen.push(key) });
  const record = { key: "a", value: "1" };
  const sent = producer.send(texts, record);
  record.key = "b";
  await fake.clock.runFor(sent);
  assert.equal(seen, ["a"]);
});

test("a record whose call timed out before it was sent is not written", async () => {
  const { fake, producer } = await warm({ lingerMs: 1000 });
  const before = producer.send(texts, { value: "a" });
  const late = errorOf(producer.send(texts, { value: "late" }, { timeoutMs: 10 }));
  const after = producer.send(texts, { value: "b" });
  assert.instance(await fake.clock.runFor(late), Fault);
  const places = await fake.clock.runFor(Promise.all([before, after]));
  assert.equal(
    places.map(({ offset }) => offset),
    [1, 2],
  );
  await fake.clock.runFor(errorOf(producer.sendAll(texts, [{ value: "x" }], { timeoutMs: 10 })));
  await fake.clock.runFor(producer.close(), 100);
  assert.equal(fake.log("t").values(), ["first", "a", "b"]);
});

test("deliveryTimeoutMs expires a record in flight, and the producer continues", async () => {
  const { fake, producer } = await warm({ deliveryTimeoutMs: 1000 });
  fake.frozen.add(1);
  const error = await fake.clock.runFor(errorOf(producer.send(texts, { value: "a" })), 1001);
  assert.match((error as Fault).message, /no response within 1000 ms$/);
  await fake.clock.runFor(producer.flush(), 1);
  fake.frozen.clear();
  fake.cut();
  await fake.clock.runUntil(fake.clock.monotonic() + 100);
  await fake.clock.runFor(producer.send(texts, { value: "b" }));
  assert.equal(
    fake
      .log("t")
      .values()
      .filter((value) => value !== "a"),
    ["first", "b"],
  );
});

test("INVALID_PRODUCER_ID_MAPPING makes the producer request a new id", async () => {
  const { fake, producer } = await warm();
  fake.plan("Produce", "INVALID_PRODUCER_ID_MAPPING");
  await fake.clock.runFor(producer.send(texts, { value: "a" }));
  assert.equal(fake.log("t").values(), ["first", "a"]);
  assert.is(fake.asked.filter((api) => api === "InitProducerId").length, 2);
});

test("Producer.close fails all that remains at its timeout", async () => {
  const { fake, producer, codes } = await warm();
  fake.frozen.add(1);
  const hanging = { encode: () => new Promise<string>(() => undefined), decode: text.decode };
  const writer = producer.stream(texts).getWriter();
  const sends = [
    errorOf(producer.send(texts, { value: "in flight" })),
    errorOf(producer.send(topic("t", { value: hanging }), { value: "serializing" })),
    errorOf(producer.send(texts, { value: "waiting" })),
  ];
  await fake.clock.runFor(producer.close({ timeoutMs: 500 }), 501);
  writer.write({ value: "after" }).catch(() => undefined);
  for (const error of await fake.clock.runFor(Promise.all([...sends, errorOf(writer.closed)]), 1)) {
    assert.match((error as Fault).message, /The producer is closed/);
  }
  assert.equal(codes, ["ODRADEK_CLOSE_TIMEOUT"]);
});

test("a consumed record is rejected, because it has a partition", async () => {
  const { fake, producer } = await warm();
  await fake.clock.runFor(producer.send(texts, { partition: 0, value: "chosen" }));
  const consumed = { topic: "other", partition: 0, offset: 7, value: "v" };
  const error = await fake.clock.runFor(errorOf(producer.send(texts, consumed)));
  assert.match((error as Fault).message, "would bypass the partitioner");
});

test.run();
