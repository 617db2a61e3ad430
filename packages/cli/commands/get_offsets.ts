// odradek get-offsets: where the logs of partitions begin and end, or which offset belongs to a
// time (kafka-get-offsets).

import { Admin, BrokerRefused, OFFSET_TIMES, type TopicView } from "@odradek/client";
import { lookUpOffsets } from "@odradek/operations/groups/log_offsets";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { parsePartitionPatterns, partitionPattern } from "../flags/partition_pattern.ts";
import { addNameArgument, type NamesFlag } from "../grammar/names.ts";
import type { Terminal } from "../terminal.ts";
import { selectTopics } from "../topics/select.ts";

interface GetOffsetsFlags extends NamesFlag {
  readonly topic?: string;
  readonly partitions?: string;
  readonly topicPartitions?: string;
  readonly time: string;
  readonly excludeInternalTopics?: boolean;
  readonly json?: boolean;
}

export const getOffsets: CliCommand = {
  name: "get-offsets",
  examples: ["odradek get-offsets orders", "odradek get-offsets orders --time earliest"],
  describe(program, terminal) {
    addConnectionFlags(program);
    program
      .option("--topic <name>", "only topics that match a regular expression")
      .option("--partitions <0,1,…>", "only these partitions")
      .option("--topic-partitions <t:1,u:0-3,…>", "topic and partition patterns")
      .option("--time <time>", "latest, earliest, max-timestamp, … or Unix time in ms", "latest")
      .option("--exclude-internal-topics", "exclude internal topics, such as __consumer_offsets")
      .option("--json", "output as JSON")
      .action((flags: GetOffsetsFlags) => run(flags, terminal));
    addNameArgument(program, {
      usage: "[topics...]",
      flag: "--topic",
      isApart: true,
      alternatives: ["--topic-partitions"],
    });
  },
};

async function run(flags: GetOffsetsFlags, terminal: Terminal): Promise<void> {
  if (flags.topicPartitions !== undefined && (flags.topic ?? flags.partitions) !== undefined) {
    throw wrong("--topic-partitions cannot be used with --topic or --partitions");
  }
  const timestamp = parseTime(flags.time);
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  const admin = new Admin(cluster);
  const queries = select(await selectTopics({ admin, flags: { names: flags.names } }), flags)
    .map((which) => ({ ...which, timestamp }));
  if (queries.length === 0) {
    throw wrong("Could not match any topic-partitions with the specified filters");
  }
  const found = await lookUpOffsets(cluster, queries);
  const offsets: (Selected & { readonly offset: number })[] = [];
  for (const query of queries) {
    const { topic, partition } = query;
    const outcome = found.get(query);
    if (outcome === undefined || outcome instanceof BrokerRefused) {
      const why = `due to error: ${outcome?.message}`;
      const what = `Skip getting offsets for topic-partition ${topic}-${partition} ${why}`;
      terminal.remark(what, "warning");
    } else if (outcome.offset >= 0) offsets.push({ topic, partition, offset: outcome.offset });
  }
  if (flags.json === true) return terminal.print(JSON.stringify({ offsets }));
  for (const { topic, partition, offset } of offsets) {
    terminal.print(`${topic}:${partition}:${offset}`);
  }
}

interface Selected {
  readonly topic: string;
  readonly partition: number;
}

/** In the order of their texts, as Kafka's tool prints them: t-10 before t-2. */
function select(topics: readonly TopicView[], flags: GetOffsetsFlags): Selected[] {
  const matches = flags.topicPartitions === undefined
    ? partitionPattern(flags.topic, flags.partitions)
    : parsePartitionPatterns(flags.topicPartitions);
  const all = topics.filter(({ isInternal }) => !(isInternal && flags.excludeInternalTopics))
    .flatMap(({ name, partitions }) =>
      partitions.map(({ partition }) => ({ topic: name, partition }))
    );
  const text = ({ topic, partition }: Selected): string => `${topic}-${partition}`;
  return all.filter(matches).sort((a, b) => (text(a) < text(b) ? -1 : 1));
}

function parseTime(text: string): number {
  const named = Object.entries(OFFSET_TIMES).find(([name]) => name === text)?.[1];
  if (named !== undefined) return named;
  if (/^-?\d+$/.test(text)) return Number(text);
  const names = Object.entries(OFFSET_TIMES).map(([name, time]) => `${time} or ${name}`);
  throw wrong(
    `Malformed time argument ${text}. Please use ${names.join(" / ")}, ` +
      "or a specified long format timestamp",
  );
}

function wrong(message: string): Failure {
  return new Failure(`Error occurred: ${message}`);
}
