// Follows the MirrorMaker 2 section of docs/start/migrate.md, with the configuration printed there.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { type Cluster, connect, text, topic, unwrap } from "@odradek/client";
import { formatCluster, startCluster } from "../harness/cluster.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { kafkaClasses, kafkaClassesWith, kafkaVersion, startJava } from "../harness/java/kafka.ts";
import { SETTINGS } from "../exactly_once/settings.ts";
import { kafkaWith } from "../harness/software.ts";
import { untilClear } from "../harness/wait.ts";
import { Abort } from "../history/transaction_record.ts";
import { compilePlugins, TIERED_STORAGE } from "./plugins.ts";

const GUIDE = new URL("../../docs/start/migrate.md", import.meta.url);
const ORDERS = topic("orders", { key: text, value: text });
const PARTITIONS = [0, 1, 2];
const GROUP = "billing";
const TRANSACTIONS = 10;
const RETENTION_MS = "86400000";
const CONFIGS = {
  "remote.storage.enable": "true",
  "local.retention.ms": "3600000",
  "retention.ms": RETENTION_MS,
};
const KAFKA_3_CONFIGS = {
  "message.format.version": "3.0",
  "message.downconversion.enable": "false",
  "message.timestamp.difference.max.ms": RETENTION_MS,
};

const isSmall = parseArgs({ options: { small: { type: "boolean" } } }).values.small === true;
/** With --small, each cluster has one node, and each internal topic one partition. */
const SMALL_BROKER = [
  ...["offsets.topic", "transaction.state.log", "rlmm.config.remote.log.metadata.topic"].flatMap(
    (prefix) => [`${prefix}.num.partitions=1`, `${prefix}.replication.factor=1`],
  ),
  "transaction.state.log.min.isr=1",
];
const SMALL_MIRROR = [
  "replication.factor=1",
  ...["checkpoints", "heartbeats", "offset-syncs"].map(
    (one) => `${one}.topic.replication.factor=1`,
  ),
  ...["config", "offset", "status"].map((one) => `${one}.storage.replication.factor=1`),
  ...["offset", "status"].map((one) => `${one}.storage.partitions=1`),
  // The default also scans every class of every jar.
  "plugin.discovery=service_load",
];

/** Every third transaction is aborted. The group then consumes everything. */
async function produceAndConsume(kafka: Cluster, round: number): Promise<void> {
  await using producer = kafka.producer({ transactionalId: "orders" });
  for (let number = 0; number < TRANSACTIONS; number++) {
    const written = producer.transaction(async (transaction) => {
      for (const partition of PARTITIONS) {
        await transaction.send(ORDERS, { partition, key: `${round}`, value: `${number}` });
      }
      if (number % 3 === 1) throw new Abort();
    });
    await written.catch((error: unknown) => {
      if (!(error instanceof Abort)) throw error;
    });
  }
  const committed = round * PARTITIONS.length * (TRANSACTIONS - Math.floor((TRANSACTIONS + 1) / 3));
  await untilClear("the transaction markers", async () => {
    const { length } = (await contentsOf(kafka)).records;
    return length === committed ? undefined : `${length} of ${committed} records are visible`;
  });
  const { ends } = await contentsOf(kafka);
  const offsets = ends.map((offset, partition) => ({ topic: ORDERS.name, partition, offset }));
  for (const one of (await kafka.admin.alterGroupOffsets(GROUP, offsets)).values()) unwrap(one);
}

/** The committed records by partition, and the offset after each partition's last one. */
async function contentsOf(cluster: Cluster): Promise<{ records: string[]; ends: number[] }> {
  const [records, ends] = [[] as string[], [] as number[]];
  for (const partition of PARTITIONS) {
    const options = { partition, until: "end", isolationLevel: "read_committed" } as const;
    for await (const batch of cluster.read(ORDERS, options)) {
      for (const { key, value, timestamp, offset } of batch) {
        records.push(`${partition} ${key} ${value} ${timestamp}`);
        ends[partition] = offset + 1;
      }
    }
  }
  return { records, ends };
}

async function untilMirrored(kafka: Cluster, odradek: Cluster): Promise<void> {
  const { records } = await contentsOf(kafka);
  await untilClear("MirrorMaker", async () => {
    const copy = await contentsOf(odradek);
    if (copy.records.join() !== records.join()) {
      return `the ${copy.records.length} copied records differ from Kafka's ${records.length}`;
    }
    const committed = await odradek.admin.listGroupOffsets(GROUP);
    const offsets = PARTITIONS.map((p) => committed.find((one) => one.partition === p)?.offset);
    if (offsets.join() === copy.ends.join()) return undefined;
    return `the group's offsets are ${offsets}, but the partitions end at ${copy.ends}`;
  });
  console.log(`${records.length} committed records and the group's offsets are mirrored`);
}

async function writeConfiguration(path: string, from: string, to: string): Promise<void> {
  const properties = /^# mm2\.properties\n[^`]+/m.exec(await readFile(GUIDE, "utf8"))?.[0];
  if (properties === undefined) throw new Error("docs/start/migrate.md has no mm2.properties");
  const documented = properties.replace("kafka-1:9092", from).replace("odradek-1:9092", to);
  await writeFile(path, [documented, ...(isSmall ? SMALL_MIRROR : [])].join("\n"));
}

async function run(folder: string): Promise<void> {
  const classes = await kafkaClasses();
  const version = await kafkaVersion();
  const mirrorClasses = await kafkaClassesWith("connect-mirror");
  const [nodes, config] = isSmall ? [1, SMALL_BROKER] : [3, SETTINGS];
  await using source = await formatCluster({
    folder,
    software: kafkaWith({ classes: await compilePlugins(classes, folder) }),
    nodes,
    quorum: "static",
    config: [...TIERED_STORAGE, ...config],
  });
  await source.startAll();
  await using target = await startCluster({ nodes, config });
  await using kafka = connect(source.addresses, { onWarning: () => undefined });
  await using odradek = connect(target.addresses, { onWarning: () => undefined });
  const configs = { ...CONFIGS, ...(version.startsWith("3.") ? KAFKA_3_CONFIGS : {}) };
  const orders = { name: ORDERS.name, partitions: PARTITIONS.length, configs };
  unwrap((await kafka.admin.createTopics([orders])).get(orders));
  await produceAndConsume(kafka, 1);
  const file = join(folder, "mm2.properties");
  await writeConfiguration(file, source.addresses, target.addresses);
  const mirror = await startJava(
    mirrorClasses,
    ["org.apache.kafka.connect.mirror.MirrorMaker", file],
    { port: 0, readyLine: /Kafka MirrorMaker started/ },
  );
  try {
    await untilMirrored(kafka, odradek);
    await produceAndConsume(kafka, 2);
    await untilMirrored(kafka, odradek);
  } finally {
    await mirror.kill();
    await writeFile(join(folder, "mirror.log"), mirror.output());
  }
  const resource = { type: "topic", name: ORDERS.name } as const;
  const copied = unwrap((await odradek.admin.describeConfigs([resource])).get(resource));
  const retention = copied.find(({ name }) => name === "retention.ms")?.value;
  if (retention !== RETENTION_MS) throw new Error(`The copy has retention.ms=${retention}`);
}

// The handlers of "exit" kill the nodes.
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(130));
const folder = await temporaryFolder("mirror");
try {
  await run(folder);
  await removeFolder(folder);
  console.log("ok");
  process.exit(0);
} catch (error) {
  console.error(`FAIL: ${reason(error)}\nThe logs are in ${folder}`);
  process.exit(1);
}
