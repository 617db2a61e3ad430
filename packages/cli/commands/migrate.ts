// odradek migrate check|status: guides a migration from Kafka, or back. Neither changes anything.

import { checkMigration } from "@odradek/operations/migrate/check";
import { type MigrationFacts, readMigrationFacts } from "@odradek/operations/migrate/facts";
import type { Finding } from "@odradek/operations/health/finding";
import type { MigrationNode, Software } from "@odradek/operations/migrate/nodes";
import { type MigrationStatus, migrationStatus } from "@odradek/operations/migrate/status";
import { nodeNames } from "@odradek/operations/texts";
import { type Command, Option } from "commander";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { printTable } from "../groups/table.ts";
import type { Terminal } from "../terminal.ts";
import { readNodeFile } from "./migrate/node_file.ts";

interface MigrateFlags {
  readonly bootstrapController?: string;
  readonly controllerConfig?: string;
  readonly to?: Software;
  readonly json?: boolean;
}

const NAMES: Readonly<Record<Software, string>> = { kafka: "Kafka", odradek: "Odradek" };

export const migrate: CliCommand = {
  name: "migrate",
  examples: [
    "odradek migrate check config/server.properties --bootstrap-server kafka-1:9092",
    "odradek migrate status --bootstrap-server kafka-1:9092",
    "odradek migrate status --to kafka --bootstrap-server kafka-1:9092",
  ],
  describe(program, terminal) {
    addVerb(program, "check")
      .description("list the blockers and warnings for a migration; exit status 1 on a blocker")
      .action((paths: string[], flags: MigrateFlags) => check(paths, flags, terminal));
    addVerb(program, "status")
      .description("show what each node runs and which is next; exit status 1 unless it is safe")
      .addOption(
        new Option("--to <software>", "the direction; kafka for a rollback")
          .choices(Object.keys(NAMES))
          .default("odradek"),
      )
      .action((paths: string[], flags: MigrateFlags) => status(paths, flags, terminal));
  },
};

function addVerb(program: Command, name: string): Command {
  const verb = program
    .command(name)
    .argument("[properties...]", "server.properties files with which nodes will start");
  addConnectionFlags(verb);
  return verb
    .option("--bootstrap-controller <host:port,…>", "also query dedicated controllers")
    .option("--controller-config <file>", "client properties for them (default: as for brokers)")
    .option("--json", "output as JSON");
}

async function check(paths: string[], flags: MigrateFlags, terminal: Terminal): Promise<void> {
  const result = checkMigration(await readFacts(paths, flags, terminal));
  const { blockers, warnings } = result;
  const count = ({ length }: readonly unknown[], what: string): string =>
    `${length} ${what}${length === 1 ? "" : "s"}`;
  const summary = `${count(blockers, "blocker")}, ${count(warnings, "warning")}`;
  if (flags.json === true) {
    terminal.print(JSON.stringify(result));
    if (blockers.length > 0) throw new Failure(summary);
    return;
  }
  for (const finding of blockers) printFinding(finding, "blocker", terminal);
  for (const finding of warnings) printFinding(finding, "warning", terminal);
  const verdict = blockers.length === 0 ? "the cluster can migrate" : "do not migrate yet";
  terminal.print(`${summary}: ${verdict}`);
  if (blockers.length > 0) throw new Failure("");
}

async function status(paths: string[], flags: MigrateFlags, terminal: Terminal): Promise<void> {
  const result = migrationStatus(await readFacts(paths, flags, terminal), flags.to ?? "odradek");
  if (flags.json === true) terminal.print(JSON.stringify(result));
  else printStatus(result, terminal);
  if (!result.isSafe) throw new Failure(flags.json === true ? "It is not safe to continue" : "");
}

async function readFacts(
  paths: readonly string[],
  { bootstrapController, controllerConfig, ...flags }: MigrateFlags,
  terminal: Terminal,
): Promise<MigrationFacts | null> {
  if (controllerConfig !== undefined && bootstrapController === undefined) {
    throw new Failure("--controller-config needs --bootstrap-controller");
  }
  const files = await Promise.all(paths.map((path) => readNodeFile(path, flags.to ?? "odradek")));
  await using brokers = (await connection(flags, { terminal })).cluster;
  const security =
    controllerConfig === undefined
      ? { ...flags, bootstrapServer: undefined }
      : { commandConfig: controllerConfig };
  await using controllers =
    bootstrapController === undefined
      ? undefined
      : (await connection({ ...security, bootstrapController }, { terminal })).cluster;
  return await readMigrationFacts({ brokers, controllers }, files);
}

function printFinding(
  { code, nodes, message, remedy }: Finding,
  severity: "blocker" | "warning",
  terminal: Terminal,
): void {
  const head = terminal.paint(severity === "blocker" ? "bad" : "warning", `${severity} ${code}`);
  terminal.print(`${head}${nodes.length === 0 ? "" : ` (${nodeNames(nodes)})`}: ${message}`);
  terminal.print(`  ${remedy}`);
}

export function printStatus(result: MigrationStatus, terminal: Terminal): void {
  const { nodes, target, next, isComplete, isSafe, reasons, rollbackRelease } = result;
  const columns = [
    { title: "NODE", width: 5 },
    { title: "ROLES", width: 28 },
    { title: "RUNS", width: 0, isRagged: true },
  ];
  if (nodes.length > 0) {
    printTable(terminal, columns, nodes.map(rowOf));
    terminal.print("");
  }
  if (rollbackRelease !== null) {
    terminal.print(`The feature levels allow a rollback to Kafka ${rollbackRelease} or later.`);
  }
  for (const finding of result.warnings) printFinding(finding, "warning", terminal);
  if (isComplete) terminal.print(`All nodes run ${NAMES[target]}.`);
  if (isComplete && isSafe && !result.isHealthy) {
    terminal.print("Some health checks failed or could not run: see the warnings above.");
  }
  if (next !== null) {
    const step = `Next: stop node ${next} and start ${NAMES[target]} on it.`;
    terminal.print(isSafe ? step : `Node ${next} is next, but do not stop it yet.`);
  }
  if (isSafe && !isComplete) terminal.print("It is safe to continue.");
  if (!isSafe) terminal.print(terminal.paint("bad", "It is not safe to continue:"));
  const findings = [...result.blockers, ...result.downtime];
  for (const reason of reasons) {
    terminal.print(`  ${reason}`);
    const remedy = findings.find(({ message }) => message === reason)?.remedy;
    if (remedy) terminal.print(`    ${remedy}`);
  }
  if (!isSafe && reasons.length === result.downtime.length) {
    terminal.print(
      `If you accept this outage, stop node ${next} and start ${NAMES[target]} on it.`,
    );
  }
}

function rowOf({ id, roles, isActiveController, software, kafkaRelease }: MigrationNode): string[] {
  const runs = software === null ? "unknown" : `${NAMES[software]} ${kafkaRelease ?? ""}`.trim();
  return [`${id}`, `${roles.join(", ")}${isActiveController ? " (active)" : ""}`, runs];
}
