// Measures the tables of BENCHMARKS.md on the built package, and writes each when it is finished.

import { readFileSync } from "node:fs";
import { availableParallelism, cpus, release, totalmem, type } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { VERSION } from "@odradek/base/version";
import { build } from "../../../scripts/packaging/build.ts";
import { taskNamed } from "../../../scripts/tasks/table.ts";
import { root } from "../../harness/folders.ts";
import { kafkaVersion } from "../../harness/java/kafka.ts";
import { BUILT_CLI } from "../bench/subjects.ts";
import { cleanCommit, writeTables } from "./checkout.ts";
import { type CaseReport, PAGE, type Provenance, renderTable, splitPage } from "./page.ts";
import { runCase } from "./run_case.ts";
import { type CaseRun, TABLE_GROUPS, type TableGroup } from "./tables.ts";

const COMMAND = "npm run bench -- publish";
const USAGE = `Usage: ${COMMAND} [--small [--no-build]] [TABLE …]

Builds the package, measures the named tables of ${PAGE} or all of them, and writes each
with its caption. It needs a clean commit and an idle machine. A failed case leaves its tables
unchanged. KAFKA_VERSION or KAFKA_HOME selects the Kafka.

  --small     runs at a small size, and only prints the tables
  --no-build  uses the existing build

The tables, and the cases that measure them:`;

const interrupted = new AbortController();

async function main(args: string[]): Promise<void> {
  if (args.includes("--help")) return printHelp();
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: { small: { type: "boolean", default: false }, "no-build": { type: "boolean" } },
  });
  const isSmall = values.small;
  if (values["no-build"] && !isSmall) {
    throw new Error("--no-build needs --small, because the build may be of another commit");
  }
  const groups = positionals.length === 0 ? TABLE_GROUPS : [...new Set(positionals.map(groupOf))];
  // Missing markers are reported before hours of measurements.
  const page = readFileSync(join(root, PAGE), "utf8");
  for (const table of groups.flatMap(({ tables }) => tables)) splitPage(page, table);
  const provenance: Provenance = {
    version: VERSION,
    commit: isSmall ? "working tree" : await cleanCommit(root),
    machine: describeMachine(),
    command: isSmall ? `${COMMAND} --small` : COMMAND,
  };
  if (!values["no-build"]) await build({ isChecked: true });
  for (const name of ["SIGINT", "SIGTERM"]) process.once(name, () => interrupted.abort());
  const failures: string[] = [];
  for (const group of groups) {
    await publish(group, provenance, isSmall).catch((error) => {
      failures.push(`${group.tables.join(", ")}: ${reason(error)}`);
      console.error(`FAIL ${failures.at(-1)}`);
    });
  }
  if (failures.length > 0) throw new Error(`These tables failed:\n${failures.join("\n")}`);
}

async function publish(group: TableGroup, from: Provenance, isSmall: boolean): Promise<void> {
  const reports: CaseReport[] = [];
  for (const run of group.runs) reports.push(...(await measure(run, isSmall)));
  const tables = new Map(group.tables.map((table) => [table, renderTable(table, reports, from)]));
  for (const text of tables.values()) console.log(`\n${text}\n`);
  if (isSmall) return;
  await writeTables(root, from.commit, tables);
  log(`wrote ${group.tables.join(", ")} to ${PAGE}`);
}

async function measure(run: CaseRun, isSmall: boolean): Promise<CaseReport[]> {
  const { signal } = interrupted;
  signal.throwIfAborted();
  const { name, module, needs, smoke } = taskNamed(`bench ${run.name}`);
  const small = run.small ?? (smoke && "runs" in smoke ? smoke.runs[0] : undefined);
  const args = (isSmall ? small : run.args)?.split(" ") ?? [];
  log([name, ...args].join(" "));
  const env = {
    ODRADEK_TEST_BUNDLE: BUILT_CLI,
    ODRADEK_TEST_SMOKE: isSmall ? "1" : undefined,
    // The default depends on the machine. A case that sets the number overrides this.
    KAFKA_ODRADEK_REACTORS: "1",
    ...(needs?.includes("Kafka") ? { KAFKA_VERSION: await kafkaVersion() } : {}),
  };
  const reports = await runCase(module, args, { env, signal });
  return reports.map((report) => ({ ...report, caseName: run.name }));
}

function groupOf(table: string): TableGroup {
  const group = TABLE_GROUPS.find(({ tables }) => tables.includes(table));
  if (group !== undefined) return group;
  const known = TABLE_GROUPS.flatMap(({ tables }) => tables);
  throw new Error(`Unknown table "${table}": expected ${known.join(", ")}`);
}

function describeMachine(): string {
  const model = cpus()[0]?.model.replaceAll(/\((R|TM)\)| Processor/g, "");
  const memory = `${Math.round(totalmem() / 2 ** 30)} GiB`;
  const system = `${type()} ${/^\d+\.\d+/.exec(release())?.[0]}, Node.js ${process.versions.node}`;
  return `${availableParallelism()} cores (${model}, ${memory}, ${system})`;
}

function printHelp(): void {
  console.log(USAGE);
  for (const { tables, runs } of TABLE_GROUPS) {
    console.log(`\n${tables.join(", ")}`);
    for (const { name, args = "" } of runs) {
      console.log(`  npm run bench -- ${name} ${args.replaceAll(/\S*\|\S*/g, "'$&'")}`.trimEnd());
    }
  }
}

function log(line: string): void {
  console.error(`[publish, ${process.uptime().toFixed(0)} s] ${line}`);
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  console.error(`bench: ${reason(error)}`);
  process.exit(1);
}
