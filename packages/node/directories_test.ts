// What log directories say at a start of the incarnation before: the controller believes it.

import { sleep, type Uuid } from "@odradek/base";
import { renewCopyMark, writeCleanShutdown, writeTopicId } from "@odradek/log";
import { SimulatedLog } from "@odradek/log/testing/simulated_log";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { openDirectories } from "./directories.ts";

const test = suite("openDirectories");

const LOG_DIRS = ["/a", "/b"];
const METADATA = "/metadata";

/** Broker epochs by directory. */
type Epochs = Readonly<Record<string, number>>;

interface Before {
  /** Of a stop in order. */
  readonly clean?: Epochs;
  readonly losesPower?: boolean;
  /** The directories are copies, whose marks have these epochs of a clean shutdown. */
  readonly copied?: Epochs;
}

async function machine({ clean = {}, copied = {}, losesPower = false }: Before) {
  const log = new SimulatedLog();
  const { settle } = log;
  const settled = settle.bind(log);
  for (const path of [...LOG_DIRS, METADATA]) await settled(log.files.makeDirectory(path));
  await settled(log.files.syncDirectory("/"));
  for (const [path, brokerEpoch] of Object.entries(clean)) {
    await settled(writeCleanShutdown(log.files, path, { brokerEpoch }));
  }
  for (const [path, stoppedEpoch] of Object.entries(copied)) {
    await settled(renewCopyMark(log.files, path, stoppedEpoch));
    const mark = `${path}/.odradek_copy_mark`;
    const content = await settled(log.files.readWhole(mark));
    await settled(log.files.remove(mark));
    await settled(log.files.writeWhole(mark, content ?? new Uint8Array()));
  }
  log.crash({ losesPower });
  return log;
}

async function previousEpoch(log: SimulatedLog): Promise<number> {
  const formatted = [...LOG_DIRS, METADATA].map((path) =>
    ({ path, clusterId: "c", nodeId: 1, directoryId: path as Uuid })
  );
  const node = { logDirs: LOG_DIRS, metadataLogDir: METADATA };
  return (await log.settle(openDirectories(log.files, formatted, node))).previousBrokerEpoch;
}

const both = (epoch: number): Epochs => ({ "/a": epoch, "/b": epoch });

const TABLE: readonly (readonly [what: string, before: Before, epoch: number])[] = [
  ["a first start", {}, -1],
  ["a stop in order", { clean: both(7) }, 7],
  ["a stop in order, and power off", { clean: both(7), losesPower: true }, 7],
  ["a stop in order, where a directory was away", { clean: { "/a": 9, "/b": 7 } }, -1],
  ["a stop in order, where a directory is new", { clean: { "/b": 7 } }, -1],
  ["a stop in order of a node that told no epoch", { clean: both(-1) }, -1],
  ["a restore of a live copy", { copied: both(-1) }, -1],
  ["a live copy over a stopped node", { clean: both(7), copied: both(-1) }, -1],
  ["a move of a stopped node", { clean: both(7), copied: both(7) }, 7],
  ["Kafka moved and stopped the node", { clean: both(9), copied: both(7) }, 9],
];

for (const [what, before, epoch] of TABLE) {
  test(`openDirectories tells ${epoch < 0 ? "no" : "the"} epoch after ${what}`, async () => {
    assert.is(await previousEpoch(await machine(before)), epoch);
  });
}

test("openDirectories reports no epoch after a kill, and removes the mark of 0.5.0", async () => {
  const log = await machine({ clean: both(7) });
  assert.is(await previousEpoch(log), 7);
  await log.settle(log.files.writeWhole("/a/.odradek_incarnation", new Uint8Array(0)));
  log.crash();
  assert.is(await previousEpoch(log), -1);
  assert.not.ok(log.disk.tree.find("/a/.odradek_incarnation"));
});

test("the high watermark of a deleted topic does not count for its successor", async () => {
  const [own, other] = ["AAAAAAAAAAAAAAAAAAAAAw", "AAAAAAAAAAAAAAAAAAAABA"] as [Uuid, Uuid];
  const table = [
    [other, "checkpoint first", undefined],
    [other, "replica first", 9],
    [own, "checkpoint first", 9],
  ] as const;
  for (const [deletedId, order, expected] of table) {
    const log = await machine({});
    const { files, clock } = log;
    const create = async (path: string, id: Uuid): Promise<void> => {
      await files.makeDirectory(path);
      await writeTopicId(files, path, id);
    };
    const lines = new TextEncoder().encode("0\n1\nt 0 9\n");
    const steps = [
      () => files.writeWhole("/a/replication-offset-checkpoint", lines),
      () => sleep(clock, 1000),
      () => create("/a/t-0", own),
    ];
    await log.settle(create(`/a/t-0.${"a".repeat(32)}-delete`, deletedId));
    if (order === "replica first") steps.reverse();
    for (const step of steps) await log.settle(step());
    const formatted = [{ path: "/a", clusterId: "c", nodeId: 1, directoryId: own }];
    const node = { logDirs: ["/a"], metadataLogDir: "/a" };
    const { logs } = await log.settle(openDirectories(files, formatted, node));
    assert.is(logs[0]?.checkpoints.highWatermarks.get("t 0"), expected);
  }
});

test.run();
