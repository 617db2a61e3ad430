// What nodes tell for a report: with the right to it, of this run and of those before, also when
// that was killed, and never a secret.
// Runs in test:full, for about 30 s.

import { once } from "node:events";
import { readdir } from "node:fs/promises";
import { createServer } from "node:net";
import { systemClock } from "@odradek/base";
import { connect } from "@odradek/client";
import { readReport, type ReportSection } from "@odradek/client/admin/report";
import { diskFiles } from "@odradek/log/disk/files";
import { readOffline } from "@odradek/node/report/offline";
import { NodeReport } from "@odradek/protocol/messages/odradek/node_report";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { failedStart, startProcess } from "../harness/processes.ts";
import { until } from "../harness/wait.ts";

const test = suite<{ folder: string }>("report of a node");

test.before.each(async (context) => {
  context.folder = await temporaryFolder("report");
});
test.after.each(async ({ folder }) => await removeFolder(folder));

type Texts = ReadonlyMap<string, string>;

async function textsOf(
  files: AsyncIterable<{ readonly name: string; readonly bytes: Uint8Array }>,
): Promise<Texts> {
  const texts = new Map<string, string>();
  for await (const { name, bytes } of files) texts.set(name, Buffer.from(bytes).toString());
  return texts;
}

async function tell(address: string, section: ReportSection): Promise<Texts> {
  await using cluster = connect(address);
  const link = await cluster.link("any");
  assert.not.ok(link.offer.versions.has(NodeReport.key), "clients see Kafka's APIs");
  return await textsOf(readReport(link, section));
}

interface Run {
  readonly run: number;
  readonly end: string;
  readonly lastLine: string;
}

const runsIn = (texts: Texts): readonly Run[] => JSON.parse(texts.get("runs.json") ?? "") as Run[];
const READY = / ready in \d+ ms on /;

async function untilLogged(folder: string, line: RegExp): Promise<void> {
  const files = diskFiles({ clock: systemClock });
  const read = async () => (await textsOf(readOffline([folder], "log", files))).get("current.log");
  await until(`${line} in the log on disk`, async () => line.test((await read()) ?? ""));
}

test("a node keeps the log of its run and of the one that was killed", async ({ folder }) => {
  const port = await freePort();
  const first = await startProcess({ port, dataDir: folder });
  // The log on disk is written in the background, so it can trail the output by a moment.
  await untilLogged(folder, READY);
  await first.kill();
  const second = await startProcess({ port, dataDir: folder });
  const texts = await tell(second.address, "log");
  assert.equal([...texts.keys()], ["current.log", "previous.log", "runs.json"]);
  assert.match(texts.get("current.log") ?? "", READY);
  assert.match(texts.get("previous.log") ?? "", READY);
  assert.equal(
    runsIn(texts).map(({ end }) => end),
    ["unclean", "running"],
  );
  await second.stop();
  const before = await readdir(folder);
  const offline = await textsOf(readOffline([folder], "log", diskFiles({ clock: systemClock })));
  assert.equal(
    runsIn(offline).map(({ end }) => end),
    ["unclean", "clean"],
  );
  assert.match(offline.get("current.log") ?? "", /stops: it received SIGTERM/);
  assert.equal(await readdir(folder), before);
});

test("a start that fails leaves its reason, but not beside the log of a running node", async ({
  folder,
}) => {
  const port = await freePort();
  const node = await startProcess({ port, dataDir: folder });
  const files = diskFiles({ clock: systemClock });
  const start = async (...settings: readonly string[]) =>
    await failedStart([`log.dirs=${folder}`, ...settings].flatMap((one) => ["--override", one]));
  const read = async (): Promise<readonly Run[]> =>
    runsIn(await textsOf(readOffline([folder], "log", files)));
  const running = `listeners=PLAINTEXT://127.0.0.1:${await freePort()}`;
  assert.match((await start(running)).output, /another process has locked it/);
  assert.equal(
    (await read()).map(({ end }) => end),
    ["running"],
  );
  await node.stop();
  const taken = createServer().listen(port, "127.0.0.1");
  await once(taken, "listening");
  await start(`listeners=PLAINTEXT://127.0.0.1:${port}`);
  taken.close();
  await start(running, "node.id=2");
  const runs = await read();
  assert.equal(
    runs.map(({ end }) => end),
    ["clean", "unclean"],
    "node 2 leaves nothing here",
  );
  assert.match(
    runs[1]?.lastLine ?? "",
    /^The node exits: Cannot listen on 127\.0\.0\.1:\d+: the port is/,
  );
});

test("a node tells all sections, without the passwords that it knows", async ({ folder }) => {
  const port = await freePort();
  const jaas = "org.apache.kafka.common.security.plain.PlainLoginModule required";
  const overrides = [
    "ssl.keystore.password=planted1",
    `listener.name.plaintext.plain.sasl.jaas.config=${jaas} user_eve="planted2";`,
    "odradek.reactors=2",
  ];
  const environment = { KAFKA_SSL_TRUSTSTORE_PASSWORD: "planted3" };
  const node = await startProcess({ port, dataDir: folder, overrides, environment });
  const sections = [
    "log",
    "runtime",
    "system",
    "storage",
    "metadata",
    "metrics",
    "profile",
  ] as const;
  const told = await Promise.all(sections.slice(0, 4).map((one) => tell(node.address, one)));
  told.push(...(await Promise.all(sections.slice(4).map((one) => tell(node.address, one)))));
  // The node omits this file if it takes seconds, as on a busy machine.
  await until(async () => {
    if (told[1]?.has("process-report.json")) return true;
    told[1] = await tell(node.address, "runtime");
    return false;
  });
  const names = told.map((texts) => [...texts.keys()].join(" "));
  assert.match(names[1] ?? "", "health.json runtime.json process-report.json");
  assert.match(names[2] ?? "", "system.json");
  assert.match(names[3] ?? "", "directories.json 0/meta.properties");
  assert.match(names[4] ?? "", "summary.json cluster.json partitions.jsonl");
  assert.is(names[5], "first.txt second.txt");
  assert.match(names[6] ?? "", "main.cpuprofile quorum.cpuprofile reactor-0.cpuprofile");
  const runtime = JSON.parse(told[1]?.get("runtime.json") ?? "") as { threads: { name: string }[] };
  assert.equal(
    runtime.threads.map(({ name }) => name),
    ["main", "quorum", "reactor-0", "reactor-1"],
  );
  for (const [i, texts] of told.entries()) {
    for (const [name, text] of texts) assert.not.match(text, /planted/, `${sections[i]}/${name}`);
  }
  await node.stop();
});

test("a node takes a heap snapshot if odradek.report.heap.enable is set", async ({ folder }) => {
  const overrides = ["odradek.report.heap.enable=true"];
  const node = await startProcess({ port: await freePort(), dataDir: folder, overrides });
  try {
    await using cluster = connect(node.address, { requestTimeoutMs: 240_000 });
    const files = readReport(await cluster.link("any"), "heap", { timeoutMs: 240_000 });
    assert.is((await files.next()).value?.name, "main.heapsnapshot.gz");
    await files.return(undefined);
  } finally {
    await node.kill();
  }
});

test.run();
