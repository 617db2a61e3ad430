// One fault after the other, each on a cluster of its own: see `USAGE`. Ends with 1 if a verdict is
// bad.

import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Fault } from "@odradek/base";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { again } from "../../harness/faults/hosts.ts";
import { annotate } from "./annotations.ts";
import { type Asked, askedBy, USAGE } from "./arguments.ts";
import { latencyChart } from "./latency_chart.ts";
import { headLine, lineFor, type Outcome } from "./outcome.ts";
import type { Logs, Options } from "./stages.ts";

const ONE = fileURLToPath(new URL("one.ts", import.meta.url));
const PROBLEMS_SHOWN = 10;

async function main({ faults, options, report: named, grafana }: Asked): Promise<number> {
  const began = performance.now();
  const report = named ?? await temporaryFolder("chaos-report");
  const outcomes: Outcome[] = [];
  await mkdir(report, { recursive: true });
  console.log(headLine());
  for (const fault of faults) {
    const seen = await see(fault, options, report);
    if (seen === undefined) {
      console.log(`${fault}: the run failed before its verdict`);
      continue;
    }
    const { outcome, logs } = seen;
    outcomes.push(outcome);
    console.log(lineFor(outcome));
    for (const problem of outcome.problems.slice(0, PROBLEMS_SHOWN)) console.log(`  ${problem}`);
    if (outcome.problems.length > 0 && outcome.loadPerCore > 1) {
      console.log(`  the load average was ${outcome.loadPerCore} per core, which lengthens waits`);
    }
    await writePictures(report, outcome, logs);
    await writeFile(join(report, "outcomes.json"), `${JSON.stringify(outcomes, undefined, 2)}\n`);
    if (grafana !== undefined) await annotate(grafana, outcome);
  }
  const good = outcomes.filter(({ problems }) => problems.length === 0).length;
  const minutes = ((performance.now() - began) / 60_000).toFixed(1);
  console.log(`${good} of ${faults.length} verdicts are good, after ${minutes} minutes`);
  const isGood = good === faults.length;
  if (isGood && named === undefined) await removeFolder(report);
  else console.log(`The report, with the logs of nodes and clients, is in ${report}`);
  return isGood ? 0 : 1;
}

/** Undefined if it did not come to its end; it has said why. */
async function see(
  fault: string,
  options: Options,
  report: string,
): Promise<{ readonly outcome: Outcome; readonly logs: Logs } | undefined> {
  const file = join(report, `${fault}.tmp`);
  const args = [ONE, fault, JSON.stringify(options), file, join(report, `${fault}-clients.log`)];
  const code = await again(args, { isApart: options.on === "processes" });
  if (code !== 0) return undefined;
  const text = await readFile(file, "utf8");
  await rm(file);
  return JSON.parse(text);
}

async function writePictures(report: string, outcome: Outcome, logs: Logs): Promise<void> {
  const { fault } = outcome;
  await writeFile(join(report, `${fault}.svg`), latencyChart(outcome));
  for (const [id, log] of Object.entries(logs)) {
    await writeFile(join(report, `${fault}-${id}.log`), log);
  }
}

async function run(args: readonly string[]): Promise<number> {
  if (args.includes("--help")) {
    console.log(USAGE);
    return 0;
  }
  try {
    return await main(askedBy(args));
  } catch (error) {
    if (!(error instanceof Fault && error.kind === "configuration")) throw error;
    console.error(`${error.message}; --help tells what there is`);
    return 1;
  }
}

process.exit(await run(process.argv.slice(2)));
