// Uses every feature on three nodes, and applies the remedy of each blocker that the rollback check
// names. It then replaces the nodes with Kafka in the check's order, and compares what clients see.
// The state of which the check only warns stays, to show that Kafka starts with it.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { parseArgs } from "node:util";
import { bytes, connect, topic as topicOf, unwrap } from "@odradek/client";
import { backupConfig, NEW_CLUSTER_ID } from "../../backup/bucket.ts";
import { startCluster } from "../../harness/cluster.ts";
import { startMinio } from "../../harness/minio.ts";
import { freePort, LOOPBACK } from "../../harness/ports.ts";
import { checkout, KAFKA, ODRADEK } from "../../harness/software.ts";
import { eventually } from "../../harness/wait.ts";
import { PROMPT_TIERING } from "../../tiered/brokers.ts";
import { migrateStatus } from "../commands.ts";
import {
  GROUP,
  odradek,
  restore,
  SHARE_GROUP,
  useBackups,
  useClusterConfigs,
  useGroups,
  useMirroring,
  useRegistry,
  useTiering,
} from "./features.ts";

const { values: flags } = parseArgs({
  options: { from: { type: "string" }, "without-kafka": { type: "boolean" } },
});

const TOPICS = ["orders", "tiered", "restored", "resumed", "mirrored", "promoted", "_schemas"];
const EARLIEST = -2;
const STORE_KEYS = /^(remote\.log\.storage\.system|odradek\.backup)\.enable=/;
const SMALL = ["offsets.topic", "transaction.state.log", "share.coordinator.state.topic"].map(
  (topic) => `${topic}.num.partitions=2`,
);

await using minio = await startMinio();
await using sourceNode = await startCluster({ nodes: 1, config: [NEW_CLUSTER_ID, ...SMALL] });
const registryAddress = `${LOOPBACK}:${await freePort()}`;
let config = [
  ...SMALL,
  ...PROMPT_TIERING,
  ...backupConfig(minio, "rollback"),
  "default.replication.factor=3",
  "odradek.mirror.links=old",
  `odradek.mirror.old.bootstrap.servers=${sourceNode.addresses}`,
];
await using nodes = await startCluster({
  software: flags.from === undefined ? ODRADEK : await checkout(flags.from),
  configOf: (id) => [
    ...config,
    `odradek.schema.registry.listener=${id === 1 ? registryAddress : ""}`,
  ],
});
await using cluster = connect(nodes.addresses, { onWarning() {} });
await using source = connect(sourceNode.addresses, { onWarning() {} });
const site = { nodes, cluster, source, registryAddress };
/** The changed files that the check gets. */
const files: string[] = [];

/** By the code of the blocker that each removes. */
const REMEDIES: Record<string, () => Promise<unknown>> = {
  "tiered-topic": () => {
    const configs = "remote.storage.enable=false,remote.log.delete.on.disable=true";
    return odradek(site, `configs --alter --topic tiered --add-config ${configs}`);
  },
  "incomplete-restore": async () => {
    await restore(site, "resumed");
    await odradek(site, "topics --delete --topic abandoned");
  },
  mirror: async () => {
    await eventually(() => odradek(site, "mirror promote --link old --execute"));
    await odradek(site, "mirror delete --link old --execute");
  },
  balancing: () => {
    const change = "--add-config odradek.balancing.enable=false";
    return odradek(site, `configs --alter --entity-type brokers --entity-default ${change}`);
  },
  "rejected-config": async () => {
    const isKept = (line: string): boolean => !STORE_KEYS.test(line);
    config = config.filter(isKept);
    for (const path of nodes.ids.map((id) => nodes.fileOf(id))) {
      await writeFile(path, (await readFile(path, "utf8")).split("\n").filter(isKept).join("\n"));
      files.push(path);
    }
  },
};

for (const use of [
  useGroups,
  useRegistry,
  useTiering,
  useBackups,
  useMirroring,
  useClusterConfigs,
]) {
  await use(site);
}
await removeBlockers();
if (flags["without-kafka"] !== true) await rollBack();
assert.deepEqual(nodes.unexpectedExits, []);

/** Waits until the check has exactly these blockers. */
function statusWith(codes: readonly string[]) {
  return eventually(async () => {
    const status = await migrateStatus(
      ...files,
      "--to",
      "kafka",
      "--bootstrap-server",
      nodes.addresses,
    );
    const found = new Set(status.blockers.map(({ code }) => code));
    assert.deepEqual(
      [found, status.isSafe],
      [new Set(codes), codes.length === 0],
      status.reasons.join("\n"),
    );
    return status;
  });
}

async function removeBlockers(): Promise<void> {
  for (const [i, [code, apply]] of Object.entries(REMEDIES).entries()) {
    const { blockers } = await statusWith(Object.keys(REMEDIES).slice(i));
    for (const { message, remedy } of blockers.filter((one) => one.code === code)) {
      console.log(`blocker ${code}: ${message}\n  ${remedy}`);
    }
    await apply();
  }
  const warnings = (await statusWith([])).warnings.map(({ message }) => message).join("\n");
  console.log(`The check passes, with these warnings:\n${warnings}`);
  for (const subject of [
    /Backups stop/,
    /registry stops/,
    /policies/,
    /maintenance/,
    /workers/,
    /typed/,
  ]) {
    assert.match(warnings, subject);
  }
}

async function rollBack(): Promise<void> {
  const before = await readContents();
  for (let { next } = await statusWith([]); next !== null; { next } = await statusWith([])) {
    await nodes.stop(next);
    await nodes.start(next, KAFKA);
    console.log(`Node ${next} runs Kafka`);
  }
  assert.ok(nodes.ids.every((id) => nodes.softwareOf(id) === KAFKA));
  assert.deepEqual(await eventually(readContents), before);
  console.log(`Kafka has the same contents:\n${before.join("\n")}`);
  await using client = connect(nodes.addresses, { onWarning() {} });
  await using producer = client.producer();
  for (const topic of [...TOPICS, "typed"]) await producer.send({ topic, key: "k", value: "v" });
  console.log("Kafka accepts writes to all topics");
}

/** One line per topic and group. */
async function readContents(): Promise<string[]> {
  await using client = connect(nodes.addresses, { onWarning() {} });
  const { admin } = client;
  const lines: string[] = [];
  for (const topic of TOPICS) {
    const query = { topic, partition: 0, timestamp: EARLIEST } as const;
    const start = unwrap((await admin.listOffsets([query])).get(query)).offset;
    const records: unknown[] = [];
    const options = { until: "end", isolationLevel: "read_committed" } as const;
    for await (const batch of client.read(topicOf(topic, { value: bytes }), options)) {
      for (const { offset, timestamp, key, value } of batch) {
        records.push([offset, timestamp, key, value && Buffer.from(value).toString("base64")]);
      }
    }
    // A log that starts at 0 would hide a reset of its start offset.
    assert.ok(
      records.length > 0 && (start > 0 || topic === "_schemas"),
      `${topic} starts at ${start}`,
    );
    const digest = createHash("sha256").update(JSON.stringify(records)).digest("hex").slice(0, 16);
    lines.push(`${topic}: log start offset ${start}, ${records.length} records, SHA-256 ${digest}`);
  }
  const committed = (await admin.listGroupOffsets(GROUP)).map(({ offset }) => offset);
  const shared = (await admin.listShareGroupOffsets(SHARE_GROUP)).map((one) => one.startOffset);
  return [...lines, `${GROUP}: offset ${committed}`, `${SHARE_GROUP}: start offset ${shared}`];
}
