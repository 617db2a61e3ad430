// Tests `POST /topics/NAME`: its formats, its security, and that a rejected request writes nothing.

import { bytes, type Cluster, topic, unwrap } from "@odradek/client";
import { partitionOfKey } from "@odradek/client/producer/partitioner";
import { recordDecoder, schemaRegistry } from "@odradek/serdes";
import { startBroker, type TestBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { RegistryClient, type RegistryClientOptions } from "./registry_client.ts";

const test = suite("produce over HTTP");

const AUTHORIZER = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:admin;User:ANONYMOUS",
};
const ORDER = JSON.stringify({
  type: "record",
  name: "Order",
  fields: [
    { name: "id", type: "long" },
    { name: "note", type: ["null", "string"], default: null },
  ],
});

const WITH_SCHEMAS = {
  key_schema: '"string"',
  value_schema: '"long"',
  records: [{ key: "k", value: 1 }],
};

/** A string is sent as it is. */
function poster(broker: TestBroker, options: RegistryClientOptions = {}) {
  return (format: string, path: string, body: object | string) => {
    const type = `application/vnd.kafka.${format}.v2+json`;
    const headers = { ...options.headers, "content-type": type };
    const client = new RegistryClient(broker.registryUrl, { ...broker.tls, ...options, headers });
    const text = typeof body === "string" ? body : JSON.stringify(body);
    return client.send(`POST /topics/${path}`, Buffer.from(text));
  };
}

async function stored(kafka: Cluster, name: string) {
  const read = kafka.read(topic(name, { key: bytes, value: bytes }), {
    from: "earliest",
    until: "end",
  });
  return (await Array.fromAsync(read)).flatMap((batch) => [...batch]);
}

function textOf(content: Uint8Array | null): string | null {
  return content && Buffer.from(content).toString();
}

test("JSON keeps its digits, and binary its bytes, with partitions and headers", async () => {
  await using broker = await startBroker({ registry: true });
  await using kafka = broker.connect();
  await kafka.admin.createTopics([{ name: "t", partitions: 3 }]);
  const post = poster(broker);
  const value = '{"id":12345678901234567890,"price":1.10,"huge":1e999,"text":"é"}';
  const json = `{"records":[{"key":"k", "value": ${value}, "partition":2, "headers":{"h":"v"}}]}`;
  const { status, headers, body } = await post("json", "t", json);
  assert.equal([status, headers["content-type"]], [200, "application/vnd.kafka.v2+json"]);
  const offsets = [{ partition: 2, offset: 0, error_code: null, error: null }];
  assert.equal(body, { offsets, key_schema_id: null, value_schema_id: null });
  await post("binary", "t/partitions/2", { records: [{ value: "aGk=" }, { key: "" }] });
  const records = await stored(kafka, "t");
  assert.equal(
    records.map((one) => [one.partition, textOf(one.key), textOf(one.value)]),
    [
      [2, '"k"', value],
      [2, null, "hi"],
      [2, "", null],
    ],
  );
  assert.equal(
    records[0]?.headers.map((one) => [one.key, textOf(one.value)]),
    [["h", "v"]],
  );
});

test("each schema format is registered by its text, and then used by its id", async () => {
  await using broker = await startBroker({ registry: true });
  await using kafka = broker.connect();
  const decoder = recordDecoder(schemaRegistry(broker.registryUrl));
  const post = poster(broker);
  const formats = {
    avro: [ORDER, '{"id":9007199254740993,"note":{"string":"a"}}', /9007199254740993.*"a"/],
    protobuf: ['syntax = "proto3"; message Order { int64 id = 1; }', '{"id":7}', /"id":"7"/],
    jsonschema: ['{"type":"object","properties":{"id":{"minimum":1}}}', '{"id":7}', /"id":7/],
  } as const;
  for (const [format, [schema, value, expected]] of Object.entries(formats)) {
    await kafka.admin.createTopics([{ name: format, partitions: 1 }]);
    const send = (field: string, given: unknown, json: string) =>
      post(format, format, `{"${field}":${JSON.stringify(given)},"records":[{"value":${json}}]}`);
    const id = (await send("value_schema", schema, value)).body.value_schema_id;
    assert.is((await send("value_schema", schema, value)).body.value_schema_id, id);
    assert.is((await send("value_schema_id", id, value)).status, 200);
    const invalid = await send(
      "value_schema_id",
      id,
      format === "jsonschema" ? '{"id":0}' : '{"id":[]}',
    );
    assert.equal([invalid.status, invalid.body.error_code], [422, 42203]);
    const records = await stored(kafka, format);
    assert.is(records.length, 3);
    for (const { value: content, headers } of records) {
      const decoded = await decoder.decode(content as Uint8Array, {
        topic: format,
        isKey: false,
        headers,
      });
      assert.equal(decoded?.schemaId, { id });
      assert.match(decoded?.json ?? "", expected);
    }
  }
});

test("a JSON Schema can have references, and a slow pattern is stopped", async () => {
  await using broker = await startBroker({ registry: true });
  await using kafka = broker.connect();
  await kafka.admin.createTopics([{ name: "t" }]);
  const registry = schemaRegistry(broker.registryUrl);
  await registry.register("name", { schemaType: "JSON", schema: '{"pattern":"^(a+)+$"}' });
  const references = [{ name: "name.json", subject: "name", version: 1 }];
  const schema = '{"properties":{"name":{"$ref":"name.json"}}}';
  const { id } = await registry.register("t-value", { schemaType: "JSON", schema, references });
  const send = (name: string) =>
    poster(broker)("jsonschema", "t", { value_schema_id: id, records: [{ value: { name } }] });
  assert.match((await send(`${"a".repeat(60)}b`)).body.message, "Validation took over");
  assert.match((await send("b")).body.message, "Invalid records[0].value: #/name");
  assert.is((await send("aa")).status, 200);
});

test("an invalid request writes no record and no schema, in any partition", async () => {
  await using broker = await startBroker({ registry: true });
  await using kafka = broker.connect();
  const configs = {
    t: { "max.message.bytes": "1000" },
    compacted: { "cleanup.policy": "compact" },
    validated: { "confluent.value.schema.validation": "true" },
  };
  await kafka.admin.createTopics(
    Object.entries(configs).map(([name, own]) => ({ name, partitions: 2, configs: own })),
  );
  const registry = schemaRegistry(broker.registryUrl);
  await registry.register("validated-value", { schema: ORDER });
  const other = await registry.register("other", { schema: '"string"' });
  const good = { key: "AA==", value: null, partition: 0 };
  const after = (bad: unknown) => ({ records: [good, bad] });
  const orders = (...values: unknown[]) => ({ records: values.map((value) => ({ value })) });
  const table: [code: number, format: string, path: string, body: object | string][] = [
    [415, "xml", "t", after(good)],
    [400, "json", "t", "{"],
    [400, "json", "t", `{"records":[{"value":${"[".repeat(5e4)}${"]".repeat(5e4)}}]}`],
    [422, "json", "t", "null"],
    [422, "json", "t", { records: [] }],
    [422, "json", "t", after({ vaule: 1 })],
    [422, "json", "t", '{"records":[1.0]}'],
    [422, "json", "t", after({ partition: -1 })],
    [422, "json", "t", after({ headers: { a: 1 } })],
    [422, "json", "t", { ...after(good), value_schema: ORDER }],
    [422, "json", "t/partitions/1", after(good)],
    [40401, "json", "missing", after(good)],
    [40402, "json", "t", after({ partition: 2 })],
    [413, "json", "t", after({ value: "x".repeat(1000), partition: 1 })],
    [413, "json", "t", after({ value: "x".repeat(2 ** 21) })],
    [413, "json", "t", { records: Array(10_001).fill({}) }],
    [42203, "binary", "t", after({ value: "not base64!" })],
    [42203, "binary", "t", after({ value: 5 })],
    [42203, "json", "compacted", after({ value: 1, partition: 1 })],
    [42203, "json", "validated", after({ value: 1, partition: 1 })],
    [42203, "avro", "validated", { value_schema_id: other.id, ...orders(null, "a") }],
    [42201, "avro", "t", after(good)],
    [42202, "avro", "t", orders({ id: 1 })],
    [42203, "avro", "t", { value_schema: ORDER, ...orders({ id: 1 }, { id: "x" }) }],
    [42205, "avro", "t", { value_schema: "{", ...orders(1) }],
    [42205, "avro", "t", { value_schema_id: 99, ...orders(1) }],
    [42205, "protobuf", "t", { value_schema_id: other.id, ...orders(1) }],
    [42205, "protobuf", "t", { value_schema: 'syntax = "proto3";', ...orders(1) }],
    [40901, "avro", "validated", { value_schema: '"int"', ...orders(1) }],
  ];
  for (const [code, format, path, sent] of table) {
    const { status, body } = await poster(broker)(format, path, sent);
    const expected = [Number(String(code).slice(0, 3)), code];
    assert.equal([status, body.error_code], expected, `${code} ${path}: ${body.message}`);
  }
  for (const name of Object.keys(configs)) assert.equal(await stored(kafka, name), []);
  assert.equal(await registry.subjects(), ["other", "validated-value"]);
});

test("over TLS, a user needs Write on the topic, from the client's own address", async () => {
  const sasl = { users: { admin: "a", alice: "secret" } };
  await using broker = await startBroker({ registry: true, tls: true, sasl, config: AUTHORIZER });
  await using kafka = broker.connect();
  await kafka.admin.createTopics([{ name: "own" }, { name: "other" }]);
  const acl = {
    resourceType: "topic",
    resourceName: "own",
    principal: "User:alice",
    operation: "write",
  } as const;
  await kafka.admin.createAcls([
    { ...acl, permission: "allow" },
    { ...acl, permission: "deny", host: "127.0.0.2" },
  ]);
  const status = async (path: string, options: RegistryClientOptions) =>
    (await poster(broker, options)("json", path, { records: [{ value: 1 }] })).status;
  const auth = "alice:secret";
  assert.is(await status("own", {}), 401);
  assert.is(await status("own", { auth: "alice:wrong" }), 401);
  assert.is(await status("other", { auth }), 403);
  assert.is(await status("missing", { auth }), 403, "It does not reveal which topics exist");
  assert.is(await status("own", { auth, localAddress: "127.0.0.2" }), 403);
  assert.is(await status("own", { auth }), 200);
  assert.equal(
    [(await stored(kafka, "own")).length, (await stored(kafka, "other")).length],
    [1, 0],
  );
});

test("the owner of a client certificate is not replaced by the anonymous user", async () => {
  await using broker = await startBroker({ registry: true, tls: "mutual" });
  const { status, body } = await poster(broker)("json", "t", { records: [{ value: 1 }] });
  assert.is(status, 403);
  assert.match(body.message, "security.listener");
});

test("a secured node accepts no anonymous records, and still serves schemas", async () => {
  const security = { "odradek.schema.registry.security.listener": "PLAINTEXT" };
  const sasl = { users: { admin: "a" } };
  const setups = [
    { config: AUTHORIZER },
    { sasl, config: security },
    { sasl, config: { ...security, ...AUTHORIZER } },
    { tls: "mutual", config: security },
  ] as const;
  for (const setup of setups) {
    await using broker = await startBroker({ registry: true, topics: ["t"], ...setup });
    const { status, body } = await poster(broker)("json", "t", { records: [{ value: 1 }] });
    assert.is(status, 403, JSON.stringify(setup));
    assert.match(body.message, "requires authentication");
    assert.equal(await new RegistryClient(broker.registryUrl).ok("GET /subjects"), []);
    assert.equal(await broker.records("t"), []);
  }
});

test("internal topics cannot be written", async () => {
  await using broker = await startBroker({ registry: true });
  await schemaRegistry(broker.registryUrl).register("t-value", { schema: ORDER });
  const before = await broker.records("_schemas");
  const names = ["consumer_offsets", "transaction_state", "share_group_state", "cluster_metadata"];
  for (const name of ["_schemas", ...names.map((one) => `__${one}`)]) {
    const { status, body } = await poster(broker)("json", name, { records: [{ key: 1 }] });
    assert.is(status, 403, name);
    assert.match(body.message, "is internal");
  }
  assert.equal(await broker.records("_schemas"), before);
});

test("no schema stays registered if the other one or the brokers reject the request", async () => {
  const sasl = { users: { admin: "a", alice: "secret" } };
  const topics = ["aliased", "frozen", "remote", "fine"];
  await using broker = await startBroker({ registry: true, sasl, topics, config: AUTHORIZER });
  await using kafka = broker.connect();
  const acl = { resourceType: "topic", principal: "User:alice", permission: "allow" } as const;
  const write = { ...acl, operation: "write" } as const;
  await kafka.admin.createAcls([
    ...topics.map((resourceName) => ({ ...write, resourceName })),
    { ...write, resourceName: "remote", permission: "deny", host: "127.0.0.1" },
    { ...acl, resourceName: "shared", operation: "read" },
  ]);
  const admin = new RegistryClient(broker.registryUrl, { auth: "admin:a" });
  await admin.ok("PUT /config/aliased-value", { alias: "shared" });
  await admin.ok("PUT /mode/frozen-value", { mode: "READONLY" });
  const post = poster(broker, { auth: "alice:secret", localAddress: "127.0.0.2" });
  const statuses = { aliased: 403, frozen: 422, remote: 403, fine: 200 };
  for (const [name, expected] of Object.entries(statuses)) {
    const { status, body } = await post("avro", name, WITH_SCHEMAS);
    assert.is(status, expected, `${name}: ${body.message}`);
    const subjects = status === 200 ? ["fine-key", "fine-value"] : [];
    assert.equal(await admin.ok("GET /subjects"), subjects, name);
  }
});

test("a user's quota delays that user's next request, and no other's", async () => {
  const sasl = { users: { admin: "a", alice: "secret" } };
  await using broker = await startBroker({ registry: true, sasl, topics: ["t"] });
  await using kafka = broker.connect();
  const entity = { user: "alice", "client-id": "odradek-http" };
  (await kafka.admin.alterQuotas([{ entity, set: { producer_byte_rate: 1000 } }])).forEach(unwrap);
  const send = async (auth: string, value: string) => {
    const { body } = await poster(broker, { auth })("json", "t", { records: [{ value }] });
    return (body.offsets as { readonly offset: number }[])[0]?.offset;
  };
  // It exceeds the quota's window of 10 s by 15 s.
  const large = "x".repeat(25_000);
  assert.is(await send("admin:a", large), 0);
  assert.is(await send("alice:secret", large), 1);
  const throttled = send("alice:secret", "next");
  for (const offset of [2, 3, 4, 5]) assert.is(await send("admin:a", large), offset);
  await broker.clock.advance(15_000);
  assert.is(await throttled, 6);
});

test("keys follow the partition count of a recreated topic", async () => {
  await using broker = await startBroker({ registry: true });
  await using kafka = broker.connect();
  const post = poster(broker);
  const keys = [..."abcdefgh"];
  for (const partitions of [3, 1, 2]) {
    await kafka.admin.createTopics([{ name: "t", partitions }]);
    const { status, body } = await post("json", "t", { records: keys.map((key) => ({ key })) });
    assert.is(status, 200);
    const { offsets } = body as unknown as { offsets: { partition: number }[] };
    assert.equal(
      offsets.map(({ partition }) => partition),
      keys.map((key) => partitionOfKey(Buffer.from(`"${key}"`), partitions)),
    );
    await kafka.admin.deleteTopics(["t"]);
  }
});

test.run();
