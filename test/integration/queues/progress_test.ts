// The count from which the alert QueueNotMoving learns whether a queue moves.

import { readQueue } from "@odradek/operations/queues/status";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { until } from "../../harness/wait.ts";
import { GROUP, QueueBench } from "./queue_bench.ts";

const test = suite("the progress of a queue");

test("jobs that arrive during a reading do not count as finished", async () => {
  await using b = await QueueBench.start({ records: 3 });
  const worker = b.worker({ concurrency: 3 });
  // The first job keeps running, so the start offset stays behind the finished ones.
  for (const index of [1, 2]) (await worker.call(index)).resolve();
  await until(() => worker.acknowledged.length === 2);
  await worker.queue.close({ drainTimeoutMs: 0 });
  await using kafka = b.broker.connect();
  const { admin } = kafka;
  const listOffsets = admin.listShareGroupOffsets.bind(admin);
  admin.listShareGroupOffsets = (...args) => listOffsets(...args).finally(() => b.send(5));
  assert.is((await readQueue(kafka, GROUP)).finished, 2);
});

test.run();
