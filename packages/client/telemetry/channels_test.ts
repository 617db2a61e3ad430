// What subscribers of the client's channels hear, and how they hand traces on.

import { AsyncLocalStorage } from "node:async_hooks";
import { channel, subscribe, tracingChannel, unsubscribe } from "node:diagnostics_channel";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { text } from "../serdes/serde.ts";
import { topic } from "../serdes/topic.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import type { RequestEvent } from "./channels.ts";
import type { TracePropagator } from "./trace_headers.ts";
import type { RebalanceEvent } from "./rebalances.ts";
import type { ProcessEvent } from "./process_event.ts";
import type { SendEvent } from "./send_event.ts";

const test = suite("telemetry/channels");
const orders = topic("orders", { value: text });
const PARENT = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

const headersOf = (headers: readonly { key: string; value: Uint8Array | null }[]) =>
  headers.map(({ key, value }) => [key, new TextDecoder().decode(value ?? undefined)]);

test("a call of send is told of, and its subscribers add headers", async () => {
  const fake = new FakeCluster();
  fake.addTopic("orders", 1);
  const cluster = fake.cluster({ clientId: "shop" });
  const producer = cluster.producer();
  const heard: SendEvent[] = [];
  const onStart = (event: unknown): void => {
    (event as SendEvent).headers["traceparent"] = PARENT;
  };
  const onEnd = (event: unknown): void => void heard.push(event as SendEvent);
  const { start, asyncEnd } = tracingChannel("odradek.client.send");
  start.subscribe(onStart);
  asyncEnd.subscribe(onEnd);
  const headers = [
    { key: "traceparent", value: "of before" },
    { key: "shop", value: "north" },
  ];
  await fake.clock.runFor(producer.send(orders, { key: "7", value: "a table", headers }));
  const many = new Set([{ value: "a lamp" }, { value: "a chair" }]);
  await fake.clock.runFor(producer.sendAll(orders, many));
  const refused = producer.send({ topic: "" }).catch((error: Error) => error.message);
  assert.match(String(await fake.clock.runFor(refused)), 'Invalid topic ""');
  start.unsubscribe(onStart);
  asyncEnd.unsubscribe(onEnd);
  await fake.clock.runFor(producer.send(orders, { value: "a bed" }));

  assert.equal(
    heard.map(({ attributes }) => attributes),
    [
      {
        "messaging.system": "kafka",
        "messaging.client.id": "shop",
        "messaging.operation.name": "send",
        "messaging.operation.type": "send",
        "messaging.destination.name": "orders",
        "messaging.kafka.message.key": "7",
        "messaging.destination.partition.id": "0",
        "messaging.kafka.offset": 0,
      },
      {
        "messaging.system": "kafka",
        "messaging.client.id": "shop",
        "messaging.operation.name": "send",
        "messaging.operation.type": "send",
        "messaging.destination.name": "orders",
        "messaging.batch.message_count": 2,
      },
      {
        "messaging.system": "kafka",
        "messaging.client.id": "shop",
        "messaging.operation.name": "send",
        "messaging.operation.type": "send",
        "messaging.destination.name": "",
        "messaging.kafka.message.tombstone": true,
        "error.type": "configuration",
      },
    ],
  );
  const written: unknown[] = [];
  const read = async (): Promise<void> => {
    for await (const batch of cluster.read(orders)) {
      for (const record of batch) written.push(headersOf(record.headers));
      if (written.length === 4) break;
    }
  };
  await fake.clock.runFor(read());
  assert.equal(written, [
    [
      ["shop", "north"],
      ["traceparent", PARENT],
    ],
    [["traceparent", PARENT]],
    [["traceparent", PARENT]],
    [],
  ]);
});

test("a propagator hands a trace on to the handler, and to what the handler writes", async () => {
  const fake = new FakeCluster();
  fake.addTopic("orders", 1);
  fake.addTopic("invoices", 1);
  const trace = new AsyncLocalStorage<string>();
  const propagator: TracePropagator = {
    inject: (headers) => {
      const parent = trace.getStore();
      if (parent !== undefined) headers["traceparent"] = parent;
    },
    within: (headers, handle) => trace.run(headers["traceparent"] ?? "none", handle),
  };
  const cluster = fake.cluster({ propagator });
  const producer = cluster.producer();
  const invoices = topic("invoices", { value: text });
  await fake.clock.runFor(trace.run(PARENT, () => producer.send(orders, { value: "a table" })));
  const consumer = cluster.consumer("billing");
  const ending = new AbortController();
  const parents: unknown[] = [];
  const running = consumer.run(
    orders,
    async () => {
      parents.push(trace.getStore());
      await producer.send(invoices, { value: "120 €" });
      ending.abort();
    },
    { signal: ending.signal },
  );
  await fake.clock.runFor(running);
  assert.equal(parents, [PARENT]);
  const first = async () => {
    for await (const batch of cluster.read(invoices)) for (const record of batch) return record;
    return undefined;
  };
  const invoice = await fake.clock.runFor(first());
  assert.equal(headersOf(invoice?.headers ?? []), [["traceparent", PARENT]]);
  await fake.clock.runFor(consumer.close());
  assert.throws(() => fake.cluster({ propagator: {} as never }), /Invalid propagator \{\}/);
});

test("handlers, rebalances, requests and connections are told of", async () => {
  const fake = new FakeCluster();
  fake.addTopic("orders", 1);
  const cluster = fake.cluster({ clientId: "shop" });
  await fake.clock.runFor(cluster.producer().send(orders, { key: "7", value: "a table" }));
  const [handled, rebalances, requests] = [[], [], []] as [
    ProcessEvent[],
    RebalanceEvent[],
    RequestEvent[],
  ];
  const connects: unknown[] = [];
  const listeners: [string, (event: unknown) => void][] = [
    ["tracing:odradek.client.process:asyncEnd", (event) => handled.push(event as ProcessEvent)],
    ["odradek.client.rebalance", (event) => rebalances.push(event as RebalanceEvent)],
    ["tracing:odradek.client.request:asyncEnd", (event) => requests.push(event as RequestEvent)],
    ["tracing:odradek.client.connect:start", (event) => connects.push(event)],
  ];
  for (const [name, listen] of listeners) subscribe(name, listen);
  const consumer = cluster.consumer("billing");
  const ending = new AbortController();
  const running = consumer.run(orders, () => ending.abort(), { signal: ending.signal });
  await fake.clock.runFor(running);
  await fake.clock.runFor(consumer.close());
  for (const [name, listen] of listeners) unsubscribe(name, listen);

  assert.equal(
    handled.map(({ attributes }) => attributes),
    [
      {
        "messaging.system": "kafka",
        "messaging.client.id": "shop",
        "messaging.operation.name": "process",
        "messaging.operation.type": "process",
        "messaging.destination.name": "orders",
        "messaging.destination.partition.id": "0",
        "messaging.kafka.offset": 0,
        "messaging.consumer.group.name": "billing",
        "messaging.kafka.message.key": "7",
      },
    ],
  );
  const partitions = [{ topic: "orders", partition: 0 }];
  assert.equal(
    rebalances.map(({ type, partitions }) => ({ type, partitions })),
    [{ type: "assigned", partitions }],
  );
  assert.is(rebalances[0]?.attributes["messaging.consumer.group.name"], "billing");
  const fetched = requests.find(({ api }) => api === "Fetch");
  assert.equal(fetched?.attributes, {
    "messaging.system": "kafka",
    "messaging.client.id": "shop",
    "messaging.operation.name": "Fetch",
    "server.address": "broker",
    "server.port": 9002,
  });
  assert.ok(connects.length > 0);
  assert.not(channel("odradek.client.rebalance").hasSubscribers);
});

test.run();
