// `node scripts/run.ts faults`: runs a scenario, each of its cases in a process of its own. Exits
// with 1 unless all are clean, and with 2 for an invalid command line.

import { mkdir, readFile, rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { Fault } from "@odradek/base";
import { unusable } from "../harness/command_line.ts";
import { again } from "../harness/faults/hosts.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import type { CaseRequest } from "./case_process.ts";
import { COMMON_FLAGS, helpLines, parseFlags } from "./flags.ts";
import { PLAIN_PRESENTER, type RunResult } from "./presenter.ts";
import type { Scenario } from "./scenario.ts";
import { SCENARIOS, scenarioNamed } from "./scenarios.ts";

const CASE_PROCESS = join(import.meta.dirname, "case_process.ts");
const USAGE = "Usage: node scripts/run.ts faults";
const INTERRUPTED = 130;

function printList(): void {
  console.log(`${USAGE} SCENARIO [--help | OPTION …]\n`);
  const width = Math.max(...SCENARIOS.map(({ name }) => name.length));
  for (const { name, purpose } of SCENARIOS) console.log(`  ${name.padEnd(width)}  ${purpose}`);
  console.log(`\nOptions of all scenarios:\n${helpLines(COMMON_FLAGS).join("\n")}`);
}

function printHelp({ name, purpose, needs, flags, cases }: Scenario): void {
  console.log(`${USAGE} ${name}${cases ? " [FAULT …]" : ""} [OPTION …]\n\n${purpose}.`);
  if (needs.length > 0) console.log(`Needs: ${needs.join(", ")}. See scripts/README.md.`);
  console.log(`\n${helpLines({ ...COMMON_FLAGS, ...flags }).join("\n")}`);
  if (cases) console.log(`\nFAULT is one of\n${cases.map((one) => `  ${one}`).join("\n")}`);
}

function selectCases(row: Scenario, named: readonly string[], isShort: boolean): readonly string[] {
  const { name, cases } = row;
  const unknown = named.find((one) => !cases?.includes(one));
  if (unknown !== undefined) {
    const expected = cases?.join(", ") ?? "only options";
    throw unusable(`Unknown argument "${unknown}": ${name} takes ${expected}`);
  }
  if (named.length > 0) return named;
  return cases?.slice(0, isShort ? 1 : undefined) ?? [name];
}

/** Returns undefined if the run was interrupted. */
async function runCase(row: Scenario, request: CaseRequest): Promise<RunResult | undefined> {
  const { name, options, resultFile } = request;
  const args = [CASE_PROCESS, JSON.stringify(request)];
  const isApart = row.needs.includes("namespaces");
  await rm(resultFile, { force: true });
  const status = await (row.launch?.(args, options) ??
    again(args, { isApart, forwardsSignals: true }));
  if (status === INTERRUPTED) return undefined;
  if (status !== 0) return { name, failures: [`the run exited with ${status} before its verdict`] };
  const result = JSON.parse(await readFile(resultFile, "utf8")) as RunResult;
  await rm(resultFile);
  return result;
}

async function runScenario(row: Scenario, args: readonly string[]): Promise<number> {
  const { options, positionals } = parseFlags(row.flags ?? {}, args);
  const cases = selectCases(row, positionals, options.short);
  // A plan rejects invalid combinations of options.
  for (const name of cases) row.plan(options, name);
  if (row.needs.includes("root") && process.getuid?.() !== 0) {
    throw unusable(`Scenario ${row.name} needs root: run it with sudo`);
  }
  if (options.short) process.env["ODRADEK_TEST_SMOKE"] = "1";
  const report = options.report ? resolve(options.report) : await temporaryFolder(row.name);
  await mkdir(report, { recursive: true });
  const presenter = row.presenter?.(options, report) ?? PLAIN_PRESENTER;
  const results: RunResult[] = [];
  for (const name of cases) {
    const resultFile = join(report, `${name}-result.json`);
    const result = await runCase(row, { scenario: row.name, name, options, report, resultFile });
    if (result === undefined) {
      console.log(`${name} was interrupted; the history and the logs are in ${report}`);
      return INTERRUPTED;
    }
    results.push(result);
    await presenter.result(result);
  }
  const isClean = results.every(({ failures }) => failures.length === 0);
  const keepsReport = !isClean || options.report !== "";
  if (!keepsReport) await removeFolder(report);
  presenter.end(results, keepsReport ? report : undefined);
  return isClean ? 0 : 1;
}

async function main([name = "--help", ...args]: readonly string[]): Promise<number> {
  if (name === "--help" || name === "--list") printList();
  else if (args.includes("--help")) printHelp(scenarioNamed(name));
  else return await runScenario(scenarioNamed(name), args);
  return 0;
}

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  if (!(error instanceof Fault && error.kind === "configuration")) throw error;
  console.error(`${error.message}; see --help`);
  process.exitCode = 2;
}
