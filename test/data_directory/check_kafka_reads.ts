// Our directories in Kafka's hands, and back: a node writes, and is stopped or killed; Apache Kafka
// starts on what it left, serves the same and writes on; and a node of ours starts on that. Each
// leaves a transaction open, which the next one lets its producer commit.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { Admin, type Cluster, connect, type NewTopic, Producer, unwrap } from "@odradek/client";
import { CODECS } from "@odradek/protocol/records/compression";
import { startCluster } from "../harness/cluster.ts";
import { errorsInLog } from "../harness/health.ts";
import { KAFKA, ODRADEK } from "../harness/software.ts";
import { eventually } from "../harness/wait.ts";
import { AUTHORIZER } from "./archives.ts";
import { assertSameContents, readContents } from "./contents.ts";
import { KEEP_ALL } from "./keep_all.ts";
import { endLeftOpen, leaveOpen, writeTransactions } from "./transactions/written_transactions.ts";

const SETTINGS = [
  ...KEEP_ALL,
  ...AUTHORIZER,
  "metadata.log.max.record.bytes.between.snapshots=4000",
  "log.flush.start.offset.checkpoint.interval.ms=500",
  "transaction.state.log.num.partitions=4",
];
const MOST = { "segment.bytes": "1048576" };
const TOPICS: readonly NewTopic[] = [
  { name: "plain", partitions: 3, configs: MOST },
  { name: "compacted", partitions: 1, configs: { ...MOST, "cleanup.policy": "compact" } },
  { name: "stamped", partitions: 1, configs: { "message.timestamp.type": "LogAppendTime" } },
  { name: "cut", partitions: 1, configs: MOST },
  { name: "transactions", partitions: 2, configs: MOST },
  { name: "empty", partitions: 5 },
];
const ROUNDS = 400;
const CUT_AT = 150;

const { values } = parseArgs({ options: { "kill-only": { type: "boolean" } } });
if (!values["kill-only"]) await checkBothWays("stop");
await checkBothWays("kill");
// The timers of the abandoned transactions would keep the process alive.
process.exit(0);

async function checkBothWays(ending: "stop" | "kill"): Promise<void> {
  await using node = await startCluster({ nodes: 1, quorum: "dynamic", config: SETTINGS });
  const address = node.addresses;
  await using first = connect(address);
  await makeTopics(first);
  await write(first, "ours");
  await writeTransactions(first, "ours");
  await leaveOpen(address, "ours open");
  await cut(first, node.folderOf(1));
  const ours = await readContents(address);
  await node[ending](1);

  await node.start(1, KAFKA);
  // Kafka accepts requests before its coordinators have loaded.
  await eventually(async () => assertSameContents(ours, await readContents(address)));
  await using second = connect(address);
  await endLeftOpen(second, "ours open", true);
  await write(second, "theirs");
  await writeTransactions(second, "theirs");
  await writeTransactions(second, "ours");
  await leaveOpen(address, "theirs open");
  const theirs = await readContents(address);
  const { output } = await node.stop(1);
  assert.deepEqual(errorsInLog(output), []);

  await node.start(1, ODRADEK);
  assertSameContents(await readContents(address), theirs);
  await using third = connect(address);
  await endLeftOpen(third, "theirs open", true);
  await writeTransactions(third, "theirs");
  console.log(`After a ${ending}, Kafka serves the node's data, and the node serves Kafka's`);
}

async function makeTopics(cluster: Cluster): Promise<void> {
  const outcomes = await new Admin(cluster).createTopics(TOPICS);
  for (const topic of TOPICS) unwrap(outcomes.get(topic));
}

/** Into every topic but the empty one, by producers of every compression. */
async function write(cluster: Cluster, who: string): Promise<void> {
  for (const compression of CODECS) {
    await using producer = new Producer(cluster, { compression, lingerMs: 1 });
    const deliveries = Array.from({ length: ROUNDS }, async (_, i) => {
      const key = i % 7 === 0 ? null : `${who} ${i % 50}`;
      const value =
        i % 11 === 0 && key !== null ? null : `${compression} ${i} `.repeat(1 + (i % 90));
      const headers =
        i % 3 === 0
          ? [
              { key: "h", value: null },
              { key: "h", value: `${i}` },
            ]
          : [];
      await producer.send({ topic: "plain", partition: i % 3, key, value, headers });
      await producer.send({ topic: "compacted", key: `k${i % 9}`, value });
      await producer.send({ topic: "stamped", key, value, timestamp: 1_700_000_000_000 });
      await producer.send({ topic: "cut", key, value });
    });
    await Promise.all(deliveries);
  }
}

/** Waits for the checkpoint, because a kill before it loses the new log start offset. */
async function cut(cluster: Cluster, dataDir: string): Promise<void> {
  const here = { topic: "cut", partition: 0, offset: CUT_AT };
  unwrap((await new Admin(cluster).deleteRecords([here])).get(here));
  const file = join(dataDir, "log-start-offset-checkpoint");
  await eventually(async () => assert.ok((await readFile(file)).includes(`\ncut 0 ${CUT_AT}\n`)));
}
