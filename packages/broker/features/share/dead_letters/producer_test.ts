// The dead-letter writer, with a real source log and a scripted leader of the dead-letter topic.

import { type ClusterImage, CONFIG_RESOURCE, configKey } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { PER_RESOURCE, RareLines } from "@odradek/network";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import type { ProduceRequest } from "@odradek/protocol/messages/produce";
import { Batch } from "@odradek/protocol/records/batch";
import type { BatchOptions } from "@odradek/protocol/records/builder";
import { type LogRecord, readRecords } from "@odradek/protocol/records/record";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { BrokerLinks } from "../../../cluster/broker_links.ts";
import type { Replica } from "../../../replica/replica.ts";
import { appendOwn } from "../../../replica/writing/append.ts";
import { deleteRecordsBefore } from "../../../replica/writing/removal.ts";
import { clusterImage, testTopic, testUuid } from "../../../testing/images.ts";
import { batchOf, openPartition, simulatedWorld, text } from "../../../testing/world.ts";
import { ShareStateCounts } from "../counts.ts";
import type { DeadLetterRange } from "../dead_letters.ts";
import { DeadLetterProducer } from "./producer.ts";

const test = suite("share/dead_letters");

type Settings = Record<string, string>;

const TOPIC_KEY = "errors.deadletterqueue.topic.name";
const COPYING = { [TOPIC_KEY]: "dlq.t", "errors.deadletterqueue.copy.record.enable": "true" };
const ENABLED = { "errors.deadletterqueue.group.enable": "true" };

const textOf = (bytes: Uint8Array | null): string | null =>
  bytes && new TextDecoder().decode(bytes);

class Bench {
  readonly world = simulatedWorld();
  readonly counts = new ShareStateCounts();
  readonly warnings: string[] = [];
  readonly batches: { readonly partition: number; readonly batch: Batch }[] = [];
  readonly dropping = new AbortController();
  source!: Replica;
  config = configOf({});
  group: Settings = { [TOPIC_KEY]: "dlq.t" };
  /** The configuration of `dlq.t`; undefined: the topic does not exist. */
  topic: Settings | undefined = ENABLED;
  error: ErrorName = "NONE";
  readonly producer = new DeadLetterProducer({
    config: () => this.config,
    image: () => this.#image(),
    links: { ask: this.#ask.bind(this) } as unknown as BrokerLinks,
    creation: { ensure: async (_, settings) => void (this.topic = { ...settings }) },
    logOf: () => this.source.log,
    counts: this.counts,
    clock: this.world.clock,
    log: new RareLines(
      this.world.clock,
      {
        warn: (_: object, line: string) => this.warnings.push(line),
      } as never,
      PER_RESOURCE,
    ),
    signal: new AbortController().signal,
  });

  #image(): ClusterImage {
    const configs = this.topic ?? {};
    const dlq = { name: "dlq.t", id: testUuid(2), partitions: [{}, { leader: 2 }], configs };
    const image = clusterImage({ topics: [testTopic({}), ...(this.topic ? [dlq] : [])] });
    const group = new Map(Object.entries(this.group));
    return { ...image, configs: image.configs.with(configKey(CONFIG_RESOURCE.group, "g"), group) };
  }

  async #ask(_: number, __: unknown, { body }: { body: ProduceRequest }): Promise<object> {
    assert.is(body.acks, -1);
    const { index: partition = -1, records } = body.topicData[0]?.partitionData[0] ?? {};
    if (this.error === "NONE")
      this.batches.push({ partition, batch: new Batch(records as Uint8Array) });
    return { responses: [{ partitionResponses: [{ errorCode: errors[this.error].code }] }] };
  }

  async append(values: readonly string[], options: BatchOptions = {}): Promise<void> {
    this.source ??= await openPartition(this.world, {
      settings: { "max.message.bytes": "9999999" },
    });
    const records = values.map((value) => ({ key: text(`k${value[0]}`), value: text(value) }));
    await this.world.settle(appendOwn(this.source, batchOf(records, options), { leaderEpoch: 0 }));
  }

  write(
    firstOffset: number,
    lastOffset: number,
    more: Partial<DeadLetterRange> = {},
  ): Promise<boolean> {
    const ref = { groupId: "g", topicId: testUuid(1), partition: 3 };
    const range = { ...ref, firstOffset, lastOffset, deliveryCount: 1, cause: "rejected" as const };
    return this.producer.write({ ...range, ...more }, this.dropping.signal);
  }

  /** Large batches are compressed and decompressed on other threads, which takes real time. */
  async writeLarge(firstOffset: number, lastOffset: number): Promise<void> {
    let isWritten = false;
    void this.write(firstOffset, lastOffset).then((result) => (isWritten = result));
    const deadline = Date.now() + 60_000;
    while (!isWritten && Date.now() < deadline) await this.pass(1);
  }

  get letters(): LogRecord[] {
    return this.batches.flatMap(({ batch }) => [...readRecords(batch)]);
  }

  /** The source offset and the start of the value of each letter. */
  get contents(): string[] {
    return this.letters.map(({ headers, value }) => {
      return `${textOf(headers[2]?.value ?? null)}=${textOf(value)?.slice(0, 1) ?? null}`;
    });
  }

  pass(ms: number): Promise<void> {
    return this.world.clock.runUntil(this.world.clock.monotonic() + ms);
  }
}

test("the ranges of a turn become one batch with Kafka's headers", async () => {
  const bench = new Bench();
  const limit = { cause: "deliveryLimit", deliveryCount: 5 } as const;
  const written = Promise.all([bench.write(9, 9, limit), bench.write(4, 5)]);
  assert.equal(await bench.world.settle(written), [true, true]);
  assert.equal(
    bench.batches.map(({ partition }) => partition),
    [1],
  );
  assert.equal(bench.contents, ["4=null", "5=null", "9=null"]);
  const [first, , last] = bench.letters;
  assert.equal(
    last?.headers.map(({ key, value }) => `${key}=${textOf(value)}`),
    [
      "__dlq.errors.topic=t",
      "__dlq.errors.partition=3",
      "__dlq.errors.offset=9",
      "__dlq.errors.group=g",
      "__dlq.errors.delivery.count=5",
      "__dlq.errors.message=Offset delivery count exceeded the threshold.",
    ],
  );
  assert.is(textOf(first?.headers[5]?.value ?? null), "Offset rejected by client.");
  assert.equal([first?.key, first?.timestamp], [null, Math.trunc(bench.world.clock.now())]);
  assert.equal([bench.counts.deadLettersWritten, bench.counts.deadLettersPending], [3, 0]);
});

test("keys and values are copied, also from compressed batches, if the log has them", async () => {
  const bench = new Bench();
  bench.group = COPYING;
  await bench.append(["a", "b"]);
  await bench.append(["c", "d", "e"], { codec: 1 });
  deleteRecordsBefore(bench.source, 1);
  await bench.world.settle(Promise.all([bench.write(0, 2), bench.write(4, 4)]));
  assert.equal(bench.contents, ["0=null", "1=b", "2=c", "4=e"]);
  assert.is(textOf(bench.letters[1]?.key ?? null), "kb");
  assert.is(bench.counts.deadLettersIncomplete, 1);
  assert.match(bench.warnings.join(), "offset 0 of t-3 in share group g has no key and value");
});

test("batches fit the topic, and a record that cannot fit does not block the others", async () => {
  const bench = new Bench();
  bench.group = COPYING;
  bench.topic = { ...ENABLED, "max.message.bytes": "2000" };
  await bench.append(["a".repeat(900), "b".repeat(900), "c".repeat(1900), "d".repeat(900)]);
  await bench.append(["e".repeat(5_000_000), "f"], { codec: 1 });
  await bench.writeLarge(0, 5);
  assert.equal(bench.contents, ["0=a", "1=b", "2=null", "3=d", "4=null", "5=f"]);
  assert.equal(
    bench.batches.filter(({ batch }) => batch.bytes.length > 2000),
    [],
  );
  assert.is(bench.counts.deadLettersIncomplete, 2);
  assert.match(bench.warnings.join(), "too large; raise max.message.bytes of dlq.t");
});

test("a record that fits only when compressed gets the topic's codec or its own", async () => {
  const cases: [Settings, sourceCodec: number, length: number, codec: number | undefined][] = [
    [{ "compression.type": "gzip" }, 0, 50_000, 1],
    [{}, 3, 50_000, 3],
    [{}, 4, 5_000_000, 4],
    [{ "compression.type": "uncompressed" }, 3, 50_000, undefined],
    [{ "max.decompressed.message.bytes": "50000" }, 3, 50_000, undefined],
  ];
  for (const [settings, sourceCodec, length, codec] of cases) {
    const bench = new Bench();
    bench.group = COPYING;
    bench.topic = { ...ENABLED, "max.message.bytes": "2000", ...settings };
    await bench.append(["a", "b".repeat(length), "c"], { codec: sourceCodec });
    await bench.writeLarge(0, 2);
    const lengths = bench.letters.map(({ value }) => value?.length);
    assert.equal(lengths, [1, codec && length, 1]);
    assert.is(bench.batches[1]?.batch.codec, codec ?? 0);
    assert.ok(bench.batches.every(({ batch }) => batch.isCrcValid() && batch.sizeBytes <= 2000));
  }
});

test("a long range is written completely and once", async () => {
  const bench = new Bench();
  await bench.world.settle(Promise.all([bench.write(0, 1200), bench.write(1300, 1300)]));
  assert.is(bench.contents.length, 1202);
  assert.is(new Set(bench.contents).size, 1202);
});

const FAULTS: Record<string, (bench: Bench) => void> = {
  "it does not exist": (bench) => (bench.topic = undefined),
  "set errors.deadletterqueue.group.enable=true on the topic": (bench) => (bench.topic = {}),
  'must begin with "dlq."': (bench) => (bench.group = { [TOPIC_KEY]: "other" }),
  "are reserved": (bench) => (bench.group = { [TOPIC_KEY]: "__consumer_offsets" }),
  "broker 2 returned NOT_ENOUGH_REPLICAS": (bench) => (bench.error = "NOT_ENOUGH_REPLICAS"),
};

test("an unusable topic is logged before any record is rejected", () => {
  for (const [message, cause] of Object.entries(FAULTS)) {
    const bench = new Bench();
    bench.producer.checkTopic("g");
    assert.equal(bench.warnings, []);
    cause(bench);
    bench.producer.checkTopic("g");
    assert.match(bench.warnings.join(), bench.error === "NONE" ? message : /^$/);
  }
});

for (const [message, cause] of Object.entries(FAULTS)) {
  test(`a failure is logged, counted and retried until it is fixed: ${message}`, async () => {
    const bench = new Bench();
    cause(bench);
    let isWritten = false;
    void bench.write(0, 1).then((result) => (isWritten = result));
    await bench.pass(100_000);
    assert.equal([isWritten, bench.counts.deadLettersPending], [false, 2]);
    assert.is(bench.counts.deadLetterFailures, 25);
    assert.is(bench.warnings.length, 2);
    assert.match(bench.warnings[0] ?? "", message);
    Object.assign(bench, { topic: ENABLED, group: { [TOPIC_KEY]: "dlq.t" }, error: "NONE" });
    await bench.pass(5000);
    assert.equal([isWritten, bench.contents], [true, ["0=null", "1=null"]]);
  });
}

test("the topic is created if the broker allows it", async () => {
  const bench = new Bench();
  bench.topic = undefined;
  bench.config = configOf({ "errors.deadletterqueue.auto.create.topics.enable": "true" });
  assert.is(await bench.world.settle(bench.write(0, 0)), true);
  assert.equal(bench.topic, { ...ENABLED, "message.timestamp.type": "CreateTime" });
});

test("unsetting the group's topic releases the records, with a warning", async () => {
  const bench = new Bench();
  bench.topic = undefined;
  bench.world.clock.schedule(1000, () => (bench.group = {}));
  assert.is(await bench.world.settle(bench.write(0, 2)), true);
  assert.match(bench.warnings[1] ?? "", "Archiving 3 records of t-3 in share group g without");
  assert.equal([bench.counts.deadLettersIncomplete, bench.counts.deadLettersPending], [3, 0]);
});

test("dropping the share partition ends the retries", async () => {
  const bench = new Bench();
  bench.topic = undefined;
  bench.world.clock.schedule(1000, () => bench.dropping.abort());
  assert.is(await bench.world.settle(bench.write(0, 2)), false);
  bench.topic = ENABLED;
  await bench.pass(60_000);
  assert.equal([bench.contents, bench.counts.deadLettersPending], [[], 0]);
});

test.run();
