// What the producer does with messages that have to wait.

import { FakeCluster } from "@odradek/client/testing/fake_cluster";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { fakeSession } from "../testing/fake_session.ts";
import type { LogEntry } from "../types/logging.ts";
import { createProducer } from "./producer.ts";
import { BACKLOG_BYTES } from "./senders.ts";

const test = suite("kafkajs/producer arguments");

async function connected() {
  const fake = new FakeCluster();
  fake.addTopic("t", 1);
  const log: LogEntry[] = [];
  const session = fakeSession(fake, { log });
  const producer = createProducer(session, {});
  await fake.clock.runFor(producer.connect());
  return { fake, log, session, producer };
}

test("send owns its messages while it waits for metadata", async () => {
  const { fake, producer } = await connected();
  const value = Buffer.from("a");
  const messages = [{ value }, { value: Buffer.from("b") }];
  const sent = producer.send({ topic: "t", messages });
  value.write("!");
  messages.length = 0;
  await fake.clock.runFor(sent);
  assert.equal(fake.log("t").values(), ["a", "b"]);
});

test("send warns once about a large backlog", async () => {
  const { fake, log, session, producer } = await connected();
  await fake.clock.runFor(producer.send({ topic: "t", messages: [{ value: "first" }] }));
  const messages = [{ value: Buffer.alloc(BACKLOG_BYTES / 64) }];
  const sends = Array.from({ length: 67 }, () => producer.send({ topic: "t", messages }));
  session.cluster.destroy();
  await fake.clock.runFor(Promise.allSettled(sends));
  assert.is(log.filter((entry) => entry.log.message.includes("are unacknowledged")).length, 1);
});

test.run();
