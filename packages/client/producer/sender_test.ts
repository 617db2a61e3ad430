// What cannot be sent at all fails by itself, and never with the process.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { enqueue, wideBuffer } from "../testing/queued_record.ts";
import { Sender } from "./sender.ts";

const test = suite("producer/sender");

test("Sender gives up batches that cannot be made", async () => {
  const fake = new FakeCluster();
  fake.addTopic("t", 1);
  const cluster = fake.cluster();
  await fake.clock.runFor(cluster.topic("t"));
  const sender = new Sender(cluster, {
    buffer: wideBuffer(),
    acks: -1,
    timeoutMs: 1000,
    codec: 7,
    isIdempotent: true,
    lingerMs: 0,
    batchBytesMax: 1000,
    requestBytesMax: 1000,
    inFlightMax: 5,
    deliveryTimeoutMs: 10_000,
  });
  const sent = enqueue(sender.queue("t", 0), fake.clock.monotonic());
  sender.wake();
  const thrown = await fake.clock.runFor(sent.catch((error: Error) => error.message), 1000);
  assert.match(String(thrown), /unknown codec 7/);
});

test.run();
