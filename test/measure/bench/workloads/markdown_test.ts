// The table gives a ratio only where both brokers got the intended load.

import type { WorkloadResult } from "@odradek/cli/perf/workload/result";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { markdownOf } from "./markdown.ts";
import { adaptedShare, atFinalRates } from "./metrics.ts";

const COST = {
  userSeconds: 1,
  kernelSeconds: 1,
  cpuSecondsPerGb: 40,
  cpuMicrosPerBatch: 50,
  memoryMb: 100,
};
const OWN: WorkloadResult = {
  workload: "stream",
  seconds: 10,
  targetRecordsPerSecond: 5000,
  recordsPerSecond: 5000,
  consumedRecordsPerSecond: 5000,
  mbPerSecond: 5,
  consumedMbPerSecond: 5,
  batchesPerSecond: 4000,
  ackMs: null,
  endToEndMs: { p50: 5, p99: 10, p999: 20, max: 30 },
  backlogMbPerSecond: null,
  broker: COST,
  client: { utilization: 0.4, sendDelayP99Ms: 2 },
};
const KAFKA = {
  ...OWN,
  broker: { ...COST, userSeconds: 3, jvmCompilerSeconds: 1, memoryMb: 1000 },
};
const SATURATED = { client: { utilization: 0.99, sendDelayP99Ms: 2 } };
const BEHIND = { consumedRecordsPerSecond: 2500, consumedMbPerSecond: 2.5 };

/** Each argument changes Kafka's result of one round. */
function cells(...changes: (Partial<WorkloadResult> | null)[]): string[] {
  const isUnlimited = changes[0]?.targetRecordsPerSecond === null;
  const own = isUnlimited ? { ...OWN, targetRecordsPerSecond: null } : OWN;
  const runs = changes.flatMap((change, round) => [
    { workload: "stream", round, subject: "own", result: own },
    { workload: "stream", round, subject: "Kafka", result: change && { ...KAFKA, ...change } },
  ]);
  return markdownOf(runs, ["own", "Kafka"]).split("\n")[2]?.slice(2, -2).split(" | ") ?? [];
}

/** CPU time, p99, memory, throughput, and the exclusions. */
const ratios = (row: readonly string[]): string => [2, 5, 7, 9, 12].map((i) => row[i]).join("|");

test("a row has ratios and absolute values", () => {
  const row =
    "stream|5,000|0.75|0.50–1.00|40.0, 60.0|1.00|10.0, 10.0|0.55|100, 550|1.00|5.00, 5.00|25 %|";
  assert.is(cells({}, { broker: COST }).join("|"), row);
});

test("a missed rate, a saturated driver and a failure give a reason instead of ratios", () => {
  assert.is(ratios(cells(BEHIND)), "||||Kafka: broker missed the rate in 1 of 1");
  const both = { ...BEHIND, ...SATURATED };
  assert.is(ratios(cells(both)), "||||Kafka: driver missed the rate in 1 of 1");
  assert.is(ratios(cells(SATURATED)), "||||Kafka: driver saturated in 1 of 1");
  assert.is(ratios(cells(null, {})), "0.50|1.00|0.10|1.00|Kafka: run failed in 1 of 2");
});

test("late sends exclude only the latency", () => {
  const late = { client: { utilization: 0.4, sendDelayP99Ms: 90 } };
  assert.is(ratios(cells(late)), "0.50||0.10|1.00|Kafka: driver sent late in 1 of 1");
});

test("without a rate limit, only consumed bytes count", () => {
  const flood = { ...BEHIND, targetRecordsPerSecond: null, endToEndMs: null };
  assert.is(ratios(cells(flood)), "0.25||0.10|2.00|");
  const limited = { ...flood, ...SATURATED };
  assert.is(ratios(cells(limited)), "0.25||0.10||Kafka: driver saturated in 1 of 1");
});

test("--adapt halves the rate until a round is comparable, and only that rate counts", () => {
  const halved = { ...OWN, ...BEHIND, targetRecordsPerSecond: 2500 };
  const results = [{ ...OWN, ...BEHIND }, halved, { ...halved, ...SATURATED }];
  const runs = results.map((result, round) => ({
    workload: "stream",
    subject: "own",
    round,
    result,
  }));
  const shares = [0, 1, 2, 3].map((rounds) => adaptedShare(runs.slice(0, rounds)));
  assert.equal(shares, [1, 0.5, 0.5, 0.5]);
  assert.equal(atFinalRates(runs), runs.slice(1));
});

test.run();
