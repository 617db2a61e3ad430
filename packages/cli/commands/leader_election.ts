// odradek leader-election: gives partitions their preferred leader back, or where no replica is in
// sync, any that lives (kafka-leader-election) or the most complete one.

import type { TopicPartition } from "@odradek/base";
import { Admin, BrokerRefused, type ElectedPartition, type ElectionType } from "@odradek/client";
import { Option } from "commander";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { showFailure } from "../failure_text.ts";
import { addAllowUnknownFlag } from "../flags/allow_unknown.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { integer } from "../flags/values.ts";
import { readJson } from "../input/json_file.ts";
import { readPartitionList, readTopicPartition } from "../input/partition_list.ts";
import { readUnresponsive, warnOfUnknown } from "../operations/unknown.ts";
import type { Terminal } from "../terminal.ts";

export interface ElectionFlags {
  readonly electionType: ElectionType;
  readonly topic?: string;
  readonly partition?: number;
  readonly allTopicPartitions?: boolean;
  readonly pathToJsonFile?: string;
  readonly json?: boolean;
}

interface CommandFlags extends Omit<ElectionFlags, "electionType"> {
  readonly electionType: ElectionType | "most-complete";
  readonly execute?: boolean;
  readonly allowUnknown?: boolean;
  readonly allowDataLoss?: boolean;
}

const WHICH = "--topic, --all-topic-partitions, --path-to-json-file";
const FORM = '{"partitions":[{"topic":"t","partition":0}]}';

export const leaderElection: CliCommand = {
  name: "leader-election",
  describe(program, terminal) {
    addConnectionFlags(program);
    program
      .addOption(
        new Option(
          "--election-type <type>",
          "preferred: elect the preferred replica; unclean: elect any live replica of a " +
            "leaderless partition, which can lose records; most-complete: show the replicas of " +
            "leaderless partitions, and plan an unclean election of the most complete ones",
        ).makeOptionMandatory().argParser(electionType),
      )
      .option("--topic <name>", "the topic, with --partition")
      .option("--partition <n>", "the partition, with --topic", integer)
      .option("--all-topic-partitions", "all eligible partitions")
      .option("--path-to-json-file <file>", `these partitions: ${FORM}`)
      .option("--json", "output as JSON")
      .option("--execute", "with most-complete: execute the plan (default: only print it)")
      .option(
        "--allow-data-loss",
        "with most-complete: proceed even if a withheld replica has more records",
      );
    addAllowUnknownFlag(program).action((flags: CommandFlags) => run(flags, terminal));
  },
};

function electionType(text: string): CommandFlags["electionType"] {
  const type = text.toLowerCase();
  if (type === "preferred" || type === "unclean" || type === "most-complete") return type;
  throw new Failure(`--election-type must be preferred, unclean or most-complete, not "${text}"`);
}

async function run(given: CommandFlags, terminal: Terminal): Promise<void> {
  const partitions = await partitionsOf(given, terminal);
  if (given.electionType === "most-complete") {
    const { mostCompleteElection } = await import("../elections/most_complete.ts");
    const { runOperation } = await import("../operations/run_operation.ts");
    return await runOperation(given, terminal, mostCompleteElection(partitions, given));
  }
  if (given.execute || given.allowUnknown || given.allowDataLoss) {
    throw new Failure(
      "--execute, --allow-unknown and --allow-data-loss need --election-type most-complete. " +
        "The other types elect at once",
    );
  }
  const flags: ElectionFlags = { ...given, electionType: given.electionType };
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  tell(await new Admin(cluster).electLeaders(flags.electionType, partitions), flags, terminal);
  // The controller regards a leader as valid until it is fenced.
  warnOfUnknown(await readUnresponsive(cluster), terminal);
}

/** Failure unless exactly one of the ways to name them is used. */
export async function partitionsOf(
  flags: CommandFlags,
  terminal: Terminal,
): Promise<TopicPartition[] | "all"> {
  const { topic, partition, allTopicPartitions, pathToJsonFile } = flags;
  const ways = [topic, allTopicPartitions, pathToJsonFile].filter((one) => one !== undefined);
  if (ways.length !== 1) throw new Failure(`Exactly one of these is required: ${WHICH}`);
  if ((topic === undefined) !== (partition === undefined)) {
    throw new Failure("--topic and --partition must be used together");
  }
  if (pathToJsonFile !== undefined) {
    const document = await readJson(pathToJsonFile);
    const partitions = readPartitionList(document, readTopicPartition);
    document.checkUnreadFields(terminal);
    return partitions;
  }
  return topic === undefined || partition === undefined ? "all" : [{ topic, partition }];
}

/** Failure if one could not be elected. */
export function tell(
  elected: readonly ElectedPartition[],
  { electionType, json }: ElectionFlags,
  terminal: Terminal,
): void {
  const type = electionType.toUpperCase();
  const { done = [], needless = [], failed = [] } = Object.groupBy(elected, ({ outcome }) => {
    if (outcome === true) return "done";
    return outcome.error === "ELECTION_NOT_NEEDED" ? "needless" : "failed";
  });
  if (json === true) terminal.print(jsonOf(elected));
  else {
    const names = (some: readonly ElectedPartition[]) => some.map(nameOf).sort().join(", ");
    const ended = `leader election (${type}) for partitions`;
    if (done.length > 0) terminal.print(`Successfully completed ${ended} ${names(done)}`);
    if (needless.length > 0) {
      terminal.print(`Valid replica already elected for partitions ${names(needless)}`);
    }
  }
  for (const one of failed) {
    const why = one.outcome instanceof BrokerRefused ? one.outcome.message : "";
    const what = `leader election (${type}) for partition: ${nameOf(one)}`;
    showFailure(terminal, `Error completing ${what}: ${why}`, json);
  }
  if (elected.length === 0) {
    const what = electionType === "preferred"
      ? "Every partition is led by its preferred replica"
      : "Every partition has a leader";
    terminal.remark(`${what}: no election was needed`);
  }
  if (failed.length > 0) throw new Failure(`${failed.length} replica(s) could not be elected`);
}

function jsonOf(elected: readonly ElectedPartition[]): string {
  return JSON.stringify({
    partitions: elected.map(({ topic, partition, outcome }) =>
      outcome instanceof BrokerRefused
        ? { topic, partition, error: outcome.error, message: outcome.message }
        : { topic, partition, isElected: true }
    ),
  });
}

function nameOf({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`;
}
