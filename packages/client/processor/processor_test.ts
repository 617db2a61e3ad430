// What a processor commits, and when it calls its handler.

import { Fault, sleep } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { DEAD_LETTER_HEADERS } from "../groups/running/dead_letters.ts";
import { RecordError } from "../record_error.ts";
import { RetriableSerdeError } from "../serdes/retriable_serde_error.ts";
import { bytes, text } from "../serdes/serde.ts";
import { topic } from "../serdes/topic.ts";
import { headerTexts, type TraceHeaders } from "../telemetry/trace_headers.ts";
import { DEAD, INPUT, OUTPUT, ProcessingBench } from "../testing/processing_bench.ts";
import type { ProcessorHandler } from "./processor.ts";

const test = suite("processor/processor");

const copy: ProcessorHandler<typeof INPUT> = ({ value }, { send }) => send(OUTPUT, { value });
const numbers = (length: number): string[] => Array.from({ length }, (_, i) => `${i}`);
const sorted = (values: readonly (string | null)[]): string[] =>
  values.map(String).sort((a, b) => Number(a) - Number(b));

test("one transaction commits the output and offsets of several partitions", async () => {
  const bench = new ProcessingBench({ partitions: 3 });
  await bench.write(numbers(30));
  const kafka = bench.connect();
  kafka.metrics();
  const processor = kafka.processor("g");
  void processor.run(INPUT, copy);
  await bench.pass(20_000);
  assert.equal(sorted(await bench.committed()), numbers(30));
  assert.equal([...bench.fake.group("g").offsets.values()], [10, 10, 10]);
  assert.is(bench.fake.asked.filter((api) => api === "EndTxn").length, 1);
  assert.is(processor.health, "reading");
  const counter = kafka.metrics().find(({ name }) => name.includes("processor_transactions"));
  assert.equal(counter?.values, [{ value: 1, labels: { group: "g", result: "committed" } }]);
  assert.equal(bench.warnings, []);
});

test("a handler may take longer than the transaction timeout", async () => {
  const bench = new ProcessingBench();
  await bench.write(numbers(3));
  const processor = bench.connect().processor("g", { transactionTimeoutMs: 1000 });
  void processor.run(INPUT, async (record, context) => {
    copy(record, context);
    await sleep(bench.fake.clock, 5000);
  });
  await bench.pass(20_000);
  assert.equal(await bench.committed(), numbers(3));
  assert.equal(bench.warnings, []);
});

test("a failed attempt leaves no output, and a poison record becomes a dead letter", async () => {
  const bench = new ProcessingBench();
  await bench.write(["a", "flaky", "poison", "b"]);
  const calls: (string | null)[] = [];
  void bench
    .connect()
    .processor("g")
    .run(
      INPUT,
      ({ value }, { send, failures }) => {
        calls.push(value);
        send(OUTPUT, { value: `${value}${failures}` });
        if (value === "poison" || (value === "flaky" && failures === 0)) throw new Error("own");
      },
      { retry: { maxAttempts: 2 }, deadLetters: DEAD },
    );
  await bench.pass(10_000);
  assert.equal(calls, ["a", "flaky", "flaky", "poison", "poison", "b"]);
  assert.equal(await bench.committed(), ["a0", "flaky1", "b0"]);
  const [letter, ...others] = await bench.committedRecords(DEAD);
  assert.equal([letter?.value, others], ["poison", []]);
  assert.is(headerTexts(letter?.headers ?? [])[DEAD_LETTER_HEADERS.deliveryCount], "2");
  assert.is(bench.warned("ODRADEK_RETRY").length, 2);
  assert.is(bench.warned("ODRADEK_DEAD_LETTER").length, 1);
});

test("without dead letters, run commits the earlier records, leaves and throws", async () => {
  const bench = new ProcessingBench();
  await bench.write(["a", "poison", "b"]);
  const processor = bench.connect().processor("g");
  const handler: typeof copy = (record, context) => {
    copy(record, context);
    if (record.value === "poison") throw new Error("own");
  };
  const error = await bench.failureOf(processor.run(INPUT, handler, { retry: { maxAttempts: 1 } }));
  assert.ok(error instanceof RecordError && error.offset === 1);
  assert.equal(await bench.committed(), ["a"]);
  assert.equal([...bench.fake.group("g").offsets.values()], [1]);
  assert.equal([processor.health, bench.fake.group("g").members.size], ["ended", 0]);
  assert.match((await bench.failureOf(processor.run(INPUT, copy))).message, "only once");
});

test("send owns its arguments, and keeps the call order with asynchronous serdes", async () => {
  const bench = new ProcessingBench();
  await bench.write(["a"]);
  const encode = async (value: string) => (await sleep(bench.fake.clock, 50), value);
  const slow = topic(OUTPUT.name, { key: bytes, value: { ...text, encode } });
  void bench
    .connect()
    .processor("g")
    .run(INPUT, (_, { send }) => {
      const buffer = Buffer.from("k");
      const headers = [{ key: "h", value: buffer }];
      send(slow, { key: buffer, value: "first", headers });
      send({ topic: OUTPUT.name, key: buffer, value: buffer, headers });
      buffer.fill("x");
      headers.length = 0;
    });
  await bench.pass(5000);
  const records = await bench.committedRecords(OUTPUT);
  assert.equal(
    records.map(({ key, value, headers }) => [key, value, headerTexts(headers)]),
    [
      ["k", "first", { h: "k" }],
      ["k", "k", { h: "k" }],
    ],
  );
});

test("send throws after the handler has returned", async () => {
  const bench = new ProcessingBench();
  await bench.write(["a"]);
  let late = (): void => undefined;
  void bench
    .connect()
    .processor("g")
    .run(INPUT, (record, context) => {
      late = () => copy(record, context);
    });
  await bench.pass(5000);
  assert.throws(late, /the handler has already returned/);
});

test("a record is not dead-lettered because the serde of its output is unavailable", async () => {
  const bench = new ProcessingBench();
  await bench.write(["a"]);
  const encode = () => Promise.reject(new RetriableSerdeError("The registry is down"));
  const output = topic(OUTPUT.name, { value: { ...text, encode } });
  const options = { retry: { maxAttempts: 2 }, deadLetters: DEAD };
  const processor = bench.connect().processor("g", { rebalanceTimeoutMs: 20_000 });
  const running = processor.run(INPUT, ({ value }, { send }) => send(output, { value }), options);
  assert.match((await bench.failureOf(running)).message, "The registry is down");
  assert.equal([...bench.fake.group("g").offsets.values()].filter(Boolean), []);
});

for (const how of ["signal", "close", "kafka.close"]) {
  test(`a stop by ${how} waits for the handler, commits and leaves the group`, async () => {
    const bench = new ProcessingBench();
    await bench.write(numbers(5));
    const kafka = bench.connect();
    const processor = kafka.processor("g", { commitIntervalMs: 60_000 });
    const stop = new AbortController();
    const handler: typeof copy = async (record, context) => {
      if (record.value === "2" && how === "signal") stop.abort();
      else if (record.value === "2") void (how === "close" ? processor : kafka).close();
      await sleep(bench.fake.clock, 100);
      copy(record, context);
    };
    await bench.settle(processor.run(INPUT, handler, { signal: stop.signal }));
    assert.ok(bench.fake.clock.monotonic() < 2000);
    assert.equal(await bench.committed(), numbers(3));
    assert.is(bench.fake.group("g").members.size, 0);
    assert.is(processor.close(), processor.close());
  });
}

for (const assignor of ["range", "cooperative-sticky"] as const) {
  test(`a ${assignor} rebalance commits first, so no handler runs twice`, async () => {
    const bench = new ProcessingBench({ partitions: 2 });
    await bench.write(numbers(20));
    const options = { assignors: [assignor], commitIntervalMs: 60_000, heartbeatMs: 200 };
    const calls: (string | null)[] = [];
    const processors = [1, 2].map(() => bench.connect().processor("g", options));
    for (const processor of processors) {
      void processor.run(INPUT, (record, context) => {
        calls.push(record.value);
        copy(record, context);
      });
      await bench.pass(3000);
    }
    assert.equal(
      processors.map(({ assigned }) => assigned.length),
      [1, 1],
    );
    await bench.settle(Promise.all(processors.map((one) => one.close())));
    assert.equal([sorted(calls), sorted(await bench.committed())], [numbers(20), numbers(20)]);
  });
}

test("a member that the group has dropped commits nothing of its backlog", async () => {
  const bench = new ProcessingBench();
  await bench.write(numbers(5));
  const zombie = bench.connect().processor("g", { commitIntervalMs: 2000, heartbeatMs: 10_000 });
  void zombie.run(INPUT, copy);
  await bench.pass(1000);
  const group = bench.fake.group("g");
  for (const id of group.members.keys()) group.leave(id);
  void bench.connect().processor("g", { heartbeatMs: 200 }).run(INPUT, copy);
  await bench.pass(20_000);
  assert.equal(await bench.committed(), numbers(5));
  assert.is(bench.warned("ODRADEK_PARTITIONS_LOST").length, 1);
});

test("offsets advance over aborted input and transaction markers", async () => {
  const bench = new ProcessingBench();
  void bench.connect().processor("g").run(INPUT, copy);
  const producer = bench.connect().producer({ transactionalId: "upstream" });
  await bench.settle(producer.transaction(({ send }) => send(INPUT, { value: "a" })));
  await bench.pass(2000);
  const aborting = producer.transaction(async ({ send }) => {
    await send(INPUT, { value: "aborted" });
    throw new Error("own");
  });
  await bench.failureOf(aborting);
  await bench.pass(10_000);
  assert.equal(await bench.committed(), ["a"]);
  assert.equal([...bench.fake.group("g").offsets.values()], [bench.fake.log("in").endOffset]);
});

test("each output continues the trace of its input", async () => {
  const bench = new ProcessingBench();
  await bench.write(["a", "b"].map((value) => ({ value, headers: [{ key: "trace", value }] })));
  let current = "none";
  const propagator = {
    inject: (headers: TraceHeaders) => void (headers["trace"] = current),
    within<T>(headers: TraceHeaders, handle: () => T): T {
      current = headers["trace"] ?? "none";
      const result = handle();
      current = "none";
      return result;
    },
  };
  void bench.connect({ propagator }).processor("g").run(INPUT, copy);
  await bench.pass(5000);
  const records = await bench.committedRecords(OUTPUT);
  assert.equal(
    records.map(({ headers }) => headerTexts(headers)),
    [{ trace: "a" }, { trace: "b" }],
  );
});

test("invalid options are rejected, and unsafe ones are ignored", async () => {
  const bench = new ProcessingBench();
  const kafka = bench.connect();
  const isInvalid = (error: unknown) => error instanceof Fault && error.kind === "configuration";
  for (const options of [{ maxRecords: 0 }, { commitIntervalMs: -1 }, { heartbeatMs: -1 }]) {
    assert.throws(() => kafka.processor("g", options), isInvalid);
  }
  assert.throws(() => kafka.processor(""), isInvalid);
  assert.ok(
    isInvalid(await bench.failureOf(kafka.processor("g").run(INPUT, copy, { concurrency: 0 }))),
  );
  assert.throws(() => kafka.processor("g", { autoCommitMs: 10 } as object), /use commitIntervalMs/);
  const processor = kafka.processor("g");
  assert.ok(
    isInvalid(await bench.failureOf(processor.run(INPUT, copy, { order: "key" } as object))),
  );
  await bench.write(["a"]);
  void processor.run(INPUT, copy);
  await bench.pass(5000);
  assert.equal(await bench.committed(), ["a"]);
  assert.not.ok(bench.fake.asked.includes("OffsetCommit"));
});

test("an input cannot be forwarded with its partition", async () => {
  const bench = new ProcessingBench();
  await bench.write(numbers(3));
  const processor = bench.connect().processor("g");
  const running = processor.run(INPUT, (record, { send }) => send(OUTPUT, record));
  assert.match((await bench.failureOf(running)).message, "Send { key, value, headers }");
});

test.run();
