// A processor whose transactions fail: aborts, unknown results, fencing and rejected records.

import { sleep } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { RecordError } from "../record_error.ts";
import { BrokerRefused } from "../refused.ts";
import { DEAD, INPUT, OUTPUT, ProcessingBench } from "../testing/processing_bench.ts";
import { TransactionError } from "../transactions/transaction_error.ts";
import type { ProcessorOptions, ProcessorRunOptions } from "./options.ts";
import type { ProcessorHandler } from "./processor.ts";

type Handler = ProcessorHandler<typeof INPUT>;

const VALUES = Array.from({ length: 20 }, (_, i) => `v${i}`);

async function start(
  bench: ProcessingBench,
  options: ProcessorOptions = {},
  runOptions: ProcessorRunOptions = {},
) {
  await bench.write(VALUES);
  const processor = bench.connect({ callTimeoutMs: 1000 }).processor("g", options);
  const calls: (string | null)[] = [];
  const running = processor.run(
    INPUT,
    ({ value }, { send }) => {
      calls.push(value);
      send(OUTPUT, { value });
    },
    runOptions,
  );
  running.catch(() => undefined);
  return { processor, calls, running };
}

const FAULTS = [
  ["InitProducerId", "COORDINATOR_LOAD_IN_PROGRESS", 20],
  ["Produce", "TRANSACTION_ABORTABLE", 3],
  ["TxnOffsetCommit", "TRANSACTION_ABORTABLE", 3],
  ["TxnOffsetCommit", "lose", 10],
  ["EndTxn", "lose", 10],
  ["EndTxn", "COORDINATOR_NOT_AVAILABLE", 10],
  ["EndTxn", "PRODUCER_FENCED", 1],
] as const;

for (const transactionVersion of [0, 2]) {
  const test = suite(`processor/committer with transaction.version ${transactionVersion}`);

  for (const [api, fault, times] of FAULTS) {
    test(`${api} ${fault}: each handler runs once, and its output is committed once`, async () => {
      const bench = new ProcessingBench({ transactionVersion });
      const { calls, processor } = await start(bench);
      bench.fake.plan(api, fault, times);
      await bench.pass(30_000);
      assert.equal([calls, await bench.committed()], [VALUES, VALUES]);
      assert.ok(bench.warned("ODRADEK_COMMIT_FAILED").length > 0);
      assert.is(processor.health, "reading");
    });
  }

  test.run();
}

const test = suite("processor/committer");

test("transactions have at most maxRecords, and handlers pause while commits fail", async () => {
  const bench = new ProcessingBench();
  const { calls, processor } = await start(bench, { maxRecords: 3 });
  bench.fake.plan("InitProducerId", "COORDINATOR_NOT_AVAILABLE", 1000);
  await bench.pass(15_000);
  assert.equal([calls.length, processor.health], [6, "stuck"]);
  bench.fake.unplan();
  await bench.pass(5000);
  assert.equal([await bench.committed(), processor.health], [VALUES, "reading"]);
  const sizes = bench.fake.log("out").batches.map((one) => one.nextOffset - one.baseOffset);
  assert.is(Math.max(...sizes), 3);
});

test("run throws after commitTimeoutMs, and names the cause", async () => {
  const bench = new ProcessingBench();
  bench.fake.topics.delete(OUTPUT.name);
  const { running } = await start(bench, { commitTimeoutMs: 30_000 });
  const error = await bench.failureOf(running);
  assert.instance(error, TransactionError);
  assert.match(error.message, /commitTimeoutMs \(30000 ms\).*topic out/);
  assert.ok(bench.fake.clock.monotonic() < 45_000);
});

test("run throws immediately if the transactional id is not authorized", async () => {
  const bench = new ProcessingBench();
  const { running } = await start(bench, { instanceId: "i", transactionalIdPrefix: "team." });
  bench.fake.plan("InitProducerId", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED");
  const error = await bench.failureOf(running);
  assert.instance(error, BrokerRefused);
  assert.match(error.message, '"team.g-i"');
  assert.ok(bench.fake.clock.monotonic() < 3000);
});

test("close keeps its deadline if no broker responds", async () => {
  const bench = new ProcessingBench();
  await bench.write(VALUES);
  const processor = bench.connect().processor("g", { commitIntervalMs: 60_000 });
  const running = processor.run(INPUT, ({ value }, { send }) => send(OUTPUT, { value }));
  running.catch(() => undefined);
  await bench.pass(1000);
  bench.fake.frozen.add(1);
  const startMs = bench.fake.clock.monotonic();
  await bench.settle(processor.close());
  assert.ok(bench.fake.clock.monotonic() - startMs <= 15_001);
  assert.match(bench.warned("ODRADEK_COMMIT_FAILED").join(), "20 processed records");
  assert.match((await bench.failureOf(running)).message, "Stopped with 20 processed records");
});

test("an input whose output the broker rejects becomes a dead letter", async () => {
  const bench = new ProcessingBench();
  bench.fake.log("out").invalidValue = "v13";
  const { calls } = await start(bench, {}, { deadLetters: DEAD });
  await bench.pass(5000);
  assert.equal(calls, VALUES);
  assert.equal(await bench.committed(), VALUES.toSpliced(13, 1));
  assert.equal(await bench.committed(DEAD), ["v13"]);
  assert.match(bench.warned("ODRADEK_DEAD_LETTER").join(), "the output of in-0 at offset 13");
});

test("without dead letters, run commits up to a rejected output and throws", async () => {
  const bench = new ProcessingBench();
  bench.fake.log("out").invalidValue = "v13";
  const error = await bench.failureOf((await start(bench)).running);
  assert.ok(error instanceof RecordError && error.offset === 13);
  assert.equal(await bench.committed(), VALUES.slice(0, 13));
  assert.equal([...bench.fake.group("g").offsets.values()], [13]);
});

test("an oversized output makes the others be aborted at most once", async () => {
  const bench = new ProcessingBench();
  bench.fake.log("out").batchBytesMax = 1000;
  await bench.write(VALUES);
  const handler: Handler = ({ value }, { send }) => {
    send(OUTPUT, { value });
    if (value === "v13") send(OUTPUT, { value: "x".repeat(2000) });
  };
  void bench.connect().processor("g").run(INPUT, handler, { deadLetters: DEAD });
  await bench.pass(5000);
  assert.equal(await bench.committed(), VALUES.toSpliced(13, 1));
  assert.equal(await bench.committed(DEAD), ["v13"]);
  const copies = VALUES.map((value) =>
    bench.fake
      .log("out")
      .values()
      .filter((one) => one === value),
  );
  assert.is(Math.max(...copies.map(({ length }) => length)), 2);
});

for (const to of [{ topic: "tenant acme" }, { topic: "missing" }, { topic: "out", partition: 9 }]) {
  const route: Handler = ({ value }, { send }) =>
    send({ topic: "out", ...(value === "v13" && to), value });

  test(`an input with an output to ${JSON.stringify(to)} becomes a dead letter`, async () => {
    const bench = new ProcessingBench();
    await bench.write(VALUES);
    void bench.connect().processor("g").run(INPUT, route, { deadLetters: DEAD });
    await bench.pass(15_000);
    assert.equal(await bench.committed(), VALUES.toSpliced(13, 1));
    assert.equal(await bench.committed(DEAD), ["v13"]);
  });

  test(`without dead letters, the error for ${JSON.stringify(to)} names the input`, async () => {
    const bench = new ProcessingBench();
    await bench.write(VALUES);
    const running = bench.connect().processor("g", { commitTimeoutMs: 15_000 }).run(INPUT, route);
    assert.match((await bench.failureOf(running)).message, "in-0 at offset 13");
    assert.equal(await bench.committed(), VALUES.slice(0, 13));
  });
}

test("a misspelt output topic makes no dead letters, and fails a run that stops", async () => {
  const bench = new ProcessingBench();
  bench.fake.topics.delete(OUTPUT.name);
  const { processor, running } = await start(bench, {}, { deadLetters: DEAD });
  await bench.pass(20_000);
  void processor.close();
  assert.match((await bench.failureOf(running)).message, /with 20 processed.*out does not exist/);
  assert.equal(bench.warned("ODRADEK_DEAD_LETTER"), []);
});

test("handlers pause while a transaction is old", async () => {
  const bench = new ProcessingBench();
  await bench.write(VALUES);
  bench.fake.plan("EndTxn", "COORDINATOR_NOT_AVAILABLE", 1000);
  let calls = 0;
  void bench
    .connect()
    .processor("g")
    .run(INPUT, () => sleep(bench.fake.clock, 500).then(() => calls++));
  await bench.pass(8000);
  assert.ok(calls <= 4, `${calls} calls`);
  bench.fake.unplan();
  await bench.pass(15_000);
  assert.is(calls, VALUES.length);
});

test("a dead letter that is too large or invalid fails run", async () => {
  for (const [value, expected] of [
    ["x".repeat(2000), /dead letter for in-0 at offset 0.*Raise max.message.bytes/],
    ["invalid", /dead letter for in-0 at offset 0/],
  ] as const) {
    const bench = new ProcessingBench();
    bench.fake.addTopic(DEAD.name, 1);
    Object.assign(bench.fake.log(DEAD.name), { batchBytesMax: 1000, invalidValue: "invalid" });
    await bench.write([value]);
    const options = { retry: { maxAttempts: 1 }, deadLetters: DEAD };
    const processor = bench.connect().processor("g");
    const running = processor.run(INPUT, () => Promise.reject("own"), options);
    assert.match((await bench.failureOf(running)).message, expected);
    assert.equal(await bench.committed(DEAD), []);
  }
});

test.run();
