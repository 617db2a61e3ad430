// Tests the pure parts of the page: JSON indentation, line differences and number formats.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { diffLines } from "./diff.ts";
import { bytes, duration } from "./format.ts";
import { headerLine, parseHeaderLine } from "./header_lines.ts";
import { indentJson, jsonTokens } from "./json.ts";
import { withoutUnit, withUnit } from "./units.ts";

const test = suite("the console's page");

test("indentJson equals JSON.stringify, but keeps large numbers", async () => {
  const indents = (value: unknown): void =>
    assert.is(indentJson(JSON.stringify(value)), JSON.stringify(value, null, 2));
  await fc.assert(fc.property(fc.jsonValue({ maxDepth: 4 }), indents));
  assert.is(indentJson("[12345678901234567890]"), "[\n  12345678901234567890\n]");
});

test("jsonTokens loses no character of any string", async () => {
  const joins = (text: string): boolean =>
    jsonTokens(text)
      .map((one) => one.text)
      .join("") === text;
  await fc.assert(fc.property(fc.string({ unit: fc.constantFrom(...'"\\:{a1 \n<') }), joins));
});

test("diffLines contains both texts, and changes no more than it must", async () => {
  const texts = fc
    .array(fc.constantFrom("a", "b", "c"), { minLength: 1 })
    .map((all) => all.join("\n"));
  await fc.assert(
    fc.property(texts, texts, (before, after) => {
      const lines = diffLines(before, after);
      const without = (kind: string) => lines.flatMap((one) => (one.kind === kind ? [] : one.text));
      assert.equal([without("added").join("\n"), without("removed").join("\n")], [before, after]);
    }),
  );
  const kinds = diffLines("a\nb\nc", "x\nb\ny").map(({ kind }) => kind);
  assert.equal(kinds, ["removed", "added", "same", "removed", "added"]);
});

test("sizes and durations have the largest fitting unit", () => {
  assert.equal([0, 1023, 1536, null].map(bytes), ["0 B", "1,023 B", "1.5 KiB", "–"]);
  assert.equal([0.44, 59.6, 3725, 90_000].map(duration), [
    "0.4 s",
    "1 min",
    "1 h 2 min",
    "1 d 1 h",
  ]);
});

test("units convert exactly in both directions, and an unknown one is rejected", async () => {
  const texts = ["1.5h", "2 weeks", " -1 ", "5min"].map((text) =>
    withoutUnit("retention.ms", text),
  );
  assert.equal(texts, ["5400000", "1209600000", "-1", "300000"]);
  assert.is(withoutUnit("retention.ms", "1 d 12h"), "129600000");
  assert.throws(() => withoutUnit("retention.ms", "3m"), /write min for minutes/);
  assert.is(withoutUnit("segment.bytes", "5m"), "5242880");
  assert.is(withoutUnit("compression.type", "5m"), "5m");
  for (const text of ["", "1.5", "1M", "1 GiB", "-1d", "1,000", "1h 30"]) {
    assert.throws(() => withoutUnit("retention.ms", text), /expected a number/, text);
  }
  const values = fc.tuple(fc.bigInt(0n, 1n << 63n), fc.constantFrom(1n, 1024n, 60_000n));
  const property = fc.property(fc.constantFrom("a.ms", "a.bytes"), values, (key, [n, unit]) =>
    assert.is(withoutUnit(key, withUnit(key, `${n * unit}`)), `${n * unit}`),
  );
  await fc.assert(property, { seed: 1 });
});

test("every header has one line, which parses back to it", async () => {
  const text = fc.string({ unit: fc.constantFrom(...'"\\= \n\r\u2028a0', "0x", "(null)") });
  const header = fc.oneof(
    fc.record({ key: text, value: fc.option(text) }),
    fc.record({ key: text, value: fc.constant("00fe"), format: fc.constant("hex" as const) }),
  );
  const property = fc.property(header, (one) => {
    assert.not.match(headerLine(one), /[\r\n]/);
    assert.equal(parseHeaderLine(headerLine(one)), { ...one });
  });
  await fc.assert(property, { seed: 1, numRuns: 2000 });
  assert.equal(parseHeaderLine(' a = {"b":"c"} '), { key: "a", value: '{"b":"c"}' });
  for (const line of ["a", "=b", "a=0x1", 'a="\\q"']) {
    assert.throws(() => parseHeaderLine(line), /Invalid header/, line);
  }
});

test.run();
