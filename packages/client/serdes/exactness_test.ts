// A built-in serde keeps a value exactly, or fails its record.

import { deepStrictEqual } from "node:assert/strict";
import { isUtf8 } from "node:buffer";
import { runInNewContext } from "node:vm";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { headerText } from "../consumer/records/headers.ts";
import { DEAD, INPUT, OUTPUT, ProcessingBench } from "../testing/processing_bench.ts";
import { bytes, json, type Serde, type SerdeContext, text } from "./serde.ts";
import type { StandardSchema } from "./standard_schema.ts";
import { topic } from "./topic.ts";

const test = suite("serdes/exactness");

const CONTEXT: SerdeContext = { topic: "t", isKey: false, headers: [] };
const SEED = { seed: 131, numRuns: 400 };

const schemaOf = <T>(convert: (value: never) => T): StandardSchema<T> => ({
  "~standard": {
    version: 1,
    vendor: "test",
    validate: (one) => ({ value: convert(one as never) }),
  },
});
const read = (serde: Serde<unknown>, content: unknown): unknown =>
  serde.decode(Buffer.from(content as string), CONTEXT);
const through = (serde: Serde<unknown>, value: unknown): unknown =>
  read(serde, serde.encode(value, CONTEXT));

/** Binary data, text, and JSON with any integer. */
const contents = fc.oneof(
  fc.uint8Array().map((one) => Buffer.from(one)),
  fc.string({ unit: "binary" }).map((one) => Buffer.from(one)),
  fc.json().map((one) => Buffer.from(one)),
  fc.bigInt(-(2n ** 70n), 2n ** 70n).map((id) => Buffer.from(`{"id":${id}}`)),
);

/** The two changes that json() makes: neither affects what a property returns. */
function normalized(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(normalized);
  const prototype = typeof value === "object" && value && Object.getPrototypeOf(value);
  if (value === null || (prototype !== null && prototype !== Object.prototype)) return value;
  const members = Object.entries(value as object).filter(([, one]) => one !== undefined);
  return Object.fromEntries(members.map(([name, one]) => [name, normalized(one)]));
}

test("json() returns every JSON value, and any other value or an error", async () => {
  const kinds = { withBigInt: true, withDate: true, withMap: true, withSet: true };
  const others = { withTypedArray: true, withSparseArray: true, withBoxedValues: true };
  const anything = fc.anything({ ...kinds, ...others, withNullPrototype: true, maxKeys: 2 });
  for (const serde of [json(), json(schemaOf((value) => value))]) {
    for (const value of await fc.sample(fc.jsonValue(), SEED)) {
      deepStrictEqual(through(serde, value), normalized(value));
    }
    let rejected = 0;
    for (const value of await fc.sample(anything, SEED)) {
      let content: unknown;
      try {
        content = serde.encode(value, CONTEXT);
      } catch (error) {
        assert.match(`${error}`, /JSON does not keep .*Convert it|Cannot serialize type undefined/);
        rejected++;
        continue;
      }
      deepStrictEqual(read(serde, content), normalized(value));
    }
    assert.ok(rejected > 0 && rejected < SEED.numRuns);
  }
});

test("json() names what it cannot keep, unless its schema restores it", () => {
  class Order {
    total = 1;
  }
  for (const [value, expected] of [
    [{ items: [new Map()] }, /an instance of Map at items\.0/],
    [{ total: Number.NaN }, /NaN at total/],
    [{ at: new Date(5) }, /an instance of Date at at/],
    [new Order(), /an instance of Order\./],
    [[undefined], /undefined at 0/],
    [{ toJSON: () => 1 }, /this function at toJSON/],
    [5n, /this bigint/],
    [Object.create({ inherited: 1 }), /JSON does not keep/],
  ] as const) {
    assert.throws(() => through(json(), value), expected);
  }
  const dated = json(schemaOf(({ at }: { at: string }) => ({ at: new Date(at), added: 1 })));
  assert.equal(through(dated, { at: new Date(5) }), { at: new Date(5), added: 1 });
  assert.equal(through(json(), runInNewContext("({ a: [{}] })")), { a: [{}] });
});

test("json() reads a number exactly, or fails", async () => {
  for (const [source, expected] of [
    ["1234567890123456789", 1234567890123456789n],
    ["-9007199254740993.0", -9007199254740993n],
    ["9007199254740992", 2 ** 53],
    ["100000000000000000000", 1e20],
    ["0.10000000000000001", 0.1],
    ["0.100000000000000005551", 0.1],
    ["1.50000000000000000000", 1.5],
    ["-0.00000000000000000000", -0],
    ["4.9E-324", Number.MIN_VALUE],
    ['"1e999, 0.1234567890123456789"', "1e999, 0.1234567890123456789"],
  ] as const) {
    deepStrictEqual(
      [read(json(), source), read(json(), `{"\\"":[${source}]}`)],
      [expected, { '"': [expected] }],
    );
  }
  for (const source of ["1e400", "[-1E-400]", "0.1234567890123456789", "1234567890.1234567891"]) {
    assert.throws(() => read(json(), source), /digits or range of a double. Write it as a/);
  }
  for (const value of await fc.sample(fc.double({ noNaN: true, noDefaultInfinity: true }), SEED)) {
    deepStrictEqual(through(json(), value), value);
  }
});

test("a header is text only if it is UTF-8", () => {
  const textOf = (value: Uint8Array) => headerText({ headers: [{ key: "h", value }] }, "h");
  assert.is(textOf(Buffer.from("\ufffd")), "\ufffd");
  assert.throws(() => textOf(Buffer.of(0xff)), /"h" is not valid UTF-8.*headerBytes/);
});

test("a producer rejects half of a surrogate pair in any part of a record", async () => {
  const bench = new ProcessingBench();
  const producer = bench.connect().producer();
  const half = "😀".slice(0, 1);
  const headers = [[{ key: half, value: "" }], [{ key: "h", value: half }]];
  for (const part of [
    { key: half },
    { value: half },
    ...headers.map((one) => ({ headers: one })),
  ]) {
    const error = await bench.failureOf(producer.send(OUTPUT, { value: "", ...part }));
    assert.match(error.message, /half of a surrogate pair.*toWellFormed/);
  }
});

for (const [name, serde] of Object.entries<Serde<unknown>>({ bytes, text, json: json() })) {
  test(`a processor forwards each record of ${name} unchanged, or dead-letters it`, async () => {
    const bench = new ProcessingBench();
    const kafka = bench.connect();
    const raw = (of: { name: string }) => topic(of.name, { key: bytes });
    const typed = (of: { name: string }) => topic(of.name, { key: serde, value: serde });
    const samples = await fc.sample(fc.tuple(contents, contents, contents), {
      ...SEED,
      numRuns: 150,
    });
    const records = samples.map(([key, value, header], i) => ({
      key,
      value,
      headers: [{ key: `${i}`, value: header }],
    }));
    bench.fake.addTopic(DEAD.name, 1);
    await bench.settle(kafka.producer().sendAll(raw(INPUT), records));
    void kafka
      .processor("g")
      .run(
        typed(INPUT),
        ({ key, value, headers }, { send }) => send(typed(OUTPUT), { key, value, headers }),
        { deadLetters: DEAD },
      );
    await bench.pass(10_000);
    const all = async (of: { name: string }) =>
      (await bench.settle(Array.fromAsync(kafka.read(raw(of), { until: "end" })))).flatMap(
        (batch) => [...batch],
      );
    const [forwarded, dead] = [await all(OUTPUT), await all(DEAD)];
    assert.equal([forwarded.length + dead.length, forwarded.length > 0], [records.length, true]);
    for (const record of [...forwarded, ...dead]) {
      const [header] = record.headers;
      const { key, value, headers } = records[Number(header?.key)] as (typeof records)[number];
      const parts = [record.key, record.value, header?.value].map((one) => one && Buffer.from(one));
      // JSON's null is read as null, which is sent as a tombstone.
      const isNull = (one: Buffer) =>
        name === "json" && record.topic === "out" && `${one}` === "null";
      const expected = [key, value].map((one) => (isNull(one) ? null : one));
      deepStrictEqual(parts, [...expected, headers[0]?.value]);
      if (name === "json") continue;
      assert.is(record.topic, name === "bytes" || (isUtf8(key) && isUtf8(value)) ? "out" : "dead");
    }
  });
}

test("a processor does not forward a header name whose bytes were replaced", async () => {
  const bench = new ProcessingBench();
  await bench.write([{ value: "", headers: [{ key: "\ufffd", value: "" }] }]);
  const processor = bench.connect().processor("g");
  const running = processor.run(INPUT, ({ value, headers }, { send }) =>
    send(OUTPUT, { value, headers }),
  );
  assert.match((await bench.failureOf(running)).message, /header name.*Rename or omit/);
});

test.run();
