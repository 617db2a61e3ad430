// Secures an open cluster of three nodes as docs/secure/security.md says, by rolling restarts,
// while a producer writes. The settings and commands are those of the page.

import { execFile } from "node:child_process";
import { appendFile, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { NumberedWriter } from "../harness/numbered_writer.ts";
import {
  type Block,
  blocksOf,
  odradekIn,
  prepareFolder,
  runBlocks,
} from "../harness/page_session.ts";
import { NODES, PORTS, RunningCluster } from "./running_cluster.ts";

const PAGE = "docs/secure/security.md";
const TOPIC = "numbers";

const { static: isStatic } = parseArgs({
  options: { static: { type: "boolean", default: false } },
}).values;
const folder = await temporaryFolder("securing");
const cluster = new RunningCluster(folder, await freePorts(PORTS.length * NODES.length), isStatic);
const writer = new NumberedWriter({ topic: TOPIC, odradek: [odradekIn(folder)], cwd: folder });
/** Where clients find the cluster, before and after. */
const open = ["--bootstrap-server", NODES.map((one) => cluster.addressOf(one, 9092)).join()];
const secured = [
  ...["--bootstrap-server", NODES.map((one) => cluster.addressOf(one, 9094)).join()],
  ...["--command-config", join(folder, "admin.properties")],
];

async function odradek(...args: readonly string[]): Promise<void> {
  await promisify(execFile)(odradekIn(folder), args, { cwd: folder });
}

/** Commands of the page. */
async function shell(...blocks: readonly Block[]): Promise<void> {
  const names = NODES.flatMap((node) => [
    [`--host kafka-${node}`, "--host localhost"] as const,
    ...PORTS.map((port) => [`kafka-${node}:${port}`, cluster.addressOf(node, port)] as const),
  ]);
  const options = { folder, replaced: new Map(names), environment: {} };
  const { code, output, missing } = await runBlocks(blocks, options);
  assert.equal([code, missing], [0, []], output);
}

async function startOpen(): Promise<void> {
  const [settings] = await blocksOf("docs/deploy/production.md", "The first start");
  for (const node of NODES) {
    await mkdir(join(folder, `node-${node}`));
    await writeFile(cluster.fileOf(node), cluster.settingsFor(node, settings?.text ?? ""));
  }
  await Promise.all(NODES.map((node) => cluster.start(node)));
  await odradek("topics", "--create", "--topic", TOPIC, ...open);
}

/** The settings of a round are appended, and the nodes restarted one after the other. */
async function secure(round: number, { text }: Block): Promise<void> {
  for (const node of NODES) {
    const printed = join(folder, `kafka-${node}.properties`);
    const own = round === 1 ? await readFile(printed, "utf8") : "";
    await appendFile(cluster.fileOf(node), own + cluster.settingsFor(node, text));
  }
  await cluster.restart(round === 3 ? secured : open);
  console.log(`round ${round}: ${writer.written} records written`);
}

try {
  // The client properties of the page name their truststore by a relative path.
  process.chdir(folder);
  await prepareFolder(folder);
  const all = await blocksOf(PAGE, "Secure a running cluster");
  const [certificates, users, check] = all.filter(({ language }) => language === "sh");
  const [first, second, third] = all.filter(({ language }) => language === "properties");
  await shell(certificates as Block);
  await startOpen();
  writer.begin(open);
  await secure(1, first as Block);
  const logins = await blocksOf(PAGE, "Start a secured node");
  await shell(users as Block, ...logins.filter(({ text }) => text.includes("login()")));
  // The client moves over.
  await writer.end();
  writer.begin(secured);
  await secure(2, second as Block);
  await secure(3, third as Block);
  await writer.end();
  await shell(check as Block);
  await writer.check(secured);
  console.log(`${writer.written} records were written in all, and none is lost`);
} finally {
  writer.kill();
  cluster.kill();
  await removeFolder(folder);
}
