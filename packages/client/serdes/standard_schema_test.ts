// JSON that is held to a schema, when it is written and when it is read.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { json, type SerdeContext } from "./serde.ts";
import { SchemaMismatch, type SchemaResult, type StandardSchema } from "./standard_schema.ts";
import { topic } from "./topic.ts";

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

test("producers may omit a field that has a default, and consumers get it", async () => {
  const schema: StandardSchema<{ total: number }> & {
    "~standard": { types?: { input: { total?: number } } | undefined };
  } = schemaBy((value) => ({ value: { total: 1, ...(value as object) } }));
  const orders = topic("t", { value: json(schema) });
  const fake = new FakeCluster();
  fake.addTopic("t", 1);
  const producer = fake.cluster().producer();
  await fake.clock.runFor(producer.send(orders, { value: {} }));
  // @ts-expect-error: the input type still applies
  await fake.clock.runFor(producer.sendAll(orders, [{ value: { total: "2" } }]));
  const { value: batch } = await fake.clock.runFor(fake.cluster().read(orders).next());
  const totals: (number | undefined)[] = [...(batch ?? [])].map(({ value }) => value?.total);
  assert.is(totals[0], 1);
});

test.run();
