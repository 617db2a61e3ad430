// Writes transactions through a small local retention into MinIO, while leaders are killed and
// MinIO is stopped. Then every client must read exactly the committed records, and deleting the
// topic must empty the bucket.

import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { connect, unwrap } from "@odradek/client";
import { startCluster } from "../../harness/cluster.ts";
import { wholeNumber } from "../../harness/command_line.ts";
import { untilHealthy } from "../../harness/health.ts";
import { startMinio } from "../../harness/minio.ts";
import { TEST_REACTORS } from "../../harness/processes.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { Verdicts } from "../../harness/verdicts.ts";
import { until } from "../../harness/wait.ts";
import { PROMPT_TIERING } from "../brokers.ts";
import { untilDrained } from "../local_size.ts";
import { MB, megabytes, progress, reporting } from "../progress.ts";
import { READERS, readWithClient } from "./readers.ts";
import { PARTITIONS, TOPIC, TransactionWriter } from "./writer.ts";

const { values } = parseArgs({
  options: {
    mb: { type: "string", default: "10240" },
    "local-mb": { type: "string", default: "200" },
    kills: { type: "string", default: "6" },
    "outage-s": { type: "string", default: "60" },
    reactors: { type: "string", default: TEST_REACTORS },
  },
});
const localMb = wholeNumber("--local-mb", values["local-mb"], 1);
const totalMb = wholeNumber("--mb", values.mb, 8 * localMb);
const kills = wholeNumber("--kills", values.kills, 1);
const outageMs = wholeNumber("--outage-s", values["outage-s"], 1) * 1000;
/** Each kill and the outage get an equal share of the load. */
const phaseBytes = (totalMb * MB) / (kills + 1);
const retentionBytes = Math.floor((localMb * MB) / PARTITIONS);
const segmentBytes = Math.max(MB, Math.floor(retentionBytes / 4));
const readTimeoutMs = 120_000 + outageMs + 100 * totalMb;

await using minio = await startMinio();
await using nodes = await startCluster({
  config: [
    ...minio.config,
    ...PROMPT_TIERING,
    `odradek.reactors=${values.reactors}`,
    "log.segment.delete.delay.ms=100",
    "odradek.tiered.delete.delay.ms=1000",
    ...["offsets.topic", "transaction.state.log", "share.coordinator.state.topic"].map(
      (prefix) => `${prefix}.num.partitions=2`,
    ),
  ],
});
await using cluster = connect(nodes.addresses, { onWarning: () => undefined });
const { admin } = cluster;
const writer = new TransactionWriter(cluster);
const verdicts = new Verdicts();

async function leaderOf(partition: number): Promise<number> {
  const { partitions } = unwrap((await admin.describeTopics([TOPIC])).get(TOPIC));
  return partitions[partition]?.leader ?? -1;
}

/** Kills the leader halfway through a phase, and restarts it when it has a successor. */
async function killLeader(partition: number): Promise<void> {
  const dueBytes = writer.bytes + phaseBytes / 2;
  const leader = await leaderOf(partition);
  await until("the producers make progress", () => writer.bytes >= dueBytes);
  progress(`killing node ${leader}, the leader of partition ${partition}`);
  await nodes.kill(leader);
  await until("a new leader", async () => ![leader, -1].includes(await leaderOf(partition)));
  await nodes.start(leader);
  await untilHealthy(nodes, nodes.ids.length);
}

async function drain(): Promise<void> {
  const bytesMax = PARTITIONS * (retentionBytes + segmentBytes);
  for (const node of nodes.ids) await untilDrained(admin, { node, topic: TOPIC, bytesMax });
  progress(`each node has at most ${megabytes(bytesMax)} of ${megabytes(writer.bytes)} on disk`);
}

/** MinIO returns only after the phase is written, so the producers cannot have waited for it. */
async function interruptStore(): Promise<void> {
  await drain();
  const required = new Set(writer.committed);
  progress(`stopping MinIO for ${outageMs / 1000} s`);
  await minio.stop();
  const reading = readWithClient(nodes.addresses, AbortSignal.timeout(readTimeoutMs));
  const writing = writer.write(phaseBytes, outageMs).then(() => minio.start());
  const [lines] = await Promise.all([reading, writing]);
  judge("a consumer that starts during the outage", lines, required);
}

function judge(reader: string, lines: readonly string[], required: ReadonlySet<string>): void {
  const read = new Set(lines);
  verdicts.none(`${reader} reads ${required.size} committed records and no aborted one`, [
    ...(read.size < lines.length ? [`${lines.length - read.size} duplicates`] : []),
    ...[...read.difference(writer.committed)].map((line) => `not committed: ${line}`),
    ...[...required.difference(read)].map((line) => `missing: ${line}`),
  ]);
}

async function writeUnderFaults(): Promise<void> {
  const configs = {
    "remote.storage.enable": "true",
    "local.retention.bytes": `${retentionBytes}`,
    "segment.bytes": `${segmentBytes}`,
    "min.insync.replicas": "2",
  };
  await ensureTopics(admin, [
    { name: TOPIC, partitions: PARTITIONS, replicationFactor: 3, configs },
  ]);
  using _ = reporting(() => `${megabytes(writer.bytes)} of ${totalMb} MB written`);
  for (let kill = 0; kill < kills; kill++) {
    await Promise.all([killLeader(kill % PARTITIONS), writer.write(phaseBytes)]);
    if (kill === 0) await interruptStore();
  }
  progress(`${writer.abortedTransactions} transactions were aborted`);
}

async function deleteTopic(): Promise<void> {
  let keys = await minio.keys();
  verdicts.add("the bucket has the topic", keys.length > 0, `${keys.length} objects`);
  unwrap((await admin.deleteTopics([TOPIC])).get(TOPIC));
  const status = (): string => `${keys.length} objects are left, such as ${keys[0]}`;
  using _ = reporting(status);
  await until(status, async () => (keys = await minio.keys()).length === 0);
  verdicts.none("the deleted topic leaves no object or multipart upload", await minio.uploads());
}

try {
  await writeUnderFaults();
  await drain();
  for (const [name, read] of Object.entries(READERS)) {
    progress(`reading with ${name}`);
    judge(name, await read(nodes.addresses, AbortSignal.timeout(readTimeoutMs)), writer.committed);
  }
  await deleteTopic();
} catch (error) {
  verdicts.add("the run completes", false, reason(error));
}
verdicts.none("no node exits by itself", nodes.unexpectedExits);
process.exitCode = verdicts.end();
nodes.keepsFolder = process.exitCode !== 0;
if (nodes.keepsFolder) console.log(`The nodes' logs and data are in ${nodes.folder}`);
