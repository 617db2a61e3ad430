// When a handler may start, and when its record counts as processed.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { RetriableSerdeError } from "../../serdes/retriable_serde_error.ts";
import { type Serde, text } from "../../serdes/serde.ts";
import { topic } from "../../serdes/topic.ts";
import { ConsumerBench, letters } from "../../testing/consumer_bench.ts";

const test = suite("groups/running/attempts");

const never = (): Promise<void> => new Promise(() => undefined);

for (const assignor of ["range", "cooperative-sticky"] as const) {
  test(`${assignor}: a handler that returns because its signal aborted is repeated`, async () => {
    const b = new ConsumerBench(2);
    b.write("ab", 0);
    b.write("cd", 1);
    const finished: unknown[] = [];
    for (const _ of [1, 2]) {
      const running = b.consumer({ assignors: [assignor] }).run(
        letters,
        async ({ value }, { signal }) => {
          for (let step = 0; step < 50; step++) {
            if (signal.aborted) return;
            await b.sleep(100);
          }
          finished.push(value);
        },
        { concurrency: 2 },
      );
      b.watch(running);
      await b.pass(2000);
    }
    await b.pass(20_000);
    assert.equal(finished.sort(), ["a", "b", "c", "d"]);
  });
}

test("a handler that never reads its signal completes its record during a revocation", async () => {
  const b = new ConsumerBench(2);
  b.write("a", 0);
  b.write("b", 1);
  const started: unknown[] = [];
  for (const _ of [1, 2]) {
    const handle = ({ value }: { value: unknown }) => started.push(value) && b.sleep(5000);
    b.watch(b.consumer().run(letters, handle, { concurrency: 2 }));
    await b.pass(2000);
  }
  await b.pass(10_000);
  assert.equal([started.sort(), b.committed(0), b.committed(1)], [["a", "b"], 1, 1]);
});

test("a handler that returns because it timed out is retried", async () => {
  const b = new ConsumerBench();
  b.write("a");
  const attempts: number[] = [];
  const running = b.consumer().run(
    letters,
    async (_, { signal, failures }) => {
      attempts.push(failures);
      while (failures === 0 && !signal.aborted) await b.sleep(100);
    },
    { timeoutMs: 1000 },
  );
  b.watch(running);
  await b.pass(5000);
  assert.equal([attempts, b.committed()], [[0, 1], 1]);
});

test("a handler that exceeds its timeout keeps its key, and health shows it", async () => {
  const b = new ConsumerBench();
  b.write("aA");
  const consumer = b.consumer();
  const stored: unknown[] = [];
  const running = consumer.run(
    letters,
    async ({ value }, { failures }) => {
      await b.sleep(value === "a" && failures === 0 ? 5000 : 1);
      stored.push(value);
    },
    { timeoutMs: 1000, order: "key", concurrency: 4 },
  );
  b.watch(running);
  await b.pass(3000);
  assert.is(consumer.health, "stuck");
  assert.match(b.messages("ODRADEK_STUCK").join(), /t-0 at offset 0 exceeded timeoutMs \(1000 ms/);
  await b.pass(5000);
  assert.equal([stored, b.committed(), consumer.health], [["a", "A"], 2, "reading"]);
});

test("a member whose heartbeats get no response stops its handlers", async () => {
  const b = new ConsumerBench(1, { nodes: 2 });
  b.fake.moveLeader("t", 0, 2);
  b.write("x".repeat(300));
  const consumer = b.consumer({ sessionTimeoutMs: 3000 });
  let lastStartMs = 0;
  let abortCount = 0;
  const running = consumer.run(letters, (_, { signal }) => {
    lastStartMs = b.nowMs;
    signal.addEventListener("abort", () => abortCount++);
    return b.sleep(100);
  });
  b.watch(running);
  await b.pass(2000);
  b.fake.frozen.add(1);
  await b.pass(15_000);
  assert.ok(lastStartMs <= 5000, `a handler started at ${lastStartMs} ms`);
  assert.equal([abortCount, consumer.health], [1, "unreachable"]);
  assert.match(b.messages("ODRADEK_PARTITIONS_LOST").join(), /sessionTimeoutMs \(3000 ms\)/);
  b.fake.frozen.clear();
  await b.pass(120_000);
  assert.is(b.committed(), 300);
});

test("a handler that returns after its partition was lost does not count", async () => {
  const b = new ConsumerBench();
  b.write("ab");
  const started: unknown[] = [];
  const handle = ({ value }: { value: unknown }) => started.push(value) && b.sleep(3000);
  b.watch(b.consumer().run(letters, handle));
  await b.pass(1500);
  b.fake.plan("Heartbeat", "UNKNOWN_MEMBER_ID");
  await b.pass(15_000);
  assert.equal([started, b.committed()], [["a", "a", "b"], 2]);
});

test("a partition whose handler was abandoned stays paused until that returns", async () => {
  const b = new ConsumerBench();
  b.write("a");
  const startsMs: number[] = [];
  const handle = () => b.sleep(startsMs.push(b.nowMs) === 1 ? 30_000 : 1);
  b.watch(b.consumer({ rebalanceTimeoutMs: 5000 }).run(letters, handle, { concurrency: 2 }));
  await b.pass(1500);
  b.fake.plan("Heartbeat", "UNKNOWN_MEMBER_ID");
  await b.pass(15_000);
  assert.equal([b.rebalances, startsMs.length], [["assigned 0", "lost 0", "assigned 0"], 1]);
  await b.pass(20_000);
  assert.equal([startsMs.length, b.committed()], [2, 1]);
});

for (const order of ["partition", "key"] as const) {
  test(`order ${order}: pause holds back retries and queued records`, async () => {
    const b = new ConsumerBench();
    b.write("aAaA");
    const consumer = b.consumer();
    let pause: Disposable | undefined;
    let calls = 0;
    const handle = async () => {
      await b.sleep(10);
      if (++calls > 1) return;
      pause = consumer.pause(letters);
      throw new Error("the database is down");
    };
    b.watch(consumer.run(letters, handle, { order, concurrency: 4 }));
    await b.pass(10_000);
    assert.is(calls, 1);
    pause?.[Symbol.dispose]();
    await b.pass(3000);
    assert.equal([calls, b.committed()], [5, 4]);
  });
}

test("no handler starts for a record that was deserialized during a pause", async () => {
  const b = new ConsumerBench();
  b.write("a");
  const consumer = b.consumer();
  const value: Serde<string> = { ...text, decode: () => b.sleep(2000).then(() => "a") };
  let calls = 0;
  b.watch(consumer.run(topic("t", { value }), () => calls++));
  await b.pass(1000);
  const pause = consumer.pause("t");
  await b.pass(5000);
  assert.is(calls, 0);
  pause[Symbol.dispose]();
  await b.pass(5000);
  assert.equal([calls, b.committed()], [1, 1]);
});

test("seek takes effect before the next handler starts", async () => {
  for (const isAsync of [false, true]) {
    const b = new ConsumerBench();
    b.write("abcdef");
    const consumer = b.consumer();
    let seen = "";
    const running = consumer.run(letters, ({ value }) => {
      seen += value;
      if (value === "b") consumer.seek({ offset: 4 });
      return isAsync ? b.sleep(1) : undefined;
    });
    b.watch(running);
    await b.pass(3000);
    assert.equal([seen, b.committed()], ["abef", 6]);
  }
});

test("a seek just before the run stops is what close commits", async () => {
  const b = new ConsumerBench();
  b.write("abc");
  const consumer = b.consumer();
  const stop = new AbortController();
  const running = consumer.run(
    letters,
    (record) => {
      if (record.value !== "b") return;
      consumer.seek(record);
      stop.abort();
    },
    { signal: stop.signal },
  );
  await b.time(running.then(() => consumer.close()));
  assert.is(b.committed(), 1);
});

test("no handler starts before the listener of an assignment has returned", async () => {
  const b = new ConsumerBench();
  b.write("abc");
  const consumer = b.consumer({
    onRebalance: () => b.sleep(2000).then(() => consumer.seek({ offset: 2 })),
  });
  let seen = "";
  b.watch(consumer.run(letters, ({ value }) => (seen += value)));
  await b.pass(5000);
  assert.is(seen, "c");
});

test("close with drainTimeoutMs aborts the handlers, and commits the rest", async () => {
  const b = new ConsumerBench();
  b.write("ab");
  const consumer = b.consumer();
  let last: AbortSignal | undefined;
  const running = consumer.run(letters, ({ value }, { signal }) => {
    last = signal;
    return value === "b" ? never() : undefined;
  });
  await b.pass(500);
  const tookMs = await b.time(Promise.all([consumer.close({ drainTimeoutMs: 2000 }), running]));
  assert.ok(tookMs >= 2000 && tookMs < 2100, `${tookMs} ms`);
  assert.equal([last?.aborted, b.committed(), b.group.members.size], [true, 1, 0]);
});

test("a backlog in one topic does not starve another", async () => {
  const b = new ConsumerBench(8);
  b.fake.addTopic("urgent", 1);
  for (let partition = 0; partition < 8; partition++) b.write("x".repeat(300), partition);
  const seen: string[] = [];
  const handle = (record: { topic: string }) => seen.push(record.topic) && b.sleep(100);
  b.watch(b.consumer().run([letters, topic("urgent")], handle));
  await b.pass(2000);
  const before = seen.length;
  b.write("uuu", 0, "urgent");
  await b.pass(1500);
  assert.is(seen.slice(before).filter((name) => name === "urgent").length, 3);
});

test("a backlog in one partition does not starve another", async () => {
  const b = new ConsumerBench(2);
  b.write("x".repeat(300), 0);
  b.write("y".repeat(300), 1);
  b.watch(b.consumer().run(letters, () => b.sleep(100)));
  await b.pass(5000);
  assert.ok((b.committed(0) ?? 0) > 10 && (b.committed(1) ?? 0) > 10);
});

/** A serde that is unavailable until `untilMs`. */
function registry(b: ConsumerBench, untilMs: number, isAsync: boolean): Serde<string> {
  const decode = (bytes: Buffer): string => {
    if (b.nowMs < untilMs) throw new RetriableSerdeError("the registry is down");
    return bytes.toString();
  };
  return { ...text, decode: isAsync ? async (bytes: Buffer) => decode(bytes) : decode };
}

test("RetriableSerdeError uses no attempts and writes no dead letter", async () => {
  for (const isAsync of [false, true]) {
    const b = new ConsumerBench();
    b.fake.addTopic("dead", 1);
    b.write("ab");
    const consumer = b.consumer();
    let seen = "";
    const typed = topic("t", { value: registry(b, 10_000, isAsync) });
    const options = { deadLetters: "dead", retry: { maxAttempts: 1, maxMs: 1000 } };
    b.watch(consumer.run(typed, ({ value }) => (seen += value), options));
    await b.pass(9000);
    assert.is(consumer.health, "stuck");
    await b.pass(5000);
    assert.equal([seen, b.fake.log("dead").values(), consumer.health], ["ab", [], "reading"]);
  }
});

test("a serde that stays unavailable fails the run after rebalanceTimeoutMs", async () => {
  const b = new ConsumerBench();
  b.write("a");
  const typed = topic("t", { value: registry(b, Number.POSITIVE_INFINITY, false) });
  b.watch(b.consumer({ rebalanceTimeoutMs: 5000 }).run(typed, () => undefined));
  await b.pass(15_000);
  assert.match(String(b.failures[0]), /unavailable for 5000 ms on t-0 at offset 0: the registry/);
});

test.run();
