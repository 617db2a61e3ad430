// The evidence that a replica has lost records survives kills, and log directories that fail.

import { Fault, type Files } from "@odradek/base";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { LOST_DIRECTORY as LOST } from "@odradek/metadata";
import { LOSS_MARK_PREFIX } from "@odradek/metadata/directories";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { logDirectory } from "../testing/directories.ts";
import {
  checkpointed,
  emptyWorld,
  failingWorld,
  HERE,
  LAST_LEADER,
  lostOffsets,
  type MoreOptions,
  PAIR,
  started,
  THERE,
  TOPIC,
  writtenWorld,
} from "../testing/guard_bench.ts";
import { clusterImage, type PartitionSketch, testTopic, testUuid } from "../testing/images.ts";
import { writeTo } from "../testing/owned.ts";
import { simulatedWorld, type World } from "../testing/world.ts";
import type { FoundDirectory } from "./found_directory.ts";
import { markName, readMark, writeMarks } from "./incomplete_marks.ts";

const test = suite("incomplete marks");

/** A start whose process makes no progress after it has lowered the checkpoint of the log. */
async function killedAfterLowering(
  world: World,
  found: Partial<FoundDirectory>,
  partition: PartitionSketch,
) {
  const lowered = Promise.withResolvers<number>();
  const forget: MoreOptions["forget"] = ({ above = -1 }) => {
    lowered.resolve(above);
    return new Promise(() => undefined);
  };
  // It rejects when the simulation has nothing left to do.
  const applying = started(world, found, { forget }).apply(partition);
  await applying.catch(() => undefined);
  return await lowered.promise;
}

test("a shortened replica is withheld although a start was killed before its audit", async () => {
  const world = await writtenWorld();
  const found = (offset: number) => ({ ...checkpointed(offset), wasClean: true });
  const endOffset = await killedAfterLowering(world, found(9), LAST_LEADER);
  const { apply, assigned } = started(world, found(endOffset));
  await apply(LAST_LEADER);
  assert.equal(assigned, [LOST]);
});

test("a loss in a power failure is recorded before the checkpoint is lowered", async () => {
  const world = await writtenWorld();
  await killedAfterLowering(world, { ...checkpointed(9), wasClean: false }, {});
  const entries = await world.settle(world.context.files.list("/data"));
  assert.ok(entries?.some(({ name }) => name.startsWith(LOSS_MARK_PREFIX)));
});

/** A checkpointed high watermark, which the partitions lower through `forget`. */
function checkpointAt(offset: number) {
  let lowest = offset;
  return {
    offset: () => lowest,
    found: () => ({ ...checkpointed(lowest), wasClean: true }),
    forget: ({ above = lowest }: { above?: number | undefined }): Promise<void> => {
      lowest = Math.min(lowest, above);
      return Promise.resolve();
    },
  };
}

test("a replica that has lost records when it was reopened is withheld at a start", async () => {
  const world = await emptyWorld();
  const checkpoint = checkpointAt(1);
  const { apply, owned, guard } = started(world, {}, { forget: checkpoint.forget });
  await apply({ ...PAIR, leader: 1, isr: [1] });
  await writeTo(owned, TOPIC, "a");
  owned.partitions.offline.logFailed(owned.find(TOPIC), new Fault("disk full", "full"));
  const segment = "/data/t-0/00000000000000000000.log";
  await world.settle(world.context.files.writeWhole(segment, new Uint8Array(0)));
  await world.clock.runUntil(world.clock.monotonic() + 3000);
  assert.match(owned.warnings.join(), "recovery kept only");
  await world.settle(guard.stop());
  const next = started(world, checkpoint.found());
  await next.apply(LAST_LEADER);
  assert.equal(next.assigned, [LOST]);
});

for (const [where, failing] of [
  ["the first log directory", "/full/.odradek"],
  ["any log directory", "/.odradek"],
] as const) {
  test(`a shortened replica stays withheld if it cannot be marked in ${where}`, async () => {
    const world = await writtenWorld();
    await world.settle(world.context.files.makeDirectory("/full"));
    const checkpoint = checkpointAt(9);
    const directories = () => [
      { ...logDirectory("/full", { id: testUuid(905) }), wasClean: true },
      { ...logDirectory("/data"), ...checkpoint.found() },
    ];
    const options = { directories: directories(), forget: checkpoint.forget };
    const faulty = failingWorld(world, (path) => path.includes(failing));
    const first = started(faulty, {}, options);
    await first.apply(LAST_LEADER);
    await world.clock.runUntil(world.clock.monotonic() + 10_000);
    assert.match(first.lines.join(), "too many open files");
    assert.is(checkpoint.offset(), failing === "/.odradek" ? 9 : 1);
    await world.settle(Promise.all([first.guard.stop(), first.owned.partitions.close()]));
    const next = started(world, {}, { directories: directories() });
    await next.apply({ ...LAST_LEADER, directories: [LOST, THERE] });
    assert.is(next.guard.totals().withheldReplicas, 1);
    await next.apply({ replicas: [2] });
    await world.settle(next.guard.stop());
    assert.not.ok(world.disk.tree.find(`/data/.odradek_incomplete.${TOPIC}.0`));
  });
}

test("a shortened replica is marked early if its checkpoint is in another directory", async () => {
  const world = await writtenWorld();
  await world.settle(world.context.files.makeDirectory("/old"));
  const checkpoints = { highWatermarks: new Map([["t 0", 9]]) };
  const directories = [
    { ...logDirectory("/data", { replicas: ["t-0"] }), wasClean: true },
    { ...logDirectory("/old", { id: testUuid(905), checkpoints }), wasClean: true },
  ];
  const { guard, owned } = started(world, {}, { directories });
  const topics = [testTopic(LAST_LEADER)];
  const image = clusterImage({ topics, brokers: [{ id: 1 }, { id: 2 }], level: 25 });
  const killed = () => owned.partitions.apply(image).then(() => new Promise<void>(() => undefined));
  await world.settle(guard.apply(image, killed)).catch(() => undefined);
  assert.ok(owned.find(TOPIC));
  assert.ok(world.disk.tree.find(`/data/.odradek_incomplete.${TOPIC}.0`));
});

function patched(world: World, patch: (files: Files) => Record<string, unknown>): World {
  const own = patch(world.context.files);
  const files = new Proxy(world.context.files, {
    get: (target, key) => own[key as string] ?? Reflect.get(target, key)?.bind(target),
  });
  return { ...world, context: { ...world.context, files, jobs: inlineJobs(files, world.clock) } };
}

const MISSING = testUuid(902);
const wait = (world: World, ms: number) => world.clock.runUntil(world.clock.monotonic() + ms);
const two = () => [logDirectory("/first", { id: testUuid(905) }), logDirectory("/data")];

async function markedWhileFull(isFullAtFirst: boolean): Promise<World> {
  const world = await emptyWorld();
  await world.settle(world.context.files.makeDirectory("/first"));
  let isFull = isFullAtFirst;
  // As ENOSPC: the file is created, and its content is rejected.
  const full = patched(world, (files) => ({
    writeWhole: async (path: string, content: Uint8Array, options?: { isSynced?: boolean }) => {
      const fails = isFull && path.startsWith("/first/.odradek") && content.length > 0;
      await files.writeWhole(path, fails ? new Uint8Array(0) : content, options);
      if (fails) throw new Fault("disk full", "no space left on device");
    },
  }));
  const first = started(full, {}, { directories: two() });
  await first.apply({ ...LAST_LEADER, directories: [MISSING, THERE] });
  isFull = false;
  await wait(world, 2000);
  await world.settle(Promise.all([first.guard.stop(), first.owned.partitions.close()]));
  return world;
}

for (const isFull of [false, true]) {
  test(`an empty replica waits for its missing directory (full: ${isFull})`, async () => {
    const world = await markedWhileFull(isFull);
    const { apply, guard } = started(world, {}, { directories: two() });
    await apply({ ...LAST_LEADER, directories: [LOST, LOST] });
    await wait(world, 6000);
    assert.is(guard.totals().withheldReplicas, 1);
  });

  test(`a replica is trusted when its directory is back (full: ${isFull})`, async () => {
    const world = await markedWhileFull(isFull);
    await world.settle(world.context.files.makeDirectory("/back"));
    const back = logDirectory("/back", { id: MISSING, replicas: ["t-0"] });
    const { apply, guard } = started(world, {}, { directories: [...two(), back] });
    await apply({ ...LAST_LEADER, directories: [LOST, THERE] });
    assert.is(guard.totals().withheldReplicas, 0);
  });
}

test("a failing directory without marks does not bring back a deleted loss mark", async () => {
  const world = await writtenWorld();
  await world.settle(world.context.files.makeDirectory("/second"));
  const faulty = patched(world, (files) => ({
    syncDirectory: (path: string) =>
      path === "/second" ? Promise.reject(new Fault("disk", "EIO")) : files.syncDirectory(path),
  }));
  const directories = [
    { ...logDirectory("/data"), ...checkpointed(9), wasClean: true },
    { ...logDirectory("/second", { id: testUuid(905) }), wasClean: true },
  ];
  const { apply } = started(faulty, {}, { directories });
  await apply({ ...LAST_LEADER, replicas: [1], directories: [HERE] });
  const mark = `/data/${LOSS_MARK_PREFIX}${TOPIC}.0.1-9`;
  assert.ok(world.disk.tree.find(mark));
  await world.settle(world.context.files.remove(mark));
  await wait(world, 2000);
  assert.not.ok(world.disk.tree.find(mark));
});

test("a loss at a reopen is recognized by the next start", async () => {
  const world = await emptyWorld();
  const { apply, owned, guard } = started(world);
  await apply({ ...PAIR, leader: 1, isr: [1] });
  await writeTo(owned, TOPIC, "a");
  assert.is(owned.find(TOPIC).log.recoveryPoint, 0);
  owned.partitions.offline.logFailed(owned.find(TOPIC), new Fault("disk full", "full"));
  const segment = "/data/t-0/00000000000000000000.log";
  await world.settle(world.context.files.writeWhole(segment, new Uint8Array(0)));
  await wait(world, 3000);
  assert.match(owned.warnings.join(), "recovery kept only");
  await world.settle(guard.stop());
  const next = started(world, { ...checkpointed(1), wasClean: false });
  await next.apply(LAST_LEADER);
  await next.apply({ ...PAIR, leader: 1, isr: [1], leaderEpoch: 1 });
  await world.settle(next.guard.stop());
  assert.equal([next.assigned[0], lostOffsets(world)], [LOST, ["0-1"]]);
});

test("a kill while a mark is written does not lose its missing directory", async () => {
  const world = await emptyWorld();
  const killed = patched(world, (files) => ({
    writeWhole: async (path: string, content: Uint8Array, options?: { isSynced?: boolean }) => {
      if (!path.includes("/.odradek_incomplete")) return files.writeWhole(path, content, options);
      await files.writeWhole(path, new Uint8Array(0));
      return new Promise(() => undefined);
    },
  }));
  const away = { ...LAST_LEADER, directories: [MISSING, THERE] };
  const first = started(killed);
  await first.apply(away).catch(() => undefined);
  assert.equal(first.assigned, [], "the metadata has the only copy of the id");
  const second = started(world);
  await second.apply(away);
  assert.equal(second.assigned, [LOST]);
  await second.apply({ ...LAST_LEADER, directories: [LOST, LOST] });
  await wait(world, 6000);
  assert.is(second.guard.totals().withheldReplicas, 1);
});

test("a replica in a registered directory is LOST although it cannot be marked", async () => {
  const world = await emptyWorld();
  const { apply, assigned } = started(failingWorld(world, (path) => /incom/.test(path)));
  await apply({ ...PAIR, leader: 2, isr: [2], directories: [MISSING, THERE] });
  await apply({ ...LAST_LEADER, lastKnownElr: [2] });
  await wait(world, 1000);
  assert.is(assigned.at(-1), LOST);
});

test("a mount over one log directory does not hide the mark of a missing one", async () => {
  const world = await markedWhileFull(false);
  const mark = `/first/${markName({ topicId: TOPIC, partition: 0 })}`;
  await world.settle(world.context.files.remove(mark));
  await world.settle(world.context.files.makeDirectory("/data/t-0"));
  const directories = [two()[0] as FoundDirectory, logDirectory("/data", { replicas: ["t-0"] })];
  const { apply, guard } = started(world, {}, { directories });
  await apply({ ...LAST_LEADER, directories: [LOST, THERE] });
  assert.is(guard.totals().withheldReplicas, 1);
});

test("the metadata keeps the id of a missing directory until its mark is written", async () => {
  const world = await emptyWorld();
  let isFull = true;
  const { apply, assigned } = started(failingWorld(world, (path) => isFull && /incom/.test(path)));
  await apply({ ...LAST_LEADER, directories: [MISSING, THERE] });
  await wait(world, 2000);
  assert.equal(assigned, []);
  isFull = false;
  await wait(world, 1000);
  assert.equal(assigned, [LOST]);
});

for (const [history, directory, hasMark] of [
  ["it had an earlier mark", MISSING, true],
  ["it was offline", LOST, false],
  ["it was offline and had a mark", LOST, true],
] as const) {
  test(`an empty replica waits for its volume although ${history}`, async () => {
    const world = await emptyWorld();
    const mark = { topicId: TOPIC, partition: 0, isMarked: true };
    if (hasMark) await world.settle(writeMarks(world.context.files, ["/data"], [mark]));
    for (const [own, replicas] of [
      [directory, []],
      [LOST, ["t-0"]],
    ] as const) {
      const { apply, guard, owned } = started(world, { replicas: new Set(replicas) });
      await apply({ ...LAST_LEADER, directories: [own, LOST] });
      await wait(world, 6000);
      assert.is(guard.totals().withheldReplicas, 1);
      await world.settle(Promise.all([guard.stop(), owned.partitions.close()]));
    }
  });
}

test("the mark of an only replica becomes a loss mark, which is written once", async () => {
  const world = await writtenWorld();
  const mark = { topicId: TOPIC, partition: 0, isMarked: true };
  await world.settle(writeMarks(world.context.files, ["/data"], [mark]));
  const { apply, assigned } = started(world, checkpointed(1));
  await apply({ ...LAST_LEADER, replicas: [1], directories: [HERE] });
  const left = world.disk.find(`/data/${markName(mark)}`);
  assert.equal([assigned, lostOffsets(world), left], [[], ["1-"], undefined]);
});

test("a mark still names its missing directory after a power loss", async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const { context, disk, settle } = simulatedWorld(seed);
    const mark = { topicId: TOPIC, partition: 0, isMarked: true, missingDirectory: MISSING };
    await settle(context.files.makeDirectory("/data"));
    await settle(context.files.syncDirectory("/"));
    await settle(writeMarks(context.files, ["/data"], [mark]));
    disk.losePower();
    assert.is(await settle(readMark(disk.mount(), `/data/${markName(mark)}`)), MISSING);
  }
});

test("a mark is not written if no log directory is online", async () => {
  const { context, settle } = await emptyWorld();
  const writing = writeMarks(context.files, [], [{ topicId: TOPIC, partition: 0, isMarked: true }]);
  assert.instance(await settle(writing.catch((error: unknown) => error)), Fault);
});

test.run();
