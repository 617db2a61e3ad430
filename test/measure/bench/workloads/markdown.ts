// The comparison tables of BENCHMARKS.md. scripts/docs/benchmark_chart.ts reads the columns "CPU
// time" and "end-to-end p99" of the page's first one, so these hold only a ratio.

import type { Cells } from "../../../harness/verdicts.ts";
import { ratioOf, spreadOf } from "../results.ts";
import { countText, markdownTable, numberText } from "../table.ts";
import {
  activeReactorsText,
  CPU,
  isWarm,
  JIT_THREADS,
  keptRate,
  MEMORY,
  p99Of,
  rowsOf,
  type Series,
  sum,
  threadShare,
  THROUGHPUTS,
} from "./metrics.ts";

/** The baseline is absent without Kafka. */
type Pair = readonly [subject: Series, ...baseline: Series[]];

const MIN_SAMPLES = 5000;

export const LEGEND = `- A pair of values has Odradek's, then Kafka's.
- Active reactors are followed by their shares of all reactors' CPU time.
- p99 pools all rounds. † marks fewer than ${countText(MIN_SAMPLES)} samples.
- ‡ marks a warm-up that reached its time limit before the cost was shown to be stable.
- In \`lag-exporter\`, CPU time and latency are per scrape.
- In \`producer-perf\`, p99 is the time to the acknowledgement, in the slowest round.`;

/** The rows of the tables of costs and throughputs, and the rounds that they leave out. */
export function comparisonRows(
  all: readonly Series[],
  subject: string,
  baseline?: string,
): { readonly costs: Cells[]; readonly throughputs: Cells[]; readonly problems: string[] } {
  const baselines = all.filter((series) => series.subject === baseline);
  const pairs = all
    .filter((series) => series.subject === subject)
    .map((own): Pair => [own, ...baselines.filter(({ workload }) => workload === own.workload)]);
  return {
    costs: pairs.filter(([own]) => own.rounds.length > 0).map(costRow),
    throughputs: pairs.flatMap(throughputRows),
    problems: pairs.flat().flatMap(problemsOf),
  };
}

export function comparisonOf(all: readonly Series[], subject: string, baseline?: string): string {
  const { costs, throughputs, problems } = comparisonRows(all, subject, baseline);
  const parts = [markdownTable(costs), markdownTable(throughputs), problems.join("\n")];
  return parts.filter((part) => part !== "").join("\n\n");
}

function costRow(pair: Pair): Cells {
  const [{ workload, rounds }, baseline] = pair;
  const rate = rounds[0]?.targetRate;
  const cpu = compare(pair, CPU);
  const latencies = pair.map((series) => p99Of(series.rounds));
  const [p99, baselineP99] = latencies.map(({ ms }) => ms);
  const samples = Math.min(...latencies.map((latency) => latency.samples));
  const jitShare = threadShare(baseline?.rounds ?? [], JIT_THREADS);
  return {
    workload,
    "records/s": rate === undefined ? "no limit" : countText(rate),
    "active reactors": activeReactorsText(rounds),
    "CPU time": cpu.ratio,
    "its range": cpu.range,
    "µs per record": cpu.values,
    "end-to-end p99": cpu.ratio && p99 && baselineP99 ? (p99 / baselineP99).toFixed(2) : "",
    ms: valuesText(latencies.map(({ ms }) => ms)),
    samples: samples === 0 ? "" : `${countText(samples)}${samples < MIN_SAMPLES ? " †" : ""}`,
    memory: compare(pair, MEMORY).ratio,
    "warm-up, s": pair.map(warmupText).join(", "),
    "Kafka's JIT": Number.isFinite(jitShare) ? `${Math.round(100 * jitShare)} %` : "",
  };
}

function throughputRows(pair: Pair): Cells[] {
  const [{ workload }] = pair;
  return THROUGHPUTS.flatMap((throughput) => {
    const { ratio, range, values } = compare(pair, throughput);
    return values === "" ? [] : [{ workload, throughput, ratio, "its range": range, values }];
  });
}

function compare(pair: Pair, metric: string): Record<"ratio" | "range" | "values", string> {
  const [own, baseline] = pair;
  const row = rowsOf(pair).find((one) => one.metric === metric);
  const ratio = row && baseline && ratioOf(row, own.subject, baseline.subject);
  const hasRange = ratio !== undefined && ratio.low < ratio.high;
  return {
    ratio: ratio?.median.toFixed(2) ?? "",
    range: hasRange ? `${ratio.low.toFixed(2)}–${ratio.high.toFixed(2)}` : "",
    values: valuesText(pair.map(({ subject }) => spreadOf(row?.figures[subject])?.median)),
  };
}

function valuesText(values: readonly (number | undefined)[]): string {
  if (values.every((value) => value === undefined)) return "";
  return values.map((value) => (value === undefined ? "-" : numberText(value))).join(", ");
}

function warmupText({ warmup }: Series): string {
  return `${Math.round(sum(warmup.map(({ seconds }) => seconds)))}${isWarm(warmup) ? "" : " ‡"}`;
}

function problemsOf({ workload, subject, rounds, failure }: Series): string[] {
  const prefix = `- \`${workload}\` on ${subject}`;
  if (failure !== undefined) return [`${prefix} failed: ${failure.split("\n")[0]}`];
  const missed = rounds.filter((window) => !keptRate(window)).length;
  if (missed === 0) return [];
  return [
    `${prefix} missed the rate in ${missed} of ${rounds.length} rounds, which count only for p99.`,
  ];
}
