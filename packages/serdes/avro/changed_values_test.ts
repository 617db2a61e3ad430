// Unions and schema resolution never change a value without a warning.

import { parseSchema } from "@odradek/schemas";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ofType } from "../framing.ts";
import { Losses } from "../losses.ts";
import { avroDecoder } from "./decoder.ts";
import { avroEncoder } from "./encoder.ts";

const test = suite("avro/changed_values");

const typeOf = (schema: unknown) =>
  ofType("AVRO", parseSchema({ type: "AVRO", text: JSON.stringify(schema) })).root;
const decimal = (scale: number) => ({ type: "bytes", logicalType: "decimal", precision: 9, scale });
const timestamp = (unit: string) => ({ type: "long", logicalType: `timestamp-${unit}` });

test("a bare value prefers the branch that does not convert it", () => {
  const type = typeOf([decimal(2), timestamp("millis"), "string", "double"]);
  const form = { hasLogicalTypes: true };
  const [encode, decode] = [avroEncoder(type, form), avroDecoder(type, type, form)];
  const read = ["007", 5, new Date(5)].map((value) => decode(encode(value)));
  assert.equal(read, [{ string: "007" }, { double: 5 }, { long: new Date(5) }]);
});

test("a reader with another unit, scale or precision warns once", () => {
  const cases = [
    [timestamp("micros"), timestamp("millis"), 5, 1],
    [decimal(4), decimal(2), Buffer.of(1), 1],
    ["double", "long", 2n ** 53n + 1n, 1],
    ["double", "long", 5, 0],
    [timestamp("millis"), "long", 5, 0],
  ];
  for (const [reader, writer, value, expected] of cases) {
    let count = 0;
    const losses = new Losses({}, () => void count++);
    const decode = avroDecoder(typeOf(reader), typeOf(writer), { losses });
    for (let i = 0; i < 2; i++) decode(avroEncoder(typeOf(writer), {})(value));
    assert.is(count, expected, JSON.stringify(reader));
  }
});

test.run();
