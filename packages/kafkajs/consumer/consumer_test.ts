// What consumers give to handlers, and what programs can tell them.

import { sleep } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { PartitionAssigners } from "../assigners/round_robin.ts";
import { consumerBench as bench, noting } from "../testing/consumer_bench.ts";
import type { PartitionAssigner } from "../types/assigners.ts";
import type { EachMessagePayload } from "../types/consumer.ts";
import type { ConsumerGroupJoinEvent } from "../types/consumer_events.ts";

const test = suite("kafkajs/consumer");

test("eachMessage gets messages in order, and what it has handled is committed", async () => {
  const b = bench();
  await b.write("abc");
  const consumer = await b.open();
  const handled: string[] = [];
  await b.run(consumer.run({ eachMessage: noting(handled) }));
  await b.write("d");
  await b.pass(1000);
  assert.equal(handled, ["0:0 a", "0:1 b", "0:2 c", "0:3 d"]);
  assert.equal(b.committed(), [4]);
  await b.run(consumer.disconnect());
});

test("eachBatch gets what was fetched together, and can say what it has processed", async () => {
  const b = bench();
  await b.write("abcdef");
  const consumer = await b.open();
  const seen: string[] = [];
  await b.run(
    consumer.run({
      eachBatchAutoResolve: false,
      async eachBatch({ batch, resolveOffset, uncommittedOffsets, heartbeat, isRunning, isStale }) {
        const { messages } = batch;
        seen.push(`${batch.firstOffset()}-${batch.lastOffset()} of ${batch.highWatermark}`);
        assert.is(messages.length, Number(batch.lastOffset()) - Number(batch.firstOffset()) + 1);
        resolveOffset((messages[0] ?? { offset: "" }).offset);
        assert.is(uncommittedOffsets().topics[0]?.partitions[0]?.offset, `${seen.length}`);
        assert.ok(isRunning() && !isStale());
        await heartbeat();
      },
    }),
  );
  await b.pass(2000);
  assert.equal(seen, ["0-5 of 6", "1-5 of 6", "2-5 of 6", "3-5 of 6", "4-5 of 6", "5-5 of 6"]);
  assert.equal(b.committed(), [6]);
  await b.run(consumer.disconnect());
});

test("a handler that takes nothing of a batch is asked again, but not at once", async () => {
  const b = bench();
  await b.write("ab");
  const consumer = await b.open();
  let calls = 0;
  const eachBatch = () => Promise.resolve(void calls++);
  await b.run(consumer.run({ eachBatchAutoResolve: false, eachBatch }));
  await b.pass(1000);
  assert.ok(calls > 10 && calls <= 101, `${calls} calls in a second`);
  await b.run(consumer.disconnect());
});

test("a handler that fails gets the message again, after a commit of those before", async () => {
  const b = bench({ retry: { initialRetryTime: 1000, factor: 0 } });
  await b.write("abc");
  const consumer = await b.open();
  const handled: string[] = [];
  const note = noting(handled);
  await b.run(
    consumer.run({
      eachMessage(payload) {
        if (`${payload.message.value}` === "b" && handled.length === 1) {
          handled.push("failed");
          throw new Error("not yet");
        }
        return note(payload);
      },
    }),
  );
  await b.pass(500);
  assert.equal(handled, ["0:0 a", "failed"]);
  assert.equal(b.committed(), [1]);
  await b.pass(1000);
  assert.equal(handled, ["0:0 a", "failed", "0:1 b", "0:2 c"]);
  await b.run(consumer.disconnect());
});

test("a consumer crashes after too many failures at one message, and starts again", async () => {
  const b = bench({ retry: { retries: 2, initialRetryTime: 100, factor: 0 } });
  await b.write("a");
  const consumer = await b.open();
  const events: string[] = [];
  const { CONNECT, CRASH, DISCONNECT, STOP } = consumer.events;
  consumer.on(CRASH, ({ payload: { error, restart } }) => {
    events.push(`${error.name}: ${error.message}, ${restart}`);
  });
  for (const name of [CONNECT, DISCONNECT, STOP]) consumer.on(name, () => void events.push(name));
  let tries = 0;
  await b.run(
    consumer.run({
      eachMessage() {
        if (++tries <= 3) throw new Error("no");
        return Promise.resolve();
      },
    }),
  );
  await b.pass(5000);
  assert.is(tries, 4);
  assert.equal(events, [
    CONNECT,
    STOP,
    DISCONNECT,
    "KafkaJSNumberOfRetriesExceeded: no, true",
    CONNECT,
  ]);
  assert.equal(b.committed(), [1]);
  await b.run(consumer.disconnect());
});

test("a bug in a handler ends the consumer at once", async () => {
  const b = bench();
  await b.write("a");
  const consumer = await b.open();
  const crashes: boolean[] = [];
  consumer.on(consumer.events.CRASH, ({ payload }) => void crashes.push(payload.restart));
  const eachMessage = (): Promise<void> => {
    throw new TypeError("nothing is undefined");
  };
  await b.run(consumer.run({ eachMessage }));
  await b.pass(60_000);
  assert.equal(crashes, [false]);
  assert.is(b.fake.group("billing").members.size, 0);
});

test("fetches that fail now and then do not end a consumer", async () => {
  const b = bench({ retry: { retries: 2, initialRetryTime: 100, factor: 0 } });
  const consumer = await b.open();
  const crashes: string[] = [];
  consumer.on(consumer.events.CRASH, ({ payload }) => void crashes.push(payload.error.message));
  const handled: string[] = [];
  await b.run(consumer.run({ eachMessage: noting(handled) }));
  for (const value of "abcd") {
    b.fake.plan("Fetch", "CORRUPT_MESSAGE");
    await b.write(value);
    await b.pass(6000);
  }
  assert.equal(handled, ["0:0 a", "0:1 b", "0:2 c", "0:3 d"]);
  assert.equal(crashes, []);
  await b.run(consumer.disconnect());
});

test("a damaged partition ends a consumer, also while others are read", async () => {
  const b = bench({ partitions: 2, retry: { retries: 2, initialRetryTime: 100, factor: 0 } });
  await b.write("a", 1);
  const bytes = b.fake.log("orders", 1).batches[0]?.bytes as Uint8Array;
  bytes[bytes.length - 2] = (bytes[bytes.length - 2] as number) ^ 1;
  const consumer = await b.open();
  const crashes: string[] = [];
  consumer.on(consumer.events.CRASH, ({ payload }) => void crashes.push(payload.error.message));
  await b.run(consumer.run({ eachMessage: () => Promise.resolve() }));
  for (let i = 0; i < 20; i++) {
    await b.write("b");
    await b.pass(100);
  }
  assert.match(`${crashes[0]}`, /orders-1 at offset 0: CRC mismatch/);
  await b.run(consumer.disconnect());
});

test("a program that runs a consumer again as it stops after a crash keeps it", async () => {
  const b = bench();
  await b.write("a");
  const consumer = await b.open();
  const { CRASH, DISCONNECT, STOP } = consumer.events;
  const events: string[] = [];
  for (const name of [CRASH, DISCONNECT]) consumer.on(name, () => void events.push(name));
  const handled: string[] = [];
  const off = consumer.on(STOP, () => {
    off();
    void consumer.run({ eachMessage: noting(handled) });
  });
  const eachMessage = (): Promise<void> => {
    throw new TypeError("nothing is undefined");
  };
  await b.run(consumer.run({ eachMessage }));
  await b.pass(1000);
  await b.write("b");
  await b.pass(1000);
  assert.equal(handled, ["0:0 a", "0:1 b"]);
  assert.equal(events, [CRASH]);
  await b.run(consumer.disconnect());
});

test("disconnect ends also what the program runs as the consumer stops", async () => {
  const b = bench();
  const consumer = await b.open();
  const crashes: string[] = [];
  const { CRASH, STOP } = consumer.events;
  consumer.on(CRASH, ({ payload }) => void crashes.push(`${payload.error}, ${payload.restart}`));
  const eachMessage = () => Promise.resolve();
  consumer.on(STOP, () => void consumer.run({ eachMessage }));
  await b.run(consumer.run({ eachMessage }));
  await b.run(consumer.disconnect());
  const { connectionCount } = b.fake;
  await b.pass(60_000);
  assert.is(b.fake.connectionCount, connectionCount);
  assert.is(b.fake.group("billing").members.size, 0);
  assert.equal(crashes, []);
});

test("members share partitions, and no message is handled twice", async () => {
  const b = bench({ partitions: 2 });
  const handled: string[] = [];
  const slowly = async (payload: EachMessagePayload): Promise<void> => {
    await sleep(b.fake.clock, 1000);
    await noting(handled)(payload);
  };
  for (const partition of [0, 1]) await b.write("abcde", partition);
  const first = await b.open();
  const joins: string[] = [];
  const note = ({ payload }: ConsumerGroupJoinEvent) =>
    void joins.push(JSON.stringify(payload.memberAssignment));
  first.on(first.events.GROUP_JOIN, note);
  await b.run(first.run({ eachMessage: slowly }));
  await b.pass(1500);
  const second = await b.open();
  second.on(second.events.GROUP_JOIN, note);
  await b.run(second.run({ eachMessage: slowly }));
  await b.pass(20_000);
  assert.is(joins[0], '{"orders":[0,1]}');
  assert.equal(joins.slice(1).sort(), ['{"orders":[0]}', '{"orders":[1]}']);
  assert.is(handled.length, 10);
  assert.is(new Set(handled).size, 10);
  await b.run(Promise.all([first.disconnect(), second.disconnect()]));
});

test("a handler that takes longer than the session keeps its partitions", async () => {
  const b = bench();
  await b.write("ab");
  const consumer = await b.open({ sessionTimeout: 10_000 });
  const handled: string[] = [];
  const joins: string[] = [];
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => void joins.push(payload.memberId));
  await b.run(
    consumer.run({
      async eachMessage(payload) {
        await sleep(b.fake.clock, 60_000);
        await noting(handled)(payload);
      },
    }),
  );
  await b.pass(130_000);
  assert.equal(handled, ["0:0 a", "0:1 b"]);
  assert.is(joins.length, 1);
  await b.run(consumer.disconnect());
});

test("a handler that never ends loses its partitions to others", async () => {
  const b = bench();
  await b.write("a");
  const stuck = await b.open();
  await b.run(stuck.run({ eachMessage: () => new Promise(() => undefined) }));
  await b.pass(400_000);
  const other = await b.open();
  const handled: string[] = [];
  await b.run(other.run({ eachMessage: noting(handled) }));
  await b.pass(1000);
  assert.equal(handled, ["0:0 a"]);
  await b.run(other.disconnect());
});

test("seek moves a partition, also before it is assigned and within a batch", async () => {
  const b = bench();
  await b.write("abcdef");
  const consumer = await b.open();
  const handled: string[] = [];
  const running = consumer.run({
    eachMessage(payload) {
      const { topic, partition } = payload;
      if (payload.message.offset === "5" && handled.length === 1) {
        consumer.seek({ topic, partition, offset: "2" });
      }
      return noting(handled)(payload);
    },
  });
  consumer.seek({ topic: "orders", partition: 0, offset: "4" });
  await b.run(running);
  await b.pass(1000);
  assert.equal(handled.map((one) => one.at(-1)).join(""), "efcdef");
  consumer.seek({ topic: "orders", partition: 0, offset: "-1" });
  await b.pass(6000);
  await b.write("g");
  await b.pass(1000);
  consumer.seek({ topic: "orders", partition: 0, offset: "-2" });
  await b.pass(6000);
  assert.equal(handled.map((one) => one.at(-1)).join(""), "efcdefgabcdefg");
  await b.run(consumer.disconnect());
});

test("pause holds back a partition in the middle of a batch, until it is resumed", async () => {
  const b = bench({ partitions: 2 });
  await b.write("abc", 0);
  await b.write("xy", 1);
  const consumer = await b.open();
  const handled: string[] = [];
  let resume = (): void => undefined;
  await b.run(
    consumer.run({
      eachMessage(payload) {
        if (`${payload.message.value}` === "a") resume = payload.pause();
        return noting(handled)(payload);
      },
    }),
  );
  await b.pass(6000);
  assert.equal(handled.sort(), ["0:0 a", "1:0 x", "1:1 y"]);
  assert.equal(consumer.paused(), [{ topic: "orders", partitions: [0] }]);
  resume();
  assert.equal(consumer.paused(), []);
  await b.pass(1000);
  assert.equal(handled.slice(3), ["0:1 b", "0:2 c"]);
  await b.run(consumer.disconnect());
});

test("partitionsConsumedConcurrently limits how many partitions are handled at once", async () => {
  const b = bench({ partitions: 4 });
  for (const partition of [0, 1, 2, 3]) await b.write("abc", partition);
  const consumer = await b.open();
  const atWork = new Set<number>();
  const handled: string[] = [];
  let most = 0;
  await b.run(
    consumer.run({
      partitionsConsumedConcurrently: 3,
      async eachMessage(payload) {
        assert.not(atWork.has(payload.partition));
        most = Math.max(most, atWork.add(payload.partition).size);
        await sleep(b.fake.clock, 100);
        atWork.delete(payload.partition);
        await noting(handled)(payload);
      },
    }),
  );
  await b.pass(3000);
  assert.is(handled.length, 12);
  assert.is(most, 3);
  await b.run(consumer.disconnect());
});

test("a consumer that has stopped can run again, and goes on where it was", async () => {
  const b = bench();
  await b.write("ab");
  const consumer = await b.open();
  const handled: string[] = [];
  await b.run(consumer.run({ eachMessage: noting(handled) }));
  await b.pass(1000);
  await b.run(consumer.stop());
  assert.is(b.fake.group("billing").members.size, 0);
  await b.write("c");
  await b.run(consumer.run({ eachMessage: noting(handled) }));
  await b.pass(1000);
  assert.equal(handled, ["0:0 a", "0:1 b", "0:2 c"]);
  await b.run(consumer.disconnect());
});

test("a consumer that stops leaves its group, also if the coordinator refuses once", async () => {
  const b = bench();
  const consumer = await b.open();
  await b.run(consumer.run({ eachMessage: () => Promise.resolve() }));
  b.fake.plan("LeaveGroup", "COORDINATOR_LOAD_IN_PROGRESS", 1);
  await b.run(consumer.disconnect());
  assert.is(b.fake.group("billing").members.size, 0);
});

test("autoCommitThreshold and autoCommitInterval commit within a batch", async () => {
  for (const terms of [{ autoCommitThreshold: 2 }, { autoCommitInterval: 1500 }]) {
    const b = bench();
    await b.write("abcdef");
    const consumer = await b.open();
    const eachMessage = () => sleep(b.fake.clock, 1000);
    await b.run(consumer.run({ ...terms, eachMessage }));
    await b.pass(2500);
    assert.equal(b.committed(), [2], JSON.stringify(terms));
    await b.run(consumer.disconnect());
  }
});

test("a topic that is deleted does not keep the others from being read", async () => {
  const b = bench({ metadataMaxAge: 1000 });
  b.fake.addTopic("gone", 1);
  const consumer = await b.open();
  await b.run(consumer.subscribe({ topics: ["gone"] }));
  const handled: string[] = [];
  const crashes: unknown[] = [];
  consumer.on(consumer.events.CRASH, (event) => void crashes.push(event));
  await b.run(consumer.run({ eachMessage: noting(handled) }));
  b.fake.topics.delete("gone");
  for (const value of "abc") {
    await b.pass(10_000);
    await b.write(value);
  }
  await b.pass(5000);
  assert.equal(handled, ["0:0 a", "0:1 b", "0:2 c"]);
  assert.equal(crashes, []);
  await b.run(consumer.disconnect());
});

test("a consumer without brokers tries now and then, and goes on once they are back", async () => {
  const b = bench();
  const consumer = await b.open();
  const handled: string[] = [];
  const restarts: boolean[] = [];
  consumer.on(consumer.events.CRASH, ({ payload }) => void restarts.push(payload.restart));
  await b.run(consumer.run({ eachMessage: noting(handled) }));
  const before = b.fake.connectionCount;
  b.fake.frozen.add(1);
  b.fake.cut();
  await b.pass(300_000);
  const tries = b.fake.connectionCount - before;
  assert.ok(tries < 600, `${tries} tries in 300 s`);
  assert.ok(restarts.length > 0 && restarts.every((restart) => restart));
  b.fake.frozen.delete(1);
  await b.pass(60_000);
  await b.write("a");
  await b.pass(10_000);
  assert.equal(handled, ["0:0 a"]);
  await b.run(consumer.disconnect());
});

test("messages that are written while no consumer reads are not missed", async () => {
  const b = bench();
  await b.write("a");
  const handled: string[] = [];
  for (const value of "bc") {
    const consumer = await b.open({}, false);
    await b.run(consumer.run({ eachMessage: noting(handled) }));
    await b.pass(1000);
    await b.run(consumer.disconnect());
    await b.write(value);
  }
  assert.equal(handled, ["0:1 b"]);
});

test("a member that cannot get its offsets after a rebalance tries again", async () => {
  const b = bench({ partitions: 2 });
  const first = await b.open();
  const handled: string[] = [];
  await b.run(first.run({ eachMessage: noting(handled) }));
  const second = await b.open();
  await b.run(second.run({ eachMessage: noting(handled) }));
  b.fake.plan("OffsetFetch", "UNKNOWN_SERVER_ERROR", 3);
  await b.run(second.disconnect());
  await b.pass(20_000);
  for (const partition of [0, 1]) await b.write("a", partition);
  await b.pass(1000);
  assert.equal(handled, ["0:0 a", "1:0 a"]);
  await b.run(first.disconnect());
});

test("an assigner that fails ends the consumer with its error", async () => {
  const b = bench();
  const failing: PartitionAssigner = (config) => ({
    ...PartitionAssigners.roundRobin(config),
    assign: () => Promise.reject(new Error("assignment failed")),
  });
  const consumer = await b.open({ partitionAssigners: [failing] });
  const crashes: string[] = [];
  consumer.on(consumer.events.CRASH, ({ payload: { error, restart } }) => {
    crashes.push(`${error.message}, ${restart}`);
  });
  await b.run(consumer.run({ eachMessage: () => Promise.resolve() }));
  assert.equal(crashes, ["assignment failed, false"]);
});

test("commitOffsets commits what the program says, with its metadata", async () => {
  const b = bench();
  await b.write("abc");
  const consumer = await b.open();
  const place = { topic: "orders", partition: 0, offset: "2" };
  const refusal = await consumer.commitOffsets([place]).catch((error: Error) => error.message);
  assert.match(String(refusal), /consumer#run must be called first/);
  await b.run(consumer.run({ autoCommit: false, eachMessage: () => Promise.resolve() }));
  await b.pass(1000);
  assert.equal(b.committed(), []);
  await b.run(consumer.commitOffsets([{ ...place, metadata: "half of it" }]));
  assert.equal(b.committed(), [2]);
  await b.run(consumer.disconnect());
});

test.run();
