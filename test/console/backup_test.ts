// `odradek backup` and the console on a node that backs up to a folder. The tests run in order.
// Runs in test:full, for about 15 s.

import { globSync } from "node:fs";
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { connect } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../harness/commands.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";
import { eventually } from "../harness/wait.ts";
import { launchBrowser, openTab, signIn, violationsOf } from "./browser.ts";
import { consoleUrlOf, securedSettings } from "./secured.ts";

const test = suite("backups in the commands and the console");

let folder: string;
let address: string;
let bucket: string[];
let node: NodeProcess;

const odradek = (line: string) => textOf(...line.split(" "), "--bootstrap-server", address);

test.before(async () => {
  const port = await freePorts(2);
  [folder, address] = [await temporaryFolder("backup"), `127.0.0.1:${port}`];
  bucket = [`rsm.config.storage.root=${folder}/remote`, `odradek.backup.secret=${"s".repeat(32)}`];
  const overrides = [
    ...securedSettings([`PLAINTEXT://${address}`, `USERS://127.0.0.1:${port + 1}`]),
    ...["remote.log.storage.system.enable=true", "odradek.backup.enable=true", ...bucket],
  ];
  node = await startProcess({ port, dataDir: join(folder, "data"), overrides });
  await odradek("topics --create --topic orders");
  await using cluster = connect(address);
  await cluster.producer().send({ topic: "orders", value: new Uint8Array(600_000) });
});

test.after(async () => {
  await node?.stop();
  await removeFolder(folder);
});

test("create uploads only what is new, and delete acts only with --execute", async () => {
  assert.match(await odradek("backup verify"), /no complete backup point.*exit 1/s);
  assert.match(await odradek("doctor"), /backups.*No complete backup/);
  assert.match(await odradek("backup create"), /^1 .* 586 kB +586 kB +complete$/m);
  assert.match(await odradek("backup delete --point 1"), "the only complete backup");
  assert.match(await odradek("backup create"), /^2 .* 586 kB +0 bytes +complete$/m);
  assert.match(await odradek("backup delete --point 1 --execute"), "Done.");
  assert.match(await odradek("backup delete --point 1"), /no complete backup point 1.*exit 1/s);
  assert.match(
    await odradek("backup list"),
    /^POINT.*\n2 .*\nSchedule: none. Retention: 7 days.\n$/,
  );
});

test("verify names a damaged or missing object, and a full backup replaces it", async () => {
  const [key = ""] = globSync("**/*.log", { cwd: join(folder, "remote") });
  const path = join(folder, "remote", key);
  await writeFile(path, (await readFile(path)).with(1000, 1));
  assert.match(await odradek("backup verify --records"), RegExp(`${key}.*--full\nexit 1`, "s"));
  await rm(path);
  assert.match(await odradek("backup verify --json"), RegExp(`"problems":.*${key}.*exit 1`, "s"));
  await odradek("backup create --full");
  assert.match(await odradek("backup verify --records"), "point 3: 586 kB, all records are intact");
});

test("the console shows the last backup, and list fails if it is overdue", async () => {
  await using cluster = connect(address);
  // The first batch may overdraw the rate limit, so only the second stalls the backup.
  for (let i = 0; i < 2; i++) {
    await cluster.producer().send({ topic: "orders", value: new Uint8Array(600_000) });
  }
  await using browser = await launchBrowser();
  const { page, problems } = await openTab(browser, consoleUrlOf(node.output()));
  await signIn(page, "admin");
  await page.getByText(/^Last backup \d+ \w+ ago$/).waitFor();
  assert.equal([await violationsOf(page), problems], [[], []]);
  const slow = "odradek.backup.max.bytes.per.second=1,odradek.backup.interval.ms=1000";
  await odradek(`configs --alter --broker-defaults --add-config ${slow}`);
  const overdue = /In progress: point \d.*but due every 1 s\nexit 1/s;
  await eventually(async () => assert.match(await odradek("backup list"), overdue), 30_000);
  assert.match(await odradek("doctor"), /backups: Last backup .*but due every 1 s.*exit 1/s);
});

test("list and verify need only the bucket, and verify checks the secret", async () => {
  await node.stop();
  const file = join(folder, "bucket.properties");
  await writeFile(file, bucket.join("\n"));
  assert.match(await odradek(`backup list --config ${file}`), /^POINT.*\n2 .*\n3 /);
  assert.match(await odradek(`backup verify --config ${file} --point 2`), "is damaged");
  assert.match(await odradek(`backup verify --config ${file}`), "all objects exist");
  await writeFile(file, `${bucket.join("\n")}wrong`);
  assert.match(await odradek(`backup verify --config ${file}`), /backup\.secret.*exit 1/s);
  await writeFile(file, bucket[0] ?? "");
  assert.match(await odradek(`backup verify --config ${file}`), "are not checked");
});

test("repair rebuilds a lost catalog, and acts only with --execute", async () => {
  const file = join(folder, "bucket.properties");
  const repair = (...flags: string[]) => textOf("backup", "repair", "--config", file, ...flags);
  const [catalogs = ""] = globSync(join(folder, "remote/backup/catalog/*/manifest"));
  await rm(catalogs, { recursive: true });
  assert.match(await repair(), /Write a catalog with .*Add --execute/s);
  assert.match(await odradek(`backup list --config ${file}`), "run odradek backup repair");
  assert.match(await repair("--execute"), "Done.");
  assert.is(await repair("--execute"), "Nothing to do.\n");
});

test.run();
