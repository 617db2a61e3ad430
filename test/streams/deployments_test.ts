// Changes to a running application: canaries, partitions, value types, and the keys of producers.
// Runs in test:full.

import { crc32 } from "node:zlib";
import { json, type Serde, text, topic } from "@odradek/client";
import {
  aggregate,
  localTable,
  migrating,
  repartition,
  store,
  type StreamTopology,
  timer,
  topology,
  tumbling,
} from "@odradek/streams";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  A,
  COUNT,
  counting,
  countsOf,
  D,
  INPUT,
  metricOf,
  OUTPUT,
  rerouted,
  StreamsFixture,
} from "./fixture.ts";

const test = suite("streams/deployments");
const { run } = StreamsFixture;
const ignore = (): void => undefined;
const KEYS = Array.from({ length: 20 }, (_, i) => `k${i}`);
const allAt = (count: number) => Object.fromEntries(KEYS.map((key) => [key, count]));

async function grow(f: StreamsFixture, partitions: number): Promise<void> {
  await f.admin.createPartitions([{ name: INPUT.name, partitions }]);
  await f.scenario.sleep(200);
  f.scenario.operator.invalidate();
  await f.scenario.operator.refresh();
}

test("a canary that adds a store is rolled back, and deployed again", () =>
  run(async (f) => {
    const extra = store<number>("extra");
    const canary = counting().on(INPUT, { extra }, (_, { state }) => state.extra.set(1));
    const older = await f.running();
    const newer = await f.running({ topology: canary });
    await f.write([A, D]);
    await f.output(2);
    await newer.kafka.close();
    await f.write([A, D]);
    assert.equal(await f.output(4), ["a1", "a2", "d1", "d2"]);
    assert.match(`${older.warned("ODRADEK_STATE_MISMATCH")}`, 'lacks: ["extra"]');
    await older.kafka.close();
    await f.prepare([A, D], { topology: counting().on(INPUT, { other: store("other") }, ignore) });
    const changed = counting().on(INPUT, { extra: timer("extra", { onFire: ignore }) }, ignore);
    assert.match(`${await f.start({ topology: changed }).ended}`, "was a store");
    const again = await f.running({ topology: canary });
    assert.match(`${again.warned("ODRADEK_STATE_MISMATCH")}`, "lacks the records");
    assert.equal(await countsOf(f, again), { a: 3, d: 3 });
  }));

/** Leaves three records in the repartition of a canary. */
async function failCanary(f: StreamsFixture): Promise<void> {
  await f.prepare([A, D]);
  await f.write([A, A, D]);
  const topology = rerouted({}, async () => {
    await f.scenario.sleep(1000);
    throw new Error("bug");
  });
  const { ended, instance } = f.start({
    topology,
    run: { concurrency: 4, retry: { maxAttempts: 2 } },
  });
  assert.match(`${await ended}`, "bug");
  assert.equal([instance.health, instance.tasks], ["ended", []]);
}

test("a repartition can be removed only after it is drained", () =>
  run(async (f) => {
    await failCanary(f);
    const removing = counting({ removed: ["again"] });
    const otherInput = topology("app").on(OUTPUT, {}, ignore);
    for (const topology of [counting(), removing, otherInput]) {
      assert.match(`${await f.start({ topology }).ended}`, /3 unprocessed records.*drain it/);
    }
    const drain = async (counts: Record<string, number>): Promise<void> => {
      const fixed = await f.running({ topology: rerouted() });
      assert.equal(await countsOf(f, fixed), counts);
      await fixed.kafka.close();
      await f.write([A]);
    };
    await drain({ a: 3, d: 2 });
    const older = await f.running();
    assert.equal(await countsOf(f, older), { a: 4, d: 2 });
    assert.match(`${older.warned("ODRADEK_STATE_MISMATCH")}`, /has no unprocessed records$/);
    await older.kafka.close();
    await drain({ a: 4, d: 2 });
    const last = await f.running({ topology: removing });
    assert.equal([await countsOf(f, last), last.warnings], [{ a: 5, d: 2 }, []]);
  }));

test("acceptStateUntil abandons the records of a repartition, and is needed only once", () =>
  run(async (f) => {
    await failCanary(f);
    const accepting = await f.running({ acceptStateUntil: "9999-01-01T00:00Z" });
    assert.match(`${accepting.warned("ODRADEK_STATE_MISMATCH")}`, "3 unprocessed records");
    await accepting.kafka.close();
    const next = await f.running();
    assert.equal([await countsOf(f, next), next.warnings], [{ a: 1, d: 1 }, []]);
  }));

test("new partitions of a stateless input are read completely, without a restore", () =>
  run(async (f) => {
    const options = { topology: rerouted(), reset: "latest" } as const;
    const both = [await f.running(options), await f.running(options)];
    await f.scenario.sleep(5000);
    await f.write(KEYS);
    await f.output(20);
    await grow(f, 4);
    await f.write(KEYS);
    await f.output(40);
    assert.equal(
      both.map((one) => metricOf(one, "restored_records_total")),
      [0, 0],
    );
    for (const { kafka } of both) await kafka.close();
    await grow(f, 6);
    await f.write(KEYS);
    assert.equal(await countsOf(f, await f.running(options)), allAt(3));
  }));

test("a grown stateful input commits no wrong result, and a repartition keeps the state", () =>
  run(async (f) => {
    await f.write(KEYS);
    const first = await f.running();
    await f.output(20);
    await grow(f, 3);
    await f.write(KEYS);
    assert.match(`${await first.ended}`, /repartition\(.*(of 2 partitions|partitions: 2,)/);
    assert.is((await f.output(20)).length, 20);
    const next = await f.running({ topology: rerouted() });
    assert.equal([await countsOf(f, next), next.warnings], [allAt(2), []]);
  }));

test("a table keeps its state behind a repartition of the same name", () =>
  run(async (f) => {
    await f.prepare(KEYS, {
      topology: topology("app").on(INPUT, { table: localTable(INPUT) }, ignore),
    });
    await grow(f, 3);
    const again = repartition(INPUT.name, { value: text });
    const table = localTable(again);
    const routing = topology("app")
      .on(INPUT, {}, (record, { send }) => send(again, record))
      .on(again, { table }, ignore);
    const { instance } = await f.running({ topology: routing });
    assert.is((await Array.fromAsync(instance.scan(table))).length, KEYS.length);
  }));

test("keys of another partitioner are found, and keep their state behind a repartition", () =>
  run(async (f) => {
    const records = KEYS.map((key) => ({ key, value: "", partition: crc32(key) % 2 }));
    await f.write(records);
    await f.prepare([]);
    const first = await f.running();
    const queryAll = ({ instance } = first) =>
      Promise.all(KEYS.map((key) => instance.query(COUNT, key)));
    const found = KEYS.map(() => ({ status: "local", value: 1 }));
    assert.equal(await queryAll(), found);
    assert.equal(first.warnings, []);
    const declared = { topology: counting({ partitioners: { letters: "crc32" } }) };
    const second = await f.running(declared);
    assert.match(await queryAll().then(String, String), "has another partitioner");
    const own = await countsOf(f, second);
    const remote = { status: "remote", endpoint: "instance-1" };
    assert.equal(
      await queryAll(second),
      KEYS.map((key) => (key in own ? found[0] : remote)),
    );
    assert.equal([{ ...own, ...(await countsOf(f, first)) }, second.warnings], [allAt(1), []]);
    for (const { kafka } of [first, second]) await kafka.close();
    await f.write(records);
    assert.match(`${await f.start({ topology: rerouted() }).ended}`, "to their existing state");
    const next = await f.running({ topology: rerouted({ partitioners: { again: "crc32" } }) });
    assert.equal(await countsOf(f, next), allAt(2));
  }));

test("a producer that changes its partitioner stops the run, and a repartition heals it", () =>
  run(async (f) => {
    await f.prepare(KEYS);
    await f.write(KEYS.map((key) => ({ key, value: "", partition: crc32(key) % 2 })));
    const stopped = f.start({ run: { deadLetters: "dead" } });
    assert.match(`${await stopped.ended}`, 'repartition("letters", { partitions: 2,');
    assert.equal(await countsOf(f, await f.running({ topology: rerouted() })), allAt(2));
  }));

test("a join of topics with different partitioners commits no result", () =>
  run(async (f) => {
    const right = topic("right", { value: text });
    await f.scenario.create(right.name);
    const orders = [0, 100].flatMap((timestamp) =>
      KEYS.map((key) => ({ key, value: "", timestamp })),
    );
    await f.write(orders);
    await f.write(
      KEYS.map((key) => ({ key, value: "", timestamp: 1, partition: crc32(key) % 2 })),
      right.name,
    );
    const joining = topology("app").join(
      "paid",
      { left: INPUT, right, type: "left", beforeMs: 0, afterMs: 10, graceMs: 0 },
      (pair, { send }) => send(OUTPUT, { value: `${pair.right}` }),
    );
    assert.match(`${await f.start({ topology: joining }).ended}`, "is not partitioned like");
    assert.equal(await f.output(0), []);
  }));

test("a join of keys in different formats stops the run", () =>
  run(async (f) => {
    const table = localTable(topic("quoted", { key: json<string>(), value: text }));
    await f.scenario.create("quoted");
    await f.write(['"x"'], "quoted");
    await f.write([A]);
    const process = f.start({ topology: topology("app").on(INPUT, { table }, ignore) });
    assert.match(`${await process.ended}`, '"quoted" has keys as JSON strings');
  }));

test("a changed value type deletes no window, and migrating() reads it", () =>
  run(async (f) => {
    const version = <V>(value: Serde<V>, constant: V): StreamTopology => {
      const last = aggregate("last", {
        window: tumbling({ sizeMs: 10, graceMs: 0 }),
        value,
        initial: () => constant,
        add: () => constant,
        onClose: (closed, { send }) => send(OUTPUT, { value: JSON.stringify(closed.value) }),
      });
      return topology("app").on(INPUT, { last }, (_, { state }) => state.last.add());
    };
    await f.write([{ key: A, value: "", timestamp: 1 }]);
    await f.prepare([], { topology: version(text, "old") });
    await f.write([{ key: A, value: "", timestamp: 20 }]);
    const list = json<string[]>();
    for (const run of [{}, { deadLetters: "dead", retry: { maxAttempts: 1 } }]) {
      assert.match(`${await f.start({ topology: version(list, []), run }).ended}`, "migrating()");
    }
    f.start({ topology: version(migrating(list, { from: text, convert: (old) => [old] }), []) });
    assert.equal(await f.output(1), ['["old"]']);
  }));

test("a scan reads the disk in pages, and fails instead of omitting a task", () =>
  run(async (f) => {
    const keys = Array.from({ length: 1500 }, (_, i) => `${i % 2}-${i}`);
    await f.write(keys);
    const { instance } = f.start({ stateDirectory: f.stateDirectory, cacheBytes: 0 });
    assert.match(await instance.scan(COUNT).next().then(String, String), "Retry later");
    await f.output(keys.length);
    const even = await Array.fromAsync(instance.scan(COUNT, { prefix: "0-" }), ({ key }) => key);
    assert.equal(even.sort(), keys.filter((key) => key[0] === "0").sort());
    const scan = instance.scan(COUNT);
    await scan.next();
    await instance.close();
    assert.match(await scan.next().then(String, String), "is moving or restoring");
  }));

test.run();
