// A result says whether the client or the cluster fell behind.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { bottleneckOf, linesOf, warningsOf, type WorkloadResult } from "./result.ts";

const test = suite("perf workload result");

const GOOD: WorkloadResult = {
  workload: "stream",
  seconds: 10,
  targetRecordsPerSecond: 5000,
  recordsPerSecond: 4990,
  mbPerSecond: 5,
  consumedMbPerSecond: 5,
  consumedRecordsPerSecond: 4990,
  batchesPerSecond: 4000,
  ackMs: null,
  endToEndMs: null,
  backlogMbPerSecond: null,
  broker: null,
  client: { utilization: 0.4, sendDelayP99Ms: 2 },
};

test("a run that keeps its rate, or has none, gets no warning", () => {
  assert.equal(warningsOf(GOOD), []);
  assert.equal(warningsOf({ ...GOOD, targetRecordsPerSecond: null }), []);
});

test("a missed rate is the cluster's only if the client was neither busy nor late", () => {
  const slow = { ...GOOD, recordsPerSecond: 3000 };
  assert.match(warningsOf(slow).join(), "the cluster acknowledged only 3,000 of 5,000 records/s");
  assert.is(bottleneckOf({ ...slow, client: { utilization: 0.99, sendDelayP99Ms: 2 } }), "client");
  assert.is(bottleneckOf({ ...slow, client: { utilization: 0.4, sendDelayP99Ms: 90 } }), "client");
});

test("the rate is also missed if only the consumers fall behind", () => {
  const behind = { ...GOOD, consumedRecordsPerSecond: 2000 };
  assert.match(warningsOf(behind).join(), "the cluster delivered only 2,000 of 5,000 records/s");
});

test("without a rate limit, the text shows how much was consumed", () => {
  const flood = { ...GOOD, targetRecordsPerSecond: null, consumedMbPerSecond: 3.5 };
  assert.match(linesOf(flood).join("\n"), /consumed +3\.5 MB\/s/);
});

test("a broker pid that used no CPU time is reported", () => {
  const cost = { cpuSecondsPerGb: 0, cpuMicrosPerBatch: 0, memoryMb: 7 };
  const broker = { ...cost, userSeconds: 0, kernelSeconds: 0 };
  assert.match(warningsOf({ ...GOOD, broker }).join(), "--broker-pid used no CPU time");
});

test.run();
