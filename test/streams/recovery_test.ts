// Restores, restarts and rebalances. The comments name bugs of other libraries in these situations.
// Runs in test:full.

import { json, text, topic } from "@odradek/client";
import { EndTxn } from "@odradek/protocol/messages/end_txn";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { OffsetFetch } from "@odradek/protocol/messages/offset_fetch";
import {
  aggregate,
  type RestoreProgress,
  type StreamTopology,
  topology,
  tumbling,
} from "@odradek/streams";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { InstanceProcess } from "../simulation/streams/instance_process.ts";
import { A, CHANGELOG, COUNT, D, INPUT, metricOf, OUTPUT, StreamsFixture } from "./fixture.ts";

const test = suite("streams/recovery");
const { run } = StreamsFixture;

function windowing(graceMs: number, sizeMs = 10): StreamTopology {
  const windows = aggregate("windows", {
    window: tumbling({ sizeMs, graceMs }),
    value: json<number>(),
    initial: () => 0,
    add: (count) => count + 1,
    onClose: ({ key, start, value }, { send }) =>
      send(OUTPUT, { value: `${key}@${start}=${value}` }),
  });
  return topology("app").on(INPUT, { windows }, (_, { state }) => state.windows.add());
}

const RIGHT = topic("right", { value: text });
const JOINING = topology("app").join(
  "join",
  { left: INPUT, right: RIGHT, type: "outer", beforeMs: 10, afterMs: 10, graceMs: 0 },
  ({ left, right }, { send }) => send(OUTPUT, { value: `${left}+${right}` }),
);
const at = (key: string, timestamp: number) => ({ key, value: `${key}${timestamp}`, timestamp });
const MANY_KEYS = Array.from({ length: 40 }, (_, i) => `k${i}`);

/** Starts an instance, and returns when it has restored some of `MANY_KEYS`. */
async function halfRestored(f: StreamsFixture): Promise<InstanceProcess> {
  await f.prepare(MANY_KEYS, { maxRecords: 2 });
  const process = f.start({ stateDirectory: f.stateDirectory, partitionBytesMax: 1 });
  process.faultOf = (key) => (key === Fetch.key ? 500 : 0);
  await f.scenario.until(() => (metricOf(process, "restored_records_total") ?? 0) > 2);
  assert.is(process.instance.health, "restoring");
  assert.equal(await process.instance.query(COUNT, A), { status: "unavailable" });
  return process;
}

async function expectCountedTwice(f: StreamsFixture): Promise<void> {
  await f.write(MANY_KEYS);
  assert.equal(await f.output(80), MANY_KEYS.flatMap((key) => [`${key}1`, `${key}2`]).sort());
}

// KAFKA-7192, KAFKA-9891, KAFKA-20685
for (const role of ["active", "standby"]) {
  for (const moment of ["after a commit", "after a restore"]) {
    test(`a process killed in a transaction ${moment} returns as ${role} without its writes`, () =>
      run(async (f) => {
        await (moment === "after a restore" ? f.prepare([A]) : f.write([A]));
        const first = await f.running({
          stateDirectory: f.stateDirectory,
          cacheBytes: 0,
          transactionTimeoutMs: 8000,
        });
        await f.output(1);
        first.faultOf = (key) => (key === EndTxn.key ? "request lost" : 0);
        await f.write([A]);
        // The disk is flushed meanwhile.
        await f.scenario.sleep(5500);
        assert.equal(await first.instance.query(COUNT, A), { status: "local", value: 1 });
        const stateDirectory = first.kill();
        // This owner skips the record, so no later write hides an aborted one.
        const idle = topology("app").on(INPUT, { count: COUNT }, () => undefined);
        const other =
          role === "standby" ? await f.running({ topology: idle, standbys: 1 }) : undefined;
        await f.running({ stateDirectory, standbys: 1 });
        await other?.kafka.close();
        await f.write([A]);
        const expected = other ? ["a1", "a2"] : ["a1", "a2", "a3"];
        assert.equal(await f.output(expected.length), expected);
      }));
  }
}

// KAFKA-16017
test("a close during a restore skips no changelog record, and keeps the progress", () =>
  run(async (f) => {
    await (await halfRestored(f)).kafka.close();
    const next = await f.running({ stateDirectory: f.stateDirectory });
    assert.ok((metricOf(next, "restored_records_total") ?? 40) < 40);
    await expectCountedTwice(f);
  }));

// quix-streams#1067
test("a rebalance during a restore loses no state", () =>
  run(async (f) => {
    const first = await halfRestored(f);
    await f.running();
    assert.is(first.instance.health, "restoring");
    first.faultOf = () => 0;
    await expectCountedTwice(f);
  }));

// quix-streams#769, #817
test('a changelog of one record is restored, also with reset "latest"', () =>
  run(async (f) => {
    await f.prepare([A]);
    const calls: RestoreProgress[] = [];
    const { instance } = await f.running({ reset: "latest", onRestore: (one) => calls.push(one) });
    assert.equal(await instance.query(COUNT, A), { status: "local", value: 1 });
    assert.equal(calls.at(-1), { task: "letters-0", restored: 2, total: 2 });
  }));

test("onRestore counts the records that are read while the committed offsets are pending", () =>
  run(async (f) => {
    await f.prepare([A]);
    const calls: RestoreProgress[] = [];
    const process = f.start({ sessionTimeoutMs: 30_000, onRestore: (one) => calls.push(one) });
    process.faultOf = (key) => (key === OffsetFetch.key ? 2000 : 0);
    await f.scenario.until(() => metricOf(process, "restored_records_total") === 1);
    assert.equal(calls, []);
    await f.scenario.until(() => process.instance.health === "reading");
    assert.equal(calls, [{ task: "letters-0", restored: 2, total: 2 }]);
  }));

// quix-streams#1017, faust-streaming#373
test("a restore ends although compaction has removed the last records and markers", () =>
  run(
    async (f) => {
      await f.prepare([A, "b", A], { stateDirectory: f.stateDirectory, maxRecords: 1 });
      await f.write([{ key: "b", value: null }]);
      await f.prepare([]);
      const set = {
        "delete.retention.ms": "2000",
        "max.compaction.lag.ms": "1000",
        "segment.ms": "1000",
      };
      await f.admin.alterConfigs([{ type: "topic", name: CHANGELOG, set }]);
      await f.scenario.until(async () => (await f.output(1, CHANGELOG)).length === 1);
      await f.scenario.sleep(15_000);
      const next = await f.running({ stateDirectory: f.stateDirectory });
      assert.match(`${next.warned("ODRADEK_STATE_DISCARDED")}`, "delete.retention.ms");
      assert.equal(await next.instance.query(COUNT, A), { status: "local", value: 2 });
      assert.equal(await next.instance.query(COUNT, "b"), { status: "local", value: undefined });
    },
    {
      "log.cleaner.backoff.ms": 1000,
      "log.retention.check.interval.ms": 1000,
      "log.cleaner.min.cleanable.ratio": 0,
      "log.cleaner.dedupe.buffer.size": 2_000_000,
    },
  ));

// quix-streams#1114
test("a committed offset that the log no longer has is reported, and blocks no other input", () =>
  run(async (f) => {
    await f.scenario.create(RIGHT.name);
    await f.prepare([], { topology: JOINING });
    await f.write([at(A, 1)], RIGHT.name);
    await f.admin.deleteRecords([{ topic: RIGHT.name, partition: 0, offset: 1 }]);
    await f.write([at(A, 2), at(A, 50)]);
    const next = f.start({ topology: JOINING });
    assert.equal(await f.output(1), ["a2+null"]);
    assert.is(next.warned("ODRADEK_OFFSET_RESET").length, 1);
  }));

// KAFKA-7994, KAFKA-7895; robinhood/faust#44, faust-streaming#185
for (const storage of ["memory", "disk"]) {
  test(`after a restart on ${storage}, closed windows stay closed, and open ones close`, () =>
    run(async (f) => {
      const options = {
        topology: windowing(0),
        stateDirectory: storage === "disk" ? f.stateDirectory : undefined,
      };
      await f.write([at(A, 1), at(A, 11)]);
      await f.prepare([], options);
      const next = await f.running(options);
      await f.write([at(A, 2), at("b", 30)]);
      assert.equal(await f.output(2), ["a@0=1", "a@10=1"]);
      assert.equal(
        [metricOf(next, "dropped_records_total"), next.warned("ODRADEK_DROPPED").length],
        [1, 1],
      );
      await using rows = await f.scenario.operator.table(topic("app-windows-changelog"));
      assert.equal([...rows.keys()].sort(), ["@-1,0", "@-2,0", "@-3,0", "b@40,30"]);
    }));
}

test("a raised grace reopens no window, and another size is rejected", () =>
  run(async (f) => {
    await f.write([at(A, 1), at(A, 11)]);
    await f.prepare([], { topology: windowing(0) });
    assert.match(`${await f.start({ topology: windowing(0, 20) }).ended}`, "was a window of 10 ms");
    await f.write([at(A, 2), at(A, 99)]);
    f.start({ topology: windowing(50) });
    assert.equal(await f.output(2), ["a@0=1", "a@10=1"]);
  }));

test("a restore that takes longer than delete.retention.ms is not trusted", () =>
  run(async (f) => {
    await f.prepare([A, A, A], { maxRecords: 1, topicConfigs: { "delete.retention.ms": "1000" } });
    const slow = f.start({ partitionBytesMax: 1 });
    slow.faultOf = (key) => (key === Fetch.key ? 500 : 0);
    assert.match(`${await slow.ended}`, "longer than its delete.retention.ms");
  }));

// KAFKA-14862; quix-streams#1117
test("the tasks of a join share no stream time, and resume while one input is idle", () =>
  run(async (f) => {
    await f.scenario.create(RIGHT.name);
    await f.write([at(A, 1), at(D, 1000)], RIGHT.name);
    await f.write([at(D, 1001), at(A, 0)]);
    await f.write([at("b", 2)], RIGHT.name);
    await f.prepare([], { topology: JOINING });
    await f.running({ topology: JOINING });
    await f.write([at("b", 3)]);
    assert.equal(await f.output(3), ["a0+a1", "b3+b2", "d1001+d1000"]);
  }));

test("a task merges its inputs by timestamp, however slowly one of them arrives", () =>
  run(async (f) => {
    const times = [0, 100, 200, 300];
    await f.scenario.create(RIGHT.name);
    await f.write(times.map((time) => at(A, time)));
    for (const time of times) await f.write([at(A, time)], RIGHT.name);
    f.start({ topology: JOINING, partitionBytesMax: 1 });
    assert.equal(
      await f.output(4),
      times.map((time) => `a${time}+a${time}`),
    );
  }));

test("queries name the owner, and a standby takes over without a restore", () =>
  run(async (f) => {
    const first = await f.running({ standbys: 1 });
    const second = await f.running({ standbys: 1 });
    await f.write([A, D]);
    await f.output(2);
    const query = () => Promise.all([A, D].map((key) => second.instance.query(COUNT, key)));
    const local = { status: "local", value: 1 };
    assert.equal(await query(), [local, { status: "remote", endpoint: "instance-0" }]);
    assert.is(metricOf(second, "restored_records_total"), 1);
    first.kill();
    await f.scenario.until(() => second.instance.tasks.every(({ state }) => state === "running"));
    assert.equal([await query(), metricOf(second, "restored_records_total")], [[local, local], 1]);
    assert.equal([first.warnings, second.warnings], [[], []]);
  }));

test.run();
