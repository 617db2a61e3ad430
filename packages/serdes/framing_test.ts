// What all serdes share: subjects, ids, caching, and which failures a consumer retries.

import { RetriableSerdeError, type Serde, type SerdeContext } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  avro,
  InvalidRecord,
  jsonSchema,
  SchemaRegistryError,
  recordDecoder,
  type SerdeOptions,
} from "./mod.ts";
import { failureOf, MemoryRegistry, ORDERS } from "./testing/memory_registry.ts";

const test = suite("schema registry serdes");

const STATE = { type: "enum", name: "shop.State", symbols: ["NEW", "PAID"] };
const PAID = Buffer.of(0, 0, 0, 0, 1, 2);

async function encoded<T>(
  serde: Serde<T>,
  value: T,
  about: SerdeContext = ORDERS,
): Promise<Buffer> {
  return (await serde.encode(value, about)) as Buffer;
}

test("concurrent records share the requests, and later ones need no promise", async () => {
  const server = new MemoryRegistry();
  const serde = avro(server.client(), STATE);
  assert.equal(await Promise.all([encoded(serde, "PAID"), encoded(serde, "PAID")]), [PAID, PAID]);
  assert.equal(await Promise.all([0, 1].map(() => serde.decode(PAID, ORDERS))), ["PAID", "PAID"]);
  assert.is(server.requests.splice(0).length, 4);
  assert.equal(serde.encode("PAID", ORDERS), PAID);
  assert.is(serde.decode(PAID, ORDERS), "PAID");
  assert.equal(server.requests, []);
});

test("each strategy has its subject", async () => {
  const server = new MemoryRegistry();
  const subjects: NonNullable<SerdeOptions["subject"]>[] = [
    "TopicNameStrategy",
    "RecordNameStrategy",
    "TopicRecordNameStrategy",
    ({ topic, isKey }) => `${isKey}.${topic}`,
  ];
  for (const subject of subjects) {
    await encoded(avro(server.client(), STATE, { subject }), "NEW", { ...ORDERS, isKey: true });
  }
  const expected = ["orders-key", "shop.State", "orders-shop.State", "true.orders"];
  assert.equal(
    server.versions.map(({ subject }) => subject),
    expected,
  );
  const unnamed = avro(server.client(), "string", { subject: "RecordNameStrategy" });
  assert.match((await failureOf(() => encoded(unnamed, ""))).message, "needs a record name");
});

test("nothing is registered for an invalid value, or if register is false", async () => {
  const server = new MemoryRegistry();
  await failureOf(() => encoded(avro(server.client(), STATE), "LOST"));
  const cautious = avro(server.client({ register: false }), STATE);
  assert.match((await failureOf(() => encoded(cautious, "PAID"))).message, "register is false");
  assert.equal(server.versions, []);
  await server.client().register("orders-value", { schema: JSON.stringify(STATE) });
  assert.equal(await encoded(cautious, "PAID"), PAID);
  assert.equal(await encoded(avro(server.client()), "PAID"), PAID, "the latest version");
});

test("the id can be in a header, and a prefix removes a stale header", async () => {
  const server = new MemoryRegistry();
  const written = new Map<string, unknown>();
  const about = {
    ...ORDERS,
    setHeader: (key: string, value: unknown) => void written.set(key, value),
  };
  const payload = await encoded(
    avro(server.client(), STATE, { schemaId: "header" }),
    "PAID",
    about,
  );
  const value = written.get("__value_schema_id") as Uint8Array;
  assert.equal([[...payload], [...value]], [[2], [1, ...Array(15).fill(0), 1]]);
  const headers = [{ key: "__value_schema_id", value }];
  assert.is(await avro(server.client()).decode(payload, { ...ORDERS, headers }), "PAID");
  await encoded(avro(server.client(), STATE), "PAID", about);
  assert.equal([...written], [["__value_schema_id", undefined]]);
});

test("only an id that the registry does not know is the record's fault", async () => {
  const server = new MemoryRegistry();
  const serde = avro(server.client(), STATE);
  const decoding = (): Promise<Error> => failureOf(() => serde.decode(PAID, ORDERS));
  assert.instance(await decoding(), SchemaRegistryError);
  await encoded(serde, "NEW");
  for (const status of [200, 302, 401, 403, 404, 429, 500, 503]) {
    server.override = () => new Response("<html>", { status });
    assert.instance(await decoding(), RetriableSerdeError, `status ${status}`);
  }
  server.override = undefined;
  assert.is(await serde.decode(PAID, ORDERS), "PAID");
});

test("outages and rejected credentials are retriable, and never cached", async () => {
  const server = new MemoryRegistry();
  const isRetriable = async (call: () => unknown): Promise<boolean> =>
    Reflect.get(await failureOf(call), "retriable") === true;
  const [serde, latest] = [avro(server.client(), STATE), avro(server.client())];
  const { decode } = recordDecoder(server.client());
  const rejection = (status: number) => () =>
    Response.json({ error_code: status * 100 + 1, message: "No" }, { status });
  const calls = [
    () => serde.encode("PAID", ORDERS),
    () => latest.encode("PAID", ORDERS),
    () => serde.decode(PAID, ORDERS),
    () => decode(PAID, ORDERS),
  ];
  assert.not(await isRetriable(() => serde.decode(PAID, ORDERS)), "an unknown id");
  server.override = rejection(409);
  assert.not(await isRetriable(() => serde.encode("PAID", ORDERS)), "an incompatible schema");
  for (const respond of [
    ...[200, 302, 400, 404, 407, 502].map((status) => () => new Response("<html>", { status })),
    ...[401, 403, 408, 429, 500].map(rejection),
    () => Response.json({ maintenance: true }),
  ]) {
    server.override = respond;
    for (const call of calls) assert.ok(await isRetriable(call), `${respond().status}: ${call}`);
  }
  server.override = undefined;
  for (const call of calls) await call();
});

test("a guid is unknown to a registry without guids, and tools remember unknown ids", async () => {
  const server = new MemoryRegistry();
  server.override = () => Response.json({ error_code: 404, message: "Not Found" }, { status: 404 });
  const { decode } = recordDecoder(server.client());
  for (const _ of [1, 2]) {
    assert.instance(
      await failureOf(() => decode(Buffer.alloc(20, 1), ORDERS)),
      SchemaRegistryError,
    );
  }
  assert.is(server.requests.length, 1);
});

test("a value is encoded as it was at the call, also if its schema is not loaded yet", async () => {
  class Order {
    readonly tags = ["a"];
    #id = 0;
    get id(): number {
      return this.#id;
    }
    change(): void {
      this.tags.push(String(++this.#id));
    }
  }
  const registry = new MemoryRegistry().client();
  const fields = [
    { name: "id", type: "int" },
    { name: "tags", type: { type: "array", items: "string" } },
  ];
  const schema = { type: "record", name: "Order", fields };
  await registry.register("orders-value", { schema: JSON.stringify(schema) });
  const references = [{ name: "Order", subject: "orders-value", version: 1 }];
  for (const serde of [avro(registry), avro(registry, "Order", { references })]) {
    const order = new Order();
    const encoding = encoded(serde, order);
    order.change();
    assert.equal(await serde.decode(await encoding, ORDERS), { id: 0, tags: ["a"] });
  }
});

test("the payload of the schema bytes has no length, as in Confluent's serializers", async () => {
  const serde = avro(new MemoryRegistry().client(), "bytes");
  const bytes = await encoded(serde, Buffer.of(4, 7));
  assert.equal(bytes, Buffer.of(0, 0, 0, 0, 1, 4, 7));
  assert.equal(await serde.decode(bytes, ORDERS), Buffer.of(4, 7));
});

test("a subject in a context, and an unusable default, are rejected", async () => {
  const registry = new MemoryRegistry().client();
  const inContext = avro(registry, STATE, { subject: () => ":.eu:orders-value" });
  assert.match((await failureOf(() => encoded(inContext, "NEW"))).message, "/contexts/.NAME");
  const fields = [{ name: "state", type: STATE, default: "LOST" }];
  assert.throws(() => avro(registry, { type: "record", name: "R", fields }), /default of R.state/);
});

test("a record without an id, or of another format, is invalid", async () => {
  const registry = new MemoryRegistry().client();
  const json = await encoded(jsonSchema(registry, {}), 1);
  for (const [bytes, expected] of [
    [Buffer.from("plain"), "no schema id"],
    [json, "Its schema is JSON, but the serde is for AVRO"],
  ] as const) {
    const error = await failureOf(() => avro(registry).decode(bytes, ORDERS));
    assert.instance(error, InvalidRecord);
    assert.match(error.message, expected);
  }
});

test.run();
