// Tests the heap limit that the metrics report for a thread.

import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { threadLimits } from "../../hosts.ts";
import { heapLimitOf } from "./process.ts";

const test = suite("process metrics");

test("a thread's heap limit is the configured one, without the young generation", async () => {
  const bytes = 64 * 2 ** 20;
  const resourceLimits = threadLimits("controller", bytes);
  const worker = new Worker("setInterval(() => {}, 1e6)", { eval: true, resourceLimits });
  try {
    await once(worker, "online");
    const heap = await worker.getHeapStatistics();
    assert.ok(heap.heap_size_limit > bytes);
    assert.is(heapLimitOf(heap, worker), bytes);
    assert.is(heapLimitOf(heap, undefined), heap.heap_size_limit);
  } finally {
    await worker.terminate();
  }
});

test.run();
