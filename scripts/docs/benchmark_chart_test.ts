// The chart of BENCHMARKS.md matches its table.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { root } from "../checks/sources.ts";
import { CHART, chartOf } from "./benchmark_chart.ts";

const test = suite("docs/benchmark_chart");

test("the chart is what node scripts/run.ts write-benchmark-chart writes", async () => {
  const page = await readFile(join(root, "BENCHMARKS.md"), "utf8");
  assert.is(await readFile(join(root, CHART), "utf8"), chartOf(page));
});

test("a cell that is not a ratio is rejected", () => {
  const page = "| workload | CPU time | end-to-end p99 |\n|---|---|---|\n| a | fast | 1 |\n";
  assert.throws(() => chartOf(page), /Invalid ratio "fast"/);
});

test.run();
