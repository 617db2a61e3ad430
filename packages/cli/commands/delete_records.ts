// odradek delete-records: cuts off the beginning of partitions (kafka-delete-records).

import { Admin, BrokerRefused, type Cluster, type RecordsToDelete } from "@odradek/client";
import { chunks } from "@odradek/operations/diagnosis/collect/lines";
import { loadTopics } from "@odradek/operations/topic_metadata";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { readJson } from "../input/json_file.ts";
import { checkVersion, mapPartitions, readTopicPartition } from "../input/partition_list.ts";
import { printJson } from "../json_output.ts";
import type { Terminal } from "../terminal.ts";

interface DeleteRecordsFlags {
  readonly offsetJsonFile: string;
  readonly dryRun?: boolean;
  readonly json?: boolean;
}

/** The client sends a request for each partition. */
const PARTITIONS_IN_FLIGHT = 5000;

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
      .option("--dry-run", "only count the records, and name the groups that still need them")
      .option("--json", "output as JSON")
      .action((flags: DeleteRecordsFlags) => run(flags, terminal));
  },
};

async function run(flags: DeleteRecordsFlags, terminal: Terminal): Promise<void> {
  const cuts = await readCuts(flags.offsetJsonFile, terminal);
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  const admin = new Admin(cluster);
  await loadTopics(cluster, cuts);
  checkPartitions(cluster, cuts);
  if (flags.dryRun === true) return await preview(cluster, cuts, { flags, terminal });
  if (flags.json !== true) terminal.print("Executing records delete operation");
  const outcomes = new Map<RecordsToDelete, number | BrokerRefused>();
  for (const batch of chunks(cuts, PARTITIONS_IN_FLIGHT)) {
    for (const [cut, outcome] of await admin.deleteRecords(batch)) outcomes.set(cut, outcome);
  }
  if (flags.json === true) await printJson(terminal, jsonOf(outcomes));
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

async function preview(
  cluster: Cluster,
  cuts: readonly RecordsToDelete[],
  { flags, terminal }: { readonly flags: DeleteRecordsFlags; readonly terminal: Terminal },
): Promise<void> {
  const { previewChange } = await import("@odradek/operations/assessment/assess");
  const { warnings, obstacles } = await previewChange(cluster, { deleteRecords: cuts });
  if (flags.json === true) await printJson(terminal, { warnings, obstacles });
  else for (const line of [...warnings, "Dry run: nothing was deleted"]) terminal.print(line);
  if (obstacles.length > 0) throw new Failure(obstacles.join(". "));
}

function jsonOf(outcomes: ReadonlyMap<RecordsToDelete, number | BrokerRefused>): object {
  return {
    partitions: [...outcomes].map(([{ topic, partition }, outcome]) =>
      outcome instanceof BrokerRefused
        ? { topic, partition, error: outcome.error, message: outcome.message }
        : { topic, partition, lowWatermark: outcome }
    ),
  };
}

/** Fails at once for an unknown partition, for which Kafka's tool waits a minute. */
function checkPartitions({ view: { topics } }: Cluster, cuts: readonly RecordsToDelete[]): void {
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
  const cuts = mapPartitions(document.field("partitions"), (entry) => ({
    ...readTopicPartition(entry),
    offset: entry.field("offset").integer(),
  }));
  document.checkUnreadFields(terminal);
  const byName = Map.groupBy(cuts, ({ topic, partition }) => `${topic}-${partition}`);
  const duplicates = [...byName].filter(([, all]) => all.length > 1).map(([name]) => name);
  if (duplicates.length === 0) return cuts;
  const names = duplicates.join(",");
  throw new Failure(`Offset json file contains duplicate topic partitions: ${names}`);
}
