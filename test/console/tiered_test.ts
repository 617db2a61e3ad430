// The commands and the console on a node that tiers to a folder and has an authorizer. The tests
// share one topic and run in order.
// Runs in test:full, for about 15 s.

import { readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import type { Cluster } from "@odradek/client";
import type { TieredStatus } from "@odradek/operations/tiered/status";
import { verifyRemoteLog } from "@odradek/operations/tiered/verify";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";
import { eventually } from "../harness/wait.ts";
import { launchBrowser, openTab, signIn, violationsOf, visit } from "./browser.ts";
import {
  ConsoleClient,
  connectAsAdmin,
  consoleUrlOf,
  PASSWORDS,
  securedSettings,
} from "./secured.ts";

const test = suite("tiered storage in the commands and the console");

let folder: string;
let root: string;
let address: string;
let node: NodeProcess;
let cluster: Cluster;

/** Returns both output streams. */
async function odradek(line: string, { exit = 0, user = "admin" } = {}): Promise<string> {
  const terminal = new MemoryTerminal();
  const connection = ["--bootstrap-server", address, "--command-config", join(folder, user)];
  const status = await run([...line.split(" "), ...connection], terminal);
  const output = [terminal.output, ...terminal.remarks].join("\n");
  assert.is(status, exit, `${line}: ${output}`);
  return output;
}

/** Each record fills a segment. */
async function produce(count: number): Promise<void> {
  await using producer = cluster.producer();
  const value = new Uint8Array(600_000);
  for (let i = 0; i < count; i++) await producer.send({ topic: "orders", value });
}

async function readStatus(): Promise<TieredStatus> {
  return JSON.parse(await odradek("tiered status --json")) as TieredStatus;
}

async function untilLocalStart(offset: number): Promise<void> {
  await eventually(async () => {
    const { partitions } = await readStatus();
    assert.is(partitions[0]?.localStartOffset, offset);
  });
}

async function objects(): Promise<string[]> {
  const entries = await readdir(root, { recursive: true, withFileTypes: true });
  return entries.filter((one) => one.isFile()).map((one) => join(one.parentPath, one.name));
}

test.before(async () => {
  const port = await freePorts(2);
  folder = await temporaryFolder("tiered");
  [root, address] = [join(folder, "remote"), `127.0.0.1:${port + 1}`];
  for (const [user, password] of Object.entries(PASSWORDS)) {
    const module = "org.apache.kafka.common.security.plain.PlainLoginModule";
    const jaas = `${module} required username="${user}" password="${password}";`;
    const text = `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${jaas}`;
    await writeFile(join(folder, user), text);
  }
  const overrides = [
    ...securedSettings([`PLAINTEXT://127.0.0.1:${port}`, `USERS://${address}`]),
    "remote.log.storage.system.enable=true",
    `rsm.config.storage.root=${root}`,
    "remote.log.manager.task.interval.ms=100",
    "odradek.tiered.delete.delay.ms=100",
    "log.segment.bytes=1048576",
    "log.local.retention.bytes=1",
  ];
  node = await startProcess({ port, dataDir: join(folder, "data"), overrides });
  cluster = connectAsAdmin(address);
});

test.after(async () => {
  await cluster?.[Symbol.asyncDispose]();
  await node?.stop();
  await removeFolder(folder);
});

test("status shows both sizes to a user with only Describe on the cluster", async () => {
  await odradek("topics --create --topic orders --config remote.storage.enable=true");
  await produce(5);
  await untilLocalStart(4);
  await odradek("tiered status", { user: "guest", exit: 1 });
  await odradek("acls --add --allow-principal User:guest --operation Describe --cluster");
  const table = await eventually(() => odradek("tiered status", { user: "guest" }));
  assert.match(table, /^orders-0 +1 +586 kB +2\.3 MB +0 +4 +3 +0 bytes +0 s +ok$/m);
  await odradek("tiered verify", { user: "guest", exit: 1 });
  assert.match(await odradek("tiered status --topic other", { exit: 1 }), "does not exist");
  assert.match(await odradek("doctor"), "tiered storage: ok");
});

test("the console searches, tails and exports remote records", async () => {
  const api = await ConsoleClient.signedIn(consoleUrlOf(node.output()), "admin", PASSWORDS.admin);
  const topic = "orders";
  const offsetsOf = ({ records }: { records: readonly { offset: number }[] }) =>
    records.map(({ offset }) => offset);
  const search = { topic, order: "oldest" } as const;
  assert.equal(
    offsetsOf(await api.call("records.browse", { ...search, timeMs: 1 })),
    [0, 1, 2, 3, 4],
  );
  const tail = await api.call("records.tail", { topic, position: [[0, 0, 1]] });
  const rest = await api.call("records.browse", { topic, order: "newest", spans: tail.remaining });
  assert.equal([tail, rest].flatMap(offsetsOf), [4, 3, 2, 1]);
  const { count, remaining } = await api.call("records.export", {
    ...search,
    format: "csv",
    limit: 9,
  });
  assert.equal([count, remaining], [5, []]);
});

test("doctor reports that it lacks the permission to check", async () => {
  await odradek(
    "acls --remove --force --allow-principal User:guest --operation Describe --cluster",
  );
  await eventually(() => odradek("tiered status", { user: "guest", exit: 1 }));
  const output = await odradek("doctor", { user: "guest" });
  assert.match(output, "tiered storage: not checked: this user lacks Describe on the cluster");
});

test("replicas verify names the offsets that it skips", async () => {
  const output = await odradek("replicas verify --topics-include orders");
  assert.match(output, "from offset 4 to 4; offsets 0 to 3 are in tiered storage");
});

test("verify continues on another broker if the leader is gone", async () => {
  const [report] = (await readStatus()).partitions;
  assert.ok(report);
  const options = { isDeep: false, progress() {} };
  const { segments, error } = await verifyRemoteLog(cluster, { ...report, broker: 9 }, options);
  assert.equal([segments, error], [4, null]);
});

test("an export has no tiering id, and a plan counts the remote records", async () => {
  const exported = await odradek("export --only topics");
  assert.not.match(exported, "odradek.tiering");
  const file = join(folder, "topics.yaml");
  await writeFile(
    file,
    exported.replace(/^( +)remote\.storage.*$/m, "$&\n$1retention.bytes: 1300000"),
  );
  assert.match(await odradek(`apply -f ${file}`), "about 3 of 5 records in topic orders expire");
});

test("verify finds a flipped bit, a missing segment and an emptied store", async () => {
  assert.match(await odradek("tiered verify --records"), "orders-0: 4 segments, 2.3 MB, ok");
  const path = (await objects()).find((one) => one.endsWith(".log")) ?? "";
  const intact = await readFile(path);
  await writeFile(path, intact.with(1000, 1));
  assert.match(await odradek("tiered verify --records", { exit: 1 }), "damaged");
  await rm(path);
  assert.match(await odradek("tiered verify --json", { exit: 1 }), /"problems":\["Offsets/);
  await writeFile(path, intact);
  const prefix = join(root, (await cluster.admin.describeCluster()).clusterId ?? "");
  await rename(prefix, join(folder, "moved"));
  assert.match(await odradek("tiered verify", { exit: 1 }), "Offsets 0 to 3: no manifest");
  await rename(join(folder, "moved"), prefix);
});

test("the commands and the console report a failing store", async () => {
  await rename(root, `${root}.away`);
  await writeFile(root, "");
  await produce(2);
  const fault = /tiered storage fails for 1 partition \(orders-0\)/i;
  await eventually(async () => {
    const status = await odradek("tiered status", { exit: 1 });
    assert.match(status, fault);
    // The previous test's read errors can still be reported, and end before an upload fails.
    assert.not.match(status, "is unreadable");
  });
  assert.match(await odradek("doctor", { exit: 1 }), fault);
  await using browser = await launchBrowser();
  const { page, problems } = await openTab(browser, consoleUrlOf(node.output()));
  await signIn(page, "admin");
  await page.getByText(fault).waitFor();
  await visit(page, "/topics/orders/partitions");
  await page.getByText(fault).waitFor();
  const tiles = await page.locator(".stats").innerText();
  assert.match(tiles, /Local size\s+1\.\d+ M.*Remote size\s+2\.\d+ M.*Upload lag\s+1\.\d+ M/s);
  assert.equal([await violationsOf(page), problems], [[], []]);
  await rm(root);
  await rename(`${root}.away`, root);
  await untilLocalStart(6);
});

test("disabling warns of the loss, and no object outlives it or the topic", async () => {
  const alter = "configs --alter --topic orders --add-config remote.storage.enable";
  const warning = await odradek(`${alter}=false,remote.log.delete.on.disable=true`);
  assert.match(warning, "3.4 MB in the object store, with about 6 records that no broker has");
  await eventually(async () => assert.equal(await objects(), []));
  await odradek(`${alter}=true`);
  await produce(1);
  await untilLocalStart(7);
  await odradek("topics --delete --topic orders");
  await eventually(async () => assert.equal(await objects(), []));
});

test("status shows paused uploads, and a deleted topic until its objects are gone", async () => {
  await odradek("topics --create --topic orders --config remote.storage.enable=true");
  await produce(1);
  const alter = "configs --alter --topic orders --add-config";
  await odradek(`${alter} local.retention.ms=1`);
  await untilLocalStart(1);
  assert.match(await odradek("replicas verify --topics-include orders"), "no local records");
  await odradek(
    `${alter} remote.log.copy.disable=true,local.retention.ms=-2,local.retention.bytes=-2`,
  );
  await eventually(async () => assert.match(await odradek("tiered status"), / paused$/m));
  await eventually(async () => assert.is((await readStatus()).pendingDeletions, 0));
  await rename(root, `${root}.away`);
  await writeFile(root, "");
  await odradek("topics --delete --topic orders");
  const pending = "The objects of 1 deleted or untiered topic await deletion";
  await eventually(async () => assert.match(await odradek("tiered status"), pending));
  await rm(root);
  await rename(`${root}.away`, root);
  await eventually(async () => assert.is((await readStatus()).pendingDeletions, 0));
  assert.equal(await objects(), []);
});

test.run();
