// The serdes with real producers, consumers and a broker's registry.
// Runs in test:full.

import { topic } from "@odradek/client";
import { avro, jsonSchema, schemaRegistry } from "@odradek/serdes";
import { startBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("serdes with a broker");

const ORDER = { type: "record", name: "Order", fields: [{ name: "total", type: "int" }] };
const totals = [1, 2, 3, 4, 5];

test("good records outlast an outage; only an invalid one becomes a dead letter", async () => {
  await using broker = await startBroker({
    registry: true,
    topics: [{ name: "orders" }, { name: "dead" }],
  });
  await using kafka = broker.connect();
  const url = broker.registryUrl;
  const producer = kafka.producer();
  const written = topic("orders", {
    value: avro(schemaRegistry(url), ORDER, { schemaId: "header" }),
  });
  await producer.sendAll(
    written,
    totals.map((total) => ({ value: { total } })),
  );
  await producer.send({ topic: "orders", value: "no schema" });
  await producer.send(written, { value: { total: 6 } });

  let failuresLeft = 3;
  const flaky = schemaRegistry(url, {
    retries: 0,
    fetch: async (address, init) =>
      failuresLeft-- > 0 ? new Response("", { status: 503 }) : await fetch(address, init),
  });
  const seen: unknown[] = [];
  const done = new AbortController();
  await kafka
    .consumer("billing", { reset: "earliest" })
    .run(
      topic("orders", { value: avro<{ total: number }>(flaky, ORDER) }),
      ({ value }) => void (seen.push(value?.total) === 6 && done.abort()),
      { deadLetters: "dead", retry: { maxAttempts: 1 }, signal: done.signal },
    );
  assert.equal(seen, [...totals, 6]);
  assert.ok(failuresLeft < 0);
  assert.equal(
    (await broker.records("dead")).map(({ value }) => String(value)),
    ["no schema"],
  );
});

test("a URL selects a context, which has its own ids", async () => {
  await using broker = await startBroker({ registry: true });
  const about = { topic: "orders", isKey: false, headers: [] };
  await jsonSchema(schemaRegistry(broker.registryUrl), {}).encode(1, about);
  const europe = schemaRegistry(`${broker.registryUrl}/contexts/.eu`);
  await europe.register("order", { schema: JSON.stringify(ORDER) });
  const references = [{ name: "Order", subject: "order", version: 1 }];
  const bytes = await avro(europe, ["null", "Order"], { references }).encode({ total: 1 }, about);
  assert.equal(await avro(europe).decode(bytes as Uint8Array, about), { total: 1 });
});

test("the client trusts a private CA, and presents its certificate", async () => {
  await using broker = await startBroker({ registry: true, tls: "mutual" });
  const url = broker.registryUrl;
  assert.equal(await schemaRegistry(url, { tls: broker.tls }).subjects(), []);
  const untrusting = schemaRegistry(url, { retries: 0 }).subjects();
  assert.match(await untrusting.then(String, String), /Cannot reach .*certificate/);
});

test.run();
