// What subscribers hear of programs that read in loops of their own, and write by streams.

import { subscribe, tracingChannel, unsubscribe } from "node:diagnostics_channel";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Consumer } from "../consumer/consumer.ts";
import { text } from "../serdes/serde.ts";
import { topic } from "../serdes/topic.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import type { ProcessEvent } from "./process_event.ts";
import type { SendEvent } from "./send_event.ts";

const test = suite("telemetry/loops");
const orders = topic("orders", { value: text });

interface Heard<E> extends Disposable {
  readonly begun: E[];
  readonly ended: E[];
  readonly failed: E[];
}

/** Listens until it is disposed. */
function hear<E>(name: string): Heard<E> {
  const [begun, ended, failed]: [E[], E[], E[]] = [[], [], []];
  const lists = { start: begun, asyncEnd: ended, error: failed };
  const listeners = Object.entries(lists).map(([what, list]) => {
    const listen = (event: unknown): void => void list.push(event as E);
    subscribe(`tracing:${name}:${what}`, listen);
    return () => unsubscribe(`tracing:${name}:${what}`, listen);
  });
  const end = (): void => {
    for (const stop of listeners) stop();
  };
  return { begun, ended, failed, [Symbol.dispose]: end };
}

async function written(values: readonly string[]): Promise<FakeCluster> {
  const fake = new FakeCluster();
  fake.addTopic("orders", 1);
  const records = values.map((value) => ({ value, headers: [{ key: "traceparent", value }] }));
  const producer = fake.cluster().producer();
  await fake.clock.runFor(producer.sendAll(orders, records));
  await fake.clock.runFor(producer.close());
  return fake;
}

test("a batch is told of until the loop asks for the next one, or ends", async () => {
  const fake = await written(["a", "b"]);
  using heard = hear<ProcessEvent>("odradek.client.process");
  const consumer = fake.cluster({ clientId: "shop" }).consumer("billing");
  const batches = consumer.batches(orders);
  await fake.clock.runFor(batches.next());
  assert.equal(
    heard.begun.map(({ attributes }) => attributes),
    [
      {
        "messaging.system": "kafka",
        "messaging.client.id": "shop",
        "messaging.operation.name": "process",
        "messaging.operation.type": "process",
        "messaging.destination.name": "orders",
        "messaging.destination.partition.id": "0",
        "messaging.consumer.group.name": "billing",
        "messaging.batch.message_count": 2,
      },
    ],
  );
  assert.equal([...(heard.begun[0]?.batch ?? [])], [{ traceparent: "a" }, { traceparent: "b" }]);
  assert.is(heard.ended.length, 0);
  await fake.clock.runFor(batches.return());
  assert.equal(heard.ended, heard.begun);
  await fake.clock.runFor(consumer.close());
  assert.is(heard.ended.length, 1);
});

test("a record of consume is told of until the loop asks for the next one", async () => {
  const fake = await written(["a", "b"]);
  using heard = hear<ProcessEvent>("odradek.client.process");
  const records = new Consumer(fake.cluster()).consume({ topic: "orders", offset: 0 });
  await fake.clock.runFor(records.next());
  await fake.clock.runFor(records.next());
  assert.is(heard.ended.length, 1);
  const { attributes, headers } = heard.begun.at(-1) as ProcessEvent;
  assert.equal([attributes["messaging.kafka.offset"], headers], [1, { traceparent: "b" }]);
  await fake.clock.runFor(records.return());
  assert.is(heard.ended.length, 2);
  const groups = heard.begun.map(({ attributes }) => attributes["messaging.consumer.group.name"]);
  assert.equal(groups, [undefined, undefined]);
});

test("records of a stream that are written together are told of together", async () => {
  const fake = new FakeCluster();
  fake.addTopic("orders", 1);
  using heard = hear<SendEvent>("odradek.client.send");
  const { start } = tracingChannel("odradek.client.send");
  const trace = (event: unknown): void => {
    (event as SendEvent).headers["traceparent"] = `${heard.begun.length}`;
  };
  start.subscribe(trace);
  const propagator = {
    inject: (headers: Record<string, string>) => void (headers["tracestate"] = "opened"),
  };
  const cluster = fake.cluster({ propagator });
  const producer = cluster.producer();
  const writer = producer.stream(orders).getWriter();
  const own = [{ key: "traceparent", value: "own" }];
  await fake.clock.runFor(
    Promise.all([{ value: "a" }, { value: "b", headers: own }].map((one) => writer.write(one))),
  );
  await fake.clock.runFor(producer.flush());
  await fake.clock.runFor(writer.write({ value: "c" }));
  await fake.clock.runFor(writer.close());
  start.unsubscribe(trace);
  const counts = heard.ended.map(({ attributes }) => attributes["messaging.batch.message_count"]);
  assert.equal(counts, [2, 1]);

  const headers: unknown[] = [];
  const read = async (): Promise<void> => {
    for await (const batch of cluster.read(orders)) {
      for (const record of batch) {
        headers.push(record.headers.map(({ key, value }) => key + Buffer.from(value ?? [])));
      }
      if (headers.length === 3) break;
    }
  };
  await fake.clock.runFor(read());
  assert.equal(headers, [
    ["tracestateopened", "traceparent1"],
    ["traceparentown", "tracestateopened"],
    ["tracestateopened", "traceparent2"],
  ]);
});

test("a stream that fails says so to its subscribers", async () => {
  const fake = new FakeCluster();
  fake.addTopic("orders", 1);
  using heard = hear<SendEvent>("odradek.client.send");
  const writer = fake.cluster().producer().stream(orders).getWriter();
  fake.plan("Produce", "TOPIC_AUTHORIZATION_FAILED");
  writer.closed.catch(() => undefined);
  await fake.clock.runFor(writer.write({ value: "a" }));
  await fake.clock.runFor(writer.close().catch(() => undefined));
  assert.equal(
    heard.failed.map(({ attributes }) => attributes["error.type"]),
    ["TOPIC_AUTHORIZATION_FAILED"],
  );
});

test.run();
