// Jobs in one partition spread over all workers, and each job is transferred about once.

import { unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { until } from "../../harness/wait.ts";
import { GROUP, JOBS, QueueBench } from "./queue_bench.ts";

const test = suite("queues/spread");

test("a burst in one of four partitions occupies all four workers", async () => {
  const config = {
    "group.share.heartbeat.interval.ms": 50,
    "group.share.min.heartbeat.interval.ms": 50,
  };
  await using bench = await QueueBench.start({
    records: 0,
    config,
    group: { "share.assignment.interval.ms": "0" },
  });
  const grown = await bench.kafka.admin.createPartitions([{ name: JOBS.name, partitions: 4 }]);
  for (const outcome of grown.values()) unwrap(outcome);
  const workers = Array.from({ length: 4 }, () => bench.worker());
  await until(() => workers.every(({ queue }) => queue.health === "reading"));
  const heartbeats = () => bench.counted("requests", "ShareGroupHeartbeat");
  const settled = heartbeats() + 8;
  await until(() => heartbeats() >= settled);
  await bench.send(200);
  const calls = await Promise.all(workers.map((worker) => worker.call(0)));
  assert.equal(calls.map(({ offset }) => offset).sort(), [0, 1, 2, 3]);
  assert.ok(bench.counted("fetched_bytes") < 400);
  assert.throws(
    () => bench.kafka.queue(GROUP, { partitions: "some" as never }),
    /"all", "assigned"/,
  );
});

test.run();
