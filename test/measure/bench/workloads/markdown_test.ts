// The tables give a ratio only where both brokers got the intended load, and mark weak results.

import { test } from "uvu";
import * as assert from "uvu/assert";
import { chartOf } from "../../../../scripts/docs/benchmark_chart.ts";
import { comparisonOf } from "./markdown.ts";
import { isWarm, type Series, type Window } from "./metrics.ts";
import { ceilingsOf, saturationOf } from "./scaling.ts";

const WINDOW: Window = {
  seconds: 5,
  targetRate: 1000,
  written: 5000,
  delivered: 5000,
  recordBytes: 1000,
  latencies: [[10, 5000]],
  cpuSeconds: 1,
  kernelSeconds: 0.5,
  threadSeconds: { main: 0.01, quorum: 0.01, "reactor-0": 0.36, "reactor-1": 0.44 },
  memoryMb: 100,
};
const KAFKA = { cpuSeconds: 2, memoryMb: 1000, threadSeconds: { "C2 CompilerThre": 0.2 } };
const BEHIND = { delivered: 2500 };

type Changes = readonly Partial<Window>[];

function seriesOf(subject: string, changes: Changes): Series {
  const rounds = changes.map((change) => ({ ...WINDOW, ...change }));
  return { workload: "stream", subject, warmup: [WINDOW, WINDOW, WINDOW, WINDOW], rounds };
}

/** Each change applies to one round of Odradek. */
function compared(changes: Changes, kafka: Partial<Series> = {}): string {
  const baseline = {
    ...seriesOf(
      "Kafka",
      changes.map(() => KAFKA),
    ),
    ...kafka,
  };
  return comparisonOf([seriesOf("own", changes), baseline], "own", "Kafka");
}

/** The first row's cells in these columns, or in all. */
function cells(table: string, ...titles: string[]): string {
  const [header = [], , row = []] = table.split("\n").map((line) => line.slice(2, -2).split(" | "));
  return (titles.length === 0 ? row : titles.map((title) => row[header.indexOf(title)])).join("|");
}

test("a row has ratios and absolute values, and the chart can read it", () => {
  const table = compared([{}, { cpuSeconds: 2 }]);
  const cpu = "stream|1,000|2 (45, 55 %)|0.75|0.50–1.00|300, 400";
  assert.is(cells(table), `${cpu}|1.00|10.0, 10.0|10,000|0.10|20, 20|10 %`);
  assert.match(chartOf(`${table}\n`), ">0.75<");
});

test("a missed rate and a failure give a reason instead of ratios", () => {
  for (const [table, reason] of [
    [compared([BEHIND]), "on own missed the rate in 1 of 1"],
    [compared([{ delivered: 6000 }]), "on own missed the rate in 1 of 1"],
    [compared([{}], { failure: "records are missing" }), "on Kafka failed: records are missing"],
  ] as const) {
    assert.is(cells(table, "CPU time", "end-to-end p99", "memory"), "||");
    assert.match(table, reason);
  }
});

test("p99 pools all rounds, including one that stalled", () => {
  const stalled = (count: number): string =>
    compared([{}, { ...BEHIND, latencies: [[900, count]] }]);
  assert.is(cells(stalled(50), "CPU time", "ms"), "0.50|10.0, 10.0");
  assert.is(cells(stalled(51), "CPU time", "ms"), "0.50|900, 10.0");
});

test("few samples and an unfinished warm-up are marked", () => {
  const table = compared([{ latencies: [[10, 4999]] }], { warmup: [WINDOW] });
  assert.is(cells(table, "samples", "warm-up, s"), "4,999 †|20, 5 ‡");
});

test("a reactor that has started but is idle is not active", () => {
  const threadSeconds = { "reactor-0": 0.98, "reactor-1": 0.02 };
  assert.is(cells(compared([{ threadSeconds }]), "active reactors"), "1 (98 %)");
});

test("without a rate limit, written and delivered rates are compared", () => {
  const flood = { targetRate: undefined };
  const table = compared([flood], seriesOf("Kafka", [{ ...flood, ...BEHIND }]));
  assert.is(cells(table, "records/s", "CPU time"), "no limit|0.75");
  assert.match(table, "| written MB/s | 1.00 |");
  assert.match(table, "| delivered MB/s | 2.00 |");
});

test("a broker is warm once it keeps the rate, its cost is level and its compiler is idle", () => {
  const warm = (costs: readonly number[], change: Partial<Window> = {}): boolean =>
    isWarm(costs.map((cpuSeconds) => ({ ...WINDOW, ...change, cpuSeconds })));
  assert.ok(warm([3, 1, 1.02, 1, 0.99]));
  assert.not.ok(warm([1, 1, 1]));
  assert.not.ok(warm([1.1, 1.07, 1.03, 1]));
  assert.not.ok(warm([1, 1, 1, 1], KAFKA));
  assert.not.ok(warm([1, 1, 1, 1], BEHIND));
});

test("the ceilings follow from the share on one thread, with and without the excess", () => {
  const row = "stream|2 (45, 55 %)|1.0 %|1.0 %|8.0 %|10.0 %|4.7–7.0|7.8–19.8";
  assert.is(cells(ceilingsOf([seriesOf("own", [{}])])), row);
  assert.is(ceilingsOf([seriesOf("own", [{ threadSeconds: { "reactor-0": 1 } }])]), "");
});

test("throughput at saturation is relative to the first subject", () => {
  const table = saturationOf([seriesOf("one", [{}]), seriesOf("two", [{ seconds: 2.5 }])]);
  assert.match(table, "| two | 2 (45, 55 %) | 2,000 | 2.00 | 0.4 |");
});

test.run();
