// The plain JSON serde warns once of values that it changes.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { JsonCodec } from "./json_codec.ts";

const test = suite("serdes/json_codec");

function warningCount(use: (codec: JsonCodec) => unknown): number {
  const [codec, { emitWarning }] = [new JsonCodec(), process];
  let count = 0;
  process.emitWarning = () => void count++;
  try {
    use(codec);
    use(codec);
  } finally {
    process.emitWarning = emitWarning;
  }
  return count;
}

test("only an integer that is rounded causes a warning", () => {
  const count = (text: string) => warningCount((codec) => codec.parse(text));
  assert.equal(["9007199254740993", '{"a\\"":[-9007199254740993]}'].map(count), [1, 1]);
  const exact = ["9007199254740991", '" 9007199254740993"', "0.9007199254740993", `${1e20}`];
  assert.equal(exact.map(count), [0, 0, 0, 0]);
});

test("only a value that JSON cannot hold causes a warning", () => {
  const count = (value: unknown) => warningCount((codec) => codec.stringify(value));
  assert.equal([{ a: [Number.NaN] }, new Map(), { a: new Set() }].map(count), [1, 1, 1]);
  assert.is(count({ a: null, b: {}, c: new Date(0), d: undefined }), 0);
});

test.run();
