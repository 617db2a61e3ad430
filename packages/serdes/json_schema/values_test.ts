// The JSON Schema serde reads whatever it writes, and never changes a value silently.

import { Dice } from "@odradek/schemas/testing/dice";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { stringifyExactly } from "../exact_json.ts";
import { jsonSchema } from "../mod.ts";
import { failureOf, MemoryRegistry, ORDERS } from "../testing/memory_registry.ts";
import { DOUBLES, RoundTrips, STRINGS, seeds } from "../testing/round_trips.ts";

const test = suite("JSON Schema values");

const LARGE = 2n ** 53n + 1n;
const registry = new MemoryRegistry().client();
const framed = (json: string): Buffer => Buffer.from(`\0\0\0\0\x01${json}`);

type Sample = readonly [schema: object, value: unknown];

function sample(dice: Dice, depth: number): Sample {
  if (depth === 0) {
    return dice.pick<Sample>([
      [{ type: "string" }, dice.pick(STRINGS)],
      [{ type: "number" }, dice.pick(DOUBLES)],
      [{ type: "integer" }, dice.pick([7, LARGE, 10n ** 18n, -(10n ** 30n), 1e18])],
      [{ multipleOf: 0.01 }, dice.below(1e9) / 100],
      [{ not: { multipleOf: 60000 } }, 60001],
      [{ enum: [null, true, LARGE] }, dice.pick([true, LARGE])],
      [{}, false],
    ]);
  }
  const [[one, first], [other, second]] = [
    sample(dice, depth - 1),
    sample(dice, dice.below(depth)),
  ];
  const properties = { a: one, "": other };
  const absent = { type: "string", default: null };
  return dice.pick<Sample>([
    [{ type: "array", items: { anyOf: [one, other] } }, [first, second]],
    [
      { properties, required: ["a"], additionalProperties: dice.oneIn(2) },
      { a: first, "": second },
    ],
    [{ properties: { ...properties, absent } }, { a: first }],
    [{ properties: { a: one, extra: { default: 1 } }, maxProperties: 1 }, { a: first }],
  ]);
}

test("a generated value is rejected or read back equal", async () => {
  const trips = new RoundTrips((given, read, same) => {
    const hasJson = given instanceof Date || Buffer.isBuffer(given);
    return hasJson && read !== null && same(given.toJSON(), read);
  });
  for (const seed of seeds(30)) {
    const dice = new Dice(seed);
    const [schema, value] = sample(dice, dice.below(4));
    const options = { largeIntegers: dice.pick(["auto", "auto", "bigint"] as const) };
    const serde = jsonSchema(new MemoryRegistry().client(), stringifyExactly(schema), options);
    await trips.check(serde, dice, { value });
  }
  trips.assertBothOutcomes();
});

test("only the defaults that keep a record valid are filled in", () => {
  const properties = { "a/b": { type: "string", default: null }, state: { default: "new" } };
  const serde = jsonSchema(registry, { items: { properties, required: ["state"] } });
  assert.equal(serde.decode(framed(`[{"id":${LARGE}}]`), ORDERS), [{ id: LARGE, state: "new" }]);
  assert.throws(() => serde.decode(framed('[{"a/b":null}]'), ORDERS), /0.a\/b: must be string/);
  const endless = jsonSchema(registry, { properties: { next: { $ref: "#", default: {} } } });
  assert.equal(endless.decode(framed("{}"), ORDERS), {});
});

test("largeIntegers selects how another producer's integers are read", () => {
  for (const [largeIntegers, expected] of [
    ["auto", [LARGE, 1e18, 1e18, 5]],
    ["bigint", [LARGE, 10n ** 18n, 1e18, 5]],
  ] as const) {
    const serde = jsonSchema(registry, undefined, { largeIntegers });
    assert.equal(serde.decode(framed(`[${LARGE}, ${1e18}, 1e18, 5]`), ORDERS), expected);
  }
  assert.throws(() => jsonSchema(registry).decode(framed("1e999"), ORDERS), /range of a double/);
});

test("keywords are exact, and schemas of other validators compile", async () => {
  for (const [schema, valid, invalid] of [
    [{ multipleOf: 60000 }, 120000, 60001],
    [{ multipleOf: 1e-8 }, 12345678.12345678, 1e-9],
    [{ multipleOf: 2 }, LARGE + 1n, LARGE],
    [{ maximum: 2n ** 63n - 1n }, 2n ** 63n - 1n, 2n ** 63n],
    [{ exclusiveMinimum: LARGE - 1n }, LARGE, LARGE - 1n],
    [{ const: { id: LARGE } }, { id: LARGE }, { id: LARGE - 1n }],
    [{ const: LARGE }, LARGE, 2 ** 53],
    [{ uniqueItems: true }, [LARGE, LARGE - 1n], [LARGE, LARGE]],
    [{ propertyNames: { enum: ["id"] } }, { id: LARGE }, { other: LARGE }],
    [{ id: "order", type: "string", nullable: true }, null, 1],
    [{ nullable: true, properties: { nullable: false } }, {}, { nullable: 1 }],
    [{ $async: true, const: { nullable: true } }, { nullable: true }, {}],
    [{ pattern: "(?i)^abc$" }, "ABC", "abd"],
    [{}, [null], [undefined]],
  ] as const) {
    const serde = jsonSchema(registry, stringifyExactly(schema));
    assert.equal(serde.decode((await serde.encode(valid, ORDERS)) as Buffer, ORDERS), valid);
    assert.is((await failureOf(() => serde.encode(invalid, ORDERS))).name, "SchemaMismatch");
  }
});

test.run();
