// A program's handler over the records of a member, against a fake coordinator on a simulated
// network: what it is given when, what becomes of failures, and what is committed meanwhile.

import { sleep } from "@odradek/base";
import { buildBatch } from "@odradek/protocol/records/builder";
import { readRecords } from "@odradek/protocol/records/record";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { ClusterSettings } from "../../cluster/connections.ts";
import { Chunk } from "../../consumer/chunk.ts";
import { RecordError } from "../../record_error.ts";
import { json, text } from "../../serdes/serde.ts";
import { topic } from "../../serdes/topic.ts";
import { FakeCluster } from "../../testing/fake_cluster.ts";
import type { GroupConsumer } from "../group_consumer.ts";
import type { HandlerContext } from "../../dispatch/record_task.ts";
import type { RunOptions } from "./run_options.ts";

const test = suite("groups/running/run");

const letters = topic("t", { value: text });
const utf8 = new TextEncoder();

type Handle = (value: string, context: HandlerContext) => unknown;

class Bench {
  readonly fake = new FakeCluster();
  readonly consumer: GroupConsumer;
  failure: unknown;

  constructor(partitions = 1, settings?: ClusterSettings) {
    this.fake.addTopic("t", partitions);
    this.consumer = this.fake.cluster(settings).consumer("g", {
      heartbeatMs: 500,
      autoCommitMs: 1000,
      rebalanceTimeoutMs: 5000,
    });
  }

  /** Each letter is a record. A capital letter has the key of the small one. */
  write(values: string, partition = 0): void {
    const records = [...values].map((value) => ({
      key: utf8.encode(value.toLowerCase()),
      value: utf8.encode(value),
      timestamp: 1234,
    }));
    this.fake.log("t", partition).append(buildBatch(records), 0);
  }

  run(handle: Handle, options?: RunOptions): Promise<void> {
    const running = this.consumer.run(
      letters,
      ({ value }, context) => handle(value as string, context),
      options,
    );
    return running.catch((error: unknown) => void (this.failure = error));
  }

  sleep(ms: number): Promise<void> {
    return sleep(this.fake.clock, ms);
  }

  pass(ms: number): Promise<void> {
    return this.fake.clock.runUntil(this.fake.clock.monotonic() + ms);
  }

  get committed(): number | undefined {
    return this.fake.group("g").offsets.get("t 0");
  }
}

test("GroupConsumer.run begins with no record after its signal has aborted", async () => {
  const b = new Bench();
  b.write("abcdef");
  const ending = new AbortController();
  let handled = "";
  const running = b.run(
    (value) => {
      handled += value;
      if (value === "c") ending.abort();
    },
    { signal: ending.signal },
  );
  await b.pass(4000);
  await running;
  assert.is(handled, "abc");
  await b.fake.clock.runFor(b.consumer.close());
  assert.is(b.committed, 3);
});

test("GroupConsumer.run begins again where the last run has handled nothing", async () => {
  const b = new Bench();
  b.write("abc");
  const consumer = b.fake.cluster().consumer("g", { autoCommitMs: false });
  const ending = new AbortController();
  const { records } = Chunk.prototype;
  // As those of a large batch, which take a while to unpack.
  Chunk.prototype.records = async function* () {
    await b.sleep(10_000);
    yield* records.call(this);
  };
  const first = consumer.run(letters, () => undefined, { signal: ending.signal });
  await b.pass(4000);
  Chunk.prototype.records = records;
  ending.abort();
  await b.fake.clock.runFor(first);
  let handled = "";
  const second = consumer.run(letters, ({ value }) => void (handled += value));
  await b.pass(4000);
  assert.is(handled, "abc");
  await b.fake.clock.runFor(Promise.all([second, consumer.close()]));
});

test("GroupConsumer.run handles one record after the other", async () => {
  const b = new Bench();
  b.write("abc");
  const log: string[] = [];
  void b.run(async (value) => {
    log.push(`+${value}`);
    await b.sleep(10);
    log.push(`-${value}`);
  });
  await b.pass(4000);
  assert.is(log.join(""), "+a-a+b-b+c-c");
  assert.is(b.committed, 3);
});

test("GroupConsumer.run keeps the order of a partition, or only that of a key", async () => {
  for (const [order, expected] of [
    ["partition", "+a-a+A-A+b-b"],
    ["key", "+a+b-a+A-b-A"],
  ] as const) {
    const b = new Bench();
    b.write("aAb");
    const log: string[] = [];
    const handle: Handle = async (value) => {
      log.push(`+${value}`);
      await b.sleep(10);
      log.push(`-${value}`);
    };
    void b.run(handle, { concurrency: 8, order });
    await b.pass(3000);
    assert.is(log.join(""), expected);
  }
});

test("GroupConsumer.run works on as many records as it is told", async () => {
  const b = new Bench(4);
  for (const partition of [0, 1, 2, 3]) b.write("abcdef", partition);
  let [busy, most, count] = [0, 0, 0];
  const handle: Handle = async () => {
    most = Math.max(most, ++busy);
    await b.sleep(10);
    busy--;
    count++;
  };
  void b.run(handle, { concurrency: 5, order: "key" });
  await b.pass(4000);
  assert.equal([most, count], [5, 24]);
});

test("GroupConsumer.run commits up to the first record that is not done", async () => {
  const b = new Bench();
  b.write("abcdef");
  const handle: Handle = (value) => b.sleep(value === "c" ? 60_000 : 1);
  void b.run(handle, { concurrency: 2, order: "key", timeoutMs: 120_000 });
  await b.pass(5000);
  assert.is(b.committed, 2);
  await b.pass(60_000);
  assert.is(b.committed, 6);
  assert.is(b.fake.group("g").generation, 1, "it has stayed in the group");
});

test("GroupConsumer.run tries again, and other keys go on meanwhile", async () => {
  const b = new Bench();
  b.write("abABc");
  const log: string[] = [];
  const handle: Handle = (value, { failures }) => {
    log.push(value + failures);
    if (value === "a" && failures < 3) throw new Error("not yet");
  };
  void b.run(handle, { order: "key" });
  await b.pass(5000);
  assert.equal(log, ["a0", "b0", "B0", "c0", "a1", "a2", "a3", "A0"]);
  assert.is(b.committed, 5);
});

test("GroupConsumer.run dead-letters a permanent failure and continues", async () => {
  const b = new Bench();
  b.write("ab");
  b.fake.addTopic("dead", 1);
  const done: string[] = [];
  const handle: Handle = async (value) => {
    await b.sleep(1);
    if (value === "a") throw new Error("no such customer");
    done.push(value);
  };
  void b.run(handle, { deadLetters: "dead", retry: { maxAttempts: 3 } });
  await b.pass(6000);
  assert.equal([done, b.committed], [["b"], 2]);
  const [batch] = b.fake.log("dead").batches;
  const [letter] = batch === undefined ? [] : [...readRecords(batch)];
  assert.ok(letter);
  const read = (bytes: Uint8Array | null): string => Buffer.from(bytes ?? []).toString();
  assert.equal([read(letter.key), read(letter.value)], ["a", "a"]);
  const { "__dlq.errors.stack": stack, ...headers } = Object.fromEntries(
    letter.headers.map(({ key, value }) => [key, read(value)]),
  );
  assert.match(stack ?? "", /^Error: no such customer\n/);
  assert.equal(headers, {
    "__dlq.errors.topic": "t",
    "__dlq.errors.partition": "0",
    "__dlq.errors.offset": "0",
    "__dlq.errors.timestamp": "1234",
    "__dlq.errors.group": "g",
    "__dlq.errors.delivery.count": "3",
    "__dlq.errors.message": "no such customer",
    "__dlq.errors.class": "Error",
  });
});

test("GroupConsumer.run writes a dead letter once, though it is not acknowledged", async () => {
  const b = new Bench(1, { callTimeoutMs: 3000 });
  b.write("ab");
  b.fake.addTopic("dead", 1);
  // The transaction is committed each time, and the producer never hears of it.
  b.fake.plan("EndTxn", "lose", 100);
  const done: string[] = [];
  const handle: Handle = (value) => {
    if (value === "a") throw new Error("no such customer");
    done.push(value);
  };
  void b.run(handle, { deadLetters: "dead", retry: { maxAttempts: 1 } });
  await b.pass(20_000);
  assert.equal([done, b.fake.log("dead").values(), b.committed], [["b"], ["a"], 2]);
});

test("GroupConsumer.run keeps few records back, however many fail", async () => {
  const b = new Bench();
  for (let i = 0; i < 30; i++) b.write("x".repeat(100));
  let count = 0;
  const handle: Handle = () => {
    count++;
    throw new Error("not yet");
  };
  void b.run(handle, {
    order: "key",
    retry: { maxAttempts: 100, initialMs: 60_000, maxMs: 60_000 },
  });
  await b.pass(5000);
  // All have the same key: the others wait, and most of them have not been looked at.
  assert.is(count, 1);
  const [metadata] = b.fake.group("g").metadata.values();
  assert.is(metadata ?? "", "", "nothing behind the first is done");
});

test("GroupConsumer.run throws on a permanent failure without dead letters", async () => {
  const b = new Bench();
  b.write("abc");
  const handle: Handle = (value) => {
    if (value === "b") throw new Error("no such customer");
  };
  void b.run(handle, { retry: { maxAttempts: 2 } });
  await b.pass(4000);
  assert.ok(b.failure instanceof RecordError);
  assert.is(b.failure.message, "The handler failed 2 times on t-0 at offset 1: no such customer");
  assert.is(b.consumer.health, "ended");
  await b.fake.clock.runFor(b.consumer.close());
  assert.is(b.committed, 1);
});

test("GroupConsumer.run does not try again what cannot be decoded", async () => {
  const b = new Bench();
  b.fake.addTopic("dead", 1);
  b.write("1x2");
  const read: (number | null)[] = [];
  const numbers = topic("t", { value: json<number>() });
  const handle = ({ value }: { value: number | null }) => read.push(value);
  void b.consumer.run(numbers, handle, { deadLetters: "dead" });
  await b.pass(4000);
  assert.equal([read, b.committed], [[1, 2], 3]);
  assert.equal(b.fake.log("dead").values(), ["x"]);
});

test("GroupConsumer.run can abandon a handler that does not end", async () => {
  const b = new Bench();
  b.write("abc");
  const log: string[] = [];
  const handle: Handle = async (value, { signal, failures }) => {
    if (value !== "b" || failures > 0) return void log.push(value);
    signal.addEventListener("abort", () => log.push(`aborted ${value}`));
    await new Promise(() => undefined);
  };
  void b.run(handle, { timeoutMs: 2000, onTimeout: "abandon" });
  await b.pass(8000);
  assert.equal([log, b.committed], [["a", "aborted b", "b", "c"], 3]);
});

test("GroupConsumer.run aborts the handler's signal when the partition is taken away", async () => {
  const b = new Bench();
  b.write("abc");
  const log: string[] = [];
  const handle: Handle = async (value, { signal }) => {
    log.push(value);
    if (value !== "b") return;
    await new Promise((_, reject) => {
      signal.addEventListener("abort", () => reject(signal.reason));
    });
  };
  void b.run(handle);
  await b.pass(4000);
  assert.equal([log, b.committed], [["a", "b"], 1]);
  const other = b.fake.cluster().consumer("g", { heartbeatMs: 500 });
  const taken: (string | null)[] = [];
  void other.run(letters, ({ value }) => void taken.push(value));
  await b.pass(4000);
  // Whichever member gets it now, it begins with the record that was not done.
  assert.equal([...log.slice(2), ...taken].slice(0, 1), ["b"]);
});

test("GroupConsumer.run ends by its signal, after the handlers at work", async () => {
  const b = new Bench();
  b.write("ab");
  const ending = new AbortController();
  let isDone = false;
  const handle: Handle = async (_, { signal }) => {
    await b.sleep(3000);
    isDone = !signal.aborted;
  };
  const running = b.run(handle, { signal: ending.signal });
  await b.pass(2000);
  ending.abort();
  await b.fake.clock.runFor(running);
  assert.is(isDone, true);
  await b.fake.clock.runFor(b.consumer.close());
  assert.is(b.committed, 1);
});

test("GroupConsumer.close commits what is done before it waits for handlers", async () => {
  const b = new Bench();
  b.write("ab");
  void b.run((value) => (value === "b" ? new Promise(() => undefined) : undefined));
  await b.pass(1500);
  const closing = b.consumer.close();
  await b.pass(500);
  assert.is(b.committed, 1);
  // The handler that never ends is abandoned after `rebalanceTimeoutMs`.
  await b.fake.clock.runFor(closing);
  assert.is(b.fake.group("g").members.size, 0);
});

test("GroupConsumer.run keeps records back while it is paused", async () => {
  const b = new Bench();
  b.write("abcdef");
  const done: string[] = [];
  const handle: Handle = async (value) => {
    await b.sleep(100);
    done.push(value);
  };
  void b.run(handle);
  while (done.length < 2) await b.pass(50);
  const pause = b.consumer.pause();
  await b.pass(2000);
  assert.is(done.join(""), "abc");
  pause[Symbol.dispose]();
  await b.pass(2000);
  assert.is(done.join(""), "abcdef");
});

test("GroupConsumer.run refuses options by name", async () => {
  const cases: [object, RegExp][] = [
    [{ concurrency: 0 }, /^Invalid concurrency 0: expected a number >= 1$/],
    [{ order: "time" }, /^Invalid order "time": expected one of "partition", "key"$/],
    [{ retry: { maxAttempts: 0 } }, /^Invalid maxAttempts 0: expected a number >= 1$/],
    [{ retry: 3 }, /^Invalid retry 3: expected \{ maxAttempts, /],
    [{ deadLetters: 7 }, /^Invalid deadLetters 7: expected a topic or its name$/],
    [{ deadLetters: "t" }, /^Invalid deadLetters "t": expected a topic other than those consumed$/],
  ];
  for (const [options, message] of cases) {
    const b = new Bench();
    await b.run(() => undefined, options);
    assert.match(String((b.failure as Error).message), message);
  }
  const missing = new Bench().consumer.run(letters, undefined as never);
  const refused = await missing.catch((error: Error) => error.message);
  assert.is(refused, "Invalid handler undefined: expected a function");
});

test.run();
