// odradek delete-records: cuts off the beginning of partitions (kafka-delete-records).

import { Admin, BrokerRefused, type RecordsToDelete } from "@odradek/client";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { readJson } from "../input/json_file.ts";
import { checkVersion, readTopicPartition } from "../input/partition_list.ts";
import type { Terminal } from "../terminal.ts";

interface DeleteRecordsFlags {
  readonly offsetJsonFile: string;
  readonly json?: boolean;
}

export const deleteRecords: CliCommand = {
  name: "delete-records",
  describe(program, terminal) {
    addConnectionFlags(program);
    program
      .requiredOption(
        "--offset-json-file <file>",
        "new log start offsets: " +
          '{"partitions":[{"topic":"t","partition":0,"offset":5}],"version":1}; offset -1 is the ' +
          "high watermark",
      )
      .option("--json", "output as JSON")
      .action((flags: DeleteRecordsFlags) => run(flags, terminal));
  },
};

async function run(flags: DeleteRecordsFlags, terminal: Terminal): Promise<void> {
  const cuts = await readCuts(flags.offsetJsonFile, terminal);
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  const admin = new Admin(cluster);
  await checkPartitions(admin, cuts);
  if (flags.json !== true) terminal.print("Executing records delete operation");
  const outcomes = await admin.deleteRecords(cuts);
  if (flags.json === true) terminal.print(jsonOf(outcomes));
  else terminal.print("Records delete operation completed:");
  let failures = 0;
  for (const [{ topic, partition }, outcome] of outcomes) {
    const what = `partition: ${topic}-${partition}`;
    if (outcome instanceof BrokerRefused) {
      failures++;
      if (flags.json === true) terminal.remark(`${topic}-${partition}: ${outcome.message}`, "bad");
      else terminal.print(`${what}\t${terminal.paint("bad", "error:")} ${outcome.message}`);
    } else if (flags.json !== true) terminal.print(`${what}\tlow_watermark: ${outcome}`);
  }
  if (failures > 0) throw new Failure("");
}

function jsonOf(outcomes: ReadonlyMap<RecordsToDelete, number | BrokerRefused>): string {
  return JSON.stringify({
    partitions: [...outcomes].map(([{ topic, partition }, outcome]) =>
      outcome instanceof BrokerRefused
        ? { topic, partition, error: outcome.error, message: outcome.message }
        : { topic, partition, lowWatermark: outcome }
    ),
  });
}

/** A partition that nobody knows will not come: Kafka's tool waits a minute for it. */
async function checkPartitions(admin: Admin, cuts: readonly RecordsToDelete[]): Promise<void> {
  const topics = new Map((await admin.listTopics()).map((topic) => [topic.name, topic]));
  const unknown = cuts.filter(({ topic, partition }) =>
    topics.get(topic)?.partitions[partition] === undefined
  );
  if (unknown.length === 0) return;
  const names = unknown.map(({ topic, partition }) => `${topic}-${partition}`);
  throw new Failure(`Unknown partition ${names.join(", ")}: nothing was deleted`);
}

async function readCuts(path: string, terminal: Terminal): Promise<RecordsToDelete[]> {
  const document = await readJson(path);
  checkVersion(document);
  const cuts = document.field("partitions").map((entry) => ({
    ...readTopicPartition(entry),
    offset: entry.field("offset").integer(),
  }));
  document.warnOfIgnoredFields(terminal);
  const byName = Map.groupBy(cuts, ({ topic, partition }) => `${topic}-${partition}`);
  const duplicates = [...byName].filter(([, all]) => all.length > 1).map(([name]) => name);
  if (duplicates.length === 0) return cuts;
  const names = duplicates.join(",");
  throw new Failure(`Offset json file contains duplicate topic partitions: ${names}`);
}
