// Runs the README's quick start and the single-node procedures of the operations pages.
// Runs in test:full.

import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, root, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { type NodeProcess, startConfigured } from "../harness/processes.ts";
import { prepareFolder, runBlocks } from "../harness/page_session.ts";

interface Context {
  folder: string;
  port: number;
  node: NodeProcess;
}

const test = suite<Context>("operations pages");

/** The first shell block of a page that contains the text. */
async function blockWith(page: string, text: string): Promise<string> {
  const source = await readFile(join(root, page), "utf8");
  const blocks = [...source.matchAll(/^```sh\n([\s\S]*?)^```$/gm)].map(([, code = ""]) => code);
  const block = blocks.find((code) => code.includes(text));
  if (block === undefined) throw new Error(`${page} has no shell block with "${text}"`);
  return block;
}

/** Asserts that the commands succeed and print what the page shows. Returns their output. */
async function runShell({ folder, port }: Context, text: string): Promise<string> {
  const { code, output, missing } = await runBlocks([{ language: "sh", text }], {
    folder,
    replaced: new Map([
      ["npx odradek", "odradek"],
      ["kafka-1:9092", `127.0.0.1:${port}`],
      ["/data/disk1", `${folder}/disk1`],
      ["/backup/", `${folder}/`],
    ]),
    environment: { ODRADEK_BOOTSTRAP_SERVER: `127.0.0.1:${port}` },
  });
  assert.is(code, 0, output);
  assert.equal(missing, [], output);
  return output;
}

async function start(context: Context): Promise<void> {
  const args = [join(context.folder, "server.properties")];
  context.node = await startConfigured({ args, environment: {}, port: context.port });
}

test.before(async (context) => {
  context.folder = await temporaryFolder("operations-pages");
  context.port = await freePorts(3);
  const { folder, port } = context;
  await prepareFolder(folder);
  await mkdir(join(folder, "disk1"));
  const settings = [
    "process.roles=broker,controller",
    "node.id=1",
    `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${port + 2}`,
    "controller.listener.names=CONTROLLER",
    `controller.quorum.voters=1@127.0.0.1:${port + 2}`,
    `odradek.metrics.listener=127.0.0.1:${port + 1}`,
    `log.dirs=${folder}/disk1/odradek`,
  ];
  await writeFile(join(folder, "server.properties"), `${settings.join("\n")}\n`);
  // The cluster starts at an older transaction.version, so that the upgrade has an effect.
  const format = "odradek storage format --config server.properties";
  const id = "--cluster-id=$(odradek storage random-uuid)";
  await runShell(context, `${format} ${id} --feature transaction.version=0\n`);
  await start(context);
});

test.after(async ({ node, folder }) => {
  await node?.stop();
  await removeFolder(folder);
});

test("the README's quick start produces and consumes a record", async (context) => {
  const commands = await blockWith("README.md", "topics create");
  assert.match(await runShell(context, commands), /^hello$/m);
});

test("the rolling upgrade checks readiness and raises the feature levels", async (context) => {
  const health = (await blockWith("docs/operate/restart.md", "odradek health")).trim();
  assert.match(await runShell(context, `until ${health}; do :; done\n`), /^ready/m);

  const page = await readFile(join(root, "docs/operate/restart.md"), "utf8");
  const [, upgrade] = /`(odradek features upgrade --release-version [^`]+)`/.exec(page) ?? [];
  const level = (value: number) =>
    new RegExp(`transaction\\.version.*FinalizedVersionLevel: ${value}`);
  assert.match(
    await runShell(context, `${upgrade} --dry-run\nodradek features describe`),
    level(0),
  );
  assert.match(await runShell(context, `${upgrade}\nodradek features describe`), level(2));
  await runShell(context, await blockWith("docs/operate/restart.md", "transaction.version=2"));
});

test("the quota and scrubbing settings are accepted", async (context) => {
  const output = await runShell(
    context,
    await blockWith("docs/operate/quotas.md", "producer_byte_rate"),
  );
  assert.match(output, /alice.*producer_byte_rate/);
  await runShell(
    context,
    await blockWith("docs/recover/scrubbing.md", "odradek.scrub.bytes.per.second"),
  );
});

test("a topic is changed and truncated, and a group's offsets are reset", async (context) => {
  const consume = "odradek consume --topic orders --group billing --from-beginning --max-messages";
  await runShell(context, "odradek topics --create --topic orders --partitions 1\n");
  await runShell(context, `seq 0 3 | odradek produce --topic orders\n${consume} 4\n`);
  await runShell(context, await blockWith("docs/operate/topics.md", "delete-records"));
  const described = await runShell(context, "odradek topics --describe --topic orders\n");
  assert.match(described, /PartitionCount: 6.*retention\.ms=86400000/);
  await runShell(context, await blockWith("docs/operate/topics.md", "reset-offsets"));
  assert.match(await runShell(context, `${consume} 2\n`), /^2\n3$/m);
});

test("a restored backup has the records from before it, and no later ones", async (context) => {
  const produce = (value: string) => `odradek produce --topic kept --value ${value}\n`;
  await runShell(context, `odradek topics --create --topic kept\n${produce("before")}`);
  await context.node.stop();
  await runShell(context, await blockWith("docs/recover/backup.md", "tar "));
  await start(context);
  await runShell(context, produce("after"));
  await context.node.stop();

  await rm(join(context.folder, "disk1/odradek"), { recursive: true });
  await runShell(context, "tar -C /data/disk1 -xzf /backup/node-1-disk1.tgz\n");
  await start(context);
  const consume = "odradek consume --topic kept --from-beginning --max-messages 2\n";
  await runShell(context, `${produce("restored")}${consume}# before\n# restored\n`);
});

test.run();
