// JSON Schema's compatibility, rule by rule, and against a validator on generated schemas.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { SchemaSource } from "../mod.ts";
import { Dice } from "../testing/dice.ts";
import { checkInvariants, problems, reasons } from "../testing/verdicts.ts";
import { newAjv } from "./drafts.ts";

const test = suite("JSON Schema compatibility");

const json = (schema: unknown): SchemaSource => ({ type: "JSON", text: JSON.stringify(schema) });
const [string, integer, number] = [{ type: "string" }, { type: "integer" }, { type: "number" }];
const open = (properties: object, rest = {}): object => ({ type: "object", properties, ...rest });
const closed = (properties: object): object => open(properties, { additionalProperties: false });
const tuple = (items: object[], additionalItems = true): object => ({ items, additionalItems });
const tree = (value: object): object => closed({ value, children: { items: { $ref: "#" } } });
const DRAFT_4 = { $schema: "http://json-schema.org/draft-04/schema#" };
const DRAFT_2020 = { $schema: "https://json-schema.org/draft/2020-12/schema" };
const sealed = (schema: object): object => ({
  ...DRAFT_2020,
  ...schema,
  unevaluatedProperties: false,
});
const sealedTuple = (...prefixItems: object[]): object => ({
  ...DRAFT_2020,
  prefixItems,
  unevaluatedItems: false,
});
// biome-ignore lint/suspicious/noThenProperty: a keyword of JSON Schema
const when = (condition: object, branch: object): object => ({ if: condition, then: branch });
const referring = (a: object): object => ({ ...when(number, { $ref: "#/$defs/a" }), $defs: { a } });
const variant = (kind: string, more = {}): object => open({ kind: { const: kind }, ...more });
const REMOVED = "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL";

/** A looser schema, a tighter one, and why the tighter one cannot read the looser. */
const TIGHTENINGS: readonly (readonly [unknown, unknown, string])[] = [
  [number, integer, "TYPE_NARROWED"],
  [{ type: ["null", "string"] }, string, "TYPE_NARROWED"],
  [true, false, "TYPE_NARROWED"],
  [{ enum: ["a", "b"] }, { const: "a" }, "ENUM_ARRAY_NARROWED"],
  [string, { enum: ["a"] }, "ENUM_ADDED"],
  [{}, { maxLength: 5 }, "MAX_LENGTH_ADDED"],
  [{ minLength: 1 }, { minLength: 2 }, "MIN_LENGTH_CHANGED"],
  [{ maxItems: 2 }, { maxItems: 1 }, "MAX_ITEMS_CHANGED"],
  [{}, { minProperties: 1 }, "MIN_PROPERTIES_ADDED"],
  [{ maximum: 2 }, { maximum: 1 }, "MAXIMUM_CHANGED"],
  [{ minimum: 1 }, { exclusiveMinimum: 1 }, "EXCLUSIVE_MINIMUM_ADDED"],
  [{ minimum: 0 }, { ...DRAFT_4, minimum: 0, exclusiveMinimum: true }, "MINIMUM_CHANGED"],
  [{ multipleOf: 0.1 }, { multipleOf: 0.3 }, "MULTIPLE_OF_CHANGED"],
  [{}, { pattern: "^a" }, "PATTERN_ADDED"],
  [{ uniqueItems: false }, { uniqueItems: true }, "UNIQUE_ITEMS_CHANGED"],
  [{}, { required: ["a"] }, "REQUIRED_ATTRIBUTE_ADDED"],
  [
    { dependencies: { a: ["b"] } },
    { dependencies: { a: ["b", "c"] } },
    "DEPENDENCY_ARRAY_EXTENDED",
  ],
  [{}, { dependencies: { a: { required: ["b"] } } }, "REQUIRED_ATTRIBUTE_ADDED"],
  [open({}), closed({}), "ADDITIONAL_PROPERTIES_NARROWED"],
  [open({}), open({ a: string }), "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL"],
  [closed({ a: string }), closed({}), "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL"],
  [
    { additionalProperties: number },
    { additionalProperties: number, properties: { a: integer } },
    "TYPE_NARROWED",
  ],
  [
    { patternProperties: { "^a": number } },
    { patternProperties: { "^a": number }, properties: { ab: integer } },
    "TYPE_NARROWED",
  ],
  [{ items: number }, { items: integer }, "TYPE_NARROWED"],
  [tuple([string]), tuple([string, string]), "ITEM_ADDED_TO_OPEN_CONTENT_MODEL"],
  [
    tuple([string, string], false),
    tuple([string], false),
    "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL",
  ],
  [
    tuple([number], false),
    { ...DRAFT_2020, prefixItems: [integer], items: false },
    "TYPE_NARROWED",
  ],
  [{ oneOf: [string, number] }, { oneOf: [number] }, "SUM_TYPE_NARROWED"],
  [{ anyOf: [string, number] }, { oneOf: [string, number] }, "COMBINED_TYPE_CHANGED"],
  [{ anyOf: [string, number] }, string, "TYPE_CHANGED"],
  [{ anyOf: [string, number, { type: "null" }] }, { type: ["string", "null"] }, "TYPE_CHANGED"],
  [{ allOf: [string] }, { allOf: [{ maxLength: 1 }, string] }, "MAX_LENGTH_ADDED"],
  [{ not: integer }, { not: number }, "NOT_CHANGED"],
  [{}, { contains: string }, "CONTAINS_ADDED"],
  [{ contains: number }, { contains: integer }, "CONTAINS_CHANGED"],
  [{ contains: string }, { contains: string, minContains: 2 }, "MIN_CONTAINS_ADDED"],
  [sealed(open({ a: string, b: string })), sealed(open({ a: string })), REMOVED],
  [sealed(open({ a: string, b: string })), closed({ a: string }), REMOVED],
  [
    sealed({ allOf: [open({ a: string, b: string }, { required: ["a"] })] }),
    sealed({ allOf: [open({ a: string }, { required: ["a"] })] }),
    REMOVED,
  ],
  [sealedTuple(string, string), sealedTuple(string), "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL"],
  [{}, when(number, integer), "IF_ADDED"],
  [when(integer, { minimum: 1, title: "a" }), when(number, { minimum: 1 }), "IF_CHANGED"],
  [referring(number), referring(integer), "TYPE_NARROWED"],
  [
    sealed({ oneOf: [variant("x", { a: true }), variant("y", { a: true })] }),
    sealed({ oneOf: [variant("x", { a: true }), variant("y")] }),
    REMOVED,
  ],
  [tree(number), tree(integer), "TYPE_NARROWED"],
];

for (const [loose, tight, reason] of TIGHTENINGS) {
  test(`${JSON.stringify(loose)} reads ${JSON.stringify(tight)}, but not the reverse`, () => {
    assert.equal(problems(json(loose), json(tight)), []);
    assert.is(reasons(problems(json(tight), json(loose))), reason);
  });
}

test("a new pattern must accept the listed properties that it matches", () => {
  const writer = closed({ a: number });
  const reader = (schema: object) => json({ ...writer, patternProperties: { "^a": schema } });
  assert.is(reasons(problems(reader(integer), json(writer))), "TYPE_NARROWED");
  assert.equal(problems(reader(number), json(writer)), []);
  assert.equal(problems(reader(integer), reader(integer)), []);
});

test("a changed pattern fails in both directions", () => {
  assert.is(reasons(problems(json({ pattern: "a*" }), json({ pattern: "a" }))), "PATTERN_CHANGED");
});

test("a property with an empty schema may be added, and one with a default may be required", () => {
  assert.equal(problems(json(open({ a: { title: "A" } })), json(open({}))), []);
  const required = { ...closed({ a: { ...string, default: "" } }), required: ["a"] };
  assert.equal(problems(json(required), json(closed({}))), []);
});

test("LENIENT allows optional properties to come and go, but no other change", () => {
  const lenient = (reader: object, writer: object): string =>
    reasons(problems(json(reader), json(writer), "LENIENT"));
  assert.is(lenient(open({ a: string }), open({})), "");
  assert.is(lenient(closed({}), open({ a: string })), "");
  assert.is(
    lenient(open({ a: string }, { required: ["a"] }), open({})),
    "REQUIRED_ATTRIBUTE_ADDED",
  );
  assert.is(lenient(open({ a: string }), open({ a: number })), "TYPE_CHANGED");
});

test("LENIENT does not let a condition select more values", () => {
  const requiring = (properties: object) => json(when({ properties }, { required: ["zip"] }));
  const [wide, narrow] = [requiring({ a: string }), requiring({ a: string, b: string })];
  assert.is(reasons(problems(wide, narrow, "LENIENT")), "IF_CHANGED");
  assert.equal(problems(narrow, wide, "LENIENT"), []);
});

test("branches are paired by maximum matching, not greedily", () => {
  assert.equal(
    problems(json({ anyOf: [number, integer] }), json({ anyOf: [integer, number] })),
    [],
  );
});

test("messages name the property, also inside a branch", () => {
  const order = (total: object): SchemaSource => json({ oneOf: [string, closed({ total })] });
  assert.equal(problems(order(integer), order(number)), [
    'TYPE_NARROWED: "type" of #/oneOf/1/properties/total is "integer" in the new schema, but ' +
      '"number" in version 1',
    "SUM_TYPE_NARROWED: #/oneOf/1 of version 1 matches no branch of oneOf in the new schema",
  ]);
});

function generated(dice: Dice, depth: number): unknown {
  if (dice.oneIn(8)) return dice.pick([true, false, {}]);
  const inner = (): unknown => generated(dice, depth - 1);
  const flat = [
    () => ({ type: dice.pick(["string", "integer", "number", "object", ["null", "array"]]) }),
    () => ({
      [dice.pick(["minimum", "exclusiveMaximum", "maxLength", "minItems"])]: dice.below(3),
    }),
    () => dice.pick([{ enum: [1, "a"] }, { required: ["a"] }, { multipleOf: 2 }]),
  ];
  const nested = [
    () => ({ properties: { [dice.pick(["a", "b"])]: inner() } }),
    () => ({ [dice.pick(["items", "additionalProperties", "not"])]: inner() }),
    () => ({ [dice.pick(["anyOf", "allOf", "items"])]: [inner(), inner()] }),
    () => ({ properties: { a: { $ref: "#" } } }),
  ];
  const makers: (() => object)[] = depth === 0 ? flat : [...flat, ...nested];
  return { ...dice.pick(makers)(), ...(dice.oneIn(2) ? dice.pick(makers)() : {}) };
}

test("a compatible reader accepts every sample that the writer accepts", () => {
  const scalars = [null, 0, 1, 2, 1.5, "", "a", "abc"];
  const wrapped = scalars.flatMap((one) => [
    [one],
    [1, one],
    { a: one },
    { b: one },
    { a: { a: one } },
  ]);
  const samples = [...scalars, [], {}, ...wrapped];
  const ajv = newAjv(7);
  const schemas = Array.from({ length: 40 }, (_, seed) => {
    const dice = new Dice(seed);
    const schema = generated(dice, 2);
    assert.ok(checkInvariants(json(schema)));
    checkInvariants({ type: "JSON", text: dice.damaged(JSON.stringify(schema)) });
    const validate = ajv.compile(schema as object);
    return { source: json(schema), accepted: samples.filter((sample) => validate(sample)) };
  });
  let compatible = 0;
  for (const reader of schemas) {
    for (const writer of schemas.filter(
      (one) => problems(reader.source, one.source).length === 0,
    )) {
      const rejected = writer.accepted.filter((sample) => !reader.accepted.includes(sample));
      assert.equal(rejected, [], `${reader.source.text} cannot read ${writer.source.text}`);
      compatible++;
    }
  }
  assert.ok(compatible > 100, `${compatible} compatible pairs`);
});

test("a compatible reader evaluates every member that a branch of the writer does", () => {
  const [a, ab] = [{ properties: { a: true } }, { properties: { a: true, b: true } }];
  const hasC = { required: ["c"] };
  const objects = [a, ab, { additionalProperties: number }].flatMap((branch) =>
    [
      branch,
      { anyOf: [branch, hasC] },
      { anyOf: [{ ...branch, ...hasC }, {}] },
      { dependentSchemas: { c: branch } },
      when(hasC, branch),
      when({ required: ["a"] }, branch),
      { else: branch },
    ].map((one) => sealed({ ...one, allOf: [{ properties: { c: true } }] })),
  );
  const arrays = [[true], [true, true]].map((prefixItems) => ({
    ...DRAFT_2020,
    anyOf: [{ prefixItems }],
    unevaluatedItems: false,
  }));
  const samples = [[1], [1, 1], { a: 1 }, { b: 1 }, { a: 1, b: 1 }, { a: 1, c: 1 }, { b: 1, c: 1 }];
  const ajv = newAjv(2020);
  for (const group of [objects, arrays]) {
    for (const [reader, writer] of group.flatMap((one) =>
      group.map((other) => [one, other] as const),
    )) {
      const [read, written] = [json(reader), json(writer)];
      if (problems(read, written).length > 0) {
        assert.is.not(reader, writer);
        continue;
      }
      const lost = samples.filter((one) => ajv.validate(writer, one) && !ajv.validate(reader, one));
      assert.equal(lost, [], `${read.text} cannot read ${written.text}`);
    }
  }
  assert.equal(problems(json(arrays[1]), json(arrays[0])), []);
});

test("moving the first of 600 branches to the end stays within the step limit", () => {
  const oneOf = Array.from({ length: 600 }, (_, i) => ({ const: i }));
  assert.equal(problems(json({ oneOf: [...oneOf.slice(1), oneOf[0]] }), json({ oneOf })), []);
});

test.run();
