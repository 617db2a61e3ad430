// Tests the broker's validation of schema ids, and the registry's use of a real `_schemas`.

import type { BrokerRefused, Cluster, ProducerRecord } from "@odradek/client";
import { record } from "@odradek/registry/testing/test_node";
import { writeSchemaId } from "@odradek/schemas/wire";
import { startBroker } from "@odradek/testing";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { RegistryClient } from "./registry_client.ts";

const VALUES = { "confluent.value.schema.validation": true };
const UNGUARDED = { "odradek.guards.exempt": "_schemas" };
const [A, B] = [record("shop.A"), record("shop.B")];

function framed(id: number, size = 3): Uint8Array {
  return Buffer.concat([Uint8Array.from(writeSchemaId({ id })), new Uint8Array(size)]);
}

/** Sends the records as one batch. Returns "ok", or the error and its message. */
async function outcome(cluster: Cluster, records: readonly ProducerRecord[], settings = {}) {
  await using producer = cluster.producer({ lingerMs: 5, ...settings });
  const results = await Promise.allSettled(records.map((one) => producer.send(one)));
  const failed = results.findLast((one) => one.status === "rejected")?.reason as BrokerRefused;
  return failed === undefined ? "ok" : `${failed.error}: ${failed.message}`;
}

test("a value needs an id that is registered under the topic's subject", async () => {
  await using broker = await startBroker({
    registry: true,
    topics: [{ name: "t", configs: VALUES }],
  });
  await using cluster = broker.connect();
  const registry = new RegistryClient(broker.registryUrl);
  const send = (more: object, settings = {}) =>
    outcome(cluster, [{ topic: "t", ...more }], settings);
  assert.match(
    await send({ value: framed(1) }),
    /INVALID_RECORD.*id 1 is not registered under subject 't-value'/,
  );
  const { guid } = await registry.ok("POST /subjects/t-value/versions", { schema: A });
  await registry.register("t-key", B);
  const headers = [{ key: "__value_schema_id", value: Uint8Array.from(writeSchemaId({ guid })) }];
  for (const valid of [
    { key: "any", value: framed(1) },
    { value: null },
    { value: "bare", headers },
  ]) {
    assert.is(await send(valid), "ok");
  }
  assert.match(await send({ value: "text" }), /INVALID_RECORD.*The value has no schema id/);
  for (const compression of ["none", "gzip", "zstd"]) {
    assert.match(await send({ value: framed(2, 1000) }, { compression }), "INVALID_RECORD");
  }
  const large = { compression: "zstd", requestBytesMax: 20_000_000 };
  assert.match(await send({ value: framed(2, 6_000_000) }, large), "not registered");
  assert.is(await send({ value: framed(1, 6_000_000) }, large), "ok");
  assert.is((await broker.records("t")).length, 4);
  await registry.ok("DELETE /subjects/t-value");
  assert.match(await send({ value: framed(1) }), "INVALID_RECORD");
  await cluster.admin.alterConfigs([{ type: "topic", name: "t", unset: Object.keys(VALUES) }]);
  assert.is(await send({ value: "text" }), "ok");
});

test("keys and values each follow their subject name strategy", async () => {
  const configs = {
    ...VALUES,
    "confluent.key.schema.validation": true,
    "confluent.key.subject.name.strategy": "RecordNameStrategy",
    "confluent.value.subject.name.strategy":
      "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy",
  };
  await using broker = await startBroker({ registry: true, topics: [{ name: "t", configs }] });
  await using cluster = broker.connect();
  const registry = new RegistryClient(broker.registryUrl);
  const [a, b] = [await registry.register("shop.A", A), await registry.register("t-shop.B", B)];
  const send = (key: number, value: number) =>
    outcome(cluster, [{ topic: "t", key: framed(key), value: framed(value) }]);
  assert.is(await send(a, b), "ok");
  assert.match(await send(b, b), "by RecordNameStrategy");
  assert.match(await send(a, a), "by TopicRecordNameStrategy");
});

test("validation follows an alias of the topic's subject", async () => {
  await using broker = await startBroker({
    registry: true,
    topics: [{ name: "t", configs: VALUES }],
  });
  await using cluster = broker.connect();
  const registry = new RegistryClient(broker.registryUrl);
  await registry.ok("PUT /config/t-value", { alias: "shared" });
  const records = [{ topic: "t", value: framed(await registry.register("t-value", A)) }];
  assert.is(await outcome(cluster, records), "ok");
  await registry.ok("DELETE /config/t-value");
  assert.match(await outcome(cluster, records), "INVALID_RECORD");
});

test("requests stay in order while an earlier one waits for the registry", async () => {
  await using broker = await startBroker({
    registry: true,
    topics: [{ name: "t", configs: VALUES }],
  });
  await using cluster = broker.connect();
  const registry = new RegistryClient(broker.registryUrl);
  await registry.ok("PUT /config", { compatibility: "NONE" });
  for (let i = 1; i <= 20; i++) await registry.register("t-value", record(`R${i}`));
  const ids = Array.from({ length: 60 }, (_, i) => (i % 3 === 0 ? i / 3 + 1 : 1));
  const records = ids.map((id, i) => ({ topic: "t", key: `${i}`, value: framed(id, 100) }));
  // Without idempotence, the broker's order is all that there is.
  const settings = { idempotent: false, batchBytesMax: 200, lingerMs: 0 };
  assert.is(await outcome(cluster, records, settings), "ok");
  const stored = await broker.records("t");
  assert.equal(
    stored.map(({ key }) => Number(key?.toString())),
    [...ids.keys()],
  );
});

test("a broker without a registry rejects records for a validated topic", async () => {
  await using broker = await startBroker({ topics: [{ name: "t", configs: VALUES }] });
  await using cluster = broker.connect();
  const result = await outcome(cluster, [{ topic: "t", value: framed(1) }]);
  assert.match(result, /INVALID_RECORD.*set odradek.schema.registry.listener/);
  assert.throws(() => broker.registryUrl, /registry: true/);
  assert.equal(
    (await cluster.admin.listTopics()).map(({ name }) => name),
    ["t"],
  );
});

test("the registry rejects a _schemas that could lose ids (Confluent 299)", async () => {
  const topics = {
    "cleanup.policy=delete": {},
    "cleanup.policy=compact,delete": { configs: { "cleanup.policy": "compact,delete" } },
    "2 partitions": { partitions: 2, configs: { "cleanup.policy": "compact" } },
  };
  for (const [problem, topic] of Object.entries(topics)) {
    await using broker = await startBroker({
      registry: true,
      config: UNGUARDED,
      topics: [{ name: "_schemas", ...topic }],
    });
    const { body } = await new RegistryClient(broker.registryUrl).send("GET /subjects");
    assert.equal(
      [body.error_code, body.message.includes(`_schemas has ${problem}`)],
      [50001, true],
    );
  }
});

test("the registry follows what clients write to _schemas, and its deletion", async () => {
  await using broker = await startBroker({ registry: true, config: UNGUARDED });
  await using cluster = broker.connect();
  const registry = new RegistryClient(broker.registryUrl);
  assert.is(await registry.register("a", A), 1);
  const key = JSON.stringify({ subject: "b", version: 1, magic: 1, keytype: "SCHEMA" });
  const value = JSON.stringify({ subject: "b", version: 1, id: 40, schema: B });
  await outcome(cluster, [{ topic: "_schemas", key, value }], { compression: "gzip" });
  assert.is((await registry.ok("GET /schemas/ids/40")).schema, B);
  assert.is(await registry.register("c", '"int"'), 41);
  await cluster.admin.deleteTopics(["_schemas"]);
  assert.equal(await registry.ok("GET /subjects"), []);
  assert.is(await registry.register("b", B), 42, "ids are not reused even then");
});

test.run();
