// Measures client libraries of Node.js beside each other: on one broker, row by row in turn, the
// order changing from round to round, each time in a new process.

import { writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";
import { reason } from "@odradek/base";
import { removeFolder, temporaryFolder } from "../../../harness/folders.ts";
import { freePort } from "../../../harness/ports.ts";
import { runCommand } from "../../../harness/run_command.ts";
import { startProcess } from "../../../harness/processes.ts";
import { Collected, type Figures, type Results } from "../results.ts";
import { numberText } from "../table.ts";
import { can, clientsOf, type MeasuredClient } from "./clients.ts";
import { comparisonsOf } from "./comparisons.ts";
import type { Job } from "./measured.ts";
import { type Options, readOptions, USAGE } from "./options.ts";
import { type Row, rowsOf } from "./rows.ts";
import { clientTables } from "./table.ts";
import { BenchTopics } from "./topics.ts";

const MEASURED = fileURLToPath(new URL("measured.ts", import.meta.url));

interface Broker {
  readonly address: string;
  readonly pid: number | null;
  end(): Promise<void>;
}

async function main(args: readonly string[]): Promise<void> {
  if (args.includes("--help")) return console.log(USAGE);
  const options = readOptions(args);
  const clients = await clientsOf(options.clients);
  const broker = await brokerOf(options);
  try {
    const results = await measureAll(options, clients, broker);
    const versions = clients.map(({ name, version }) => `${name} ${version}`);
    const tables = clientTables(results, comparisonsOf(clients));
    console.log(`${versions.join(", ")}; Node.js ${process.version}\n\n${tables}`);
    if (options.json === undefined) return;
    writeFileSync(options.json, `${JSON.stringify(results, undefined, 1)}\n`);
  } finally {
    await broker.end();
  }
}

async function brokerOf({ on }: Options): Promise<Broker> {
  if (on !== undefined) return { ...on, end: () => Promise.resolve() };
  const dataDir = await temporaryFolder("bench-clients");
  const overrides = ["odradek.reactors=1", "log.segment.delete.delay.ms=100"];
  const joinsAtOnce = "group.initial.rebalance.delay.ms=0";
  const port = await freePort();
  const node = await startProcess({ port, dataDir, overrides: [...overrides, joinsAtOnce] });
  return {
    address: node.address,
    pid: node.pid,
    async end() {
      await node.stop();
      await removeFolder(dataDir);
    },
  };
}

async function measureAll(
  { rounds, part, only, isTuned }: Options,
  clients: readonly MeasuredClient[],
  broker: Broker,
): Promise<Results> {
  const collected = new Collected();
  await using topics = new BenchTopics(broker.address);
  const rows = rowsOf(part).filter(({ name }) => only.test(name));
  for (let round = 0; round < rounds; round++) {
    for (const row of rows) {
      for (const client of inTurn(clients, round)) {
        if (!can(client, row)) continue;
        const at = `round ${round + 1}  ${row.name}  ${client.name}`;
        try {
          const figures = await measure(client, row, { broker, topics, isTuned });
          collected.add(row.name, { subject: client.name, round }, figures);
          console.error(`${at}  ${brief(figures)}`);
        } catch (error) {
          // The others of a long run are worth keeping: one is missing, and the run has failed.
          console.error(`FAILED  ${at}  ${reason(error)}`);
          process.exitCode = 1;
        }
      }
    }
  }
  return {
    when: new Date().toISOString(),
    node: process.version,
    processors: availableParallelism(),
    rounds,
    subjects: clients.map(({ name }) => name),
    rows: collected.rows,
  };
}

/** Each client begins in turn, so that none always follows the same other. */
function inTurn<T>(all: readonly T[], round: number): T[] {
  const first = round % all.length;
  const turned = [...all.slice(first), ...all.slice(0, first)];
  return Math.floor(round / all.length) % 2 === 0 ? turned : turned.toReversed();
}

interface Surroundings {
  readonly broker: Broker;
  readonly topics: BenchTopics;
  readonly isTuned: boolean;
}

async function measure(
  { source }: MeasuredClient,
  row: Row,
  { broker, topics, isTuned }: Surroundings,
): Promise<Figures> {
  const topic = await topics.for(row);
  const { address, pid: brokerPid } = broker;
  const job: Job = { source, row, address, isTuned, topic, brokerPid };
  try {
    const flags = ["--conditions=odradek", "--disable-warning=ExperimentalWarning"];
    const printed = await runCommand(process.execPath, [...flags, MEASURED, JSON.stringify(job)]);
    return JSON.parse(printed.trim().split("\n").at(-1) ?? "") as Figures;
  } finally {
    await topics.done(row, topic);
  }
}

function brief(figures: Figures): string {
  return Object.entries(figures)
    .map(([metric, value]) => `${metric} ${numberText(value)}`)
    .join(", ");
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  console.error(`bench: ${reason(error)}`);
  process.exit(1);
}
