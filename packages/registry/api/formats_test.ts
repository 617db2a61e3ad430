// Tests what the API does differently for Protobuf and JSON Schema.

import { test } from "uvu";
import * as assert from "uvu/assert";
import { record, TestNode } from "../testing/test_node.ts";

const PROTOBUF = { schemaType: "PROTOBUF" };
const ITEM = 'syntax = "proto3"; package shop; message Item { string sku = 1; }';
const ORDER = `syntax = "proto3"; package shop; import "item.proto";
  import "google/protobuf/timestamp.proto";
  message Order { Item item = 1; google.protobuf.Timestamp at = 2; }`;

test("a Protobuf schema has one id as text and as descriptor (Confluent 3477)", async () => {
  await using node = new TestNode();
  await node.register("item", ITEM, PROTOBUF);
  const more = { ...PROTOBUF, references: [{ name: "item.proto", subject: "item", version: 1 }] };
  assert.is(await node.register("order", ORDER, more), 2);
  const { schema: descriptor } = await node.ok("GET /schemas/ids/2?format=serialized");
  assert.match(descriptor, /^[\w+/]+=*$/);
  assert.is((await node.ok("POST /subjects/order", { schema: descriptor, ...more })).id, 2);
  assert.is(await node.register("other", descriptor, more), 2);
  const latest = await node.ok("GET /subjects/order/versions/latest?format=serialized");
  assert.is(latest.schema, descriptor);
});

test("map entries before a nested message stay as sent, and lookups match either", async () => {
  await using node = new TestNode();
  const withMap = 'syntax = "proto3"; message A { map<string, string> b = 1; message C {} }';
  for (const subject of ["latest", "older", "frozen"])
    await node.register(subject, withMap, PROTOBUF);
  await node.register("older", `${withMap} message D {}`, PROTOBUF);
  await node.ok("PUT /mode/frozen", { mode: "READONLY" });
  const { schema: descriptor } = await node.ok("GET /schemas/ids/1?format=serialized");
  const lookUp = async (subject: string, schema: string): Promise<unknown> =>
    (await node.ok(`POST /subjects/${subject}`, { schema, ...PROTOBUF })).id;
  assert.is(await lookUp("latest", descriptor), 1);
  assert.is(await node.register("latest", descriptor, PROTOBUF), 3);
  const { schema: withEntry } = await node.ok("GET /schemas/ids/3");
  assert.match(withEntry, /message BEntry.*message C/s);
  assert.match((await node.ok("GET /schemas/ids/1")).schema, "map<string, string>");
  for (const [subject, schema, id] of [
    ["latest", descriptor, 3],
    ["latest", withMap, 1],
    ["older", withEntry, 1],
    ["frozen", withEntry, 1],
    ["new", withEntry, 3],
    ["new", withMap, 3],
  ] as const) {
    assert.equal(
      [await node.register(subject, schema, PROTOBUF), await lookUp(subject, schema)],
      [id, id],
    );
  }
});

test("the type survives a reload, and cannot change (Redpanda 3633)", async () => {
  await using node = new TestNode();
  await node.register("a", ITEM, PROTOBUF);
  await using next = new TestNode(node.log);
  assert.is((await next.ok("GET /schemas/ids/1"))["schemaType"], "PROTOBUF");
  await next.register("a", ITEM.replace("}", "int32 count = 2; }"), PROTOBUF);
  const message = await next.fails(40901, "POST /subjects/a/versions", { schema: record("R") });
  assert.match(message, "SCHEMA_TYPE_CHANGED");
});

test("common mistakes in a request are tolerated or explained", async () => {
  await using node = new TestNode();
  const route = "POST /subjects/a/versions";
  for (const schema of [ITEM, '{"type":"object"}']) {
    assert.match(await node.fails(42201, route, { schema }), "schemaType defaults to AVRO");
  }
  assert.match(await node.fails(42201, route, record("R")), '{"schema":"<escaped text>"}');
  assert.is((await node.ok(route, { schema: '\uFEFF"int"' })).schema, '"int"');
});

test("the same text in two formats has two ids", async () => {
  await using node = new TestNode();
  const text = '{"type":"string","title":"t"}';
  assert.is(await node.register("a", text), 1);
  assert.is(await node.register("b", text, { schemaType: "JSON" }), 2);
});

test("compatibilityPolicy LENIENT lets an open JSON object gain a property", async () => {
  await using node = new TestNode();
  const object = (properties: object) => ({
    schemaType: "JSON",
    schema: JSON.stringify({ type: "object", properties }),
  });
  await node.ok("POST /subjects/a/versions", object({}));
  await node.fails(40901, "POST /subjects/a/versions", object({ a: { type: "string" } }));
  await node.ok("PUT /config/a", { compatibilityPolicy: "LENIENT" });
  await node.ok("POST /subjects/a/versions", object({ a: { type: "string" } }));
});

test.run();
