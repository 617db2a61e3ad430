// The Protobuf serde: imports, message indexes, and JSON.

import { create, type DescMessage } from "@bufbuild/protobuf";
import { parseSchema } from "@odradek/schemas";
import type { ProtobufSchema } from "@odradek/schemas/protobuf/protobuf_schema";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { protobuf, recordDecoder, recordEncoder } from "../mod.ts";
import { failureOf, MemoryRegistry, ORDERS } from "../testing/memory_registry.ts";

const test = suite("Protobuf serde");

const { registry: types } = parseSchema({
  type: "PROTOBUF",
  text: `syntax = "proto3"; package shop;
    import "money.proto"; import "google/protobuf/empty.proto";
    message Order { string order_id = 1; Money total = 2; }
    message Refund { map<string, string> notes = 1; message Line { int32 count = 1; } }`,
  dependencies: [
    { name: "money.proto", text: 'syntax = "proto3"; message Money { int64 cents = 1; }' },
  ],
}) as ProtobufSchema;
const [Order, Line] = ["shop.Order", "shop.Refund.Line"].map((name) => types.getMessage(name)) as [
  DescMessage,
  DescMessage,
];

test("imports are registered as references, except built-in ones", async () => {
  const server = new MemoryRegistry();
  const serde = protobuf(server.client(), Order);
  const order = { orderId: "a", total: { cents: 2n ** 60n } };
  const bytes = (await serde.encode(order, ORDERS)) as Uint8Array;
  assert.equal([...bytes.subarray(0, 9)], [0, 0, 0, 0, 2, 0, 10, 1, 97]);
  assert.equal(
    server.versions.map(({ subject, references }) => [subject, references]),
    [
      ["money.proto", []],
      ["orders-value", [{ name: "money.proto", subject: "money.proto", version: 1 }]],
    ],
  );
  assert.equal(await serde.decode(bytes, ORDERS), create(Order, order));
  const decoded = await recordDecoder(server.client()).decode(bytes, ORDERS);
  assert.is(decoded?.json, '{"orderId":"a","total":{"cents":"1152921504606846976"}}');
  const encoder = await recordEncoder(
    server.client(),
    await server.client().version("orders-value"),
  );
  const large = await serde.decode(encoder.encode('{"total":{"cents":9007199254740993}}'), ORDERS);
  assert.equal(large, create(Order, { total: { cents: 2n ** 53n + 1n } }));
});

test("message indexes select the type", async () => {
  const registry = new MemoryRegistry().client();
  const both = protobuf(registry, [Order, Line]);
  const line = create(Line, { count: 3 });
  const bytes = (await both.encode(line, ORDERS)) as Uint8Array;
  assert.equal([...bytes.subarray(5)], [4, 2, 2, 8, 3]);
  assert.equal(await both.decode(bytes, ORDERS), line);
  const wrong = await failureOf(() => protobuf(registry, Order).decode(bytes, ORDERS));
  assert.is(wrong.message, "It is a shop.Refund.Line, but the serde is for shop.Order");
  const version = await registry.version("orders-value");
  assert.equal(
    (await recordEncoder(registry, version, { message: "Line" })).encode('{"count":3}'),
    bytes,
  );
  const missing = await failureOf(() => both.decode(Uint8Array.of(0, 0, 0, 0, 2, 2, 14), ORDERS));
  assert.match(missing.message, "no message with the indexes [7]");
});

test("a record without message indexes has the first message", async () => {
  const serde = protobuf(new MemoryRegistry().client(), Order);
  for (const order of [create(Order, { orderId: "abcdefgh" }), create(Order)]) {
    const bytes = (await serde.encode(order, ORDERS)) as Uint8Array;
    const bare = Uint8Array.from([...bytes].toSpliced(5, 1));
    assert.equal(await serde.decode(bare, ORDERS), order);
  }
});

test("a mismatch names the field", async () => {
  const serde = protobuf(new MemoryRegistry().client(), Line);
  const error = await failureOf(() => serde.encode({ count: "many" }, ORDERS));
  assert.is(error.name, "SchemaMismatch");
  assert.match(error.message, "shop.Refund.Line.count");
});

const EVENTS = `syntax = "proto3"; message Events { map<string, string> labels = 1;
  message Charged { string order_id = 1; } message Refunded { string refund_id = 1; } }`;
const firstOf = (text: string): DescMessage =>
  (parseSchema({ type: "PROTOBUF", text }) as ProtobufSchema).file.messages[0] as DescMessage;
const [Charged, Refunded] = firstOf(EVENTS).nestedMessages as [DescMessage, DescMessage];

test("a message after a map has the index that the registered text shows", async () => {
  const server = new MemoryRegistry();
  const registry = server.client({ normalize: true });
  const bytes = (await protobuf(registry, Charged).encode({ orderId: "7" }, ORDERS)) as Buffer;
  const nested = server.versions[0]?.schema.match(/(?<= message )\w+/g);
  assert.is(nested?.[bytes.readUint8(7) / 2], "Charged");
  assert.not.match(server.requests.join(), "normalize");
  const error = await failureOf(() => protobuf(registry, Refunded).decode(bytes, ORDERS));
  assert.is(error.message, "It is a Events.Charged, but the serde is for Events.Refunded");
  assert.equal(server.warnings, []);
});

test("a stored text with map<> gets a warning, unless mapEntries says how to count", async () => {
  const server = new MemoryRegistry();
  const registry = server.client({ register: false });
  const schema = (parseSchema({ type: "PROTOBUF", text: EVENTS }) as ProtobufSchema).withMaps();
  await registry.register("orders-value", { schemaType: "PROTOBUF", schema });
  for (const [options, index, warnings] of [
    [{}, 1, 3],
    [{ mapEntries: "counted" }, 1, 0],
    [{ mapEntries: "declared" }, 0, 0],
    [{ mapEntries: "skipped" }, 0, 0],
  ] as const) {
    const serde = protobuf(registry, [Charged, Refunded], options);
    const decoder = recordDecoder(registry, options);
    for (const type of [Charged, Refunded, Charged]) {
      const bytes = (await serde.encode(create(type), ORDERS)) as Buffer;
      assert.is(bytes.readUint8(7) / 2, type === Charged ? index : index + 1);
      assert.is((await serde.decode(bytes, ORDERS)).$typeName, type.typeName);
      assert.is((await decoder.decode(bytes, ORDERS))?.recordName, type.typeName);
    }
    const ofCharged = server.warnings.splice(0).filter(({ message }) => /Charged/.test(message));
    assert.is(ofCharged.length, warnings);
  }
});

const Known = firstOf(`syntax = "proto3";
  import "google/protobuf/any.proto"; import "google/protobuf/struct.proto";
  import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
  message Known { google.protobuf.Any any = 1; google.protobuf.Struct json = 2; Known next = 3;
    google.protobuf.Timestamp at = 4; google.protobuf.BoolValue flag = 5; }`);

test("in JSON, an Any of a type that the schema does not import is base64", async () => {
  const registry = new MemoryRegistry().client();
  const serde = protobuf(registry, Known);
  const encoded = async (name: string, value: Uint8Array): Promise<Buffer> => {
    const any = { typeUrl: `type.googleapis.com/${name}`, value };
    return (await serde.encode({ any }, ORDERS)) as Buffer;
  };
  const bytes = await encoded("Known", (await encoded("a.Other", Buffer.of(8, 1))).subarray(6));
  const { json = "" } = (await recordDecoder(registry).decode(bytes, ORDERS)) ?? {};
  assert.equal(JSON.parse(json).any.any, { "@type": "type.googleapis.com/a.Other", value: "CAE=" });
  const encoder = await recordEncoder(registry, await registry.version("orders-value"));
  assert.equal(encoder.encode(json), bytes);
  assert.throws(() => encoder.encode('{"any":{"@type":"a/Typo","id":1}}'));
});

test("well-known types are checked, and nothing is written too deep to read", async () => {
  const serde = protobuf(new MemoryRegistry().client(), Known);
  assert.throws(() => serde.encode({ at: new Date() }, ORDERS), /timestampFromDate/);
  assert.throws(() => serde.encode({ flag: "false" }, ORDERS), /Known.flag: expected a boolean/);
  assert.throws(() => serde.encode({ json: { a: [1n] } }, ORDERS), /only JSON values/);
  let value: Record<string, unknown> = { flag: false, json: { a: [null] } };
  for (let depth = 5; depth < 100; depth++) value = { next: value };
  const bytes = (await serde.encode(value, ORDERS)) as Buffer;
  assert.equal(await serde.decode(bytes, ORDERS), create(Known, value));
  assert.throws(() => serde.encode({ next: value }, ORDERS), /more than 100 levels/);
});

test.run();
