// Measures the web console against its targets, and exits with 1 if it misses one.

import { parseArgs } from "node:util";
import { measureLists } from "./lists.ts";
import type { Measurement, MeasurementRun } from "./single_node.ts";
import { measureSize } from "./size.ts";
import { measureStart } from "./start.ts";
import { measureTabs } from "./tabs.ts";
import { measureTail } from "./tail.ts";
import { passesTarget } from "../../harness/verdicts.ts";

const MEASUREMENTS: Readonly<Record<string, Measurement>> = {
  lists: measureLists,
  size: measureSize,
  tail: measureTail,
  start: measureStart,
  tabs: measureTabs,
};

const { values } = parseArgs({
  options: {
    only: { type: "string", default: Object.keys(MEASUREMENTS).join() },
    scale: { type: "string", default: "1" },
  },
});

const run: MeasurementRun = {
  scale: Number(values.scale),
  report(line, isMet) {
    if (!isMet && passesTarget(line, false)) return;
    console.log(`${isMet ? "ok  " : "FAIL"} ${line}`);
    if (!isMet) process.exitCode = 1;
  },
};
for (const name of values.only.split(",")) {
  const measure = MEASUREMENTS[name];
  if (measure === undefined) throw new Error(`Unknown measurement "${name}"`);
  await measure(run);
}
