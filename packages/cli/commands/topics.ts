// odradek topics: creates, lists, describes, alters and deletes topics (kafka-topics).

import { Admin } from "@odradek/client";
import { Option } from "commander";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { failureText } from "../failure_text.ts";
import { addAllowUnknownFlag } from "../flags/allow_unknown.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { gatherConfig } from "../flags/units.ts";
import { integer, nodeIdArgument } from "../flags/values.ts";
import { addVerbs, type VerbNames, type Verbs } from "../grammar/verbs.ts";
import { ALLOW_DATA_LOSS } from "../operations/assessed.ts";
import type { Terminal } from "../terminal.ts";
import { alterTopics } from "../topics/alter.ts";
import { createTopics } from "../topics/create.ts";
import { deleteTopics } from "../topics/delete.ts";
import { describeTopics } from "../topics/describe.ts";
import type { TopicsContext, TopicsFlags } from "../topics/flags.ts";
import { listTopics } from "../topics/list.ts";

const ACTIONS: Readonly<Record<string, (context: TopicsContext) => Promise<void>>> = {
  list: listTopics,
  describe: describeTopics,
  create: createTopics,
  alter: alterTopics,
  delete: deleteTopics,
  sizes: async (context) => (await import("../topics/sizes.ts")).showSizes(context),
};

const PATTERN = ["--topic <pattern>", "the topics that match a regular expression"] as const;

function topicNames(usage: string, help: string): VerbNames {
  return { usage, help, flag: "--topic", isApart: true };
}

const VERBS: Verbs = {
  list: { help: "list topic names", flags: [PATTERN, "--exclude-internal"] },
  describe: {
    help: "show topics and their partitions",
    names: { ...topicNames("[topics...]", "topics (default: all)"), alternatives: ["--topic-id"] },
    flags: [
      PATTERN,
      "--topic-id",
      "--if-exists",
      "--exclude-internal",
      "--under-replicated-partitions",
      "--under-min-isr-partitions",
      "--at-min-isr-partitions",
      "--unavailable-partitions",
      "--topics-with-overrides",
      "--partition-size-limit-per-response",
    ],
  },
  create: {
    help: "create topics",
    names: topicNames("<topics...>", "the names of the new topics"),
    flags: [
      "--partitions",
      "--replication-factor",
      "--replica-assignment",
      "--config",
      "--if-not-exists",
      "--allow-data-loss",
    ],
  },
  alter: {
    help: "add partitions, or change the replication factor or configs",
    names: topicNames("<topics...>", "the topics to change"),
    flags: [
      PATTERN,
      ["--partitions <n>", "the new number of partitions"],
      ["--replication-factor <n>", "the new replication factor"],
      "--replica-assignment",
      "--config",
      "--if-exists",
      "--exclude-internal",
      "--allow-data-loss",
      "--allow-unknown",
    ],
  },
  delete: {
    help: "delete topics",
    names: topicNames("<topics...>", "the topics to delete"),
    flags: [PATTERN, "--if-exists", "--exclude-internal", "--allow-data-loss"],
  },
  sizes: {
    help: "show which topics fill the disks, largest first",
    names: topicNames("[topics...]", "topics (default: all)"),
    flags: [PATTERN, "--exclude-internal", "--broker", "--log-dir"],
  },
};

export const topics: CliCommand = {
  name: "topics",
  examples: [
    "odradek topics create orders --partitions 3 --config retention.ms=7d",
    "odradek topics list",
    "odradek topics describe orders",
    "odradek topics alter orders --partitions 6",
    "odradek topics delete orders invoices",
    "odradek topics sizes --broker 1",
  ],
  describe(program, terminal) {
    addConnectionFlags(program);
    program
      .option("--topic <name>", "a topic; a regular expression except with --create")
      .option("--topic-id <id>", "the topic with this id")
      .option("--partitions <n>", "number of partitions (default: cluster config)", integer)
      .option("--replication-factor <n>", "replication factor (default: cluster config)", integer)
      .option("--replica-assignment <0:1,1:2>", "broker ids for each partition")
      .option("--config <key=value>", "a config, such as retention.ms=7d; repeatable", gatherConfig)
      .option("--if-not-exists", "do nothing if the topic exists")
      .option("--if-exists", "do nothing if the topic does not exist")
      .option("--exclude-internal", "exclude internal topics, such as __consumer_offsets")
      .option("--under-replicated-partitions", "only under-replicated partitions")
      .option("--under-min-isr-partitions", "only partitions below min.insync.replicas")
      .option("--at-min-isr-partitions", "only partitions at min.insync.replicas")
      .option("--unavailable-partitions", "only partitions without a leader")
      .option("--topics-with-overrides", "only topics with config overrides")
      .option("--partition-size-limit-per-response <n>", "partitions per request", integer)
      .option("--broker <id>", "only the disks of this broker", nodeIdArgument)
      .option("--log-dir <name>", "only the log directories with this path")
      .option(...ALLOW_DATA_LOSS)
      .option("--json", "output as JSON");
    addAllowUnknownFlag(program);
    program.addOption(new Option("--delete-config <name>").hideHelp());
    addVerbs(program, VERBS, (flags: TopicsFlags) => runTopics(flags, terminal));
  },
};

async function runTopics(flags: TopicsFlags, terminal: Terminal): Promise<void> {
  const asked = Object.keys(ACTIONS).filter((name) => Object.hasOwn(flags, name));
  const action = ACTIONS[asked[0] ?? ""];
  if (action === undefined || asked.length > 1) {
    const all = "--list, --describe, --create, --alter or --delete";
    throw new Failure(`Command must include exactly one action: ${all}`);
  }
  if (flags.deleteConfig !== undefined) {
    throw new Failure("Use `odradek configs alter --delete-config` instead of --delete-config");
  }
  if (/create|alter|delete/.test(asked[0] ?? "") && (flags.names ?? flags.topic) === undefined) {
    throw new Failure('Missing required argument "[topic]"');
  }
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  try {
    await action({ cluster, admin: new Admin(cluster), flags, terminal });
  } catch (error) {
    if (error instanceof Failure && (error.exitCode !== 1 || flags.sizes === true)) throw error;
    // On standard output, as Kafka's tool does.
    const [first, ...rest] = [error instanceof Failure ? error.lines : failureText(error)].flat();
    const head = `Error while executing topic command : ${first}`;
    throw new Failure([head, ...rest], { to: "stdout" });
  }
}
