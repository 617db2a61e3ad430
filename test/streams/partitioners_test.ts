// Inputs whose keys are in the wrong partitions: no wrong result commits, and the remedy works.
// Runs in test:full.

import { crc32 } from "node:zlib";
import { json, partitionOfKey, text, type Topic, topic, type TypedRecord } from "@odradek/client";
import {
  localTable,
  repartition,
  type StreamTopology,
  type TopologyOptions,
  topology,
} from "@odradek/streams";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { COUNT, countsOf, INPUT, OUTPUT, StreamsFixture } from "./fixture.ts";

type Input = Topic<string, string>;
type Partitioner = (key: string) => number;

const test = suite("streams/partitioners");
const { run } = StreamsFixture;

const PAYMENTS = topic("payments", { value: text });
const byMurmur2: Partitioner = (key) => partitionOfKey(Buffer.from(key), 2);
const byCrc32: Partitioner = (key) => crc32(key) % 2;
const KEYS = Array.from({ length: 200 }, (_, i) => `key-${i}`);
/** Each task sees only one topic with these keys, and so finds no conflict in its own records. */
const SPLIT = KEYS.filter((key) => byMurmur2(key) === 0 && byCrc32(key) === 1).slice(0, 3);
const [FIRST = ""] = SPLIT;

function placed(keys: string[], by: Partitioner, timestamp = 1): TypedRecord<string, string>[] {
  return keys.map((key) => ({ key, value: key, timestamp, partition: by(key) }));
}

function paying(payments: Input = PAYMENTS, base = topology("app")): StreamTopology {
  return base.join(
    "paid",
    { left: INPUT, right: payments, type: "left", beforeMs: 0, afterMs: 10, graceMs: 0 },
    ({ right }, { send }) => send(OUTPUT, { value: `${right}` }),
  );
}

/** Follows the remedy in an error message. */
function remedyIn(error: unknown, inputs: Input[]): { routed: Input; base: StreamTopology } {
  const [, name, count] = /repartition\("(\w+)", \{ partitions: (\d+)/.exec(`${error}`) ?? [];
  const [, declared = "{}"] = /partitioners: (\{.*?\})/.exec(`${error}`) ?? [];
  const input = inputs.find((one) => one.name === name);
  assert.ok(input, `${error}`);
  const routed = repartition(input.name, { partitions: Number(count), value: text });
  const options: TopologyOptions = { partitioners: JSON.parse(declared) };
  const base = topology("app", options).on(input, {}, (record, { send }) => send(routed, record));
  return { routed, base };
}

/** Two orders of each key: the later one closes the window of the first. */
async function order(f: StreamsFixture): Promise<void> {
  await f.write([...placed(SPLIT, byMurmur2), ...placed([FIRST], byMurmur2, 100)]);
}

for (const when of ["before they start", "while they run"]) {
  test(`two instances commit no unmatched result for payments written ${when}`, () =>
    run(async (f) => {
      await f.scenario.create(PAYMENTS.name);
      const write = async (): Promise<void> => {
        await f.write(placed(SPLIT, byCrc32), PAYMENTS.name);
        await order(f);
      };
      if (when === "before they start") await write();
      const both = [f.start({ topology: paying() }), f.start({ topology: paying() })];
      await f.scenario.sleep(8000);
      if (when === "while they run") await write();
      await f.scenario.sleep(8000);
      assert.equal(await f.output(0), []);
      const [error] = await Promise.all(both.map(({ ended }) => ended));
      const { routed, base } = remedyIn(error, [PAYMENTS]);
      f.start({ topology: paying(routed, base) });
      assert.equal(await f.output(SPLIT.length), SPLIT.toSorted());
    }));
}

test("a new instance compares its keys with those that another one has processed", () =>
  run(async (f) => {
    await f.scenario.create(PAYMENTS.name);
    const looking = topology("app").on(INPUT, { paid: localTable(PAYMENTS) }, (_, context) =>
      context.send(OUTPUT, { value: `${context.state.paid.get()}` }),
    );
    await f.write(placed(SPLIT, byCrc32), PAYMENTS.name);
    await f.prepare([], { topology: looking });
    await order(f);
    const both = [f.start({ topology: looking }), f.start({ topology: looking })];
    await f.scenario.sleep(8000);
    assert.equal(await f.output(0), []);
    for (const { ended } of both) assert.match(`${await ended}`, 'repartition("letters"');
  }));

test("key formats are compared across tasks too", () =>
  run(async (f) => {
    const quoted = topic(PAYMENTS.name, { key: json<string>(), value: text });
    const key = KEYS.find((one) => byMurmur2(one) === 0 && byMurmur2(`"${one}"`) === 1) ?? "";
    await f.scenario.create(quoted.name);
    const both = [1, 2].map(() => f.start({ topology: paying(quoted) }));
    await f.scenario.sleep(8000);
    await f.write(placed([`"${key}"`], byMurmur2), quoted.name);
    await f.write([1, 100].flatMap((timestamp) => placed([key], byMurmur2, timestamp)));
    await f.scenario.sleep(8000);
    assert.equal(await f.output(0), []);
    for (const { ended } of both) assert.match(`${await ended}`, "as JSON strings");
  }));

for (const [name, by] of Object.entries({ murmur2: byMurmur2, crc32: byCrc32 })) {
  const stray = placed([FIRST], (key) => 1 - by(key));

  test(`the remedy for one stray among ${name} keys keeps the state, and counts it`, () =>
    run(async (f) => {
      await f.write(placed(KEYS, by));
      await f.prepare([]);
      await f.write([...placed(KEYS, by), ...stray]);
      const { routed, base } = remedyIn(await f.start().ended, [INPUT]);
      const counting = base.on(routed, { count: COUNT }, (_, { state }) =>
        state.count.set((state.count.get() ?? 0) + 1),
      );
      const expected = { ...Object.fromEntries(KEYS.map((key) => [key, 2])), [FIRST]: 3 };
      assert.equal(await countsOf(f, await f.running({ topology: counting })), expected);
    }));

  test(`the remedy for a join names the stray among ${name} keys, although it is first`, () =>
    run(async (f) => {
      const others = KEYS.filter((key) => key !== FIRST);
      await f.scenario.create(PAYMENTS.name);
      await f.write([...stray, ...placed(others, by)], PAYMENTS.name);
      await f.write(placed(KEYS, by));
      const error = await f.start({ topology: paying() }).ended;
      assert.match(`${error}`, `payments-${1 - by(FIRST)} at offset 0 `);
      const { routed, base } = remedyIn(error, [PAYMENTS]);
      f.start({ topology: paying(routed, base) });
      assert.equal(await f.output(KEYS.length), KEYS.toSorted());
    }));
}

test.run();
