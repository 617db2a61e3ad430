// Stream time across tasks and restarts, and concurrency by key. The simulation compares results.
// Runs in test:full.

import { Rejected, text, topic } from "@odradek/client";
import {
  aggregate,
  aggregates,
  localTable,
  repartition,
  type StreamTopology,
  store,
  type TopologyOptions,
  timer,
  topology,
  tumbling,
} from "@odradek/streams";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { A, COUNT, D, INPUT, metricOf, OUTPUT, StreamsFixture } from "./fixture.ts";

const test = suite("streams/time");
const { run } = StreamsFixture;

const RIGHT = topic("right", { value: text });
const SHUFFLE = repartition("shuffle", { value: text });
const COUNTING = { ...aggregates.count, window: tumbling({ sizeMs: 10, graceMs: 0 }) };
const counts = aggregate("counts", {
  ...COUNTING,
  onClose: ({ value }, { send }) => send(OUTPUT, { value: `${value}` }),
});
const at = (key: string, timestamp: number) => ({ key, value: `${timestamp}`, timestamp });
const series = (key: string, length: number) => Array.from({ length }, (_, i) => at(key, i));

/** The task of key D waits for `outage`. */
function shuffling(outage: () => Promise<unknown>, options?: TopologyOptions): StreamTopology {
  return topology("app", options)
    .on(INPUT, {}, async ({ key }, { send }) => {
      if (key === D) await outage();
      send(SHUFFLE, { key: A, value: "" });
    })
    .on(SHUFFLE, { counts }, (_, { state }) => state.counts.add());
}

test("a stalled task holds back windows and the other tasks, and is named", () =>
  run(async (f) => {
    const outage = Promise.withResolvers<void>();
    await f.write([...series(A, 201), ...series(D, 201)]);
    const process = f.start({
      topology: shuffling(() => outage.promise),
      maxLeadRecords: 40,
      run: { concurrency: 2, timeoutMs: 1e6 },
    });
    const { instance } = process;
    await f.scenario.sleep(65_000);
    const holders = instance.tasks.flatMap(({ id, heldBy }) => (heldBy ? `${id}: ${heldBy}` : []));
    assert.equal(holders, ["letters-0: letters-1", "app-shuffle-repartition-0: letters-1"]);
    assert.equal(
      [instance.health, instance.tasks[0]?.lag, await f.output(0)],
      ["waiting", 161, []],
    );
    assert.match(`${process.warned("ODRADEK_STREAM_TIME")}`, /waited 6\d s for letters-1/);
    assert.ok((metricOf(process, "time_held_seconds") ?? 0) > 120);
    outage.resolve();
    assert.equal(await f.output(20), Array(20).fill("20"));
    await f.scenario.until(() => instance.tasks.every(({ heldBy }) => heldBy === undefined));
    assert.equal([instance.health, metricOf(process, "stream_time_seconds")], ["reading", 0.4]);
  }));

test("an input with old timestamps that is never without lag does not stop time", () =>
  run(async (f) => {
    await f.running({ topology: shuffling(() => f.scenario.sleep(600)), run: { concurrency: 2 } });
    await f.write([at(D, 0), at(D, 0), at(D, 0), at(A, 10), at(A, 20)]);
    await f.scenario.until(async () => {
      await f.write([at(D, 0)]);
      return (await f.output(0)).length === 2;
    });
  }));

test("a stream waits for the backlog of its repartitioned table", () =>
  run(async (f) => {
    await f.scenario.create(RIGHT.name);
    await f.write([at(A, 9), at(D, 1)], RIGHT.name);
    await f.write([at(A, 5)]);
    const looking = topology("app")
      .on(RIGHT, {}, async ({ key, value }, { send }) => {
        if (key === D) await f.scenario.sleep(2000);
        send(SHUFFLE, { key: key === D ? A : "b", value });
      })
      .on(INPUT, { table: localTable(SHUFFLE) }, (_, { state, send }) =>
        send(OUTPUT, { value: `${state.table.get()}` }),
      );
    f.start({ topology: looking, run: { concurrency: 2 } });
    assert.equal(await f.output(1), ["1"]);
  }));

test("a join waits for an open transaction, and for an extractor's serde", () =>
  run(async (f) => {
    const decode = (bytes: Uint8Array) => f.scenario.sleep(5).then(() => `${bytes}`);
    const right = topic(RIGHT.name, { value: { ...text, decode } });
    const joining = topology("app")
      .timestamps(right, ({ value }) => Number(value))
      .join(
        "join",
        { left: INPUT, right, type: "left", beforeMs: 0, afterMs: 0, graceMs: 0 },
        (pair, { send }) => send(OUTPUT, { value: `${pair.left}+${pair.right}` }),
      );
    await f.scenario.create(RIGHT.name);
    await f.running({ topology: joining });
    await using producer = f.scenario.operator.producer({ transactionalId: "slow" });
    await producer.transaction(async (transaction) => {
      await transaction.sendAll(
        RIGHT,
        series(A, 3).map((one) => ({ ...one, timestamp: 999 })),
      );
      await f.write(series(A, 3));
      await f.scenario.sleep(2000);
    });
    assert.equal(await f.output(3), ["0+0", "1+1", "2+2"]);
  }));

test("a topic can be joined with its own repartition", () =>
  run(async (f) => {
    const joining = topology("app")
      .on(INPUT, {}, ({ key, value }, { send }) => send(SHUFFLE, { key: key === A ? D : A, value }))
      .join(
        "join",
        { left: INPUT, right: SHUFFLE, type: "outer", beforeMs: 0, afterMs: 0, graceMs: 0 },
        ({ left, right }, { send }) => send(OUTPUT, { value: `${left === right}` }),
      );
    await f.write([...series(A, 50), ...series(D, 50)]);
    const { warnings } = f.start({ topology: joining, maxLeadRecords: 16 });
    assert.equal([await f.output(100), warnings], [Array(100).fill("true"), []]);
  }));

test("results that a repartition does not declare are never committed", () =>
  run(async (f) => {
    const first = aggregate("first", {
      ...COUNTING,
      onClose: ({ key }, { send }) => send(SHUFFLE, { key, value: "" }),
    });
    const chained = topology("app")
      .on(INPUT, { first }, (_, { state }) => state.first.add())
      .on(SHUFFLE, { counts }, (_, { state }) => state.counts.add());
    await f.write(series(A, 31));
    const process = f.start({ topology: chained, run: { deadLetters: "dead" } });
    assert.match(`${await process.ended}`, 'Pass { from: ["first"] }');
    assert.equal(await f.output(0, "app-shuffle-repartition"), []);
  }));

test("the timestamp of a dead letter closes no window downstream", () =>
  run(async (f) => {
    let calls = 0;
    const failing = shuffling(() =>
      calls++ === 0 ? Promise.reject(new Rejected("no")) : f.scenario.sleep(100),
    );
    await f.write([...series(A, 31), at(D, 1000), ...series(D, 31)]);
    f.start({ topology: failing, run: { concurrency: 2, deadLetters: "dead" } });
    assert.equal(await f.output(3), ["20", "20", "20"]);
  }));

test("a repartitioned record does not overtake a table's row that waits for a third input", () =>
  run(async (f) => {
    const third = topic("third", { value: text });
    const table = localTable(RIGHT);
    const looking = topology("app")
      .on(INPUT, {}, (record, { send }) => send(SHUFFLE, record))
      .on(third, { table }, () => undefined)
      .on(SHUFFLE, { table }, (_, { state, send }) =>
        send(OUTPUT, { value: `${state.table.get()}` }),
      );
    for (const { name } of [RIGHT, third]) await f.scenario.create(name);
    await f.running({ topology: looking });
    await using producer = f.scenario.operator.producer({ transactionalId: "slow" });
    await producer.transaction(async (transaction) => {
      await transaction.sendAll(third, [at(A, 1)]);
      await f.write([at(A, 10)], RIGHT.name);
      await f.write([at(A, 15)]);
      assert.equal(await f.output(1), ["10"]);
    });
  }));

test("a result that a failing step has deleted for a while is still awaited", () =>
  run(async (f) => {
    const joined = repartition("joined", { value: text, from: ["join"] });
    const options = { left: INPUT, right: RIGHT, beforeMs: 0, afterMs: 100, graceMs: 0 };
    const joining = topology("app")
      .join("join", { ...options, type: "left" }, async ({ right }, { send }) => {
        if (right !== "50") return send(joined, { key: A, value: "" });
        await f.scenario.sleep(3000);
        throw new Rejected("no");
      })
      .on(joined, { counts }, (_, { state }) => state.counts.add());
    await f.scenario.create(RIGHT.name);
    await f.write([at(A, 0), at("b", 40), at(A, 500), at(D, 60), at(D, 500)]);
    await f.write([at(A, 50), at(D, 60)], RIGHT.name);
    f.start({ topology: joining, run: { concurrency: 2, deadLetters: "dead" } });
    assert.equal(await f.output(2), ["1", "1"]);
  }));

test("an awaited window neither hides a stalled task nor stays open in a quiet partition", () =>
  run(async (f) => {
    const outage = Promise.withResolvers<void>();
    const closed = repartition("closed", { value: text, from: ["first"] });
    const first = aggregate("first", {
      ...COUNTING,
      onClose: (_, { send }) => send(closed, { key: A, value: "" }),
    });
    const chained = topology("app")
      .on(INPUT, { first }, ({ key, offset }, { state }) =>
        key === D && offset === 5 ? outage.promise : state.first.add(),
      )
      .on(closed, { counts }, (_, { state }) => state.counts.add());
    await f.write([...series(A, 41), ...series(D, 7)]);
    const process = f.start({ topology: chained, run: { concurrency: 2, timeoutMs: 1e6 } });
    await f.scenario.sleep(70_000);
    assert.is(process.instance.health, "waiting");
    assert.match(`${process.warned("ODRADEK_STREAM_TIME")}`, "s for letters-1");
    outage.resolve();
    assert.equal(await f.output(3), ["1", "1", "2"]);
  }));

test("a serde that hangs for an extractor is reported", () =>
  run(async (f) => {
    const input = topic(INPUT.name, {
      value: { ...text, decode: () => new Promise<string>(() => undefined) },
    });
    await f.write([A]);
    const { instance } = f.start({
      topology: topology("app")
        .timestamps(input, () => 1)
        .on(input, {}, String),
    });
    await f.scenario.sleep(15_000);
    assert.is(instance.health, "stuck");
  }));

test("an older event time that is passed to send() stops the run", () =>
  run(async (f) => {
    const backdating = topology("app")
      .on(INPUT, {}, (_, { send }) => send(SHUFFLE, at(A, 1)))
      .on(SHUFFLE, { counts }, (_, { state }) => state.counts.add());
    await f.write([A]);
    const process = f.start({ topology: backdating });
    assert.match(`${await process.ended}`, "timestamps()");
  }));

test("a stored time in the future is set back, without reopening windows", () =>
  run(async (f) => {
    const version = (options: TopologyOptions): StreamTopology =>
      topology("app", options)
        .timestamps(INPUT, ({ value }) => Number(value))
        .on(INPUT, { counts }, (_, { state }) => state.counts.add());
    const future = { key: A, value: `${Date.UTC(2099)}` };
    await f.write([at(A, 1), future]);
    await f.prepare([], { topology: version({ maxFutureMs: 1e13 }) });
    await f.write([at(A, 2), at(A, 11), future, at(A, 12), at(A, 20)]);
    const next = f.start({ topology: version({}) });
    assert.equal(await f.output(2), ["1", "2"]);
    assert.match(`${next.warned("ODRADEK_STREAM_TIME")}`, /set back.*over an hour ahead/);
    assert.is(metricOf(next, "time_anomalies_total"), 1);
  }));

for (const source of [INPUT, SHUFFLE]) {
  test(`after a restart, records of ${source.name} cancel wall timers, and a new TTL holds`, () =>
    run(async (f) => {
      const version = (ttl: { ttlMs?: number }): StreamTopology => {
        const note = store("note", { value: text, ...ttl });
        const alarm = timer("alarm", {
          time: "wall",
          state: { note },
          onFire({ key }, { state, send }) {
            state.note.set("kept");
            send(OUTPUT, { value: key });
          },
        });
        const built = topology("app").on(
          source,
          { alarm, note },
          ({ value, timestamp }, { state, send }) => {
            if (value === "") return state.alarm.set(timestamp + 4000);
            state.alarm.delete();
            if (value === "read") send(OUTPUT, { value: `${state.note.get()}` });
          },
        );
        return source === INPUT
          ? built
          : built.on(INPUT, {}, (record, { send }) => send(SHUFFLE, record));
      };
      const first = await f.running({ topology: version({}) });
      await f.write([A, D]);
      await f.scenario.sleep(1000);
      await first.kafka.close();
      await f.write([{ key: A, value: "alive" }]);
      await f.scenario.sleep(4000);
      f.start({ topology: version({ ttlMs: 60_000 }) });
      await f.output(1);
      await f.write([{ key: D, value: "read" }]);
      assert.equal(await f.output(2), [D, "kept"]);
    }));
}

test("keys run concurrently and in order, and a commit ends before an unfinished record", () =>
  run(async (f) => {
    let [running, runningMax, hangs] = [0, 0, true];
    const looking = topology("app", { partitioners: { letters: "manual" } }).on(
      INPUT,
      { count: COUNT },
      async ({ key, value, offset }, { state, send, failures }) => {
        const count = (state.count.get() ?? 0) + 1;
        state.count.set(count);
        runningMax = Math.max(runningMax, ++running);
        await f.scenario.sleep(hangs && offset === 31 ? 9000 : 20 + (offset % 7));
        running--;
        if (offset === 59) throw new Rejected("always");
        if (offset % 10 === 0 && failures === 0) throw new Error("once");
        send(OUTPUT, { key, value: `${count === Number(value)}` });
      },
    );
    const options = {
      topology: looking,
      run: { concurrency: 20, order: "key", deadLetters: "dead" },
    } as const;
    await f.write(
      Array.from({ length: 60 }, (_, i) => ({
        key: `${Math.floor(i / 3)}`,
        value: `${1 + (i % 3)}`,
        partition: 0,
      })),
    );
    const first = f.start(options);
    await f.scenario.sleep(3000);
    assert.equal([(await f.output(31)).length, runningMax], [31, 20]);
    first.kill();
    hangs = false;
    f.start(options);
    assert.equal([await f.output(59), await f.output(1, "dead")], [Array(59).fill("true"), ["3"]]);
  }));

for (const compression of ["none", "gzip"] as const) {
  test(`a value at the size limit aborts no transaction, with compression ${compression}`, () =>
    run(async (f) => {
      const large = store("large", { value: text });
      const growing = topology("app").on(INPUT, { large }, ({ offset }, { state, send }) => {
        // The batch of the third record has exactly 20,000 bytes.
        state.large.set("x".repeat(19_916 + offset));
        send(OUTPUT, { value: `${offset}` });
      });
      const topicConfigs = { "max.message.bytes": "20000" };
      await f.write(A.repeat(5));
      const process = f.start({
        topology: growing,
        topicConfigs,
        compression,
        run: { deadLetters: "dead" },
      });
      const expected = [...(compression === "none" ? "012" : "01234")];
      assert.equal(
        [await f.output(expected.length), process.warned("ODRADEK_COMMIT_FAILED")],
        [expected, []],
      );
    }));
}

test.run();
