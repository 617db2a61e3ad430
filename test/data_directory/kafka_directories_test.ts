// A node on Kafka's data directories: after a clean shutdown, after SIGKILL, and with damage.
// Runs in test:full, for about 15 s.

import assert from "node:assert/strict";
import { cpSync, globSync } from "node:fs";
import { join } from "node:path";
import { Admin, Consumer, unwrap } from "@odradek/client";
import { suite } from "uvu";
import type { TestCluster } from "../harness/cluster.ts";
import { connectAlice, DENIED, UNAUTHENTICATED, writeAsAlice } from "./alice.ts";
import { openArchive, readArchived, segmentsOf } from "./archives.ts";
import { assertSameContents, type Contents, readContents } from "./contents.ts";
import { fetchLog, recordsOf } from "../harness/wire/partition_log.ts";

const test = suite("Kafka's data directories");

for (const kind of ["clean", "unclean", "torn"]) {
  test(`a node returns what Kafka returned for the ${kind} directory`, async () => {
    const [name, isSecure] = [`kafka/directories/${kind}`, kind === "clean"];
    const { contents, ...options } = await readArchived(name);
    await using node = await openArchive(name, { isSecure }, addLeftovers);
    const found = await readContents(node.addresses, { ...options, resendsMarkers: true });
    assertSameContents({ ...found, segments: segmentsOf(node.folderOf(1)) }, contents);
    assert.deepEqual(globSync("od-deleted-0/*.deleted", { cwd: node.folderOf(1) }), []);
    if (isSecure) await checkAlice(node, contents);
    assert.equal((await node.stop(1)).code, 0);
  });
}

/** Adds what Kafka leaves behind if it stops before a delayed deletion. */
function addLeftovers(node: TestCluster): void {
  const copy = (from: string, to: string) =>
    cpSync(join(node.folderOf(1), from), join(node.folderOf(1), to), { recursive: true });
  copy("od-idem-0", `od-gone-0.${"a".repeat(32)}-delete`);
  for (const suffix of ["log", "index", "timeindex"]) {
    const file = `${"0".repeat(20)}.${suffix}`;
    copy(`od-idem-0/${file}`, `od-deleted-0/${file}.deleted`);
  }
}

async function checkAlice(node: TestCluster, contents: Contents): Promise<void> {
  for (const mechanism of ["SCRAM-SHA-256", "SCRAM-SHA-512"] as const) {
    await using client = connectAlice(node, undefined, mechanism);
    assert.equal((await new Admin(client).listTopics()).map(({ name }) => name).join(), "od-plain");
    await assert.rejects(writeAsAlice(node, "alice-secrets", mechanism), UNAUTHENTICATED);
  }
  await using alice = connectAlice(node);
  const admin = new Admin(alice);
  const range = { topic: "od-plain", partition: 0, from: 0, to: 585 };
  const log = await fetchLog(alice, { ...range, isolationLevel: "read_uncommitted" });
  assert.equal(recordsOf(log, 0).length, range.to);
  assert.deepEqual(
    new Set((await admin.listGroups()).map(({ groupId }) => `group ${groupId}`)),
    new Set(Object.keys(contents).filter((key) => key.startsWith("group "))),
  );
  assert.ok((await admin.listTransactions()).some((one) => one.transactionalId === "od-tx-open"));
  await assert.rejects(writeAsAlice(node), DENIED);
  const records = new Consumer(alice).consume({ topic: "od-keys", offset: "earliest" });
  await assert.rejects(records[Symbol.asyncIterator]().next(), DENIED);
  const [created] = (await admin.createTopics([{ name: "od-new", partitions: 1 }])).values();
  assert.throws(() => unwrap(created), DENIED);
}

test.run();
