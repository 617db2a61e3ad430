// Grows a single node to three with the file and the commands of docs/deploy/grow.md, and then
// kills the first node.
// Runs in test:full.

import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Admin, connect, Producer, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../harness/commands.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { blocksOf, prepareFolder, runBlocks } from "../harness/page_session.ts";
import { freePorts } from "../harness/ports.ts";
import { startProcess } from "../harness/processes.ts";
import { until } from "../harness/wait.ts";
import { NODES, PORTS, RunningCluster } from "./running_cluster.ts";

const test = suite("docs/deploy/grow.md");

const PAGE = "docs/deploy/grow.md";
const VALUES = ["tea", "milk", "sugar"];

/** Starts node 1 alone, and returns the function that stops it. */
type SingleStart = (cluster: RunningCluster, folder: string) => Promise<() => Promise<unknown>>;

const withoutFile: SingleStart = async (cluster, folder) => {
  const port = Number(cluster.addressOf(1, 9092).split(":")[1]);
  const listeners = `PLAINTEXT://127.0.0.1:${port},CONTROLLER://${cluster.addressOf(1, 9094)}`;
  const dataDir = join(folder, "node-1", "data");
  const node = await startProcess({ port, dataDir, overrides: [`listeners=${listeners}`] });
  return () => node.stop();
};

const fromPackage: SingleStart = async (cluster) => {
  const file = new URL("../../scripts/release/archive/server.properties", import.meta.url);
  const settings = (await readFile(file, "utf8")).replaceAll(/127\.0\.0\.1:(909\d)/g, "kafka-1:$1");
  await writeFile(cluster.fileOf(1), cluster.settingsFor(1, settings));
  await cluster.start(1);
  return () => cluster.stop(1);
};

async function runStep(cluster: RunningCluster, folder: string, step: string): Promise<string> {
  const address = cluster.addressOf(1, 9092);
  const replaced = new Map(["localhost:9092", "kafka-1:9092"].map((name) => [name, address]));
  const options = { folder, replaced, environment: {} };
  const { code, output, missing } = await runBlocks(await blocksOf(PAGE, step), options);
  assert.equal([code, missing], [0, []], output);
  return output;
}

async function write(servers: string): Promise<void> {
  await using client = connect(servers);
  await using producer = new Producer(client);
  for (const value of VALUES) await producer.send({ topic: "orders", value });
}

/** The group continues where it stopped, so it needs the offsets topic too. */
async function read(servers: string, count: number): Promise<string[]> {
  const flags = ["--group", "shop", "--from-beginning", "--max-messages", `${count}`];
  const text = await textOf("consume", "--topic=orders", ...flags, "--bootstrap-server", servers);
  return text.split("\n").filter((line) => VALUES.includes(line));
}

async function checkGrown(servers: string): Promise<void> {
  await using client = connect(servers);
  const admin = new Admin(client);
  assert.is((await admin.describeQuorum()).voters.length, 3);
  for (const { name, partitions } of await admin.listTopics()) {
    const isReplicated = partitions.every(({ inSyncReplicas }) => inSyncReplicas.length === 3);
    const keys = ["min.insync.replicas"];
    const [outcome] = (await admin.describeConfigs([{ type: "topic", name }], { keys })).values();
    assert.equal([name, isReplicated, unwrap(outcome)[0]?.value], [name, true, "2"]);
  }
}

async function grow(startSingle: SingleStart, order: readonly number[]): Promise<void> {
  const folder = await temporaryFolder("grow");
  const cluster = new RunningCluster(folder, await freePorts(PORTS.length * NODES.length));
  const first = cluster.addressOf(1, 9092);
  const health = () => textOf("health", "--cluster", "--bootstrap-server", first);
  try {
    await prepareFolder(folder);
    for (const node of NODES) await mkdir(join(folder, `node-${node}`));
    const stopSingle = await startSingle(cluster, folder);
    await textOf("topics", "--create", "--topic", "orders", "--bootstrap-server", first);
    await write(first);
    assert.equal(await read(first, 1), ["tea"]);
    assert.match(await health(), "No problems found.");
    const prepared = await runStep(cluster, folder, "1. Prepare the running node");
    const [, clusterId] = /Cluster ID: (\S+)/.exec(prepared) ?? [];
    await stopSingle();

    const [file] = await blocksOf(PAGE, "2. Configure and start the nodes");
    const settings = file?.text.replace("cluster.id=ID", `cluster.id=${clusterId}`) ?? "";
    const starts: Promise<void>[] = [];
    for (const node of order) {
      await writeFile(cluster.fileOf(node), cluster.settingsFor(node, settings));
      starts.push(cluster.start(node));
      await until(`node ${node} has started`, async () => (await cluster.logOf(node)) !== "");
    }
    await Promise.all(starts);
    const findings = await health();
    assert.match(findings, /the loss of node 1 would lose records of .*orders/, findings);
    await runStep(cluster, folder, "3. Replicate the existing topics");
    await checkGrown(first);

    await cluster.stop(1, "SIGKILL");
    const others = [2, 3].map((node) => cluster.addressOf(node, 9092)).join();
    await write(others);
    assert.equal(await read(others, 5), [...VALUES.slice(1), ...VALUES]);
  } finally {
    cluster.kill();
    await removeFolder(folder);
  }
}

test("a node without a file grows, if the new nodes start first", () =>
  grow(withoutFile, [2, 3, 1]));

test("the node of the Debian package grows, if it starts first", () =>
  grow(fromPackage, [1, 2, 3]));

test.run();
