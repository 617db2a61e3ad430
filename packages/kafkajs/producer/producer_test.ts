// The producer against fake brokers: what programs for kafkajs get back, and what is in the log.

import { sleep } from "@odradek/base";
import { FakeCluster } from "@odradek/client/testing/fake_cluster";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CompressionCodecs } from "../compression/codecs.ts";
import {
  KafkaJSError,
  KafkaJSNonRetriableError,
  KafkaJSNumberOfRetriesExceeded,
  KafkaJSProtocolError,
} from "../errors/errors.ts";
import { fakeSession, type FakeSessionOptions } from "../testing/fake_session.ts";
import { CompressionTypes } from "../types/enums.ts";
import type { ProducerConfig, ProducerRecord } from "../types/producer.ts";
import { createProducer } from "./producer.ts";

const test = suite("kafkajs/producer");

const retry = {
  initialRetryTime: 300,
  multiplier: 2,
  factor: 0.2,
  retries: 5,
  maxRetryTime: 30_000,
};

interface BenchOptions extends FakeSessionOptions {
  readonly producer?: ProducerConfig;
  readonly partitions?: number;
}

async function connected({ producer: config = {}, partitions = 1, ...options }: BenchOptions = {}) {
  const fake = new FakeCluster({ nodes: 3 });
  fake.addTopic("t", partitions);
  const producer = createProducer(fakeSession(fake, { retry, ...options }), config);
  await fake.clock.runFor(producer.connect());
  const run = <T>(action: Promise<T>, ms?: number): Promise<T> => fake.clock.runFor(action, ms);
  const failure = async (action: Promise<unknown>): Promise<KafkaJSError> => {
    const thrown = await run(
      action.then(
        () => undefined,
        (error: unknown) => error,
      ),
    );
    assert.instance(thrown, KafkaJSError);
    return thrown as KafkaJSError;
  };
  return { fake, producer, run, failure };
}

const values = (count: number, from = 0) =>
  Array.from({ length: count }, (_, i) => ({ value: `${i + from}` }));

test("send resolves with an entry for each partition", async () => {
  const { producer, run, fake } = await connected({ partitions: 2 });
  const messages = [0, 1, 1].map((partition) => ({ partition, value: "v" }));
  const sent = await run(producer.send({ topic: "t", messages }));
  const rest = { errorCode: 0, baseOffset: "0", logAppendTime: "-1", logStartOffset: "0" };
  assert.equal(
    sent,
    [0, 1].map((partition) => ({ topicName: "t", partition, ...rest })),
  );
  const [next] = await run(producer.send({ topic: "t", messages: [{ partition: 1, value: "w" }] }));
  assert.is(next?.baseOffset, "2");
  assert.equal(fake.log("t", 1).values(), ["v", "v", "w"]);
  assert.equal(await run(producer.send({ topic: "t", messages })), [
    { topicName: "t", partition: 0, ...rest, baseOffset: "1" },
    { topicName: "t", partition: 1, ...rest, baseOffset: "3" },
  ]);
});

test("send has nothing to tell with acks 0, and without messages", async () => {
  const { producer, run, fake } = await connected();
  assert.equal(await run(producer.send({ topic: "t", messages: values(3), acks: 0 })), []);
  assert.equal(await run(producer.send({ topic: "t", messages: [] })), []);
  await run(producer.disconnect());
  await fake.clock.runUntil(fake.clock.monotonic() + 100);
  assert.equal(fake.log("t").values(), ["0", "1", "2"]);
});

test("the messages of a call for a partition are one batch, whatever others send", async () => {
  const { producer, run, fake } = await connected();
  const large = { value: "x".repeat(100_000) };
  const calls = [2, 3, 4].map((count) =>
    producer.send({ topic: "t", messages: Array.from({ length: count }, () => large) }),
  );
  const offsets = (await run(Promise.all(calls))).map(([one]) => Number(one?.baseOffset));
  assert.equal(offsets, [0, 2, 5]);
  const counts = fake.log("t").batches.map(({ recordCount }) => recordCount);
  assert.equal(counts, [5, 4], "the second finds room in the first batch, the third does not");
});

test("sendBatch takes a topic several times", async () => {
  const { producer, run, fake } = await connected();
  fake.addTopic("u", 1);
  const topicMessages = ["t", "u", "t"].map((topic) => ({ topic, messages: values(1) }));
  const sent = await run(producer.sendBatch({ topicMessages }));
  assert.equal(
    sent.map(({ topicName }) => topicName),
    ["t", "u"],
  );
  assert.is(fake.log("t").values().length, 2);
});

test("send says what is wrong in the words of kafkajs", async () => {
  const { producer, failure } = await connected({ producer: { idempotent: true } });
  const message = async (record: unknown) =>
    (await failure(producer.send(record as ProducerRecord))).message;
  assert.is(await message({ topic: null }), "Invalid topic");
  assert.is(await message({ topic: 5 }), "Invalid topic 5, expected a string");
  const all = { topic: "t", messages: values(1), acks: "all" };
  assert.is(await message(all), 'Invalid acks "all", expected the number -1, 0 or 1');
  assert.is(await message({ topic: "t" }), 'Invalid messages array [undefined] for topic "t"');
  assert.is(
    await message({ topic: "t", messages: [{ foo: "bar" }] }),
    'Invalid message without value for topic "t": {"foo":"bar"}',
  );
  assert.match(await message({ topic: "t", messages: [], acks: 1 }), /^Not requiring ack for all/);
  const missing = await failure(
    producer.send({ topic: "t", messages: [{ partition: 7, value: "v" }] }),
  );
  assert.instance(missing, KafkaJSNonRetriableError);
});

test("send refuses a timestamp that is none, such as a date as text", async () => {
  const { producer, failure } = await connected();
  const message = { value: "v", timestamp: "2026-12-24T00:00:00Z" };
  const { message: why } = await failure(producer.send({ topic: "t", messages: [message] }));
  const what = `Invalid timestamp ${message.timestamp} of a message for topic "t"`;
  assert.is(why, `${what}, expected ms since the Unix epoch`);
});

test("send refuses what is neither text nor bytes, before it writes anything", async () => {
  const { producer, run, fake } = await connected();
  const wrong = [
    [{ value: { total: 1 } }, 'The value of a message for topic "t" has the type object'],
    [{ value: "v", key: 7 }, 'The key of a message for topic "t" has the type number'],
    [{ value: "v", headers: { a: ["1", true] } }, 'The header "a" of a message for topic "t" has'],
  ] as unknown as [ProducerRecord["messages"][number], string][];
  for (const [message, why] of wrong) {
    const sending = producer.send({ topic: "t", messages: [{ value: "first" }, message] });
    const thrown = await run(sending.catch((error: unknown) => error));
    assert.instance(thrown, TypeError);
    assert.ok((thrown as TypeError).message.startsWith(why), (thrown as TypeError).message);
  }
  assert.equal(fake.log("t").values(), []);
});

test("send rejects with the broker's refusal, and after the last retry with that", async () => {
  const { producer, fake, failure } = await connected();
  fake.plan("Produce", "INVALID_TIMESTAMP");
  const refused = await failure(producer.send({ topic: "t", messages: values(1) }));
  assert.instance(refused, KafkaJSProtocolError);
  assert.equal(
    [(refused as KafkaJSProtocolError).type, refused.retriable],
    ["INVALID_TIMESTAMP", false],
  );
  fake.plan("Produce", "NOT_ENOUGH_REPLICAS", 1000);
  const beganMs = fake.clock.monotonic();
  const late = (await failure(
    producer.send({ topic: "t", messages: values(1) }),
  )) as KafkaJSNumberOfRetriesExceeded;
  assert.instance(late, KafkaJSNumberOfRetriesExceeded);
  assert.is(late.retryCount, 5);
  assert.is((late.cause as KafkaJSProtocolError).type, "NOT_ENOUGH_REPLICAS");
  const tookMs = fake.clock.monotonic() - beganMs;
  assert.ok(tookMs > 9000 && tookMs < 11_000, `as long as kafkajs tries: ${tookMs} ms`);
});

test("send without retries rejects with the first failure", async () => {
  const { producer, fake, failure } = await connected({ retry: { ...retry, retries: 0 } });
  fake.plan("Produce", "NOT_ENOUGH_REPLICAS");
  const refused = await failure(producer.send({ topic: "t", messages: values(1) }));
  assert.instance(refused, KafkaJSNumberOfRetriesExceeded);
  assert.equal(fake.log("t").values(), []);
});

test("what is sent again is not written twice, though idempotence is not configured", async () => {
  const { producer, fake, run } = await connected();
  fake.plan("Produce", "lose", 2);
  const calls = [0, 1, 2].map((i) => producer.send({ topic: "t", messages: values(2, 2 * i) }));
  await run(Promise.all(calls));
  assert.equal(fake.log("t").values(), ["0", "1", "2", "3", "4", "5"]);
});

test("a message that the broker refuses is the failure of its call alone", async () => {
  const { producer, fake, run, failure } = await connected();
  fake.log("t").invalidValue = "bad";
  const send = (...values: string[]) =>
    producer.send({ topic: "t", messages: values.map((value) => ({ value })) });
  const others = Promise.all([send("a"), send("b", "c"), send("d")]);
  const refused = failure(send("e", "bad"));
  const later = Promise.all([send("f", "g"), send("h")]);
  assert.is(((await refused) as KafkaJSProtocolError).type, "INVALID_RECORD");
  await run(Promise.all([others, later]));
  assert.equal(fake.log("t").values(), ["a", "b", "c", "d", "f", "g", "h"]);
});

test("whatever happens, what resolves is written once, where it says", async () => {
  const harm = fc.record({
    afterMs: fc.nat(400),
    what: fc.constantFrom(
      "lose" as const,
      "NOT_LEADER_OR_FOLLOWER" as const,
      "INVALID_RECORD" as const,
      "MESSAGE_TOO_LARGE" as const,
      "cut" as const,
    ),
    times: fc.integer({ min: 1, max: 3 }),
  });
  const property = fc.asyncProperty(fc.array(harm, { maxLength: 6 }), async (harms) => {
    const { producer, fake, run } = await connected({ partitions: 2 });
    for (const { afterMs, what, times } of harms) {
      fake.clock.schedule(afterMs, () =>
        what === "cut" ? fake.cut() : fake.plan("Produce", what, times),
      );
    }
    const calls = Array.from({ length: 30 }, async (_, i) => {
      await sleep(fake.clock, 20 * (i % 10));
      const messages = ["a", "b"].map((name) => ({ value: `${i}${name}`, partition: i % 2 }));
      return await producer.send({ topic: "t", messages }).catch(() => undefined);
    });
    const outcomes = await run(Promise.all(calls));
    const logs = [0, 1].map((partition) => fake.log("t", partition).values());
    assert.is(new Set(logs.flat()).size, logs.flat().length, "nothing is there twice");
    outcomes.forEach((sent, i) => {
      if (sent === undefined) return;
      const at = logs[i % 2]?.indexOf(`${i}a`) ?? -1;
      assert.ok(at >= 0, `${i} is written`);
      assert.is(logs[i % 2]?.[at + 1], `${i}b`, "a call's messages stay together");
      const [{ baseOffset } = {}] = sent;
      if (baseOffset !== "-1") assert.is(baseOffset, `${at}`);
    });
  });
  await fc.assert(property, { seed: 3, numRuns: 60 });
});

test("send goes on without a producer id where the client may not have one", async () => {
  const { producer, fake, run } = await connected();
  fake.plan("InitProducerId", "CLUSTER_AUTHORIZATION_FAILED");
  await run(producer.send({ topic: "t", messages: values(1) }));
  assert.equal(fake.log("t").values(), ["0"]);
  const strict = await connected({ producer: { idempotent: true } });
  strict.fake.plan("InitProducerId", "CLUSTER_AUTHORIZATION_FAILED");
  const refused = await strict.failure(strict.producer.send({ topic: "t", messages: values(1) }));
  assert.is((refused as KafkaJSProtocolError).type, "CLUSTER_AUTHORIZATION_FAILED");
});

test("a codec of the program compresses its batches, and its failure is the call's", async () => {
  const { producer, fake, run, failure } = await connected();
  const { GZIP } = CompressionTypes;
  const builtIn = CompressionCodecs[GZIP] as NonNullable<(typeof CompressionCodecs)[number]>;
  let count = 0;
  try {
    CompressionCodecs[GZIP] = () => ({
      ...builtIn(),
      compress: async (encoder) => {
        count++;
        return await builtIn().compress(encoder);
      },
    });
    const send = () => producer.send({ topic: "t", messages: values(2), compression: GZIP });
    await run(Promise.all([send(), producer.send({ topic: "t", messages: values(1) }), send()]));
    assert.equal(fake.log("t").values(), ["0", "1", "0", "0", "1"]);
    assert.equal(
      fake.log("t").batches.map(({ codec }) => codec),
      [1, 0, 1],
    );
    assert.is(count, 2);
    const broken = new KafkaJSNonRetriableError("broken");
    CompressionCodecs[GZIP] = () => ({ ...builtIn(), compress: () => Promise.reject(broken) });
    const others = producer.send({ topic: "t", messages: values(1) });
    assert.is(await failure(send()), broken);
    await run(others);
  } finally {
    CompressionCodecs[GZIP] = builtIn;
  }
});

test("a partitioner sees the partitions, and what it throws is not tried again", async () => {
  const seen: unknown[] = [];
  const createPartitioner: ProducerConfig["createPartitioner"] =
    () =>
    ({ topic, partitionMetadata, message }) => {
      if (message.key === "bad") throw new Error("no");
      seen.push([topic, partitionMetadata.map(({ partitionId, leader }) => [partitionId, leader])]);
      return 1;
    };
  const { producer, fake, run } = await connected({
    partitions: 2,
    producer: { createPartitioner },
  });
  await run(producer.send({ topic: "t", messages: values(1) }));
  assert.equal(seen, [
    [
      "t",
      [
        [0, 1],
        [1, 2],
      ],
    ],
  ]);
  assert.equal(fake.log("t", 1).values(), ["0"]);
  const messages = [{ value: "a" }, { key: "bad", value: "b" }];
  const thrown = producer.send({ topic: "t", messages }).catch((error: unknown) => error);
  assert.is(((await run(thrown)) as Error).message, "no");
  assert.equal(fake.log("t", 1).values(), ["0"], "none of them is written");
});

test("the functions of a producer need no `this`, and say when it is disconnected", async () => {
  const { producer, run, failure, fake } = await connected();
  const { send, disconnect, connect, isIdempotent } = producer;
  await run(send({ topic: "t", messages: values(1) }));
  const last = send({ topic: "t", messages: values(1) });
  const gone = disconnect();
  const during = await failure(send({ topic: "t", messages: values(1) }));
  assert.match(during.message, /^The producer is disconnecting/);
  await run(Promise.all([last, gone]));
  const after = await failure(send({ topic: "t", messages: values(1) }));
  assert.is(after.message, "The producer is disconnected");
  await run(connect());
  await run(send({ topic: "t", messages: values(1) }));
  assert.is(fake.log("t").values().length, 3);
  assert.is(isIdempotent(), false);
});

test("disconnect ends in time, though no broker answers", async () => {
  const forever = { ...retry, retries: Number.MAX_SAFE_INTEGER };
  const { producer, run, failure, fake } = await connected({ retry: forever });
  await run(producer.send({ topic: "t", messages: values(1) }));
  for (const node of [1, 2, 3]) fake.stop(node);
  const lost = failure(producer.send({ topic: "t", messages: values(1) }));
  const beganMs = fake.clock.monotonic();
  await run(producer.disconnect());
  assert.ok(fake.clock.monotonic() - beganMs < 31_000);
  assert.is((await lost).retriable, false);
});

test("a producer emits its events, and says which there are", async () => {
  const log: { readonly log: { readonly message: string } }[] = [];
  const { producer, run } = await connected({ log: log as never });
  const seen: string[] = [];
  producer.on(producer.events.REQUEST, ({ type, payload }) => {
    seen.push(`${type} ${payload.apiName} ${payload.broker}`);
    throw new Error("of the listener");
  });
  const remove = producer.on(producer.events.DISCONNECT, ({ type }) => void seen.push(type));
  await run(producer.send({ topic: "t", messages: values(1) }));
  assert.ok(seen.includes("producer.network.request Produce broker:9002"), seen.join());
  assert.match(log.at(-1)?.log.message ?? "", /^Failed to execute listener: of the listener$/);
  remove();
  await run(producer.disconnect());
  assert.not.ok(seen.includes("producer.disconnect"));
  const on = producer.on as (name: string, listener: () => void) => void;
  assert.throws(
    () => on("NONE", () => undefined),
    /^Event name should be one of producer\.events\./,
  );
});

test("send tries again when the program's list of brokers fails for a while", async () => {
  const fake = new FakeCluster();
  fake.addTopic("t", 1);
  const all = [...fake.addresses.values()].map(({ host, port }) => `${host}:${port}`);
  let calls = 0;
  const brokers = async (): Promise<string[]> => {
    if (++calls === 2) throw new Error("unexpected");
    return await Promise.resolve(all);
  };
  const producer = createProducer(fakeSession(fake, { config: { brokers } }), {});
  await fake.clock.runFor(producer.connect());
  calls = 1;
  fake.cut();
  await fake.clock.runFor(producer.send({ topic: "t", messages: [{ value: "a" }] }));
  assert.ok(calls > 2);
  await fake.clock.runFor(producer.disconnect());
});

test.run();
