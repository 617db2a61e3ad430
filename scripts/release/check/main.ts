// The command line of `release-check`: see "Check a release" in RELEASING.md.

import { mkdir, mkdtemp } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { wholeNumber } from "../../../test/harness/command_line.ts";
import { CACHE, root } from "../../../test/harness/folders.ts";
import { runCommand } from "../../../test/harness/run_command.ts";
import { argumentsOf, newSeed } from "../../tasks/jobs.ts";
import { runCheck } from "./check.ts";
import { Clone } from "./clone.ts";
import { unmetNeeds } from "./requirements.ts";
import { STEPS, type Step } from "./steps.ts";

const HOUR_MS = 3_600_000;
const LIMITS = { timeoutMs: 4 * HOUR_MS, stepTimeoutMs: 1.5 * HOUR_MS } as const;

/** A name selects the step with that name, or those that continue it, as `faults` does. */
function stepsNamed(names: readonly string[], all: readonly Step[]): readonly Step[] {
  if (names.length === 0) return all;
  const selected = names.flatMap((name) => {
    const exact = all.filter((step) => step.name === name);
    const steps = exact.length > 0 ? exact : all.filter((one) => one.name.startsWith(`${name}-`));
    if (steps.length === 0) throw new Error(`Unknown step "${name}": --list prints the steps`);
    return steps;
  });
  return all.filter((step) => selected.includes(step));
}

async function lastCommit(): Promise<string> {
  const git = async (...args: string[]): Promise<string> =>
    (await runCommand("git", args, { cwd: root })).trim();
  if ((await git("status", "--porcelain", "--untracked-files=no")) !== "") {
    throw new Error("The check tests the last commit: commit or revert your changes first");
  }
  return await git("rev-parse", "--short", "HEAD");
}

async function main(): Promise<boolean> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { short: { type: "boolean" }, list: { type: "boolean" }, seed: { type: "string" } },
  });
  const seed = wholeNumber("--seed", values.seed, 1) ?? newSeed();
  const form = values.short ? "short" : "whole";
  const available = STEPS.filter((step) => step[form] !== undefined);
  const steps = stepsNamed(positionals, available);
  if (values.list) {
    for (const step of steps) console.log(`${step.name.padEnd(32)} ${step[form]}`);
    return true;
  }
  const unmet = await unmetNeeds(steps.flatMap(({ needs = [] }) => needs));
  if (unmet.length > 0) throw new Error(`This machine lacks ${unmet.join(", ")}: see RELEASING.md`);
  const commit = await lastCommit();
  await mkdir(CACHE, { recursive: true });
  const logFolder = await mkdtemp(join(CACHE, `release-check-${commit}-`));
  const scope = `${steps.length} of ${STEPS.length} steps${values.short ? ", in short form" : ""}`;
  console.log(`Checking ${commit} with seed ${seed}: ${scope}. The logs are in ${logFolder}`);
  const interrupted = new AbortController();
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => interrupted.abort());
  const { signal } = interrupted;
  await using clone = await Clone.create(root, commit, signal);
  const runs = steps.map(({ name, [form]: line = "" }) => ({
    name,
    args: argumentsOf(line, seed, join(logFolder, name)),
  }));
  return await runCheck(runs, { ...LIMITS, clone, logFolder, signal, print: console.log });
}

try {
  process.exitCode = (await main()) ? 0 : 1;
} catch (error) {
  console.error(`release-check: ${reason(error)}`);
  process.exitCode = 2;
}
