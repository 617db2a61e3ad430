// The workload table of BENCHMARKS.md. scripts/docs/benchmark_chart.ts reads its ratio columns.

import { ratioOf, type Row, spreadOf } from "../results.ts";
import { numberText } from "../table.ts";
import {
  atFinalRates,
  CPU,
  DELIVERED,
  JIT,
  MEMORY,
  P99,
  problemOf,
  rowsOf,
  type Run,
} from "./metrics.ts";

type Pair = readonly [subject: string, baseline: string];

const HEADER = [
  ...["workload", "records/s", "CPU time", "its range", "s per GB", "end-to-end p99", "ms"],
  ...["memory", "MB", "delivered", "MB/s", "Kafka's JIT", "excluded from ratios"],
];

/** Each ratio is followed by the absolute values of both brokers. */
export function markdownOf(runs: readonly Run[], pair: Pair): string {
  const compared = atFinalRates(runs).filter(({ subject }) => pair.includes(subject));
  const rows = [...Map.groupBy(compared, ({ workload }) => workload)].map(([workload, own]) => [
    ...[workload, rateOf(own)],
    ...[CPU, P99, MEMORY, DELIVERED].flatMap((metric) => cellsOf(own, metric, pair)),
    compilerShareOf(own, pair),
    problemsOf(own),
  ]);
  const line = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;
  return [line(HEADER), `|${"---|".repeat(HEADER.length)}`, ...rows.map(line)].join("\n");
}

function rateOf(runs: readonly Run[]): string {
  const rate = runs.find(({ result }) => result !== null)?.result?.targetRecordsPerSecond;
  return rate === null ? "no limit" : (rate?.toLocaleString("en-US") ?? "");
}

function cellsOf(runs: readonly Run[], metric: string, pair: Pair): string[] {
  const find = (rows: readonly Row[]) => rows.find((row) => row.metric === metric);
  const valid = find(rowsOf(runs, "valid"));
  const ratio = valid && ratioOf(valid, ...pair);
  // Without a ratio, the absolute values still show what happened.
  const row = ratio === undefined ? find(rowsOf(runs, "all")) : valid;
  const medians = pair.map((subject) => spreadOf(row?.figures[subject])?.median);
  const values = medians.map((median) => (median === undefined ? "-" : numberText(median)));
  const hasRange = ratio !== undefined && ratio.low < ratio.high;
  const range = hasRange ? `${ratio.low.toFixed(2)}–${ratio.high.toFixed(2)}` : "";
  return [
    ratio?.median.toFixed(2) ?? "",
    ...(metric === CPU ? [range] : []),
    row === undefined ? "" : values.join(", "),
  ];
}

/** A large share means that the JVM was not warmed up. */
function compilerShareOf(runs: readonly Run[], [, baseline]: Pair): string {
  const row = rowsOf(runs, "all").find(({ metric }) => metric === JIT);
  const share = spreadOf(row?.figures[baseline]);
  return share === undefined ? "" : `${share.median.toFixed(0)} %`;
}

function problemsOf(runs: readonly Run[]): string {
  const rounds = new Set(runs.map(({ round }) => round)).size;
  const problems = runs.flatMap((run) => {
    const problem = problemOf(run);
    return problem === undefined ? [] : [`${run.subject}: ${problem.text}`];
  });
  return [...Map.groupBy(problems, (text) => text)]
    .map(([text, { length }]) => `${text} in ${length} of ${rounds}`)
    .join("; ");
}
