// The Avro serde never changes a value silently.

import { deepStrictEqual } from "node:assert";
import type { Serde } from "@odradek/client";
import { InvalidSchema, parseSchema } from "@odradek/schemas";
import type { AvroType } from "@odradek/schemas/avro/types";
import { avroPair } from "@odradek/schemas/testing/avro_generator";
import { Dice } from "@odradek/schemas/testing/dice";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ofType } from "../framing.ts";
import { avro, jsonSchema } from "../mod.ts";
import { avroValue } from "../testing/avro_values.ts";
import { failureOf, MemoryRegistry, ORDERS } from "../testing/memory_registry.ts";
import { isNearestFloat, RoundTrips, seeds } from "../testing/round_trips.ts";
import { checkDefaults } from "./encoder.ts";

const test = suite("Avro serde");

const record = (name: string, fields: Record<string, unknown>): object => ({
  type: "record",
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
});
const USER = record("db.User", { email: ["null", "string"] });
const DECIMAL = { type: "bytes", logicalType: "decimal", precision: 6, scale: 2 };
const timestamp = (unit: string): object => ({ type: "long", logicalType: `timestamp-${unit}` });

async function through(writer: Serde<unknown>, value: unknown, reader = writer): Promise<unknown> {
  return await reader.decode((await writer.encode(value, ORDERS)) as Buffer, ORDERS);
}

/** A few generated schemas have an undefined name or an invalid default. */
function usableType(text: string): AvroType | undefined {
  try {
    const { root } = ofType("AVRO", parseSchema({ type: "AVRO", text }));
    checkDefaults(root);
    return root;
  } catch (error) {
    if (error instanceof InvalidSchema) return undefined;
    throw error;
  }
}

test("a generated value is rejected or read back equal", async () => {
  const trips = new RoundTrips((given, read, same) => {
    if (given instanceof Map) return same(Object.fromEntries(given), read);
    if (read instanceof Date) return read.getTime() === given;
    const [wrapped, ...others] = typeof read === "object" ? Object.values(read ?? {}) : [];
    const isWrapper = wrapped !== undefined && others.length === 0 && same(given, wrapped);
    return isWrapper || isNearestFloat(given, read);
  });
  for (const seed of seeds(60)) {
    const [[text], dice, logicalTypes] = [avroPair(seed), new Dice(seed), seed % 2 === 0];
    const root = usableType(text);
    if (root === undefined) continue;
    const value = avroValue(root, { hasLogicalTypes: logicalTypes }, dice);
    const options = { unknownProperties: "error", logicalTypes } as const;
    const serde = avro(new MemoryRegistry().client(), text, options);
    if (value !== undefined) await trips.check(serde, dice, { value });
  }
  trips.assertBothOutcomes();
});

test("an unknown property is an error, unless it is ignored", async () => {
  const server = new MemoryRegistry();
  const registry = server.client();
  const serde = avro(registry, ["null", USER]);
  await through(avro(registry, USER, { unknownProperties: "ignore" }), { emial: "x" });
  await through(serde, { email: "x", absent: undefined });
  assert.equal(await through(serde, { User: { email: "x" } }), { email: "x" });
  assert.throws(() => serde.encode({ emial: "x" }, ORDERS), /no such field.*"ignore"/);
  const strict = avro(registry, USER);
  assert.throws(() => strict.encode({ emial: "x" }, ORDERS), /emial: db.User has no such field/);
  assert.throws(
    () => avro(registry, USER, { unknownProperties: true as never }),
    /error or ignore/,
  );
});

test("a value that would change is rejected", async () => {
  for (const [schema, value] of [
    [USER, new Map([["email", "x"]])],
    [{ type: "map", values: "int" }, new Set([1])],
    [{ type: "map", values: "int" }, new Map([[{}, 1]])],
    ["float", 1e39],
    ["double", 2n ** 53n + 1n],
    ["string", "\ud83d"],
  ] as const) {
    const server = new MemoryRegistry();
    await server.client().register("orders-value", { schema: JSON.stringify(schema) });
    for (const serde of [avro(server.client(), schema), avro(server.client())]) {
      assert.is((await failureOf(() => serde.encode(value, ORDERS))).name, "SchemaMismatch");
    }
  }
});

test("a default that its type would change does not make the schema invalid", async () => {
  const fields = `{"name":"a","type":"double","default":9007199254740993},
    {"name":"b","type":"float","default":1e39},
    {"name":"c","type":{"type":"map","values":"int"},"default":{"\\ud83d":1}}`;
  const schema = `{"type":"record","name":"R","fields":[${fields}]}`;
  const read = await through(avro(new MemoryRegistry().client(), schema), {});
  assert.equal(read, { a: 2 ** 53, b: Infinity, c: { "\ufffd": 1 } });
});

test("a float that changes an integer, or becomes 0, is rejected", async () => {
  const serde = avro(new MemoryRegistry().client(), "float");
  assert.is(await through(serde, 0.1), Math.fround(0.1));
  for (const value of [16777217, 1e-50]) assert.throws(() => serde.encode(value, ORDERS), /fround/);
});

test("a string that is not UTF-8 is an invalid record", async () => {
  const registry = new MemoryRegistry().client();
  for (const serde of [avro(registry, "string"), jsonSchema(new MemoryRegistry().client(), {})]) {
    const bytes = Buffer.from((await serde.encode("\ufffd?", ORDERS)) as Buffer);
    assert.is(await serde.decode(bytes, ORDERS), "\ufffd?");
    bytes[bytes.lastIndexOf("?")] = 0xff;
    assert.throws(() => serde.decode(bytes, ORDERS), /not valid UTF-8/);
  }
});

test("nothing is written that exceeds the decoder's limits", async () => {
  const registry = new MemoryRegistry().client();
  const serde = avro(registry, record("List", { next: ["null", "List"] }));
  let list: unknown = null;
  for (let depth = 0; depth < 1000; depth++) list = { next: list };
  assert.is(JSON.stringify(await through(serde, list)), JSON.stringify(list));
  assert.throws(() => serde.encode({ next: list }, ORDERS), /more than 1000 levels/);
  const nulls = avro(registry, { type: "array", items: "null" });
  assert.throws(() => nulls.encode(Array(1_001_000), ORDERS), /too many values/);
});

test("values that share the output's buffer do not overwrite each other", async () => {
  const serde = avro(new MemoryRegistry().client(), record("R", { a: "string", b: "string" }));
  const values = [5, 9000, 9000, 40_000, 7].map((length, index) => ({
    a: String(index).repeat(length),
    get b(): string {
      void serde.encode({ a: "within a getter", b: "" }, ORDERS);
      return "é".repeat(length);
    },
  }));
  assert.equal(await Promise.all(values.map((value) => through(serde, value))), values);
});

test("logical types convert exactly, in both directions", async () => {
  const precise = (ms: number, nanoseconds: number): Date =>
    Object.assign(new Date(ms), { nanoseconds });
  const uuid = "01010101-0101-0101-0101-010101010101";
  for (const [type, value, underlying, invalid] of [
    [{ type: "int", logicalType: "date" }, new Date("1969-12-31"), -1, new Date(1)],
    [timestamp("millis"), new Date(5), 5, precise(5, 1000)],
    [timestamp("millis"), 2n ** 63n - 1n, 2n ** 63n - 1n, new Date(Number.NaN)],
    [timestamp("micros"), precise(-1, 999_000), -1, "2026-01-01"],
    [timestamp("nanos"), precise(1e12, 1), 10n ** 18n + 1n, new Date("2300-01-01")],
    [DECIMAL, "12.50", Buffer.of(4, 226), Buffer.from("12.50")],
    [{ ...DECIMAL, type: "fixed", name: "D", size: 3 }, "-0.01", Buffer.alloc(3, 255), "0.001"],
    [{ type: "string", logicalType: "uuid" }, uuid, uuid, "7"],
    [{ type: "fixed", name: "U", size: 16, logicalType: "uuid" }, uuid, Buffer.alloc(16, 1), "7"],
  ] as const) {
    for (const schema of [type, ["null", type, USER]]) {
      const registry = new MemoryRegistry().client();
      const [plain, logical] = [
        avro(registry, schema),
        avro(registry, undefined, { logicalTypes: true }),
      ];
      deepStrictEqual(await through(plain, underlying, logical), value);
      deepStrictEqual(await through(logical, value, plain), underlying);
      assert.is((await failureOf(() => logical.encode(invalid, ORDERS))).name, "SchemaMismatch");
    }
  }
});

test("a logical type has the writer's unit and scale, and errors name the option", async () => {
  const registry = new MemoryRegistry().client();
  const logical = (schema: object) => avro(registry, schema, { logicalTypes: true });
  const [millis, micros] = [logical(timestamp("millis")), logical(timestamp("micros"))];
  assert.equal(await through(millis, new Date(7), micros), new Date(7));
  assert.is(await through(logical(DECIMAL), "1.5", logical({ ...DECIMAL, scale: 3 })), "1.50");
  assert.throws(() => avro(registry, DECIMAL).encode("12.50", ORDERS), /option logicalTypes/);
  const optional = avro(registry, ["null", timestamp("millis")]);
  assert.throws(() => optional.encode(new Date(7), ORDERS), /option logicalTypes/);
});

test.run();
