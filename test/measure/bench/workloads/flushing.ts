// Measures what flushing costs: runs workloads in turn against nodes with the default settings, and
// against nodes with `odradek.fsync=kafka`. Kafka, if it is selected, flushes every write.

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { reason } from "@odradek/base";
import { cached } from "../../../applications/install.ts";
import { IS_KAFKA_SELECTED, kafkaVersion } from "../../../harness/java/kafka.ts";
import { LAZY_REACTORS } from "../../../harness/processes.ts";
import { ODRADEK, type Software } from "../../../harness/software.ts";
import { median } from "../../../harness/statistics.ts";
import { type Cells, passesTarget, reportRows } from "../../../harness/verdicts.ts";
import { kafkaSubject, startSubject, type Subject } from "../subjects.ts";
import { markdownTable, numberText } from "../table.ts";
import { buildDriver } from "./driver.ts";
import { CPU, keptRate, latencyOf, metricsOf, type Series } from "./metrics.ts";
import { type Plan, readWorkloadOptions, USAGE } from "./options.ts";
import { measure } from "./rounds.ts";
import type { Target } from "./scenario.ts";

const HELP = `npm run bench -- flushing [--sync-ms MS] [flag …]

Compares the default settings with odradek.fsync=kafka. With --saturate, or a --scale above 1, it
compares throughput, and with KAFKA_VERSION or KAFKA_HOME also that of a Kafka that flushes every
write.

  --sync-ms MS           makes every sync last at least that long; needs GCC

It also takes --only, --nodes, --saturate, --warmup, --rounds, --duration and --scale:

${USAGE}`;

const CONFIG = ["group.initial.rebalance.delay.ms=300"];
const [FLUSHED, UNFLUSHED, KAFKA] = ["flushed", "unflushed", "Kafka, flushed"];
/** A result within this factor of its target counts as met. */
const TOLERANCE = 1.2;

interface Setup {
  readonly nodes: number;
  readonly syncMs: number;
  readonly hasKafka: boolean;
}

interface Goal {
  readonly measure: string;
  readonly baseline: string;
  readonly valueOf: (series: Series) => number;
  readonly isDifference?: true;
  readonly atMost?: number;
  readonly atLeast?: number;
}

const metric = (name: string) => (series: Series) =>
  median(series.rounds.map((window) => metricsOf(window)[name] ?? Number.NaN));
const medianLatency = ({ rounds }: Series): number => latencyOf(rounds, 0.5).ms ?? Number.NaN;

const writtenRate = ({ rounds }: Series): number =>
  median(rounds.map((one) => metricsOf({ ...one, targetRate: undefined })["written MB/s"] ?? 0));

const isSaturating = ({ copies, scale }: Plan): boolean => copies !== undefined || scale > 1;

function goalsOf(plan: Plan, flushed: Series, { syncMs }: Setup): Goal[] {
  if (isSaturating(plan) || flushed.rounds[0]?.targetRate === undefined) {
    const written = { measure: "written MB/s", valueOf: writtenRate };
    return [
      { ...written, baseline: UNFLUSHED, atLeast: isSaturating(plan) ? 0.85 : 0.8 },
      { ...written, baseline: KAFKA, atLeast: 3 },
    ];
  }
  const latency = { measure: "median latency, ms", baseline: UNFLUSHED, valueOf: medianLatency };
  if (syncMs > 0) return [{ ...latency, isDifference: true, atMost: 3 * syncMs }];
  return [
    { measure: CPU, baseline: UNFLUSHED, valueOf: metric(CPU), atMost: 1.2 },
    { ...latency, atMost: 1.5 },
  ];
}

/** Sets the exit code if a target is missed. */
function rowsOf(plan: Plan, all: readonly Series[], setup: Setup): Cells[] {
  const own = all.filter(({ workload }) => workload === plan.workload);
  const flushed = own.find(({ subject }) => subject === FLUSHED) as Series;
  const load = `${plan.workload}${isSaturating(plan) ? ", saturated" : ""}`;
  return goalsOf(plan, flushed, setup).flatMap((goal) => {
    const baseline = own.find(({ subject }) => subject === goal.baseline);
    if (baseline === undefined) return [];
    const values = [goal.valueOf(flushed), goal.valueOf(baseline)] as const;
    const result = goal.isDifference ? values[0] - values[1] : values[0] / values[1];
    const { atMost = Number.POSITIVE_INFINITY, atLeast } = goal;
    const isMet = atLeast ? result >= atLeast / TOLERANCE : result <= atMost * TOLERANCE;
    if (!passesTarget(`${load}: ${goal.measure}`, isMet)) process.exitCode = 1;
    const hasKeptRate =
      isSaturating(plan) || [...flushed.rounds, ...baseline.rounds].every(keptRate);
    const text = goal.isDifference ? `+${numberText(result)}` : result.toFixed(2);
    return {
      nodes: `${setup.nodes}`,
      workload: setup.syncMs > 0 ? `${load}, syncs of ${setup.syncMs} ms` : load,
      measure: goal.measure,
      "compared with": goal.baseline,
      values: values.map(numberText).join(", "),
      result: hasKeptRate ? text : `${text} (missed the rate)`,
      target: atLeast ? `≥ ${atLeast}` : `≤ ${goal.isDifference ? "+" : ""}${atMost}`,
    };
  });
}

async function withSlowSyncs(syncMs: number): Promise<Software> {
  const source = join(import.meta.dirname, "slow_syncs.c");
  const library = "slow_syncs.so";
  const home = await cached([readFileSync(source, "utf8")], async (into) => {
    execFileSync("gcc", ["-std=c23", "-O2", "-shared", "-fPIC", "-o", join(into, library), source]);
  });
  const env = ["env", `LD_PRELOAD=${join(home, library)}`, `SYNC_MS=${syncMs}`];
  return { ...ODRADEK, server: async () => [...env, ...(await ODRADEK.server())] };
}

async function startTargets(setup: Setup, cleanup: AsyncDisposableStack): Promise<Target[]> {
  const { nodes, syncMs, hasKafka } = setup;
  const software = syncMs > 0 ? await withSlowSyncs(syncMs) : ODRADEK;
  const targets: Target[] = [];
  const add = (kind: Target["kind"], name: string, subject: Subject): void => {
    cleanup.defer(() => subject.end());
    const servers = subject.addresses.map(({ host, port }) => `${host}:${port}`);
    targets.push({ ...subject, kind, name, servers, security: undefined });
  };
  const config = [...CONFIG, "odradek.reactors=1", LAZY_REACTORS];
  add("balanced", FLUSHED, await startSubject({ nodes, software, config }));
  const unflushed = [...config, "odradek.fsync=kafka"];
  add("balanced", UNFLUSHED, await startSubject({ nodes, software, config: unflushed }));
  if (hasKafka) {
    const everyWrite = [...CONFIG, "log.flush.interval.messages=1"];
    add("kafka", KAFKA, await kafkaSubject(nodes, { config: everyWrite }));
  }
  return targets;
}

async function main(args: readonly string[]): Promise<void> {
  if (args.includes("--help")) return console.log(HELP);
  const at = args.indexOf("--sync-ms");
  const syncMs = at < 0 ? 0 : Number(args[at + 1]);
  if (!(syncMs >= 0)) throw new Error(`Invalid --sync-ms "${args[at + 1]}": expected a number`);
  const { nodes, plans } = readWorkloadOptions(at < 0 ? args : args.toSpliced(at, 2));
  const interrupted = new AbortController();
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) {
    process.on(name, () => interrupted.abort(new Error("Interrupted")));
  }
  await buildDriver();
  await using cleanup = new AsyncDisposableStack();
  // On few cores, Kafka's CPU time and latency at a fixed rate need minutes to settle.
  const hasKafka = IS_KAFKA_SELECTED && plans.some(isSaturating);
  const setup = { nodes, syncMs, hasKafka };
  const targets = await startTargets(setup, cleanup);
  const series: Series[] = [];
  const bench = { targets, series, signal: interrupted.signal, save: () => undefined };
  for (const plan of plans) await measure(plan, bench);
  const failed = series.find(({ failure }) => failure !== undefined);
  if (failed !== undefined) throw new Error(`${failed.workload}: ${failed.failure}`);
  const rows = plans.flatMap((plan) => rowsOf(plan, series, setup));
  console.log(markdownTable(rows));
  reportRows({ table: "flushing", rows, kafka: hasKafka ? await kafkaVersion() : undefined });
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  console.error(`bench: ${reason(error)}`);
  process.exit(1);
}
