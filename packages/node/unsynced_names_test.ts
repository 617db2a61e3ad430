// A kill leaves a name unsynced, the next start relies on it, and then the power fails.

import { seededRandom, type Uuid } from "@odradek/base";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { openMetadataLog } from "@odradek/controller/metadata_log";
import { snapshotFileName, storedSnapshots } from "@odradek/controller/snapshots/stored";
import { writeCleanShutdown, writeTopicId } from "@odradek/log";
import { markPath, recoverMoves, replicaIdentity } from "@odradek/log/directories/moves";
import { removeLeftovers } from "@odradek/log/segments/segment_files";
import { textBatch } from "@odradek/log/testing/batches";
import { SimulatedLog } from "@odradek/log/testing/simulated_log";
import { configOf } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { lockDirectories, openDirectories } from "./directories.ts";

const test = suite("a kill, a start and a power loss");
const SEEDS = Array.from({ length: 20 }, (_, i) => i + 1);

/** Lets `action` perform at most `count` file operations. */
async function partly({ disk, clock }: SimulatedLog, count: number, action: () => unknown) {
  const { delay } = disk;
  disk.delay = (...args) => (count-- > 0 ? delay.apply(disk, args) : new Promise(() => undefined));
  void action();
  await clock.runUntil(clock.monotonic() + 1000);
  disk.delay = delay;
}

function opened(world: SimulatedLog, paths: string[]) {
  const formatted = paths.map((path) => ({
    path,
    clusterId: "c",
    nodeId: 1,
    directoryId: path as Uuid,
  }));
  return world.settle(
    openDirectories(world.files, formatted, { logDirs: paths, metadataLogDir: "/a" }),
  );
}

async function twoDirectories(seed: number): Promise<SimulatedLog> {
  const world = new SimulatedLog(seed);
  await world.settle(lockDirectories(world.files, ["/a", "/b"]));
  return world;
}

test("an unfinished swap does not count as finished", async () => {
  const failed = [];
  const at = (rest: string) => "0".repeat(20) + rest;
  for (const seed of SEEDS) {
    for (let count = 0; count < 6; count++) {
      const world = new SimulatedLog(seed);
      await world.format();
      await world.settle(world.files.makeDirectory(world.directory));
      for (const name of [".log", ".txnindex"]) await world.put(at(name), Uint8Array.of(1));
      for (const name of [".log.cleaned", ".txnindex.swap"])
        await world.put(at(name), Uint8Array.of(2));
      for (const path of ["/data", world.directory])
        await world.settle(world.files.syncDirectory(path));
      await partly(world, count, () => removeLeftovers(world.files, world.directory));
      world.crash();
      await world.settle(removeLeftovers(world.files, world.directory));
      world.crash({ losesPower: true });
      await world.settle(removeLeftovers(world.files, world.directory));
      if ((await world.contents()).get(at(".txnindex"))?.[0] !== 1) failed.push(`${seed}/${count}`);
    }
  }
  assert.is(failed.join(" "), "");
});

test("the metadata log is not emptied for a snapshot that can vanish", async () => {
  const failed = new Map<string, string[]>();
  for (const seed of SEEDS) {
    for (let count = 0; count < 70; count++) {
      const world = new SimulatedLog(seed);
      const { directory, clock } = world;
      const open = async () => {
        const { files } = world;
        const snapshot = (await storedSnapshots(files, directory)).at(-1);
        const request = { directory, config: configOf({}), wasClean: false, snapshot };
        return await openMetadataLog(request, { files, clock, jobs: inlineJobs(files) });
      };
      await world.format();
      const log = await world.settle(open());
      log.append([textBatch(["a", "b", "c"], { baseOffset: 0, leaderEpoch: 1 })]);
      await world.settle(log.flush());
      const name = snapshotFileName({ endOffset: 9, epoch: 4 });
      await world.put(`${name}.part`, Uint8Array.of(1));
      await world.settle(world.files.rename(`${directory}/${name}.part`, `${directory}/${name}`));
      world.crash();
      await partly(world, count, open);
      world.crash({ losesPower: true });
      const end = await world.settle(open()).then(
        ({ endOffset }) => endOffset,
        (error) => error.message,
      );
      if (end !== 3 && end !== 9)
        failed.set(`${end}`, [...(failed.get(`${end}`) ?? []), `${seed}/${count}`]);
    }
  }
  assert.is([...failed].map(([end, all]) => `${end}: ${all.length}`).join("; "), "");
});

test("a clean shutdown file does not return", async () => {
  const failed = [];
  for (const seed of SEEDS) {
    const world = await twoDirectories(seed);
    await world.settle(writeCleanShutdown(world.files, "/b", { brokerEpoch: 7 }));
    await world.settle(world.files.remove("/b/.kafka_cleanshutdown"));
    world.crash();
    await world.settle(lockDirectories(world.files, ["/a", "/b"]));
    await opened(world, ["/a", "/b"]);
    world.crash({ losesPower: true });
    if ((await opened(world, ["/a", "/b"])).logs[1]?.wasClean !== false) failed.push(seed);
  }
  assert.is(failed.join(" "), "");
});

test("a log directory does not vanish with its synced files", async () => {
  const failed = [];
  for (const seed of SEEDS) {
    const world = new SimulatedLog(seed);
    await world.settle(world.files.makeDirectory("/data"));
    world.crash();
    await world.settle(lockDirectories(world.files, ["/data"]));
    const log = await world.open();
    log.append([textBatch(["a"], { baseOffset: 0, leaderEpoch: 1 })]);
    await world.settle(log.flush());
    world.crash({ losesPower: true });
    if (world.disk.find("/data") === undefined) failed.push(seed);
  }
  assert.is(failed.join(" "), "");
});

test("the source of a move does not return beside an unconfirmed copy", async () => {
  const failed = [];
  for (const seed of SEEDS) {
    const world = await twoDirectories(seed);
    const recover = () => {
      const ports = { files: world.files, random: seededRandom(1), warn: () => undefined };
      return world.settle(
        recoverMoves({ ...ports, logDirectories: ["/a", "/b"], isPartial: false }),
      );
    };
    for (const path of ["/a/t-0", "/b/t-0"]) {
      await world.settle(world.files.makeDirectory(path));
      await world.settle(writeTopicId(world.files, path, "q1Sh-9_ISia_zwGINzRvyQ" as Uuid));
    }
    const identity = new TextEncoder().encode(
      await world.settle(replicaIdentity(world.files, "/a/t-0")),
    );
    await world.settle(
      world.files.writeWhole(markPath({ logDirectory: "/b", name: "t-0" }, "moving"), identity),
    );
    for (const path of ["/a", "/b"]) await world.settle(world.files.syncDirectory(path));
    await world.settle(world.files.rename("/a/t-0", `/a/t-0.${"a".repeat(32)}-delete`));
    world.crash();
    await world.settle(lockDirectories(world.files, ["/a", "/b"]));
    await recover();
    world.crash({ losesPower: true });
    await recover();
    if (world.disk.find("/a/t-0") && world.disk.find("/b/t-0")) failed.push(seed);
  }
  assert.is(failed.join(" "), "");
});

test.run();
