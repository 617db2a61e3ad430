// odradek topics: creates, lists, describes, alters and deletes topics (kafka-topics).

import { Admin } from "@odradek/client";
import { Option } from "commander";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { failureText } from "../failure_text.ts";
import { addAllowUnknownFlag } from "../flags/allow_unknown.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { gatherProperty, integer } from "../flags/values.ts";
import { ALLOW_DATA_LOSS } from "../operations/assessed.ts";
import type { Terminal } from "../terminal.ts";
import { alterTopics } from "../topics/alter.ts";
import { createTopic } from "../topics/create.ts";
import { deleteTopics } from "../topics/delete.ts";
import { describeTopics } from "../topics/describe.ts";
import type { TopicsContext, TopicsFlags } from "../topics/flags.ts";
import { listTopics } from "../topics/list.ts";

const ACTIONS: Readonly<Record<string, (context: TopicsContext) => Promise<void>>> = {
  list: listTopics,
  describe: describeTopics,
  create: createTopic,
  alter: alterTopics,
  delete: deleteTopics,
};

export const topics: CliCommand = {
  name: "topics",
  examples: [
    "odradek topics --create --topic orders --partitions 3",
    "odradek topics --list",
    "odradek topics --describe --topic orders",
  ],
  describe(program, terminal) {
    addConnectionFlags(program);
    program
      .option("--list", "list topic names")
      .option("--describe", "show topics and their partitions")
      .option("--create", "create a topic")
      .option("--alter", "add partitions, or change the replication factor")
      .option("--delete", "delete topics")
      .option("--topic <name>", "a topic; a regular expression except with --create")
      .option("--topic-id <id>", "the topic to describe, by its id")
      .option("--partitions <n>", "number of partitions (default: cluster config)", integer)
      .option("--replication-factor <n>", "replication factor (default: cluster config)", integer)
      .option("--replica-assignment <0:1,1:2>", "broker ids for each partition")
      .option("--config <key=value>", "config of the new topic; repeatable", gatherProperty)
      .option("--if-not-exists", "do nothing if the topic exists")
      .option("--if-exists", "do nothing if the topic does not exist")
      .option("--exclude-internal", "exclude internal topics, such as __consumer_offsets")
      .option("--under-replicated-partitions", "only under-replicated partitions")
      .option("--under-min-isr-partitions", "only partitions below min.insync.replicas")
      .option("--at-min-isr-partitions", "only partitions at min.insync.replicas")
      .option("--unavailable-partitions", "only partitions without a leader")
      .option("--topics-with-overrides", "only topics with config overrides")
      .option("--partition-size-limit-per-response <n>", "partitions per request", integer)
      .option(...ALLOW_DATA_LOSS)
      .option("--json", "output as JSON");
    addAllowUnknownFlag(program);
    program.addOption(new Option("--delete-config <name>").hideHelp());
    program.action((flags: TopicsFlags & { deleteConfig?: string }) => runTopics(flags, terminal));
  },
};

async function runTopics(
  flags: TopicsFlags & { readonly deleteConfig?: string },
  terminal: Terminal,
): Promise<void> {
  const asked = Object.keys(ACTIONS).filter((name) => Object.hasOwn(flags, name));
  const action = ACTIONS[asked[0] ?? ""];
  if (action === undefined || asked.length > 1) {
    const all = "--list, --describe, --create, --alter or --delete";
    throw new Failure(`Command must include exactly one action: ${all}`);
  }
  if (flags.deleteConfig !== undefined) {
    throw new Failure("Use `odradek configs --alter --delete-config` instead of --delete-config");
  }
  if (/create|alter|delete/.test(asked[0] ?? "") && flags.topic === undefined) {
    throw new Failure('Missing required argument "[topic]"');
  }
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  try {
    await action({ cluster, admin: new Admin(cluster), flags, terminal });
  } catch (error) {
    if (error instanceof Failure && error.exitCode !== 1) throw error;
    // On standard output, as Kafka's tool does.
    const [first, ...rest] = [error instanceof Failure ? error.lines : failureText(error)].flat();
    const head = `Error while executing topic command : ${first}`;
    throw new Failure([head, ...rest], { to: "stdout" });
  }
}
