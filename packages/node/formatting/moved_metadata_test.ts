// What becomes of the metadata log when its directory changes.

import { Fault } from "@odradek/base";
import { SimulatedLog } from "@odradek/log/testing/simulated_log";
import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { formerMetadataDir, moveMetadata } from "./moved_metadata.ts";

const test = suite("moved metadata");

const METADATA = "__cluster_metadata-0";
const STATIC = ["process.roles=controller", "controller.quorum.voters=1@a:1,2@b:1"];

/** Directories /a and /b, of which these files are there. */
async function disk(texts: Readonly<Record<string, string>>): Promise<SimulatedLog> {
  const log = new SimulatedLog();
  for (const path of ["/a", "/b"]) await log.settle(log.files.makeDirectory(path));
  for (const [name, text] of Object.entries(texts)) {
    await log.settle(log.files.makeDirectory(name.slice(0, name.lastIndexOf("/"))));
    await log.settle(log.files.writeWhole(name, new TextEncoder().encode(text)));
  }
  return log;
}

async function formerOf(log: SimulatedLog, overrides: readonly string[], isAlone = false) {
  const dirs = ["log.dirs=/a,/b", "metadata.log.dir=/b"];
  const { node } = readNodeConfig({ environment: {}, overrides: [...dirs, ...overrides] });
  const { files } = log;
  return await log.settle(formerMetadataDir(node, { files, isAlone }));
}

const VOTER = [
  "node.id=1",
  "controller.listener.names=C",
  "listener.security.protocol.map=C:PLAINTEXT",
  "listeners=C://:1",
  ...STATIC,
];

test("formerMetadataDir finds the log of a voter, unless there is one in its place", async () => {
  const [old, present] = [`/a/${METADATA}/0.log`, `/b/${METADATA}/0.log`];
  assert.is(await formerOf(await disk({ [old]: "x" }), VOTER), "/a");
  assert.is(await formerOf(await disk({ [old]: "x", [present]: "y" }), VOTER), undefined);
  assert.is(await formerOf(await disk({ "/a/t-0/0.log": "x" }), VOTER), undefined);
});

test("formerMetadataDir keeps the only controller from forgetting all topics", async () => {
  const log = await disk({ [`/a/${METADATA}/0.log`]: "x" });
  assert.is(await formerOf(log, []), undefined);
  const error = await formerOf(log, [], true).catch((one: unknown) => one);
  assert.instance(error, Fault);
  assert.match((error as Fault).message, /is in "\/a", .* set metadata\.log\.dir=\/a$/);
});

test("moveMetadata takes all files along, whatever was there", async () => {
  const text = "log ".repeat(600_000);
  const log = await disk({
    [`/a/${METADATA}/0.log`]: text,
    [`/a/${METADATA}/quorum-state`]: "vote",
    "/a/t-0/0.log": "stays",
    [`/b/${METADATA}/partition.metadata`]: "fresh",
    [`/b/${METADATA}.part/half`]: "of a move that was interrupted",
  });
  await log.settle(moveMetadata(log.files, "/a", "/b"));
  const names = async (path: string) =>
    ((await log.settle(log.files.list(path))) ?? []).map(({ name }) => name);
  assert.equal(await names("/a"), ["t-0"]);
  assert.equal(await names("/b"), [METADATA]);
  assert.equal(await names(`/b/${METADATA}`), [".odradek_copy_mark", "0.log", "quorum-state"]);
  const bytes = await log.settle(log.files.readWhole(`/b/${METADATA}/0.log`));
  assert.is(new TextDecoder().decode(bytes), text);
});

test.run();
