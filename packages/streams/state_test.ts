// Lists, maps, scans, the serdes of state, and the formats of keys.

import { deepStrictEqual } from "node:assert/strict";
import { seededRandom } from "@odradek/base";
import { json, RetriableSerdeError, type Serde, text, topic } from "@odradek/client";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { OPERATOR } from "./engine/state.ts";
import {
  hopping,
  listStore,
  localTable,
  mapStore,
  migrating,
  session,
  sliding,
  store,
  structured,
  testDriver,
  topology,
} from "./mod.ts";
import { checksumOf } from "./storage/checksum.ts";

const test = suite("streams/state");
const INPUT = topic("in", { value: text });
const CONTEXT = { topic: "t", isKey: false, headers: [] };

test("structured() returns every accepted value, and stores plain ones as JSON", async () => {
  const { encode, decode } = structured();
  const check = (value: unknown): void =>
    deepStrictEqual(decode(Buffer.from(encode(value, CONTEXT) as string), CONTEXT), value);
  const kinds = {
    withBigInt: true,
    withDate: true,
    withMap: true,
    withSet: true,
    withNullPrototype: true,
  };
  await fc.assert(fc.property(fc.anything(kinds), check), { seed: 1 });
  check([Buffer.of(255), Uint8Array.of(1), -0, Number.NaN, "\ud800", ["Date", 1], "~"]);
  check({ ...JSON.parse('{"__proto__":1,"constructor":2,"toJSON":3}'), absent: undefined });
  assert.is(encode({ a: [1, null] }, CONTEXT), '{"a":[1,null]}');
  const cycle: unknown[] = [];
  cycle.push(cycle, cycle);
  for (const value of [new (class Order {})(), { f: check }, /a/, Symbol("s"), cycle]) {
    assert.throws(() => check(value), /cannot store type|cyclic/);
  }
});

test("a store fails a record whose value its serde would change", async () => {
  const stored = async (value: unknown, serde?: Serde<unknown>): Promise<unknown> => {
    const kept = store("kept", serde && { value: serde });
    const driver = testDriver(
      topology("app").on(INPUT, { kept }, (_, { state }) => state.kept.set(value)),
    );
    const sending = driver.send(INPUT, { key: "k", value: "" });
    return await sending.then(() => driver.query(kept, "k"), String);
  };
  const dated = { at: [new Date(5)] };
  assert.equal(await stored(dated), dated);
  assert.match(`${await stored(dated, json())}`, /Date at at\.0.*use structured/);
  assert.match(`${await stored("\ud800", text)}`, "half of a surrogate pair");
  for (const value of await fc.sample(fc.jsonValue(), { seed: 1, numRuns: 50 })) {
    const values = [await stored([value], json()), await stored([value])];
    assert.equal(JSON.stringify(values), JSON.stringify([[value], [value]]));
  }
  assert.equal(structured().decode(Buffer.from("[9007199254740993]"), CONTEXT), [2n ** 53n + 1n]);
  assert.throws(() => structured().decode(Buffer.of(0x22, 0xff, 0x22), CONTEXT), /not valid UTF-8/);
});

test("migrating() converts old values, but not during an outage", async () => {
  const migration = { from: json<number>(), convert: (n: number) => [n] };
  const read = async (serde: Serde<number[]>, stored: string) =>
    await serde.decode(Buffer.from(stored), CONTEXT);
  const lenient = migrating(json<number[]>(), {
    ...migration,
    isOld: (one) => !Array.isArray(one),
  });
  assert.equal([await read(lenient, "1"), await read(lenient, "[2]")], [[1], [2]]);
  const failing = (error: Error) =>
    migrating<number[], number[], number>(
      { ...lenient, decode: () => Promise.reject(error) },
      migration,
    );
  assert.equal(await read(failing(new Error("invalid")), "3"), [3]);
  assert.match(
    await read(failing(new RetriableSerdeError("down")), "3").then(String, String),
    "down",
  );
});

test("lists and maps behave like their models, also after failed records", async () => {
  const { below } = seededRandom(1);
  const states = { list: listStore<number>("list"), map: mapStore<number>("map") };
  let [list, map] = [[] as { at: number; n: number }[], new Map<string, number>()];
  const driver = testDriver(
    topology("app").on(INPUT, states, ({ offset: n, value }, { state }) => {
      const [choice, at, name] = [
        below(10),
        below(6),
        ["", "ä\n", "\ud800", "\ud801"][below(4)] ?? "",
      ];
      if (value === "fail") {
        state.list.clear();
        state.map.clear();
        assert.equal([state.list.shift(), state.map.size()], [undefined, 0]);
        throw new Error("failed");
      }
      if (choice < 6) {
        state.list.push(n, at);
        state.map.set(name, n);
        [list, map] = [[...list, { at, n }].sort((a, b) => a.at - b.at), map.set(name, n)];
      } else if (choice < 9) {
        assert.is(state.list.shift(), list.shift()?.n);
        assert.equal([state.map.get(name), state.map.has(name)], [map.get(name), map.delete(name)]);
        state.map.delete(name);
      } else {
        state.list.clear({ start: at, end: at + 2 });
        list = list.filter((one) => one.at < at || one.at >= at + 2);
      }
      assert.equal(
        state.list.values({ end: at }),
        list.flatMap((one) => (one.at < at ? one.n : [])),
      );
      assert.equal([state.list.size(), state.map.size()], [list.length, map.size]);
      assert.equal(state.map.entries(), [...map].sort());
    }),
  );
  for (let i = 0; i < 300; i++) {
    await driver.send(INPUT, { key: "", value: "" });
    assert.match(
      await driver.send(INPUT, { key: "", value: "fail" }).then(String, String),
      "failed",
    );
    assert.equal(
      await driver.query(states.list, ""),
      list.map(({ n }) => n),
    );
    assert.equal(await driver.query(states.map, ""), map);
  }
});

test("entries expire one by one, and a scan omits the keys that have none left", async () => {
  const recent = listStore<number>("recent", { ttlMs: 10 });
  const seen: number[][] = [];
  const driver = testDriver(
    topology("app").on(INPUT, { recent }, ({ timestamp }, { state }) => {
      state.recent.push(timestamp);
      seen.push(state.recent.values());
    }),
  );
  for (const [key, timestamp] of [
    ["a1", 0],
    ["a2", 1],
    ["a2", 5],
    ["a2", 11],
    ["b", 12],
  ] as const) {
    await driver.send(INPUT, { key, value: "", timestamp });
  }
  assert.equal(seen[3], [5, 11]);
  assert.equal(await driver.scan(recent, { prefix: "a" }), [{ key: "a2", value: [5, 11] }]);
});

test("keys that cannot match are reported, and others are not", async () => {
  const framed = (id: number): Serde<string> => ({
    encode: (key) => Buffer.from([0, 0, 0, 0, id, ...Buffer.from(key)]),
    decode: (bytes) => `${Buffer.from(bytes.subarray(5))}`,
    ready: () => Promise.resolve(),
  });
  // Like an Avro record that starts with its first enum symbol, with the id in a header.
  const unframed: Serde<string> = {
    encode: (key, context) => {
      context.setHeader?.("__key_schema_id", Buffer.from([0, 0, 0, 0, 1]));
      return Buffer.from(`\0${key}`);
    },
    decode: (bytes) => `${Buffer.from(bytes.subarray(1))}`,
    ready: () => Promise.resolve(),
  };
  const padded: Serde<number> = {
    encode: (key) => `0${key}`,
    decode: (bytes) => Number(`${Buffer.from(bytes)}`),
  };
  const cases: [Serde<unknown>, unknown, Serde<unknown>, unknown, RegExp][] = [
    [text, "a", json(), "b", /plain text.*JSON strings/],
    [framed(1), "a", framed(2), "b", /schema id 1.*schema id 2/],
    [json(), { a: 1, b: 2 }, json(), { b: 3, a: 4 }, /order a, b.*order b, a/],
    [json(), 1, padded, 1, /Equal keys have different bytes/],
    [json(), { a: 1 }, json(), { a: 1, b: 2 }, /^$/],
    [json(), { a: { c: 1 }, b: 1, c: 1 }, json(), { a: null, b: 1, c: 1 }, /^$/],
    [text, "1", json(), 1, /^$/],
    [framed(1), "a", framed(1), "b", /^$/],
    [unframed, "alice", unframed, "carol", /^$/],
    [unframed, "alice", framed(1), "alice", /Equal keys have different bytes/],
  ];
  for (const [leftSerde, leftKey, rightSerde, rightKey, expected] of cases) {
    const left = topic("left", { key: leftSerde, value: text });
    const right = topic("right", { key: rightSerde, value: text });
    const driver = testDriver(topology("app").on(left, { table: localTable(right) }, () => 0));
    await driver.send(left, { key: leftKey, value: "" });
    const sending = driver.send(right, { key: rightKey, value: "" });
    assert.match(await sending.then(() => "", String), expected);
  }
});

test("the kinds and checksums in stored commits never change", () => {
  const [sizeMs, graceMs] = [4, 1];
  const windows = [
    hopping({ sizeMs, advanceMs: 2, graceMs }),
    sliding({ sizeMs, graceMs }),
    session({ gapMs: 3, graceMs }),
  ];
  assert.equal(
    windows.map(({ shape }) => shape),
    ["window of 4 ms every 2 ms", "sliding window of 4 ms", "session with gaps of 3 ms"],
  );
  assert.equal(
    [store("a"), listStore("a"), mapStore("a")].map((one) => one[OPERATOR].kind),
    ["store", "list", "map"],
  );
  const entry = { value: "\xff".repeat(65), timestamp: 2 ** 40, due: 7, fires: true };
  assert.is(checksumOf({ key: "k", time: -1, sequence: 2 }, entry), 456412580);
});

test.run();
