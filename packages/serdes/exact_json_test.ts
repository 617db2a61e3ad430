// Parsing of JSON with large integers.

import { reason } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { parseExactly, stringifyExactly } from "./exact_json.ts";

const test = suite("parseExactly");

const LARGE = "9007199254740993";

test("large integers are exact wherever they are, and nothing else changes", () => {
  const many = Array.from({ length: 1200 }, (_, i) => BigInt(LARGE) + BigInt(i));
  const texts = [
    LARGE,
    `[${many.join()}]`,
    `{"__proto__":-${LARGE},"":[1e+30,1.5,9007199254740991,10000000000000000,true]}`,
    String.raw`["\\",${LARGE},"\",${LARGE}"]`,
  ];
  for (const text of texts) assert.is(stringifyExactly(parseExactly(text)), text);
  assert.equal(parseExactly(`{"a":${LARGE},"a":2e16,"1":-1e999}`), { a: 2e16, 1: -Infinity });
});

test("invalid JSON has the error of JSON.parse", async () => {
  for (const text of [`0${LARGE}`, `--${LARGE}`, `${LARGE}.`, `[${LARGE} 1]`, `{${LARGE}:1}`]) {
    const errorOf = (parse: (json: string) => unknown) => Promise.try(parse, text).catch(reason);
    assert.is(await errorOf(parseExactly), await errorOf(JSON.parse));
  }
});

test("text without large numbers is not traversed after parsing", () => {
  assert.ok(Array.isArray(parseExactly("[".repeat(20_000) + "]".repeat(20_000))));
});

test.run();
