// Members whose program is at work for longer than it may, against a fake coordinator on a
// simulated network: others take over, and nothing that is done is done again without need.

import { sleep } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Producer } from "../producer/producer.ts";
import { BrokerRefused } from "../refused.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { singleRecords } from "../testing/single_records.ts";
import { GroupConsumer } from "./group_consumer.ts";
import type { GroupConsumerOptions } from "./options.ts";

const test = suite("groups/late");

const TIMEOUT_MS = 5000;

interface Reader {
  readonly consumer: GroupConsumer;
  /** Values that are done with. */
  readonly done: string[];
  readonly rebalances: string[];
}

interface Bench {
  readonly fake: FakeCluster;
  readonly told: string[];
  /** `busyMs`: how long the work on a value takes. */
  read(busyMs: (value: string) => number, options?: Partial<GroupConsumerOptions>): Reader;
  write(values: string): Promise<void>;
  pass(ms: number): Promise<void>;
}

function bench(partitions: number): Bench {
  const fake = new FakeCluster();
  fake.addTopic("t", partitions);
  const producer = new Producer(fake.cluster());
  const told: string[] = [];
  const cluster = fake.cluster({ onWarning: ({ message }) => void told.push(message) });
  let written = 0;
  return {
    fake,
    told,
    read(busyMs, options) {
      const rebalances: string[] = [];
      const consumer = new GroupConsumer(cluster, {
        groupId: "g",
        heartbeatMs: 500,
        rebalanceTimeoutMs: TIMEOUT_MS,
        onRebalance: ({ type }) => void rebalances.push(type),
        ...options,
      });
      const done: string[] = [];
      void work(consumer, async (value) => {
        await sleep(fake.clock, busyMs(value));
        done.push(value);
      });
      return { consumer, done, rebalances };
    },
    async write(values) {
      const sends = [...values].map((value) =>
        producer.send({ topic: "t", partition: written++ % partitions, value })
      );
      await fake.clock.runFor(Promise.all(sends));
    },
    pass: (ms) => fake.clock.runUntil(fake.clock.monotonic() + ms),
  };
}

async function work(
  consumer: GroupConsumer,
  handle: (value: string) => Promise<void>,
): Promise<void> {
  for await (const { value } of singleRecords(consumer, "t")) {
    await handle(new TextDecoder().decode(value ?? undefined));
  }
}

test("GroupConsumer gives way when its program hangs, and others go on where it was", async () => {
  const b = bench(1);
  await b.write("abcdef");
  const hanging = b.read((value) => (value === "c" ? Infinity : 1));
  await b.pass(4000);
  const other = b.read(() => 1);
  await b.pass(12_000);
  assert.equal([hanging.done, other.done], [["a", "b"], ["c", "d", "e", "f"]]);
  assert.equal(b.told, [
    'Giving up the partitions of group "g": the application did not poll within ' +
    "rebalanceTimeoutMs (5000 ms) after the record in t-0 at offset 2",
  ]);
  await b.write("g");
  await b.pass(1000);
  assert.is(other.done.at(-1), "g");
});

test("GroupConsumer joins again when its program is back, and goes on behind it", async () => {
  const b = bench(2);
  await b.write("abcdefgh");
  const reader = b.read((value) => (value === "c" ? 9000 : 1));
  await b.pass(20_000);
  assert.is([...reader.done].sort().join(""), "abcdefgh", "each once");
  assert.equal(reader.rebalances, ["assigned", "lost", "assigned"]);
  assert.is(b.told.length, 2);
  assert.match(b.told[1] ?? "", /^Rejoining group "g" after 90\d\d ms$/);
  await b.fake.clock.runFor(reader.consumer.close());
  assert.equal([...b.fake.group("g").offsets.values()], [4, 4]);
});

test("GroupConsumer joins again when its program has taken long over a rebalance", async () => {
  const b = bench(1);
  await b.write("a");
  let isFirst = true;
  const onRebalance = async () => {
    if (isFirst) await sleep(b.fake.clock, 9000);
    isFirst = false;
  };
  const reader = b.read(() => 1, { onRebalance });
  await b.pass(20_000);
  assert.equal(reader.done, ["a"]);
  assert.match(b.told[0] ?? "", /did not poll within rebalanceTimeoutMs \(5000 ms\)$/);
  assert.match(b.told[1] ?? "", /^Rejoining group "g" after 90\d\d ms$/);
});

test("GroupConsumer does not go on behind its work where others have read since", async () => {
  const b = bench(1);
  await b.write("abc");
  const late = b.read((value) => (value === "b" ? 14_000 : 1));
  await b.pass(4000);
  const other = b.read(() => 1);
  await b.pass(8000);
  assert.equal(other.done, ["b", "c"]);
  await b.fake.clock.runFor(other.consumer.close());
  await b.write("d");
  await b.pass(12_000);
  assert.equal(late.done, ["a", "b", "d"]);
});

test("GroupConsumer commits what is done when others join while its program works", async () => {
  const b = bench(1);
  await b.write("abcd");
  const busy = b.read((value) => (value === "c" ? 20_000 : 1), { rebalanceTimeoutMs: 60_000 });
  await b.pass(3000);
  // The coordinator waits for two seconds, and then goes on without the busy one.
  const other = b.read(() => 1);
  await b.pass(6000);
  assert.equal([busy.done, other.done], [["a", "b"], ["c", "d"]]);
});

test("GroupConsumer that commits by hand is refused what it has lost", async () => {
  const b = bench(1);
  await b.write("ab");
  let isFirst = true;
  const busyMs = () => (isFirst ? 7000 : 1) + Number(isFirst = false);
  const reader = b.read(busyMs, { autoCommitMs: false });
  await b.pass(6500);
  const thrown = await reader.consumer.commit().catch((error: unknown) => error);
  assert.ok(thrown instanceof BrokerRefused && thrown.error === "UNKNOWN_MEMBER_ID");
  assert.match(thrown.message, /^Cannot commit for group "g": the partitions were reassigned/);
  await b.pass(9000);
  assert.equal(reader.done, ["a", "a", "b"], "nothing was committed");
});

test("GroupConsumer keeps its partitions however long it waits for records", async () => {
  const b = bench(1);
  const reader = b.read(() => 1);
  await b.pass(60_000);
  await b.write("a");
  await b.pass(1000);
  assert.equal([reader.done, reader.rebalances, b.told], [["a"], ["assigned"], []]);
});

test("GroupConsumer gives way when nobody reads from it any more", async () => {
  const b = bench(1);
  await b.write("ab");
  const consumer = new GroupConsumer(b.fake.cluster(), {
    groupId: "g",
    heartbeatMs: 500,
    rebalanceTimeoutMs: TIMEOUT_MS,
  });
  const leave = async () => {
    for await (const _ of singleRecords(consumer, "t")) break;
  };
  await b.fake.clock.runFor(leave());
  assert.is(b.fake.group("g").members.size, 1);
  await b.pass(TIMEOUT_MS + 1000);
  assert.is(b.fake.group("g").members.size, 0);
});

test("GroupConsumer with the longest rebalanceTimeoutMs sets no timer that Node cuts", async () => {
  for (const rebalanceTimeoutMs of [0x7fff_ffff, Infinity]) {
    const b = bench(1);
    await b.write("a");
    const { clock } = b.fake;
    const schedule = clock.schedule.bind(clock);
    let longestMs = 0;
    clock.schedule = (ms, task) => {
      longestMs = Math.max(longestMs, ms);
      return schedule(ms, task);
    };
    const reader = b.read(() => 1, { rebalanceTimeoutMs });
    await b.pass(4000);
    assert.equal(reader.done, ["a"]);
    assert.ok(longestMs > 0 && longestMs <= 0x7fff_ffff, `${longestMs} ms`);
    assert.is(b.fake.group("g").rebalanceTimeoutMs, 0x7fff_ffff);
  }
});

test("a consumer that closes before the group has named it leaves all the same", async () => {
  const fake = new FakeCluster();
  fake.addTopic("t", 1);
  const consumer = fake.cluster().consumer("g");
  const reading = singleRecords(consumer, "t").next();
  const asked = (api: string) => fake.asked.some((name) => name === api);
  while (!asked("FindCoordinator")) await fake.clock.runUntil(fake.clock.monotonic() + 0.1);
  await fake.clock.runFor(Promise.all([consumer.close(), reading]));
  assert.ok(asked("LeaveGroup"));
});

test.run();
