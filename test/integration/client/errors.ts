// What fails says what it was, by the classes and kinds that programs ask for.

import { createServer, type Server } from "node:net";
import {
  BrokerRefused,
  connect,
  Fault,
  json,
  RecordError,
  SendAllError,
  topic,
} from "@odradek/client";
import * as assert from "uvu/assert";
import { clientSuite, create, errorOf, newName, numbers } from "./client_suite.ts";

const test = clientSuite("errors");

test("errors of records name the topic", async ({ kafka }) => {
  const producer = kafka.producer({ topicTimeoutMs: 300 });
  const missing = newName("missing");
  const unknown = await errorOf(producer.send({ topic: missing, value: "x" }));
  assert.instance(unknown, BrokerRefused);
  assert.is((unknown as BrokerRefused).error, "UNKNOWN_TOPIC_OR_PARTITION");
  assert.match((unknown as Error).message, missing);

  const name = await create(kafka, { configs: { "max.message.bytes": "1000" } });
  const records = [1, 2000, 1].map((size) => ({ value: "x".repeat(size) }));
  const some = await errorOf(producer.sendAll(topic(name, { value: json() }), records));
  assert.instance(some, SendAllError);
  const { failures, written } = some as SendAllError;
  assert.equal([...failures.keys()], [1]);
  assert.is((failures.get(1) as BrokerRefused).error, "MESSAGE_TOO_LARGE");
  assert.is(
    written.reduce((sum, { count }) => sum + count, 0),
    2,
  );
  await producer.close();
  const late = await errorOf(producer.send({ topic: name, value: "x" }));
  assert.is((late as Fault).message, "The producer is closed");
});

test("a record that cannot be decoded is named", async ({ kafka }) => {
  const name = await create(kafka);
  const producer = kafka.producer();
  for (const value of ["1", "{"]) await producer.send({ topic: name, value });
  await producer.close();
  const read = async (): Promise<void> => {
    for await (const batch of kafka.read(topic(name, { value: json<number>() }))) {
      for (const { value } of batch) assert.is(value, 1);
    }
  };
  const error = await errorOf(read());
  assert.instance(error, RecordError);
  assert.match(
    (error as RecordError).message,
    `Cannot deserialize the value of ${name}-0 at offset 1`,
  );
});

test("calls end when their signal aborts, and loops without an error", async ({ kafka }) => {
  const name = await create(kafka);
  const producer = kafka.producer();
  const reason = new Error("changed my mind");
  const signal = AbortSignal.abort(reason);
  assert.is(await errorOf(producer.send(topic(name), { value: null }, { signal })), reason);
  await producer.close();
  const ending = AbortSignal.timeout(100);
  for await (const _ of kafka.read(topic(name), { signal: ending })) assert.unreachable();
  assert.ok(ending.aborted);
});

test("a broker that hangs up is a fault of the network", async () => {
  const server = createServer((socket) => socket.destroy());
  const port = await listen(server);
  const kafka = connect(`127.0.0.1:${port}`, { callTimeoutMs: 300 });
  const error = await errorOf(kafka.admin.listTopics());
  assert.instance(error, Fault);
  assert.is((error as Fault).kind, "network");
  kafka.close();
  server.close();
});

/** On one of the ports of tests, none of which systems give to clients. */
async function listen(server: Server): Promise<number> {
  for (const i of numbers(1000)) {
    const port = 31_000 + Number(i);
    const isTaken = await new Promise<boolean>((resolve) => {
      server.once("error", () => resolve(true)).listen(port, "127.0.0.1", () => resolve(false));
    });
    if (!isTaken) return port;
  }
  throw new Error("No port is free");
}

test.run();
