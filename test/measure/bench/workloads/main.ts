// Runs workloads against Odradek and Kafka in turn, and prints the comparison.

import { readFileSync, writeFileSync } from "node:fs";
import { availableParallelism, cpus } from "node:os";
import { reason } from "@odradek/base";
import {
  againInOwnNetwork,
  checkNamespaces,
  isInOwnNetwork,
} from "../../../harness/faults/hosts.ts";
import { IS_KAFKA_SELECTED, kafkaClasses, kafkaVersion } from "../../../harness/java/kafka.ts";
import { reportRows } from "../../../harness/verdicts.ts";
import type { Results } from "../results.ts";
import { tableOf } from "../table.ts";
import { buildDriver } from "./driver.ts";
import { comparisonOf, comparisonRows, LEGEND } from "./markdown.ts";
import { rowsOf, type Series } from "./metrics.ts";
import { readWorkloadOptions, USAGE, type WorkloadBenchOptions } from "./options.ts";
import { type Bench, measure } from "./rounds.ts";
import { CEILING_LEGEND, ceilingRows, ceilingsOf, saturationOf } from "./scaling.ts";
import { startTargets } from "./targets.ts";

const interrupted = new AbortController();

async function main(args: readonly string[]): Promise<void> {
  if (args.includes("--help")) return console.log(USAGE);
  const options = readWorkloadOptions(args);
  // Downloads come first, since the namespace of --veth has no route to a repository.
  console.error("preparing the clients");
  await buildDriver();
  const hasPerfTool = options.plans.some(({ workload }) => workload.endsWith("-perf"));
  if (IS_KAFKA_SELECTED || hasPerfTool) await kafkaClasses();
  if (!options.isVeth || isInOwnNetwork()) return await compare(options);
  await checkNamespaces();
  process.exitCode = await againInOwnNetwork({ forwardsSignals: true });
}

async function compare(options: WorkloadBenchOptions): Promise<void> {
  const { against, json, plans } = options;
  const { signal } = interrupted;
  const before = against === undefined ? undefined : JSON.parse(readFileSync(against, "utf8"));
  // The brokers would outlive a bench that a signal kills.
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) {
    process.on(name, () => interrupted.abort(new Error("Interrupted")));
  }
  await using cleanup = new AsyncDisposableStack();
  const targets = await startTargets(options, cleanup, signal);
  const series: Series[] = [];
  const results = (): Results => ({
    when: new Date().toISOString(),
    node: process.version,
    processors: availableParallelism(),
    rounds: Math.max(...plans.map(({ rounds }) => rounds)),
    subjects: targets.map(({ name }) => name),
    rows: rowsOf(series),
  });
  const save = (): void => {
    if (json === undefined) return;
    const markdown = reportOf(bench, options);
    writeFileSync(json, `${JSON.stringify({ ...results(), markdown, series })}\n`);
  };
  const bench: Bench = { targets, series, signal, save };
  try {
    for (const plan of plans) await measure(plan, bench);
  } finally {
    // The completed rounds are reported after an interruption too.
    console.log(`${tableOf(results(), before)}\n\n${reportOf(bench, options)}`);
  }
  if (series.some(({ failure }) => failure !== undefined)) process.exitCode = 1;
  if (IS_KAFKA_SELECTED) reportTables(bench, await kafkaVersion());
}

function reportTables({ targets, series }: Bench, kafka: string): void {
  const baseline = targets.find(({ kind }) => kind === "kafka")?.name;
  for (const { kind, name } of targets) {
    const { costs, throughputs, problems: notes } = comparisonRows(series, name, baseline);
    if (kind === "balanced") {
      reportRows({ table: "workloads", rows: costs, kafka, notes });
      reportRows({ table: "throughput", rows: throughputs, kafka });
    } else if (kind === "spread") {
      reportRows({ table: "spread", rows: costs, kafka, notes });
      const own = series.filter(({ subject }) => subject === name);
      reportRows({ table: "ceilings", rows: ceilingRows(own) });
    }
  }
}

function reportOf({ targets, series }: Bench, options: WorkloadBenchOptions): string {
  const { nodes, isSecure, isVeth, plans } = options;
  const setup = [
    nodes === 1 ? "one node" : `${nodes} nodes`,
    isSecure ? "SASL_SSL with ACLs" : "plaintext",
    isVeth ? "veth" : "loopback",
    `${availableParallelism()} cores (${cpus()[0]?.model})`,
  ].join(", ");
  const kafka = targets.find(({ kind }) => kind === "kafka")?.name;
  const parts = targets
    .filter(({ name }) => name !== kafka)
    .flatMap(({ name }) => [
      `Odradek with ${name}${kafka === undefined ? "" : ` ÷ ${kafka}`}: ${setup}.`,
      comparisonOf(series, name, kafka),
    ]);
  parts.push(LEGEND);
  const spread = targets.filter(({ kind }) => kind === "spread").map(({ name }) => name);
  // A sum over several nodes would hide the excess of each one's busiest reactor.
  const ceilings =
    nodes > 1 ? "" : ceilingsOf(series.filter((one) => spread.includes(one.subject)));
  if (ceilings !== "") parts.push("Work that stays on one thread:", ceilings, CEILING_LEGEND);
  if (plans.some(({ copies }) => copies !== undefined)) {
    parts.push("Throughput at saturation:", saturationOf(series));
  }
  return parts.join("\n\n");
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  console.error(`bench: ${interrupted.signal.aborted ? "interrupted" : reason(error)}`);
  process.exit(1);
}
