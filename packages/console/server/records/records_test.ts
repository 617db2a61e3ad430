// Deserializers, JSON paths and combined filters.

import type { ConsumerRecord } from "@odradek/client";
import { HttpError } from "@odradek/http";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { compareDecimals, type Decimal, parseDecimal } from "./decimals.ts";
import { csvHeader, csvLine } from "./export.ts";
import { matcherOf, type ViewFilter } from "./filter.ts";
import { CONTENT_FORMATS, decodeAs, encodeAs } from "./formats.ts";
import { INTERNAL_DECODERS } from "./internal_topics.ts";
import { cellText, fieldReader, withoutUnicodeEscapes } from "./json_fields.ts";
import { SchemaAccess } from "./schemas.ts";
import { recordView } from "./view.ts";

const test = suite("the console's records");
const SEEDED = { seed: 1, numRuns: 300 };

function recordOf(value: Uint8Array, key: Uint8Array | null = null): ConsumerRecord {
  return { topic: "t", partition: 0, offset: 0, timestamp: 0, key, value, headers: [] } as never;
}

test("each format has the bytes of Kafka's serializer, and rejects what does not fit", () => {
  for (const [format, text, hex, invalid] of [
    ["short", "-2", "fffe", "32768"],
    ["integer", "256", "00000100", "1.5"],
    ["long", "9223372036854775807", "7fffffffffffffff", "9223372036854775808"],
    ["float", "1.5", "3fc00000", "1e39"],
    ["double", "-Infinity", "fff0000000000000", ""],
    ["hex", "0aff", "0aff", "0af"],
    ["base64", "/w==", "ff", "/w=!"],
    ["uuid", "00000000-0000-0000-0000-0000000000ff", `${"0".repeat(30)}ff`, "ff"],
    ["windowed", "@@1970-01-01T00:00:00.255Z", "4000000000000000ff", "a@1"],
  ] as const) {
    assert.is(decodeAs(format, Buffer.from(hex, "hex")), text);
    assert.is(Buffer.from(encodeAs(format, text, "key")).toString("hex"), hex);
    assert.throws(
      () => encodeAs(format, invalid, "key"),
      (error: unknown) => error instanceof HttpError,
      format,
    );
  }
});

test("whatever a format decodes can be encoded again", async () => {
  const property = fc.property(fc.uint8Array({ maxLength: 16, size: "max" }), (bytes) => {
    for (const format of CONTENT_FORMATS) {
      const text = decodeAs(format, Buffer.from(bytes));
      if (text !== undefined)
        assert.is(decodeAs(format, Buffer.from(encodeAs(format, text, ""))), text);
    }
  });
  await fc.assert(property, SEEDED);
});

test("a malformed record of an internal topic gets a note", async () => {
  const bytes = fc.uint8Array({ max: 3, maxLength: 12 });
  const property = fc.asyncProperty(bytes, bytes, async (key, value) => {
    for (const decode of INTERNAL_DECODERS.values()) {
      assert.ok((await recordView(recordOf(value, key), "committed", { decode })).value?.note);
    }
  });
  await fc.assert(property, SEEDED);
});

test("paths reach arrays and dotted names, and keep the digits of numbers", () => {
  const read = fieldReader('{"a":[{"n":12345678901234567890}],"x.y":{"z":null},"x":1}');
  assert.equal(["$.a[0].n", "a.0", "x.y.z", "x.rawJSON", "constructor"].map(read).map(cellText), [
    "12345678901234567890",
    '{"n":12345678901234567890}',
    "null",
    null,
    null,
  ]);
  assert.equal(fieldReader(`${"[".repeat(50_000)}${"]".repeat(50_000)}`)("0"), []);
});

test("filters compare numbers exactly, and combine with all or any", async () => {
  const json = '{"id":9007199254740993,"n":9,"day":"2026-02-01","none":null}';
  const view = await recordView(recordOf(Buffer.from(json)), "committed", { decode: undefined });
  const matches = (texts: readonly string[], match?: "any"): boolean => {
    const filters = texts.map((text) => {
      const [path, operator, value] = text.split(" ");
      return { field: "json", path, operator, value } as ViewFilter;
    });
    return matcherOf(filters, match).matches(view, fieldReader(json));
  };
  const yes = ["id above 9007199254740992", "n below 10.5", "day above 2026-01-31", "n differs 8"];
  const no = ["n above 9", "day above 1", "missing below 1", "none above 2026-01", "n differs 9"];
  assert.equal(
    [matches(yes), matches([...no, ...yes], "any"), matches([], "any")],
    [true, true, true],
  );
  assert.equal([matches(no, "any"), matches([...yes, ...no])], [false, false]);
});

test("a filter finds characters that JSON has as escapes", () => {
  const text = String.raw`["Z\u00fcrich \ud83d\ude00", "\\u00fc \u0022 \u202e \ud83d"]`;
  assert.is(withoutUnicodeEscapes(text), `["Zürich 😀", ${text.split(", ")[1]}`);
  const view = { key: null, value: { encoding: "text", text }, headers: [] } as never;
  for (const value of ["ZÜRICH", "Z\\u00fc"]) {
    assert.ok(matcherOf([{ field: "any", operator: "contains", value }]).matches(view, () => []));
  }
});

async function search(json: string, filter: string) {
  const [path, operator, value] = filter.split("|");
  const view = await recordView(recordOf(Buffer.from(json)), "committed", { decode: undefined });
  const { matches, missingPaths } = matcherOf([
    { field: "json", path, operator, value } as ViewFilter,
  ]);
  return { isMatch: matches(view, fieldReader(json)), missing: [...missingPaths] };
}

test("numbers equal in any notation, and paths lead through arrays", async () => {
  const json = '{"total":20.0,"v":"1.10","note":"","items":[{"sku":"a"},{"sku":"b"}]}';
  for (const [filter, isMatch] of [
    ["total|equals|20", true],
    ["total|equals|2e1 ", true],
    ["total|differs|20", false],
    ["total|equals|20.000000000000000001", false],
    ["v|equals|1.1", false],
    ["note|equals|", true],
    ["total|equals|", false],
    ["total|above| 10", true],
    ["total|above| 30", false],
    ["total|above|$10", false],
    ["items.sku|equals|b", true],
    ["$.items[*].sku|equals|b", true],
    ["items[0].sku|equals|b", false],
    ["items.sku|differs|b", false],
    ["total |equals|20", true],
  ] as const) {
    assert.equal(await search(json, filter), { isMatch, missing: [] }, filter);
  }
  assert.equal((await search(json, "totl|equals|20")).missing, ["totl"]);
  for (const limit of ["10,5", "1,000.5", "1 000", " "]) {
    const failure = await search(json, `total|above|${limit}`).then(String, String);
    assert.match(failure, `Invalid limit "${limit}"`);
  }
});

test("decimals compare like the numbers that they spell", async () => {
  const number = fc.oneof(
    fc.double({ noNaN: true, noDefaultInfinity: true }),
    fc.integer({ min: -20, max: 20 }),
  );
  const property = fc.property(number, number, (a, b) => {
    const [one, other] = [`${a}`, b.toExponential()].map(parseDecimal) as [Decimal, Decimal];
    return Math.sign(compareDecimals(one, other)) === Number(a > b) - Number(a < b);
  });
  await fc.assert(property, SEEDED);
});

test("CSV keeps JSON valid and equal, and no cell of it starts a formula", async () => {
  const text = fc.string({ unit: fc.constantFrom(...`;=-@'" \t\n\\a`) });
  const value = fc.array(fc.oneof(text, fc.integer(), fc.array(fc.integer())));
  const property = fc.asyncProperty(value, fc.constantFrom("", " ", "\t"), async (json, indent) => {
    const record = recordOf(Buffer.from(JSON.stringify(json, null, indent)));
    const line = csvLine("t", await recordView(record, "committed", { decode: undefined }));
    const cell = line.slice(line.indexOf(',,"') + 3, -'","[]"\r\n'.length);
    assert.equal(JSON.parse(cell.replaceAll('""', '"')), json);
    assert.not.match(cell, /(^|[;\t\r\n])[ "]*[=+@-]/);
  });
  await fc.assert(property, SEEDED);
});

test("CSV has the chosen columns, with numbers as numbers", async () => {
  const view = await recordView(recordOf(Buffer.from("v")), "committed", { decode: undefined });
  assert.ok(csvHeader(["total", "=x"]).endsWith(`,headers,"total","'=x"\r\n`));
  assert.ok(csvLine("t", { ...view, fields: ["-5", "-5+1", null] }).endsWith(`,-5,"'-5+1",\r\n`));
});

test("a failed lookup is an error, and not a topic without a schema", async () => {
  const registryFetch = () => async () =>
    Response.json({ error_code: 50003, message: "loading" }, { status: 503 });
  const schemas = new SchemaAccess({ registryFetch } as never, {} as never);
  const failure: unknown = await schemas
    .subjectOf("orders", "value")
    .catch((error: unknown) => error);
  assert.ok(failure instanceof HttpError && failure.status === 503, `${failure}`);
});

test.run();
