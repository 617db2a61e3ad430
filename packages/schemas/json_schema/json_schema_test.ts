// Parsing and printing JSON Schema.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { parseSchema, type SchemaSource } from "../mod.ts";
import { problems, reasons, rejection } from "../testing/verdicts.ts";

const test = suite("JSON Schemas");

const json = (schema: unknown): SchemaSource => ({ type: "JSON", text: JSON.stringify(schema) });
const DRAFT_4 = "http://json-schema.org/draft-04/schema#";
const DRAFT_2019 = "https://json-schema.org/draft/2019-09/schema";
const DRAFT_2020 = "https://json-schema.org/draft/2020-12/schema";

test("a schema is printed compactly and without loss; normalized sorts its keys", () => {
  const text = '{"title":"Order","maximum":9223372036854775807,"properties":{"2":{},"1":true}}';
  const schema = parseSchema({ type: "JSON", text: text.replaceAll(",", " ,\n") });
  assert.is(schema.text, text);
  assert.equal(schema.recordNames, ["Order"]);
  const sorted = '{"maximum":9223372036854775807,"properties":{"1":true,"2":{}},"title":"Order"}';
  assert.is(schema.normalized(), sorted);
});

test("each draft has its own metaschema, and draft 7 is the default", () => {
  const flag = { minimum: 1, exclusiveMinimum: true };
  assert.match(rejection(json({ $schema: DRAFT_4, ...flag })), "accepted");
  assert.match(rejection(json(flag)), "at #/exclusiveMinimum: it must be number");
  assert.match(rejection(json({ $schema: DRAFT_2019, items: [{}] })), "accepted");
  assert.match(rejection(json({ $schema: DRAFT_2020, items: [{}] })), "at #/items");
});

test("errors name the keyword, and only new schemas are checked", () => {
  for (const [schema, expected] of [
    [{ properties: { a: { type: "text" } } }, "at #/properties/a/type: it must be one of array,"],
    [{ required: "a" }, "at #/required: it must be array"],
    [{ properties: { examples: "a" } }, "at #/properties/examples"],
    [{ items: { $ref: "#/definitions/a" } }, 'at #/items: $ref "#/definitions/a" does not resolve'],
    [
      { $ref: "https://example.invalid/a.json" },
      "does not resolve: add a reference with this name",
    ],
  ] as const) {
    assert.match(rejection(json(schema)), expected);
    assert.is(parseSchema(json(schema), { strict: false }).text, JSON.stringify(schema));
  }
  assert.match(rejection(json([])), "it must be an object, true or false");
  assert.match(rejection(json({ properties: { $ref: {} }, default: { $ref: "x" } })), "accepted");
});

test("harmless violations of the metaschema are accepted, as in Confluent", () => {
  const properties = { a: { enum: [1, 1], examples: "1" }, b: { required: [] } };
  for (const $schema of [DRAFT_4, undefined, DRAFT_2020]) {
    assert.match(rejection(json({ $schema, properties, required: ["a", "a"] })), "accepted");
  }
});

test("a $ref resolves by reference name, by $id, by pointer and by anchor", () => {
  const using = ($ref: string, type: string): SchemaSource => {
    const definitions = { "a/b": { $id: "#amount", type } };
    const money = { $id: "https://example.invalid/v1/money", type, definitions };
    const dependencies = [{ name: "money.json", text: JSON.stringify(money) }];
    return { ...json({ $id: "https://example.invalid/v1/order", items: { $ref } }), dependencies };
  };
  for (const $ref of ["money.json", "money", "money.json#/definitions/a~1b", "money#amount"]) {
    assert.equal(problems(using($ref, "number"), using($ref, "integer")), [], $ref);
    assert.is(reasons(problems(using($ref, "string"), using($ref, "integer"))), "TYPE_CHANGED");
  }
});

test("a large enum and a pattern that backtracks take linear time", () => {
  const values = Array.from({ length: 20_000 }, (_, i) => [i]);
  assert.equal(problems(json({ enum: values }), json({ enum: values.slice(1) })), []);
  const patternProperties = { "^(a+)+$": { type: "string" } };
  const writer = { patternProperties, additionalProperties: false };
  const reader = { ...writer, properties: { [`${"a".repeat(100)}!`]: { type: "null" } } };
  assert.equal(problems(json(reader), json(writer)), []);
});

test.run();
