// Recovery of a compacted log distinguishes lost writes from the gaps that compaction leaves.

import { Batch } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { segmentFileName } from "../segments/parts.ts";
import { SimulatedLog, SMALL_COMPACTION, SMALL_LOG } from "../testing/simulated_log.ts";

const test = suite("opening/roll_marks");

const config = { ...SMALL_LOG, compaction: SMALL_COMPACTION };

function batchAt(baseOffset: number): Batch {
  const record = { key: Uint8Array.of(baseOffset), value: Uint8Array.of(1), timestamp: 1000 };
  return new Batch(buildBatch([record], { baseOffset, leaderEpoch: 0 }));
}

/** Offsets 0 to 4 in a segment that has rolled and is not synced, and `next` in the next one. */
async function justRolled(seed: number, next = 5): Promise<SimulatedLog> {
  const world = new SimulatedLog(seed);
  await world.format();
  const log = await world.open({ config });
  for (let offset = 0; offset < 5; offset++) log.append([batchAt(offset)]);
  const [old] = log.segments;
  assert.ok(old);
  old.sync = () => new Promise<never>(() => undefined);
  await world.settle(log.roll(next));
  log.append([batchAt(next)]);
  await world.clock.runUntil(world.clock.monotonic() + 100);
  return world;
}

async function marksIn(world: SimulatedLog): Promise<string[]> {
  return [...(await world.contents()).keys()].filter((name) => name.startsWith(".odradek"));
}

test("a power loss just after a roll leaves no hole in a compacted log", async () => {
  const ends = new Set<number>();
  for (let seed = 1; seed <= 40; seed++) {
    const world = await justRolled(seed);
    world.crash({ losesPower: true });
    const log = await world.open({ config });
    assert.is(log.sizeBytes, log.endOffset * batchAt(0).bytes.length, `seed ${seed}`);
    ends.add(log.endOffset);
  }
  assert.ok(ends.has(6) && ends.has(3), "some seeds lose records, some none");
});

test("recovery after a kill keeps a gap, and syncs a marked segment", async () => {
  const world = await justRolled(1, 9);
  assert.is((await marksIn(world)).length, 1);
  world.crash();
  const log = await world.open({ config });
  assert.is(log.endOffset, 10);
  assert.equal(await marksIn(world), []);
  const synced = world.disk.syncedBytes(`${world.directory}/${segmentFileName(0, "log")}`);
  assert.is(synced, log.segments[0]?.sizeBytes);
});

test("recovery keeps a gap above the recovery point in a directory without marks", async () => {
  const world = new SimulatedLog();
  await world.format();
  await world.settle(world.files.makeDirectory(world.directory));
  for (const offset of [0, 7])
    await world.put(segmentFileName(offset, "log"), batchAt(offset).bytes);
  assert.is((await world.open({ config })).endOffset, 8);
});

test("a mark is removed when the rolled segment is synced", async () => {
  const world = new SimulatedLog();
  await world.format();
  const log = await world.open({ config });
  log.append([batchAt(0)]);
  await world.settle(log.roll());
  await world.clock.runUntil(world.clock.monotonic() + 100);
  assert.equal(await marksIn(world), []);
});

test.run();
