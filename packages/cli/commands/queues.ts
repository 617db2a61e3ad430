// odradek queues: counts the waiting, running, delayed and dead jobs of share groups.

import { runAtMost } from "@odradek/base/async/at_most";
import { shellName } from "@odradek/base/texts/shell_word";
import { BrokerRefused, type Cluster } from "@odradek/client";
import { kindOf } from "@odradek/operations/groups/kinds";
import { listReachableGroups } from "@odradek/operations/groups/listing";
import { type QueueStatus, readQueue } from "@odradek/operations/queues/status";
import { durationText } from "@odradek/operations/texts";
import type { Command } from "commander";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { type Cell, NONE, printTable } from "../groups/table.ts";
import type { Terminal } from "../terminal.ts";

interface QueuesFlags {
  readonly json?: boolean;
}

const COLUMNS: readonly (readonly [string, (status: QueueStatus) => Cell | null])[] = [
  ["QUEUE", ({ queue }) => queue],
  ["WORKERS", ({ workers }) => workers],
  ["WAITING", ({ waiting }) => waiting],
  ["RUNNING", ({ running }) => running],
  ["DELAYED", ({ delayed }) => delayed],
  ["DEAD", ({ dead }) => dead],
  [
    "OLDEST",
    ({ waiting, oldestSeconds: age }) =>
      waiting && age !== null ? durationText(age * 1000) : null,
  ],
];
/** A running scheduler commits within seconds. */
const OVERDUE_SECONDS = 60;
/** In an outage, each queue can take until its timeout. */
const QUEUES_IN_FLIGHT_MAX = 16;

export const queues: CliCommand = {
  name: "queues",
  examples: ["odradek queues list", "odradek queues describe mailers --json"],
  describe(program, terminal) {
    const verb = (name: string, help: string): Command => {
      const command = program.command(name, { isDefault: name === "list" }).description(help);
      addConnectionFlags(command);
      return command.option("--json", "output as JSON");
    };
    verb("list", "count the jobs of all queues").action((flags: QueuesFlags) =>
      run([], flags, terminal),
    );
    verb("describe", "count the jobs of these queues")
      .argument("<queues...>", "the names of share groups")
      .action((names: string[], flags: QueuesFlags) => run(names, flags, terminal));
  },
};

/** Throws Failure, after the output, if a count could not be read. */
async function run(given: string[], flags: QueuesFlags, terminal: Terminal): Promise<void> {
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  const problems: string[] = [];
  const names = given.length > 0 ? [...new Set(given)] : await listQueues(cluster, problems);
  const found = new Map<string, QueueStatus>();
  const reads = names.map((name) => async () => {
    try {
      found.set(name, await readQueue(cluster, name));
    } catch (error) {
      if (!(error instanceof BrokerRefused)) throw error;
      problems.push(`Cannot describe queue ${name}: ${error.message}`);
    }
  });
  await runAtMost(QUEUES_IN_FLIGHT_MAX, reads);
  const all = names.flatMap((name) => found.get(name) ?? []);
  if (flags.json === true) terminal.print(JSON.stringify({ queues: all }));
  else if (all.length > 0) print(all, terminal);
  else if (problems.length === 0)
    terminal.remark("No queue is visible: one appears with its first worker, and needs Describe");
  for (const one of all) {
    if (!one.isReadable) problems.push(...one.problems);
    else if (one.problems.length > 0) terminal.remark(one.problems, "warning");
  }
  if (problems.length > 0) throw new Failure(problems);
}

async function listQueues(cluster: Cluster, problems: string[]): Promise<string[]> {
  const { groups, unknown } = await listReachableGroups(cluster);
  problems.push(...unknown.map(({ message }) => message));
  const names = groups.filter((one) => kindOf(one) === "share").map(({ groupId }) => groupId);
  return [...new Set(names)].sort();
}

function print(all: readonly QueueStatus[], terminal: Terminal): void {
  printTable(
    terminal,
    COLUMNS.map(([title]) => ({ title, width: title.length + 1, isRagged: title === "OLDEST" })),
    all.map((status) => COLUMNS.map(([, cell]) => cell(status) ?? NONE)),
  );
  for (const { queue, dead, deadLetterTopics, overdueSeconds } of all) {
    for (const topic of dead ? deadLetterTopics : []) {
      const command = `odradek dead-letters list ${shellName("--topic", topic)}`;
      terminal.remark(`To see the dead letters of ${queue}, run \`${command}\``);
    }
    if (overdueSeconds === null || overdueSeconds < OVERDUE_SECONDS) continue;
    const what = `The scheduler of ${queue} is ${durationText(overdueSeconds * 1000)} behind`;
    terminal.remark(`${what}: start a worker of @odradek/client, or its schedule()`, "warning");
  }
}
