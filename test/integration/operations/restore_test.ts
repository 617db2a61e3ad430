// `odradek restore` between two nodes, from a backup in a folder.
// Runs in test:full, for about 20 s.

import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { run } from "@odradek/cli/program";
import { openBackup } from "@odradek/cli/restore/backup_source";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { connect } from "@odradek/client";
import { createBackup, deleteBackup } from "@odradek/operations/backup/backups";
import { executeRestore } from "@odradek/operations/restore/execute";
import { listClusters } from "@odradek/tiered/backup/reader";
import { FolderObjects } from "@odradek/tiered/objects/folder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import { type NodeProcess, startProcess } from "../../harness/processes.ts";
import { until } from "../../harness/wait.ts";

const test = suite("odradek restore");
const NODE = [
  "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users=User:ANONYMOUS",
  "offsets.topic.num.partitions=1",
  "odradek.tiered.delete.delay.ms=1000",
];
const SETUP = [
  "topics --create --topic orders --partitions 2 --config segment.bytes=8000000",
  "perf produce --topic orders --num-records 3000 --record-size 10000",
  "groups --reset-offsets --group readers --topic orders --to-offset 5 --execute",
  "configs --alter --user carol --add-config SCRAM-SHA-256=[password=secret]",
  "configs --alter --user carol --add-config producer_byte_rate=99999,consumer_byte_rate=88888",
  "configs --alter --group readers --add-config share.auto.offset.reset=earliest",
  "configs --alter --broker-defaults --add-config message.max.bytes=2000000",
  "acls --add --allow-principal User:carol --operation Read --topic orders",
];
const FACTS = [
  "get-offsets --topic orders",
  "groups --describe --group readers",
  "configs --describe --user carol",
  "configs --describe --group readers",
  "configs --describe --broker-defaults",
  "acls --list",
];

let folder: string;
let source: NodeProcess;
let target: NodeProcess;
let facts: string[];
/** The objects of the first point. */
let firstKeys: string[];

/** Returns all that the command prints. In its line, @NAME is a file in the test's folder. */
async function command(node: NodeProcess, line: string, status = 0): Promise<string> {
  const terminal = new MemoryTerminal();
  const args = line.split(" ").map((word) => word.replace(/^@/, `${folder}/`));
  const code = await run([...args, "--bootstrap-server", node.address], terminal);
  const text = [terminal.output, ...terminal.remarks].join("\n");
  assert.is(code, status, `${line}\n${text}`);
  return text;
}

const factsOf = (node: NodeProcess) => Promise.all(FACTS.map((line) => command(node, line)));
const objects = async () => (await readdir(join(folder, "bucket"), { recursive: true })).sort();

async function start(name: string, config: readonly string[]): Promise<NodeProcess> {
  const overrides = [...NODE, ...config];
  return await startProcess({ port: await freePort(), dataDir: join(folder, name), overrides });
}

test.before(async () => {
  folder = await temporaryFolder("restore");
  const bucket = `rsm.config.storage.root=${folder}/bucket`;
  const secret = `odradek.backup.secret=${"s".repeat(32)}`;
  await writeFile(join(folder, "public"), bucket);
  await writeFile(join(folder, "full"), `${bucket}\n${secret}`);
  await writeFile(join(folder, "wrong"), `${bucket}\n${secret}x`);
  const enabled = ["remote.log.storage.system.enable=true", "odradek.backup.enable=true"];
  source = await start("source", [...enabled, bucket, secret, "log.retention.hours=-1"]);
  target = await start("target", ["odradek.reactors=2"]);
  for (const line of SETUP) await command(source, line);
  facts = await factsOf(source);
  await using cluster = connect(source.address);
  await createBackup(cluster);
  firstKeys = await objects();
});

test.after(async () => {
  await Promise.all([source?.kill(), target?.kill()]);
  await removeFolder(folder);
});

test("a wrong invocation names its remedy", async () => {
  const cases = {
    "--json": "pass --config",
    "--config @public": "add --without-secrets",
    "--config @wrong": "another odradek.backup.secret",
    "--config @full": "a new cluster with another id",
    "--config @full --as x": "need --topic",
    "--config @full --point 9": "no backup point 9; it has 1 point (1)",
    "--config @full --from-cluster x": "Set --from-cluster",
    "--config @public --topic x": "no complete backup point with topic x",
    "--config @public --topic orders": "use --as NAME, or --replace",
    "--config @public --topic orders --as a/b": "Topic name is invalid",
  };
  for (const [flags, text] of Object.entries(cases)) {
    assert.match(await command(source, `restore --execute ${flags}`, 1), text);
  }
});

test("a deleted topic returns with its offsets, from the last point that has it", async () => {
  await using cluster = connect(source.address);
  await cluster.admin.deleteTopics(["orders"]);
  await createBackup(cluster);
  const line = "restore --config @public --topic orders --with-offsets";
  assert.match(await command(source, line), /Backup: point 1 .*Nothing was changed/s);
  assert.not.match(await command(source, "topics --list"), "orders");
  await command(source, `${line} --execute`);
  assert.equal(await factsOf(source), facts);
  await createBackup(cluster);
  assert.match(await command(source, `${line} --as old`), "--point 1 has an older topic");
});

test("a point that is deleted during its restore is named as the cause", async () => {
  await using cluster = connect(source.address);
  const segments = async () => (await objects()).filter((key) => key.endsWith(".log")).length;
  const before = await segments();
  const { id } = await createBackup(cluster, { isFull: true });
  const store = { objects: new FolderObjects(join(folder, "bucket")), keyPrefix: "" };
  const request = { source: await openBackup(store), topic: "orders", as: "late" };
  await deleteBackup(cluster, id);
  await until("the point is swept", async () => (await segments().catch(() => -1)) === before);
  const context = { cluster, signal: new AbortController().signal, report: () => undefined };
  const failure = await executeRestore(context, request).then(() => "no failure", String);
  assert.match(failure, /point 4 was deleted during the restore.*retention.*another --point/);
  const line = `restore --config @public --topic orders --as late --point ${id}`;
  assert.match(await command(source, line, 1), "has expired or was deleted");
});

test("a cluster is restored once its damaged object is repaired", async () => {
  await source.stop();
  const keys = await objects();
  const key = firstKeys.findLast((one) => one.endsWith(".log")) ?? "";
  const path = join(folder, "bucket", key);
  const bytes = await readFile(path);
  const line = "restore --config @full --point 1 --execute";
  for (const damaged of [bytes.with(-9, 0), bytes.subarray(0, -1), undefined]) {
    await (damaged ? writeFile(path, damaged) : rm(path));
    assert.match(await command(target, line, 1), key);
  }
  await writeFile(path, bytes);
  assert.match(await command(target, line), /Copy the rest of.*odradek backup create/s);
  assert.equal(await factsOf(target), facts);
  assert.match(await command(target, "configs --describe --topic orders"), "retention.ms=-1");
  assert.match(await command(target, line), "Nothing to do");
  assert.equal(await objects(), keys);
});

test("a point is found without its catalog", async () => {
  const catalogs = (await objects()).filter((key) => /catalog.*manifest./.test(key));
  for (const key of catalogs) await rm(join(folder, "bucket", key));
  const text = await command(target, "restore --config @public --topic orders --as other");
  assert.match(text, /Backup: point 3 .*Warning: .*catalog/s);
});

test("the error for a missing topic names the other clusters in the bucket", async () => {
  const bucket = new FolderObjects(join(folder, "bucket"));
  const [id] = await listClusters({ objects: bucket, keyPrefix: "" });
  await bucket.put("backup/catalog/other/data/1", new Uint8Array(1));
  const line = `restore --config @public --topic x --from-cluster=${id}`;
  assert.match(await command(target, line, 1), "--from-cluster selects other backups: other");
  await bucket.delete("backup/catalog/other/data/1");
});

test("deleting an incomplete topic cancels its restore", async () => {
  await rm(join(folder, "bucket", firstKeys.find((one) => one.endsWith(".index")) ?? ""));
  await command(
    target,
    "restore --config @public --topic orders --as partial --point 1 --execute",
    1,
  );
  assert.match(await command(target, "topics --list"), "partial");
  await command(target, "topics --delete --topic partial");
  assert.not.match(await command(target, "topics --list"), "partial");
});

test.run();
