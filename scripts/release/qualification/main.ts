// The command line of `qualify`: see "Qualify a release" in RELEASING.md.

import { join } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { VERSION } from "@odradek/base/version";
import { wholeNumber } from "../../../test/harness/command_line.ts";
import { CACHE, root } from "../../../test/harness/folders.ts";
import { type Job, jobsOf } from "../../tasks/jobs.ts";
import { TASKS } from "../../tasks/table.ts";
import { Qualification } from "./qualification.ts";
import type { State } from "./status.ts";

const JOBS = [...jobsOf(TASKS, "scheduled"), ...jobsOf(TASKS, "release")];

/** A job's whole name selects only that job, although it can be a part of other names. */
function jobsMatching(all: readonly Job[], pattern: string): Job[] {
  const exact = all.filter(({ name }) => name === pattern);
  const jobs =
    exact.length > 0 ? exact : all.filter(({ name }) => pattern && name.includes(pattern));
  if (jobs.length === 0) throw new Error(`No job has "${pattern}" in its name: see --status`);
  return jobs;
}

async function main(): Promise<boolean> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      status: { type: "boolean" },
      retry: { type: "boolean" },
      minutes: { type: "string" },
      explain: { type: "string" },
      keep: { type: "string" },
      waive: { type: "string" },
    },
  });
  const isPartial = positionals.length > 0;
  const deadlineMs = (wholeNumber("--minutes", values.minutes, 1) ?? Infinity) * 60_000;
  const qualification = new Qualification({
    repository: root,
    version: VERSION,
    logFolder: join(CACHE, "qualification"),
    print: console.log,
  });
  const all = [...JOBS, ...qualification.removedJobs(JOBS)];
  const jobs = isPartial ? [...new Set(positionals.flatMap((one) => jobsMatching(all, one)))] : all;
  const decisions = (["explain", "keep", "waive"] as const).filter((flag) => flag in values);
  for (const flag of decisions) {
    if (!isPartial) throw new Error(`Name the jobs after the reason: --${flag} REASON JOB …`);
    qualification.decide(jobs, flag, values[flag] ?? "");
  }
  if (decisions.length === 0 && !values.status) {
    const interrupted = new AbortController();
    for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => interrupted.abort());
    const states: State[] = values.retry ? ["failed", "waived"] : ["missing", "outdated"];
    const runnable = jobs.filter((job) => JOBS.includes(job));
    await qualification.run(runnable, { states, deadlineMs, signal: interrupted.signal });
  }
  const isComplete = await qualification.report(jobs);
  if (isPartial) console.log(`These are ${jobs.length} of ${all.length} jobs.`);
  else console.log(`The qualification is ${isComplete ? "complete" : "not complete"}.`);
  return isComplete;
}

try {
  process.exitCode = (await main()) ? 0 : 1;
} catch (error) {
  console.error(`qualify: ${reason(error)}`);
  process.exitCode = 2;
}
