// The input and output of each part of the benchmark, and the table of results.

import { table } from "../../../scripts/docs/table.ts";
import { IS_PUBLISHING, reportRows, type Verdicts } from "../../harness/verdicts.ts";
import { numberText } from "../../measure/bench/table.ts";

export interface Sizes {
  readonly backlogBytes: number;
  readonly rebuildBytes: number;
  readonly cacheBytes: number;
  readonly readers: number;
  readonly segments: number;
  readonly rounds: number;
  /** The duration of one timed phase. */
  readonly phaseMs: number;
  /** How long Kafka serves remote reads before it is measured. */
  readonly warmUpMs: number;
  /** Lines for the server.properties of every node. */
  readonly config: readonly string[];
}

/** A row of the table. Its target applies to `value / baseline`. */
export interface Result {
  readonly what: string;
  readonly value: number;
  readonly against: string;
  readonly baseline: number;
  readonly atLeast?: number;
  readonly atMost?: number;
  /** A count, which does not depend on the machine. A smoke run judges it too. */
  readonly isExact?: boolean;
  /** The baseline is a target instead of a measurement, so it is not published. */
  readonly isLimit?: boolean;
  /** The version of the Kafka that is the baseline. */
  readonly kafka?: string;
}

export type Part = (sizes: Sizes) => Promise<Result[]>;

/** Returns the cells of the result's row. */
export function judge(verdicts: Verdicts, result: Result): string[] {
  const { what, value, against, baseline, atLeast, atMost, isExact } = result;
  const ratio = value / baseline;
  const cells = [what, numberText(value), against, numberText(baseline), numberText(ratio)];
  if (atLeast === undefined && atMost === undefined) return [...cells, "none"];
  const target = atLeast === undefined ? `≤ ${atMost}` : `≥ ${atLeast}`;
  const isMet = ratio >= (atLeast ?? -Infinity) && ratio <= (atMost ?? Infinity);
  const kind = isExact && !IS_PUBLISHING ? "add" : "target";
  verdicts[kind](what, isMet, `ratio ${numberText(ratio)}, target ${target}`);
  return [...cells, isMet ? target : `${target}, missed`];
}

/** Adds the results to a table of BENCHMARKS.md. */
export function reportResults(name: string, results: readonly Result[]): void {
  for (const { what, value, against, baseline, isLimit, kafka } of results) {
    const row = {
      measurement: what,
      result: numberText(value),
      baseline: isLimit ? "" : `${against}: ${numberText(baseline)}`,
      ratio: isLimit ? "" : (value / baseline).toFixed(2),
    };
    reportRows({ table: name, rows: [row], kafka });
  }
}

export function printResults(rows: string[][]): void {
  const header = ["measurement", "result", "compared with", "baseline", "ratio", "target"];
  console.log(`\n${table(header, rows)}\n`);
}
