// Directories that were copied, restored, duplicated or written by Kafka, on the real file system.
// Runs in test:full, for about 40 s.

import { appendFile, cp, readdir, readFile, stat, writeFile } from "node:fs/promises";
import { Admin, connect, Producer, unwrap } from "@odradek/client";
import { CONFIG_RESOURCE } from "@odradek/metadata";
import { readBatches } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { encodeMetadataRecord } from "@odradek/protocol/schemas/metadata/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { NODES, startCluster, type TestCluster } from "../harness/cluster.ts";
import { textOf } from "../harness/commands.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { failedStart, startProcess } from "../harness/processes.ts";
import { eventually, until } from "../harness/wait.ts";

const test = suite("directory identity");

const SEGMENT = "00000000000000000000.log";
const COPY = { recursive: true, preserveTimestamps: true };

async function create(address: string, replicas: number[]): Promise<void> {
  await using cluster = connect(address);
  const topic = { name: "t", replicas: [replicas] };
  unwrap((await new Admin(cluster).createTopics([topic])).get(topic));
}

async function produce(address: string, value: string): Promise<void> {
  await using cluster = connect(address);
  await using producer = new Producer(cluster);
  await producer.send({ topic: "t", value });
}

function described(nodes: TestCluster): () => Promise<string> {
  return () => textOf("topics", "--bootstrap-server", nodes.addresses, "--describe");
}

async function restore(nodes: TestCluster, id: number): Promise<void> {
  await removeFolder(nodes.folderOf(id));
  await cp(`${nodes.folder}/backup-${id}`, nodes.folderOf(id), COPY);
}

test("a restored last leader does not lead, but a restored cluster elects one", async () => {
  await using nodes = await startCluster();
  await create(nodes.addresses, [1, 2]);
  await produce(nodes.addresses, "first");
  for (const id of NODES) await cp(nodes.folderOf(id), `${nodes.folder}/backup-${id}`, COPY);
  await produce(nodes.addresses, "second");
  await nodes.stop(2);
  await nodes.stop(1);
  await restore(nodes, 1);
  await nodes.start(2);
  await nodes.start(1);
  assert.match(nodes.outputOf(1), "Replica t-0 is withheld");
  assert.match(await described(nodes)(), "Leader: none");
  const election = ["--election-type", "unclean", "--topic", "t", "--partition", "0"];
  await textOf("leader-election", "--bootstrap-server", nodes.addresses, ...election);
  await eventually(async () => assert.match(await described(nodes)(), /Leader: 2.*Isr: \d,\d/));
  assert.match(await readFile(`${nodes.folderOf(1)}/t-0/${SEGMENT}`, "latin1"), "second");

  await nodes.killAll();
  for (const id of NODES) await restore(nodes, id);
  await nodes.startAll();
  await eventually(async () => assert.match(await described(nodes)(), /Leader: \d.*Isr: \d,\d/));
});

/** A stopped node with two log directories, and one record in `a/t-0` or `b/t-0`. */
async function stoppedNode() {
  const folder = await temporaryFolder("identity");
  const [port, dataDir] = [await freePort(), `${folder}/a,${folder}/b`];
  const start = () => startProcess({ port, dataDir });
  const node = await start();
  await create(node.address, [1]);
  await produce(node.address, "first");
  await node.stop();
  const isInFirst = (await readdir(`${folder}/a`)).includes("t-0");
  const settings = [`listeners=PLAINTEXT://127.0.0.1:${port}`, `log.dirs=${dataDir}`];
  const args = [...settings, "odradek.metrics.listener="].flatMap((one) => ["--override", one]);
  return {
    folder,
    home: `${folder}/${isInFirst ? "a" : "b"}`,
    other: `${folder}/${isInFirst ? "b" : "a"}`,
    start,
    fail: () => failedStart(args),
    [Symbol.asyncDispose]: () => removeFolder(folder),
  };
}

test("a partition in two log directories stops the start, unless topic ids differ", async () => {
  await using node = await stoppedNode();
  const { home, other } = node;
  await cp(`${home}/t-0`, `${other}/t-0`, COPY);
  const { code, output } = await node.fail();
  assert.is(code, 1);
  for (const text of [`"${home}/t-0" (used last)`, `"${other}/t-0"`]) assert.match(output, text);

  await writeFile(
    `${other}/t-0/partition.metadata`,
    "version: 0\ntopic_id: q1Sh-9_ISia_zwGINzRvyQ",
  );
  const suffixed = ["delete", "stray"].map((fate) => `t-0.${"a".repeat(32)}-${fate}`);
  for (const name of suffixed) await cp(`${home}/t-0`, `${other}/${name}`, COPY);
  const running = await node.start();
  await produce(running.address, "second");
  await running.stop();
  assert.match(await readFile(`${home}/t-0/${SEGMENT}`, "latin1"), /first.*second/s);
  assert.not((await readdir(other)).includes("t-0"));
  assert.not.match(running.output(), "Replica t-0");

  // A future directory, such as Kafka leaves during a move, is no duplicate: the move resumes.
  await cp(`${home}/t-0`, `${other}/t-0.${"a".repeat(32)}-future`, COPY);
  const moving = await node.start();
  await until(async () => !(await readdir(home)).includes("t-0"));
  await moving.stop();
  assert.match(await readFile(`${other}/t-0/${SEGMENT}`, "latin1"), /first.*second/s);
});

async function modificationTimes(folder: string): Promise<string[]> {
  const names = (await readdir(folder, { recursive: true })).sort();
  return Promise.all(
    names.map(async (one) => `${one} ${(await stat(`${folder}/${one}`)).mtimeMs}`),
  );
}

test("a replica of a tiered topic stops the start, and Kafka's files stay unchanged", async () => {
  await using node = await stoppedNode();
  const log = `${node.folder}/a/__cluster_metadata-0/${SEGMENT}`;
  const last = [...readBatches(await readFile(log))].at(-1);
  const resource = { resourceType: CONFIG_RESOURCE.topic, resourceName: "t" };
  const config = { ...resource, name: "remote.storage.enable", value: "true" };
  const value = encodeMetadataRecord({ type: "ConfigRecord", ...config }, 0);
  const header = { baseOffset: last?.nextOffset ?? 0, leaderEpoch: last?.leaderEpoch ?? 0 };
  await appendFile(log, buildBatch([{ value }], header));
  const expected = /Cannot start broker 1: .*remote.storage.enable=true \(t-0\)/;

  // The metadata arrives only after the start has begun.
  const replica = await modificationTimes(`${node.home}/t-0`);
  assert.match((await node.fail()).output, expected);
  assert.equal(await modificationTimes(`${node.home}/t-0`), replica);

  // Kafka ran last.
  await appendFile(`${node.home}/replication-offset-checkpoint`, "\n");
  const all = await modificationTimes(node.folder);
  assert.match((await node.fail()).output, expected);
  assert.equal(await modificationTimes(node.folder), all);
});

test.run();
