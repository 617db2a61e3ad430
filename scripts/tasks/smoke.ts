// Runs the smoke arguments of the named tasks, or of all but `bench`, in a pool.

import { availableParallelism, constants } from "node:os";
import { parseArgs } from "node:util";
import { wholeNumber } from "../../test/harness/command_line.ts";
import { build } from "../packaging/build.ts";
import { bundleNodes } from "../tests/bundled_nodes.ts";
import { cpuMsOf, cpuMsOfExitedChild } from "../tests/cpu_time.ts";
import { BENCH, BENCH_CASES } from "./measurements.ts";
import { runSmoke } from "./smoke_run.ts";
import { TASKS, taskNamed } from "./table.ts";
import { needsOf, type Task } from "./task.ts";

/** Most tasks spend half of their time waiting. */
const JOBS_PER_CORE = 2;
/** A run may take this many times its usual duration, plus the margin. */
const TIMEOUT = { factor: 4, marginSeconds: 360 };

/** Prints the reason if the task has no runs. */
function runsOf(task: Task) {
  const { name, module, smoke, needs = [] } = task;
  if (smoke === undefined) console.log(`skip ${name}: needs ${needs.join(", ")}`);
  else if ("coveredBy" in smoke) console.log(`skip ${name}: covered by ${smoke.coveredBy}`);
  else {
    const isPossible = (args: string): boolean => {
      const lacksRoot = needsOf(task, args).includes("root") && process.getuid?.() !== 0;
      if (lacksRoot) console.log(`skip ${name} ${args}: needs root`);
      return !lacksRoot;
    };
    return smoke.runs.filter(isPossible).map((args) => ({ ...smoke, name, module, args }));
  }
  return [];
}

function formatTimes(ms: number, cpuMs: number): string {
  return `${(ms / 1000).toFixed(0)} s, ${(cpuMs / 1000).toFixed(0)} s CPU`;
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    jobs: { type: "string", default: `${JOBS_PER_CORE * availableParallelism()}` },
    "no-build": { type: "boolean", default: false },
    verbose: { type: "boolean", default: false },
  },
});
const jobs = wholeNumber("--jobs", values.jobs, 1);
const named = positionals.map(taskNamed).flatMap((task) => (task === BENCH ? BENCH_CASES : task));
const tasks = named.length > 0 ? named : TASKS.filter((task) => !BENCH_CASES.includes(task));
const runs = tasks.flatMap(runsOf).sort((a, b) => b.seconds - a.seconds);
const total = runs.length;
const failed: string[] = [];

async function work(queue: typeof runs): Promise<void> {
  for (let run = queue.shift(); run !== undefined; run = queue.shift()) {
    const timeoutMs = (run.seconds * TIMEOUT.factor + TIMEOUT.marginSeconds) * 1000;
    const { isPassed, output, ms, cpuMs } = await runSmoke(run, timeoutMs);
    const title = `${run.name} ${run.args}`.trim();
    console.log(`${isPassed ? "ok  " : "FAIL"} ${title} (${formatTimes(ms, cpuMs)})`);
    if (!isPassed || values.verbose) console.log(output.trimEnd().replaceAll(/^/gm, "     "));
    if (!isPassed) failed.push(title);
  }
}

// Concurrent builds would overwrite each other's dist/ folders.
const needsBuild = runs.some(({ args }) => args.includes("--no-build"));
if (needsBuild && !values["no-build"]) await build({ isChecked: true });
const removeBundle = await bundleNodes();
// The runs have their own process groups, which receive no signal from the terminal.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  const exit = () => process.exit(128 + constants.signals[signal]);
  process.on(signal, () => void removeBundle().finally(exit));
}
// Keeps the compiler's CPU time out of the first run's.
cpuMsOfExitedChild();
await work(runs.filter(({ isLoadTest }) => isLoadTest));
const pooled = runs.filter(({ isLoadTest }) => !isLoadTest);
await Promise.all(Array.from({ length: jobs }, () => work(pooled)));
await removeBundle();
console.log(`Total: ${formatTimes(performance.now(), cpuMsOf(process.pid))}`);
for (const title of failed) console.log(`failed: ${title}`);
console.log(`${total - failed.length} passed, ${failed.length} failed`);
process.exit(failed.length === 0 && total > 0 ? 0 : 1);
