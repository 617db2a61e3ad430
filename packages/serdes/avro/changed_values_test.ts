// Unions and schema resolution never change a value.

import { parseSchema } from "@odradek/schemas";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ofType } from "../framing.ts";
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

test("a reader with another unit, scale or precision fails", () => {
  const cases = [
    [timestamp("micros"), timestamp("millis"), 5, true],
    [decimal(4), decimal(2), Buffer.of(1), true],
    ["double", "long", 2n ** 53n + 1n, true],
    ["double", "long", 5, false],
    [timestamp("millis"), "long", 5, false],
  ];
  for (const [reader, writer, value, fails] of cases) {
    const decode = avroDecoder(typeOf(reader), typeOf(writer), {});
    const read = (): unknown => decode(avroEncoder(typeOf(writer), {})(value));
    if (fails) assert.throws(read, /cannot read the record/);
    else assert.is(read(), value);
  }
});

test.run();
