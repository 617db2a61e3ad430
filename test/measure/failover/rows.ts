// The rows of the failover table in BENCHMARKS.md.

import { median } from "../../harness/statistics.ts";
import { reportRows } from "../../harness/verdicts.ts";
import { countText, rangeText } from "../bench/table.ts";

export function reportFailover(fault: string, until: string, timesMs: readonly number[]): void {
  const row = {
    fault,
    "time until": until,
    median: `${countText(median(timesMs))} ms`,
    range: timesMs.length > 1 ? `${rangeText(timesMs, countText)} ms` : "",
    rounds: `${timesMs.length}`,
  };
  reportRows({ table: "failover", rows: [row] });
}
