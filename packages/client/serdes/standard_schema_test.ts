// JSON that is held to a schema, when it is written and when it is read.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { json, type SerdeContext } from "./serde.ts";
import { SchemaMismatch, type SchemaResult, type StandardSchema } from "./standard_schema.ts";

const test = suite("serdes/standard_schema");

const about: SerdeContext = { topic: "t", isKey: false, headers: [] };
const bytesOf = (text: string) => new TextEncoder().encode(text);

interface Order {
  readonly placed: Date;
  readonly total: number;
}

/** Dates are text in JSON. */
function orderOf(value: unknown): SchemaResult<Order> {
  const { placed, total } = value as { placed?: unknown; total?: unknown };
  const issues = [
    ...(typeof placed === "string" ? [] : [{ message: "no date", path: ["placed"] }]),
    ...(typeof total === "number" ? [] : [{ message: "no number", path: [{ key: "total" }] }]),
  ];
  if (issues.length > 0) return { issues };
  return { value: { placed: new Date(String(placed)), total: Number(total) } };
}

function schemaBy<T>(validate: StandardSchema<T>["~standard"]["validate"]): StandardSchema<T> {
  return { "~standard": { version: 1, vendor: "test", validate } };
}

const order: Order = { placed: new Date(5), total: 3 };

test("json reads what its schema makes of the text that it has written", () => {
  const serde = json(schemaBy(orderOf));
  const written = serde.encode(order, about) as string;
  assert.is(written, '{"placed":"1970-01-01T00:00:00.005Z","total":3}');
  assert.equal(serde.decode(bytesOf(written), about), order);
});

test("json writes and reads nothing that its schema refuses, and says why", () => {
  const serde = json(schemaBy(orderOf));
  const isMismatch = (error: unknown) =>
    error instanceof SchemaMismatch && error.message === "placed: no date; total: no number";
  assert.throws(() => serde.decode(bytesOf("{}"), about), isMismatch);
  assert.throws(() => serde.encode({} as Order, about), isMismatch);
  assert.throws(
    () => serde.encode((() => 5) as never, about),
    /^Cannot serialize type function as JSON$/,
  );
});

test("json waits for schemas that take time", async () => {
  const serde = json(schemaBy(async (value) => orderOf(value)));
  const written = (await serde.encode(order, about)) as string;
  assert.equal(await serde.decode(bytesOf(written), about), order);
  const refused = Promise.resolve(serde.decode(bytesOf("{}"), about));
  assert.instance(await refused.catch((error: unknown) => error), SchemaMismatch);
});

test("json refuses what is no schema", () => {
  assert.throws(() => json({ type: "object" } as never), /expected a Standard Schema, such as/);
});

test.run();
