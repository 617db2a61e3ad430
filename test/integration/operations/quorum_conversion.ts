// Kafka's own tools make a static quorum dynamic (KIP-853) and replace a voter, under load.

import { deepStrictEqual, match } from "node:assert";
import { appendFile, rm } from "node:fs/promises";
import { parseArgs } from "node:util";
import { Consumer, connect, unwrap } from "@odradek/client";
import { quorumOf } from "@odradek/operations/snapshot/read";
import { DEDICATED_ROLES, startCluster } from "../../harness/cluster.ts";
import { untilHealthy } from "../../harness/health.ts";
import { kafkaTool } from "../../harness/java/kafka.ts";
import { CLUSTER_ID } from "../../harness/layout.ts";
import { NumberedLoad } from "../../harness/load.ts";
import { runCommand } from "../../harness/run_command.ts";
import { eventually, until } from "../../harness/wait.ts";
import { problemsOf, readAll } from "../../history/read_back.ts";
import { HistoryRecorder } from "../../history/recorder.ts";

const TARGET = { topic: "orders", partitions: 6 };
const RECORDS_PER_STEP = 100;

const { values: flags } = parseArgs({
  options: { dedicated: { type: "boolean" }, quick: { type: "boolean" } },
});
const size = flags.quick ? 1 : 3;

await using nodes = await startCluster({
  nodes: flags.dedicated && !flags.quick ? DEDICATED_ROLES : size,
  quorum: "static",
  config: [`min.insync.replicas=${Math.min(size, 2)}`],
});
await using cluster = connect(nodes.addresses);
await using history = new HistoryRecorder(`${nodes.folder}/history.jsonl`);
const { admin } = cluster;

await untilHealthy(nodes, size);
const topic = { name: TARGET.topic, partitions: TARGET.partitions, replicationFactor: size };
await eventually(async () => unwrap((await admin.createTopics([topic])).get(topic)));
const load = new NumberedLoad(nodes.addresses, { ...TARGET, recordsPerSecond: 200, history });
try {
  await completed("the static quorum serves");
  await convert();
  if (!flags.quick) await dependOn(await replaceLeader());
} finally {
  await load.stop();
}
load.check();
const count = await readAll({ consumer: new Consumer(cluster), admin, history }, TARGET);
deepStrictEqual([...(await problemsOf(history)), ...nodes.unexpectedExits], []);
deepStrictEqual(count, load.acknowledged);
console.log(`ok   all ${count} records were read exactly once`);

async function convert(): Promise<void> {
  deepStrictEqual((await readQuorum()).isDynamic, false);
  const output = await tool("kafka-features", "upgrade", "--release-version", "4.4");
  match(output, /^kraft\.version was upgraded to 1\./m);
  match(output, /^metadata\.version was upgraded/m);
  deepStrictEqual((await readQuorum()).isDynamic, true);
  await completed("kafka-features has made the quorum dynamic");
}

/** Gives the active controller an empty disk, and returns its id. */
async function replaceLeader(): Promise<number> {
  const { leaderId: id, voters } = await readQuorum();
  const lost = voters.find((voter) => voter.id === id)?.directoryId;
  await nodes.kill(id);
  await rm(nodes.folderOf(id), { recursive: true });
  await completed(`voter ${id} has lost its disk`);
  const key = [`--controller-id=${id}`, `--controller-directory-id=${lost}`];
  await tool("kafka-metadata-quorum", "remove-controller", ...key);
  const dynamic = [
    "controller.quorum.voters=",
    `controller.quorum.bootstrap.servers=${nodes.controllerAddresses}`,
  ];
  nodes.addConfig(id, dynamic);
  await appendFile(nodes.fileOf(id), dynamic.join("\n"));
  const format = ["format", "--cluster-id", CLUSTER_ID, "--config", nodes.fileOf(id)];
  await runCommand(...kafkaTool("kafka-storage", [...format, "--no-initial-controllers"]));
  await nodes.start(id);
  await until(async () => (await readQuorum()).fetchingObservers?.includes(id));
  await tool("kafka-metadata-quorum", "--command-config", nodes.fileOf(id), "add-controller");
  await untilHealthy(nodes, size);
  await completed(`kafka-metadata-quorum has replaced voter ${id}`);
  return id;
}

/** Kills each other voter in turn, so that elections and commits need the new one. */
async function dependOn(replaced: number): Promise<void> {
  for (const id of nodes.controllers.filter((other) => other !== replaced)) {
    await nodes.kill(id);
    const probe = { name: `without-${id}`, partitions: 1, replicationFactor: 1 };
    unwrap((await admin.createTopics([probe])).get(probe));
    await completed(`the quorum commits without voter ${id}`);
    await nodes.start(id);
    await untilHealthy(nodes, size);
  }
}

async function readQuorum() {
  return quorumOf(await admin.describeQuorum());
}

function tool(name: string, ...args: string[]): Promise<string> {
  return runCommand(...kafkaTool(name, ["--bootstrap-server", nodes.addresses, ...args]));
}

async function completed(step: string): Promise<void> {
  await load.reaches(load.acknowledged + RECORDS_PER_STEP);
  console.log(`ok   ${step}`);
}
