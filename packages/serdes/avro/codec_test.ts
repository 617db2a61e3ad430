// Avro's binary encoding and schema resolution. The schema-peers task also exchanges records
// with other implementations.

import { parseSchema } from "@odradek/schemas";
import type { AvroSchema } from "@odradek/schemas/avro/avro_schema";
import type { AvroType } from "@odradek/schemas/avro/types";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { InvalidRecord } from "../errors.ts";
import { avroDecoder } from "./decoder.ts";
import { avroEncoder } from "./encoder.ts";
import { parseExactly, stringifyExactly } from "../exact_json.ts";

const test = suite("Avro codec");

const typeOf = (schema: unknown): AvroType =>
  (parseSchema({ type: "AVRO", text: stringifyExactly(schema) }) as AvroSchema).root;
const encode = (schema: unknown, value: unknown): Uint8Array =>
  avroEncoder(typeOf(schema), {})(value);
const decode = (reader: unknown, writer: unknown, bytes: Uint8Array): unknown =>
  avroDecoder(typeOf(reader), typeOf(writer), {})(bytes);
const record = (name: string, fields: Record<string, unknown>, ...more: object[]): object => ({
  type: "record",
  name,
  fields: [...Object.entries(fields).map(([field, type]) => ({ name: field, type })), ...more],
});
const array = (items: unknown): object => ({ type: "array", items });
const LIST = record("List", { item: "int", next: ["null", "List"] });
const EVENTS = [record("Paid", { total: "int" }), record("Lost", { reason: "string" })];

test("values have the encodings of the specification", () => {
  for (const [schema, value, hex] of [
    ["long", -64, "7f"],
    ["long", 64, "8001"],
    ["long", 2n ** 63n - 1n, "feffffffffffffffff01"],
    ["long", -(2n ** 63n), "ffffffffffffffffff01"],
    ["string", "foo", "06666f6f"],
    ["float", 1.5, "0000c03f"],
    [{ type: "fixed", name: "F", size: 2 }, Buffer.of(1, 2), "0102"],
    [array("long"), [3, 27], "04063600"],
    [{ type: "map", values: "boolean" }, { a: true }, "0202610100"],
    [["null", "string"], null, "00"],
    [["null", "string"], "a", "020261"],
    [["int", "long"], { long: 1 }, "0202"],
    [EVENTS, { Lost: { reason: "" } }, "0200"],
    [LIST, { item: 1, next: { item: 2, next: null } }, "02020400"],
  ] as const) {
    assert.is(Buffer.from(encode(schema, value)).toString("hex"), hex);
    assert.equal(decode(schema, schema, Buffer.from(hex, "hex")), value);
  }
  assert.equal(decode(array("int"), array("int"), Buffer.from("03040204020600", "hex")), [1, 2, 3]);
});

test("every long survives, as a number if that is exact", async () => {
  const type = typeOf("long");
  const [write, read] = [avroEncoder(type, {}), avroDecoder(type, type, {})];
  const roundTrip = fc.property(fc.nat(63), fc.integer({ min: -2, max: -1 }), (bits, delta) => {
    for (const long of [(1n << BigInt(bits)) + BigInt(delta), -(1n << BigInt(bits))]) {
      const value = Number.isSafeInteger(Number(long)) ? Number(long) : long;
      assert.is(read(write(value)), value);
      assert.equal(write(long), write(value));
    }
  });
  await fc.assert(roundTrip, { seed: 1, numRuns: 500 });
  assert.is(avroDecoder(type, type, { isLongBigint: true })(write(1)), 1n);
});

test("a union takes its value bare or wrapped", () => {
  assert.equal(encode(EVENTS, { reason: "" }), encode(EVENTS, { Lost: { reason: "" } }));
  assert.equal(encode(["null", "string"], { string: "a" }), encode(["null", "string"], "a"));
  const withMap = ["string", { type: "map", values: "string" }];
  assert.equal(decode(withMap, withMap, encode(withMap, { string: "a" })), { string: "a" });
});

test("the choice of a branch loses no data", () => {
  const through = (schema: unknown, value: unknown): unknown =>
    decode(schema, schema, encode(schema, value));
  const [created, deleted] = ["Created", "Deleted"].map((name) => record(name, { id: "int" }));
  const cancelled = record("Cancelled", { id: "int", reason: "string" });
  const fraud = { id: 1, reason: "fraud" };
  assert.equal(through([created, cancelled], fraud), { Cancelled: fraud });
  assert.throws(() => encode([created, deleted], { id: 1 }), /fits both Created and Deleted/);
  assert.throws(() => encode([created, deleted], fraud), /no branch of the union has all/);
  const address = ["null", record("Address", { city: ["null", "string"] })];
  assert.equal(through(address, { Address: { city: "Oslo" } }), { city: "Oslo" });
  assert.equal(through(["double", "long"], 2n ** 53n + 1n), { long: 2n ** 53n + 1n });
  assert.equal(through(["float", "double"], 16777217), { double: 16777217 });
  assert.equal(through(["int", "float"], 0.1), { float: Math.fround(0.1) });
});

test("defaults are read as leniently as Java reads them", () => {
  const reader = record(
    "R",
    {},
    { name: "a", type: record("A", { x: "int" }), default: { x: 1, old: 2 } },
    { name: "b", type: { type: "fixed", name: "B", size: 2 }, default: "\u0001" },
  );
  assert.equal(decode(reader, record("R", {}), Buffer.of()), { a: { x: 1 }, b: Buffer.of(1, 0) });
});

test("a reader skips, renames, promotes and fills in fields", () => {
  const state = (symbols: string[]): object => ({
    type: "enum",
    name: "State",
    symbols,
    default: "NEW",
  });
  const writer = record("Order", {
    gone: array("string"),
    sum: "int",
    state: state(["LOST", "NEW"]),
  });
  const reader = record(
    "Order",
    { state: state(["NEW"]) },
    { name: "total", aliases: ["sum"], type: ["null", "double"] },
    { name: "tags", type: ["null", array("bytes")], default: ["\u00ff"] },
    { name: "limit", type: "long", default: 2n ** 63n - 1n },
  );
  const bytes = encode(writer, { gone: ["x"], sum: 5, state: "LOST" });
  const expected = { total: 5, state: "NEW", tags: [Buffer.of(255)], limit: 2n ** 63n - 1n };
  assert.equal(decode(reader, writer, bytes), expected);
  assert.equal(decode(reader, reader, encode(reader, { state: "NEW", total: 5 })), expected);
  assert.throws(
    () => decode(record("Order", { id: "int" }), writer, bytes),
    /Order.id was not written/,
  );
});

test("a mismatch names its path", () => {
  const order = record("Order", {
    items: array(record("Item", { count: "int", note: ["null", "string"] })),
  });
  for (const [item, expected] of [
    [{ count: 1.5 }, "items.1.count: expected an int, found 1.5"],
    [{}, "items.1.count: expected an int, found nothing"],
    [{ count: 1, note: 7 }, "items.1.note: expected null or string, found 7"],
    ["secret", "items.1: expected an object for Item, found string"],
  ] as const) {
    const isExpected = ({ message }: Error): boolean => message === expected;
    assert.throws(() => encode(order, { items: [{ count: 1 }, item] }), isExpected, expected);
  }
});

test("JSON keeps longs, bytes, floats and NaN, and has no unknown fields", () => {
  const type = typeOf(
    record("R", { a: "long", b: "bytes", c: "float", z: "double", d: ["null", "double"] }),
  );
  const json = '{"a":9007199254740993,"b":"\\u0000ÿ","c":0.1,"z":-0.0,"d":"NaN"}';
  const write = avroEncoder(type, { isJson: true });
  assert.is(
    stringifyExactly(avroDecoder(type, type, { isJson: true })(write(parseExactly(json)))),
    json,
  );
  assert.throws(() => write({ ...(parseExactly(json) as object), e: 1 }), /e: R has no such field/);
});

test("in JSON, a decimal is a string of digits", () => {
  const decimal = { logicalType: "decimal", precision: 6, scale: 2 };
  const bytes = typeOf(["null", { type: "bytes", ...decimal }]);
  const fixed = typeOf({ type: "fixed", name: "F", size: 3, ...decimal });
  for (const [type, text, hex] of [
    [bytes, "12.50", "020404e2"],
    [bytes, "1.28", "02040080"],
    [bytes, "-0.01", "0202ff"],
    [fixed, "-1.28", "ffff80"],
  ] as const) {
    assert.is(Buffer.from(avroEncoder(type, { isJson: true })(text)).toString("hex"), hex);
    assert.is(avroDecoder(type, type, { isJson: true })(Buffer.from(hex, "hex")), text);
  }
  for (const value of [12.5, "12345", "0.001", "\u0004"]) {
    assert.throws(() => avroEncoder(bytes, { isJson: true })(value), /4 digits and 2 decimals/);
  }
});

test("a decimal in Avro's JSON encoding is rejected, not read as another amount", () => {
  const decimal = (scale: number) => ({
    type: "bytes",
    logicalType: "decimal",
    precision: 9,
    scale,
  });
  const write = (schema: object, value: unknown) =>
    avroEncoder(typeOf(schema), { isJson: true })(value);
  for (const bytes of ["2", "12", "1.5"]) {
    assert.throws(() => write(["null", decimal(2)], { bytes }), /without a wrapper/);
  }
  for (const schema of [decimal(2), decimal(0)]) assert.throws(() => write(schema, "2"), /point/);
  assert.throws(() => write(["string", decimal(2)], { bytes: "2" }), /point/);
  for (const [schema, value] of [
    [decimal(0), "-12.0"],
    [["string", decimal(2)], { bytes: "12.00" }],
  ] as const) {
    const type = typeOf(schema);
    assert.equal(avroDecoder(type, type, { isJson: true })(write(schema, value)), value);
  }
});

test("a key named __proto__ is an ordinary key", () => {
  const map = { type: "map", values: array("int") };
  const decoded = decode(map, map, encode(map, new Map([["__proto__", [1]]])));
  assert.is(JSON.stringify(decoded), '{"__proto__":[1]}');
});

test("arbitrary bytes decode or throw InvalidRecord, with little work", async () => {
  const isInvalid = (error: unknown): boolean => error instanceof InvalidRecord;
  const nulls = array(array("null"));
  assert.throws(() => decode(nulls, nulls, Buffer.from("02feffffff0f", "hex")), isInvalid);
  assert.throws(() => decode(LIST, LIST, Buffer.alloc(100_000, 2)), isInvalid);
  assert.throws(() => decode("int", "int", Buffer.of(2, 2)), isInvalid);
  const type = typeOf(
    record("R", { a: array(["null", "string", LIST]), b: { type: "map", values: "long" } }),
  );
  const read = avroDecoder(type, type, {});
  const bytes = fc.array(fc.oneof(fc.nat(6), fc.nat(255)), { maxLength: 20 });
  const isSafe = fc.property(bytes, (values) => {
    try {
      return typeof read(Uint8Array.from(values)) === "object";
    } catch (error) {
      return isInvalid(error);
    }
  });
  await fc.assert(isSafe, { seed: 1, numRuns: 1000 });
});

test.run();
