// The options, errors and shutdown of a queue's `run`, on the embedded broker.

import { RecordError, RetriableSerdeError, Rejected, topic } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { until } from "../../harness/wait.ts";
import { errorOf, GROUP, JOBS, QueueBench, SHORT_LOCKS } from "./queue_bench.ts";

const test = suite("queue run");

test("maxAttempts counts attempts, and shouldRetry rejects at once", async () => {
  await using b = await QueueBench.start();
  const shouldRetry = (error: unknown): boolean => !(error instanceof TypeError);
  const worker = b.worker({ retry: { maxAttempts: 2, shouldRetry } });
  await b.untilScheduling();
  for (const index of [0, 1]) (await worker.call(index)).reject(new Error("on purpose"));
  await until(() => worker.acknowledged.length === 2);
  await b.send(1);
  (await worker.call(2)).reject(new TypeError("permanent"));
  await worker.queue.close();
  assert.equal(worker.acknowledged, ["0 release", "0 reject", "1 reject"]);
  assert.equal([b.counted("retried_records"), b.counted("rejected_records")], [1, 2]);
  assert.match(b.messages("ODRADEK_DEAD_LETTER").join(), /offset 1 .*"dlq.workers": permanent/);
});

test("a job in its backoff occupies no handler", async () => {
  await using b = await QueueBench.start({ records: 2 });
  const worker = b.worker({ retry: { initialMs: 3_600_000, maxMs: 3_600_000 } });
  (await worker.call(0)).reject(new Error("on purpose"));
  assert.is((await worker.call(1)).offset, 1);
  await until(() => worker.acknowledged.includes("0 release"));
  assert.is((await b.broker.records("queue.workers.delayed")).length, 1);
});

test("the group's delivery limit is the default of maxAttempts", async () => {
  await using b = await QueueBench.start({ group: { "share.delivery.count.limit": "2" } });
  const worker = b.worker({ deadLetters: "jobs.dead" });
  await b.untilScheduling();
  for (const index of [0, 1]) (await worker.call(index)).reject(new Error("on purpose"));
  const [letter] = await b.broker.records("jobs.dead", { count: 1, timeoutMs: 30_000 });
  assert.is(letter?.headers["__dlq.errors.delivery.count"], "2");
  assert.is(letter?.headers["__dlq.errors.topic"], "jobs");
  assert.not.match(Object.keys(letter?.headers ?? {}).join(), "odradek.");
  await worker.queue.close();
  assert.equal(worker.acknowledged, ["0 release", "0 reject"]);
});

test("a dead letter that cannot be written fails the run, and releases the record", async () => {
  await using b = await QueueBench.start();
  const worker = b.worker({ deadLetters: "jobs.dead" });
  b.broker.refuse("Produce", "TOPIC_AUTHORIZATION_FAILED");
  (await worker.call(0)).reject(new Rejected("no address"));
  assert.instance(await errorOf(worker.running), RecordError);
  assert.equal([worker.acknowledged, worker.queue.health], [["0 release"], "ended"]);
});

test("an oversized record leaves a dead letter with its offset in its last delivery", async () => {
  await using b = await QueueBench.start({
    records: 0,
    group: { "share.delivery.count.limit": "2" },
  });
  await b.kafka.admin.createTopics([
    { name: "jobs.dead", configs: { "max.message.bytes": "999" } },
  ]);
  await using producer = b.kafka.producer();
  await producer.send(JOBS, { key: "k", value: "x".repeat(1000) });
  for (const letterCount of [0, 1]) {
    const worker = b.worker({ deadLetters: "jobs.dead" });
    if (letterCount === 0) (await worker.call(0)).reject(new Rejected("no address"));
    assert.match((await errorOf(worker.running)).message, "Raise max.message.bytes");
    await worker.queue.close();
    assert.is((await b.broker.records("jobs.dead")).length, letterCount);
  }
  const [letter] = await b.broker.records("jobs.dead");
  assert.equal([letter?.value, letter?.headers["__dlq.errors.offset"]], [null, "0"]);
  assert.match(`${letter?.headers["__dlq.errors.message"]}`, "(without its value");
});

test("a last delivery leaves a dead letter if the key and headers are oversized too", async () => {
  const group = { "share.delivery.count.limit": "2" };
  await using b = await QueueBench.start({ records: 0, group });
  const configs = { "max.message.bytes": "999" };
  await b.kafka.admin.createTopics([{ name: "jobs.dead", configs }]);
  await using producer = b.kafka.producer();
  const large = "x".repeat(1000);
  await producer.send(JOBS, { key: large, value: "v", headers: [{ key: "h", value: large }] });
  for (let delivery = 1; delivery <= 2; delivery++) {
    const worker = b.worker({ deadLetters: "jobs.dead" });
    if (delivery === 1) (await worker.call(0)).reject(new Rejected("no address"));
    assert.match((await errorOf(worker.running)).message, "Raise max.message.bytes");
    await worker.queue.close();
  }
  const [letter] = await b.broker.records("jobs.dead");
  assert.equal([letter?.key, letter?.headers["__dlq.errors.offset"]], [null, "0"]);
});

test("a handler that hangs in its last attempt gets one dead letter", async () => {
  await using b = await QueueBench.start(SHORT_LOCKS);
  const worker = b.worker({ deadLetters: "jobs.dead", retry: { maxAttempts: 1 }, timeoutMs: 20 });
  const { reject } = await worker.call(0);
  await until(() => worker.acknowledged.includes("0 reject"));
  reject(new Error("too late"));
  await worker.queue.close();
  const letters = await b.broker.records("jobs.dead");
  assert.equal(
    letters.map(({ headers }) => headers["__dlq.errors.class"]),
    ["TimeoutError"],
  );
});

test("after a timeout, a handler that has read its signal is not accepted", async () => {
  await using b = await QueueBench.start();
  const worker = b.worker({ timeoutMs: 20 });
  await b.untilScheduling();
  const { context, resolve } = await worker.call(0);
  await until(() => context.signal.aborted);
  assert.equal([context.signal.reason.name, worker.queue.health], ["TimeoutError", "stuck"]);
  resolve();
  // The second handler ignores its signal, so it may succeed late.
  const second = await worker.call(1);
  await until(() => b.messages("ODRADEK_STUCK").length === 2);
  second.resolve();
  await worker.queue.close();
  assert.equal(worker.acknowledged, ["0 release", "0 accept"]);
});

test("the attempt of a handler that ignores its timeout fails", async () => {
  await using b = await QueueBench.start(SHORT_LOCKS);
  await b.worker({ timeoutMs: 20 }).call(0);
  const { context } = await b.worker().call(0);
  assert.equal([context.failures, context.deliveryCount], [1, 2]);
});

test('onTimeout "abandon" releases the record without waiting', async () => {
  await using b = await QueueBench.start();
  const worker = b.worker({ timeoutMs: 20, onTimeout: "abandon" });
  // `failures` grows again when this attempt times out too.
  assert.is((await worker.call(1)).context.deliveryCount, 2);
});

test("close waits for handlers, and after drainTimeoutMs releases their records", async () => {
  await using b = await QueueBench.start({ records: 2 });
  const worker = b.worker({ concurrency: 2 });
  const [first, second] = [await worker.call(0), await worker.call(1)];
  const closed = worker.queue.close({ drainTimeoutMs: 50 });
  assert.is(worker.queue.close(), closed);
  assert.is(first.context.signal.aborted, false);
  first.resolve();
  await Promise.all([closed, worker.running]);
  assert.equal(worker.acknowledged, ["0 accept", "1 release"]);
  assert.is(second.context.signal.aborted, true);
});

test("destroying the cluster fails the run, and aborts its handlers", async () => {
  await using b = await QueueBench.start();
  const worker = b.worker({ concurrency: 2 });
  const { context, resolve } = await worker.call(0);
  b.kafka.destroy();
  await until(() => context.signal.aborted);
  await until(() => b.counted("failed_requests", "ShareFetch") > 0);
  resolve();
  assert.match((await errorOf(worker.running)).message, /The client is closed/);
});

test("an unavailable serde uses no delivery", async () => {
  await using b = await QueueBench.start();
  let failures = 0;
  const decode = async (): Promise<string> => {
    if (failures++ < 2) throw new RetriableSerdeError("the registry is down");
    return await Promise.resolve("decoded");
  };
  const jobs = topic(JOBS.name, { value: { encode: (value: string) => value, decode } });
  const stop = new AbortController();
  const seen: unknown[] = [];
  await b.kafka.queue(GROUP).run(
    jobs,
    ({ value }, { deliveryCount }) => {
      seen.push(value, deliveryCount);
      stop.abort();
    },
    { signal: stop.signal },
  );
  assert.equal(seen, ["decoded", 1]);
});

test("a missing topic is reported, and consumed once it exists", async () => {
  await using b = await QueueBench.start();
  const stop = new AbortController();
  const later = topic("later");
  const running = b.kafka.queue(GROUP).run(later, () => stop.abort(), { signal: stop.signal });
  const warning = await until(() => b.messages("ODRADEK_REFUSED")[0]);
  assert.match(warning, /waiting for topic "later"/);
  await b.kafka.admin.createTopics([{ name: later.name }]);
  await b.kafka.producer().send({ topic: later.name, value: "job" });
  await running;
});

test("a cluster without share groups fails the run with a remedy", async () => {
  await using b = await QueueBench.start();
  b.broker.refuse("ShareGroupHeartbeat", "UNSUPPORTED_VERSION");
  const { message } = await errorOf(b.worker().running);
  assert.match(message, /^Cannot run queue "workers": .*--feature share.version=1/);
});

test("a denied fetch fails the run", async () => {
  await using b = await QueueBench.start();
  b.broker.refuse("ShareFetch", "GROUP_AUTHORIZATION_FAILED");
  assert.match((await errorOf(b.worker().running)).message, /needs READ on the group/);
});

test("a queue has one run at a time", async () => {
  await using b = await QueueBench.start();
  const { queue } = b.worker();
  assert.match((await errorOf(queue.run(JOBS, () => undefined))).message, /already running/);
});

test("a consumer's run does not retry Rejected either", async () => {
  await using b = await QueueBench.start();
  const error = await errorOf(
    b.kafka.consumer("readers").run(JOBS, () => Promise.reject(new Rejected("no address"))),
  );
  assert.match(error.message, /failed once on jobs-0 at offset 0: no address/);
});

test.run();
