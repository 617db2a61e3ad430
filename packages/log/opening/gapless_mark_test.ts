// A log under cleanup.policy=delete detects lost writes without a directory sync at every roll.

import { Batch } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { PartitionLog } from "../log.ts";
import { SimulatedLog, SMALL_COMPACTION, SMALL_LOG } from "../testing/simulated_log.ts";

const test = suite("opening/gapless_mark");

const compacted = { ...SMALL_LOG, compaction: SMALL_COMPACTION };

function append(log: PartitionLog, ...offsets: number[]) {
  for (const baseOffset of offsets) {
    const record = { key: Uint8Array.of(baseOffset), value: Uint8Array.of(1), timestamp: 1000 };
    log.append([new Batch(buildBatch([record], { baseOffset, leaderEpoch: 0 }))]);
  }
}

/** A log with offset 0 in its first segment, and an empty second one. Both are synced. */
async function rolledOnce(seed = 1) {
  const world = new SimulatedLog(seed);
  await world.format();
  const log = await world.open();
  append(log, 0);
  await world.settle(log.roll());
  await world.clock.runUntil(world.clock.monotonic() + 100);
  return { world, log };
}

async function marksIn(world: SimulatedLog) {
  return [...(await world.contents()).keys()].filter((name) => name.startsWith(".odradek"));
}

for (const [name, offsets, request] of [
  ["that becomes compacted", [1, 2, 3, 4], { config: compacted }],
  ["with batches from a compacted log", [1, 3, 4], {}],
  ["that was restored from a stray directory", [1, 2, 3, 4], { compactedTo: 0 }],
] as const) {
  test(`a power loss just after a roll leaves no hole in a log ${name}`, async () => {
    const ends = new Set();
    for (let seed = 1; seed <= 80; seed++) {
      const { world, log } = await rolledOnce(seed);
      append(log, ...offsets);
      const batchBytes = log.sizeBytes / (offsets.length + 1);
      // The background work of the roll never syncs anything.
      world.files.syncDirectory = () => new Promise(() => undefined);
      await world.settle(log.roll());
      append(log, 5);
      world.crash({ losesPower: true });
      const { sizeBytes, endOffset } = await world.open(request);
      const kept = [0, ...offsets, 5].filter((offset) => offset < endOffset);
      assert.is(sizeBytes, kept.length * batchBytes, `seed ${seed}`);
      ends.add(endOffset);
    }
    assert.ok(ends.size > 2, "the seeds lose different records");
  });
}

test("a gap that a later roll copies survives a crash", async () => {
  const { world, log } = await rolledOnce();
  append(log, 1);
  await world.settle(log.roll(7));
  append(log, 7);
  world.crash();
  assert.is((await world.open({ config: compacted })).endOffset, 8);
});

test("a gap that a truncation leaves at the end of a segment survives a crash", async () => {
  const { world, log } = await rolledOnce();
  append(log, 1, 3, 9);
  await world.settle(log.truncateTo(6));
  await world.settle(log.roll());
  append(log, 6);
  world.crash();
  assert.is((await world.open()).endOffset, 7);
});

test("a roll leaves no mark if the topic becomes compacted during it", async () => {
  const world = new SimulatedLog();
  await world.format();
  const log = await world.open();
  const writeWhole = world.files.writeWhole.bind(world.files);
  world.files.writeWhole = async (path, ...rest) => {
    if (path.includes("gapless")) await log.configure(compacted);
    await writeWhole(path, ...rest);
  };
  append(log, 0);
  await world.settle(log.roll());
  await world.clock.runUntil(world.clock.monotonic() + 100);
  assert.ok(log.config.compaction);
  assert.equal(await marksIn(world), []);
});

test("neither a clean shutdown nor recovery leaves the mark", async () => {
  const closed = await rolledOnce();
  assert.equal(await marksIn(closed.world), [".odradek_gapless_1"]);
  await closed.world.settle(closed.log.close());
  assert.equal(await marksIn(closed.world), []);

  const { world } = await rolledOnce();
  world.crash();
  await world.open();
  assert.equal(await marksIn(world), []);
});

test("recovery of an idle log with a mark does not sync its directory", async () => {
  const { world } = await rolledOnce();
  world.crash();
  const synced: string[] = [];
  world.files.syncDirectory = async (path) => void synced.push(path);
  await world.open({ recoveryPoint: 1 });
  assert.equal(synced, []);
});

test("a synced gap survives a power loss after the recovery that removed the mark", async () => {
  for (let seed = 1; seed <= 40; seed++) {
    const { world } = await rolledOnce(seed);
    world.crash();
    const request = { config: compacted, compactedTo: 0 };
    const log = await world.open(request);
    append(log, 1);
    await world.settle(log.roll(7));
    append(log, 7);
    await world.settle(log.flush());
    world.crash({ losesPower: true });
    assert.is((await world.open(request)).endOffset, 8, `seed ${seed}`);
  }
});

test.run();
