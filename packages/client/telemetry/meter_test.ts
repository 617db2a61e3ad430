// The figures of a cluster's clients, as prom-client takes them.

import { AggregatorRegistry } from "prom-client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { text } from "../serdes/serde.ts";
import { topic } from "../serdes/topic.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";

const test = suite("telemetry/meter");
const orders = topic("orders", { value: text });

test("Cluster.metrics counts from the first call on, in prom-client's form", async () => {
  const fake = new FakeCluster();
  fake.addTopic("orders", 1);
  const cluster = fake.cluster();
  const producer = cluster.producer();
  await fake.clock.runFor(producer.send(orders, { value: "before" }));
  cluster.metrics();
  await fake.clock.runFor(producer.sendAll(orders, [{ value: "a table" }, { value: "a lamp" }]));
  fake.plan("Produce", "MESSAGE_TOO_LARGE");
  await fake.clock.runFor(producer.send(orders, { value: "a house" }).catch(() => undefined));
  const consumer = cluster.consumer("billing");
  for await (const _ of readOne(fake, consumer.batches(orders))) break;

  const page = await AggregatorRegistry.aggregate([cluster.metrics()]).metrics();
  const lines = page.split("\n").filter((line) => line.startsWith("odradek_client_"));
  for (const line of [
    'odradek_client_sent_records_total{topic="orders"} 2',
    'odradek_client_given_up_records_total{topic="orders"} 1',
    'odradek_client_requests_total{api="Produce"} 2',
    'odradek_client_requests_total{api="SyncGroup"} 1',
    'odradek_client_lag_records{group="billing",topic="orders",partition="0"} 0',
  ])
    assert.ok(lines.includes(line), `${line}\nis not in\n${page}`);
  assert.match(page, /^odradek_client_connections [1-9]/m);
  assert.match(page, /^odradek_client_fetched_bytes_total\{topic="orders"\} [1-9]\d+$/m);
  await fake.clock.runFor(consumer.close());
  assert.not(JSON.stringify(cluster.metrics()).includes("billing"));
});

test("records count as sent with acks=0, and when the broker reports a duplicate", async () => {
  const fake = new FakeCluster();
  fake.addTopic("orders", 1);
  const cluster = fake.cluster();
  cluster.metrics();
  fake.plan("Produce", "DUPLICATE_SEQUENCE_NUMBER");
  await fake.clock.runFor(cluster.producer().send(orders, { value: "a table" }));
  const unacknowledged = cluster.producer({ acks: 0, idempotent: false });
  await fake.clock.runFor(unacknowledged.sendAll(orders, [{ value: "a" }, { value: "b" }]));
  const page = await AggregatorRegistry.aggregate([cluster.metrics()]).metrics();
  assert.match(page, 'odradek_client_sent_records_total{topic="orders"} 3');
});

/** A loop over something that waits for the simulated clock. */
async function* readOne<T>(fake: FakeCluster, source: AsyncGenerator<T>): AsyncGenerator<T> {
  const next = await fake.clock.runFor(source.next());
  if (next.done !== true) yield next.value;
}

test.run();
