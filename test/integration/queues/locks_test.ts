// A queue's locks on the embedded broker: renewal, expiry by the test clock, and injected faults.
// Runs in test:full.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { until } from "../../harness/wait.ts";
import { QueueBench, SHORT_LOCKS } from "./queue_bench.ts";

const test = suite("queue locks");

const LOCK_MS = 30_000;

test("a lock is renewed while its handler runs", async () => {
  await using b = await QueueBench.start();
  const worker = b.worker();
  const call = await worker.call(0);
  await b.broker.clock.advance(LOCK_MS * 0.7);
  const count = b.counted("requests", "ShareAcknowledge");
  await until(() => b.counted("requests", "ShareAcknowledge") > count);
  await b.broker.clock.advance(LOCK_MS * 0.7);
  call.resolve();
  await until(() => worker.acknowledged.length > 0);
  assert.equal([worker.acknowledged, call.context.signal.aborted], [["0 accept"], false]);
});

test("an expired lock goes to another worker, and aborts the first one's signal", async () => {
  await using b = await QueueBench.start();
  const first = b.worker();
  const { context, resolve } = await first.call(0);
  const second = b.worker();
  await b.broker.clock.advance(LOCK_MS);
  assert.is((await second.call(0)).context.deliveryCount, 2);
  await until(() => context.signal.aborted);
  assert.match(context.signal.reason.message, /lock was lost/);
  resolve();
  await first.queue.close();
  assert.equal([first.acknowledged, b.counted("lost_locks")], [[], 1]);
  assert.match(b.messages("ODRADEK_LOCK_LOST")[0] ?? "", /jobs-0 at offset 0/);
});

test("a renewal during an advance of the clock comes too late", async () => {
  await using b = await QueueBench.start();
  const { context } = await b.worker().call(0);
  // This timer takes enough real time for a renewal to become due.
  const { clock } = b.broker;
  clock.schedule(LOCK_MS / 2, () => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1100);
    for (let ms = 1; ms < 50; ms++) clock.schedule(ms, () => undefined);
  });
  await clock.advance(LOCK_MS);
  await until(() => context.signal.aborted);
});

test("a redelivery to the same worker supersedes the running handler", async () => {
  await using b = await QueueBench.start();
  const worker = b.worker({ concurrency: 2 });
  const first = await worker.call(0);
  await b.broker.clock.advance(LOCK_MS);
  const second = await worker.call(1);
  assert.equal([first.context.signal.aborted, second.context.signal.aborted], [true, false]);
  first.resolve();
  second.reject(new Error("on purpose"));
  assert.is((await worker.call(2)).context.failures, 1);
});

test("one lost lock does not fail the acknowledgements beside it", async () => {
  await using b = await QueueBench.start();
  const worker = b.worker({ concurrency: 5 });
  await worker.call(0);
  await b.broker.clock.advance(LOCK_MS * 0.7);
  await b.send(4);
  await worker.call(4);
  await b.broker.clock.advance(LOCK_MS * 0.4);
  for (const { resolve } of worker.calls) resolve();
  await worker.queue.close();
  const others = worker.acknowledged.filter((one) => !one.startsWith("0"));
  assert.equal(others.sort(), ["1 accept", "2 accept", "3 accept", "4 accept"]);
});

test("a closed connection aborts the handlers, and the worker continues", async () => {
  await using b = await QueueBench.start();
  const worker = b.worker({ concurrency: 2 });
  const first = await worker.call(0);
  b.broker.disconnect();
  const second = await worker.call(1);
  assert.equal([first.context.signal.aborted, second.context.deliveryCount], [true, 2]);
  second.resolve();
  await until(() => worker.acknowledged.includes("0 accept"));
});

test("a lock that cannot be renewed in time aborts the signal", async () => {
  await using b = await QueueBench.start(SHORT_LOCKS);
  b.broker.delay("ShareAcknowledge", 20_000);
  const { context } = await b.worker().call(0);
  await until(() => context.signal.aborted);
  assert.match(context.signal.reason.message, /The lock has expired/);
  b.broker.disconnect();
});

test("a group that disables renewals keeps its locks", async () => {
  await using b = await QueueBench.start({ group: { "share.renew.acknowledge.enable": "false" } });
  const worker = b.worker();
  const { resolve, context } = await worker.call(0);
  assert.match(await until(() => b.messages("ODRADEK_REFUSED")[0]), /Cannot renew locks/);
  resolve();
  await worker.queue.close();
  assert.equal([worker.acknowledged, context.signal.aborted], [["0 accept"], false]);
});

for (const error of ["INVALID_SHARE_SESSION_EPOCH", "SHARE_SESSION_NOT_FOUND"] as const) {
  test(`an acknowledgement is sent again in a new session after ${error}`, async () => {
    await using b = await QueueBench.start();
    const worker = b.worker();
    const { resolve } = await worker.call(0);
    b.broker.refuse("ShareAcknowledge", error);
    const closed = worker.queue.close();
    resolve();
    await closed;
    assert.equal(worker.acknowledged, ["0 accept"]);
  });
}

test("an acknowledgement without a response is reported as failed", async () => {
  await using b = await QueueBench.start();
  const worker = b.worker();
  const { resolve } = await worker.call(0);
  b.broker.disconnect("ShareAcknowledge");
  const closed = worker.queue.close();
  resolve();
  await Promise.all([closed, worker.running]);
  assert.equal(worker.acknowledged, ["0 accept failed"]);
});

test("the worker survives errors of the coordinator and of sessions", async () => {
  await using b = await QueueBench.start();
  b.broker.refuse("ShareGroupHeartbeat", "NOT_COORDINATOR");
  b.broker.refuse("ShareGroupHeartbeat", "FENCED_MEMBER_EPOCH");
  b.broker.disconnect("ShareGroupHeartbeat");
  b.broker.refuse("ShareFetch", "SHARE_SESSION_LIMIT_REACHED", 2);
  const worker = b.worker();
  assert.is(worker.queue.health, "joining");
  assert.is((await worker.call(0)).context.deliveryCount, 1);
  assert.is(worker.queue.health, "reading");
});

test.run();
