// Health, stream time and pacing while a slow task works through a backlog.
// Runs in test:full.

import { text } from "@odradek/client";
import { aggregate, aggregates, repartition, topology, tumbling } from "@odradek/streams";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { A, D, INPUT, OUTPUT, type StartOptions, StreamsFixture } from "./fixture.ts";

const test = suite("streams/backlog");
/** Retention would delete the records, whose timestamps are in 1970. */
const run = (script: (f: StreamsFixture) => Promise<void>) =>
  StreamsFixture.run(script, { "log.retention.ms": -1 });

const SHUFFLE = repartition("shuffle", { value: text });
const SLOW_TASK = "app-shuffle-repartition-0";
const series = (key: string, length: number, from = 0) =>
  Array.from({ length }, (_, i) => ({ key, value: "", timestamp: from + i }));

type Hooks = Partial<Record<"before" | "after" | "closing", (key: string | null) => unknown>>;

function windowed({ before, after, closing }: Hooks, maxLeadRecords = 1000): StartOptions {
  const counts = aggregate("counts", {
    ...aggregates.count,
    window: tumbling({ sizeMs: 10, graceMs: 0 }),
    async onClose({ key, value }, { send }) {
      await closing?.(key);
      send(OUTPUT, { value: `${value}` });
    },
  });
  const built = topology("app")
    .on(INPUT, {}, async ({ key }, { send }) => {
      await before?.(key);
      send(SHUFFLE, { key, value: "" });
    })
    .on(SHUFFLE, { counts }, async ({ key }, { state }) => {
      await after?.(key);
      state.counts.add();
    });
  return { topology: built, maxLeadRecords, run: { concurrency: 4, timeoutMs: 1e6 } };
}

test("a restarted task reports its stored time, and its own backlog is no wait", () =>
  run(async (f) => {
    await f.write(series(A, 11));
    const first = f.start(windowed({}));
    await f.output(1);
    await first.kafka.close();
    await f.write(series(A, 30, 11));
    const slow = windowed({ after: () => f.scenario.sleep(3000) });
    const second = await f.running(slow);
    await f.scenario.sleep(2000);
    await second.kafka.close();
    const { instance, warnings } = f.start(slow);
    await f.scenario.sleep(70_000);
    const task = instance.tasks.find(({ id }) => id === SLOW_TASK);
    assert.equal([instance.health, task?.heldBy, warnings], ["reading", SLOW_TASK, []]);
    assert.ok((task?.streamTime ?? -1) >= 10);
    assert.equal(await f.output(4), Array(4).fill("10"));
  }));

test("tasks that a slow task holds back are waiting only once it stalls", () =>
  run(async (f) => {
    const outage = Promise.withResolvers<void>();
    let delay = (): Promise<unknown> => f.scenario.sleep(3000);
    await f.write([...series(A, 101), ...series(D, 81, 20)]);
    const process = f.start(windowed({ after: (key) => key === A && delay() }, 40));
    await f.scenario.sleep(80_000);
    assert.equal([process.instance.health, process.warnings], ["reading", []]);
    delay = () => outage.promise;
    await f.scenario.sleep(70_000);
    assert.is(process.instance.health, "waiting");
    assert.match(`${process.warned("ODRADEK_STREAM_TIME")}`, `s for ${SLOW_TASK}`);
    outage.resolve();
    assert.equal(await f.output(18), Array(18).fill("10"));
  }));

test("slow callbacks of one window are progress", () =>
  run(async (f) => {
    const keys = Array.from({ length: 70 }, (_, i) => series(`${i}`, 1));
    await f.write([...keys.flat(), ...series(A, 1, 10)]);
    const { instance, warnings } = f.start(windowed({ closing: () => f.scenario.sleep(3000) }, 8));
    await f.output(1);
    await f.write(series(A, 40, 11));
    await f.scenario.sleep(70_000);
    assert.equal([instance.health, instance.tasks[0]?.heldBy], ["reading", SLOW_TASK]);
    assert.equal(warnings, []);
  }));

test("live records of other partitions do not hide a stalled task", () =>
  run(async (f) => {
    const outage = Promise.withResolvers<void>();
    await f.write(series(D, 1));
    const process = f.start(windowed({ before: (key) => key === D && outage.promise }));
    for (const record of series(A, 14)) {
      await f.write([record]);
      await f.scenario.sleep(5000);
    }
    assert.is(process.instance.health, "waiting");
    assert.match(`${process.warned("ODRADEK_STREAM_TIME")}`, "s for letters-1");
    outage.resolve();
  }));

test("an awaited window does not hide a stall of the task's own input", () =>
  run(async (f) => {
    const closed = repartition("shuffle", { value: text, from: ["first"] });
    const counting = { ...aggregates.count, window: tumbling({ sizeMs: 10, graceMs: 100 }) };
    const first = aggregate("first", { ...counting, onClose: () => undefined });
    const second = aggregate("second", counting);
    const chained = topology("app")
      .on(INPUT, { first }, (record, { state, send }) => {
        state.first.add();
        send(closed, record);
      })
      .on(closed, { second }, (_, { state }) => state.second.add());
    await f.write(series(A, 50));
    const process = await f.running({ topology: chained });
    await f.scenario.sleep(3000);
    await using producer = f.scenario.operator.producer({
      transactionalId: "open",
      transactionTimeoutMs: 200_000,
    });
    await producer.transaction(async (transaction) => {
      await transaction.sendAll({ ...INPUT, name: "app-shuffle-repartition" }, series(A, 1, 50));
      await f.write(series(A, 1, 125));
      await f.scenario.sleep(70_000);
      assert.is(process.instance.health, "waiting");
    });
    assert.match(`${process.warned("ODRADEK_STREAM_TIME")}`, `s for ${SLOW_TASK}`);
  }));

test("maxLeadRecords holds across restarts", () =>
  run(async (f) => {
    await f.write(series(A, 201));
    for (let i = 0; i < 4; i++) {
      const { instance, kafka } = await f.running(
        windowed({ after: () => f.scenario.sleep(1000) }, 40),
      );
      await f.scenario.sleep(2000);
      const lag = instance.tasks[0]?.lag ?? 0;
      assert.ok(lag >= 150, `lag ${lag} after ${i} restarts`);
      await kafka.close();
    }
    f.start(windowed({}, 40));
    assert.equal(await f.output(20), Array(20).fill("10"));
  }));

test.run();
