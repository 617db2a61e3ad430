// A crash while a log is emptied leaves all of it or nothing.

import { Fault } from "@odradek/base";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { PartitionLog } from "../log.ts";
import { markerBatch, textBatch } from "../testing/batches.ts";
import { SimulatedLog, SMALL_LOG } from "../testing/simulated_log.ts";
import { openLog } from "./open.ts";

const test = suite("emptying mark");

const END = 31;
const STEPS = 14;

/** Several segments, whose only transaction starts at offset 2 and commits at the last offset. */
async function filled(seed: number) {
  const world = new SimulatedLog(seed);
  await world.format();
  const log = await world.open();
  const producer = { producerId: 7, producerEpoch: 0 };
  for (let baseOffset = 0; baseOffset < END - 1; baseOffset++) {
    const header = baseOffset === 2 ? { ...producer, baseSequence: 0, isTransactional: true } : {};
    await world.append(log, [textBatch(["a".repeat(200)], { baseOffset, ...header })]);
  }
  await world.append(log, [markerBatch({ baseOffset: END - 1, ...producer })]);
  await world.settle(log.flush());
  await world.clock.runUntil(world.clock.monotonic() + 100);
  assert.ok(log.segments.length > 3);
  return { world, log };
}

/** Runs `start` until its nth directory sync, which never ends. */
async function interrupt(world: SimulatedLog, syncs: number, start: () => Promise<unknown>) {
  const { files } = world;
  const syncDirectory = files.syncDirectory.bind(files);
  let left = syncs;
  files.syncDirectory = (path) => (--left > 0 ? syncDirectory(path) : new Promise(() => undefined));
  void start();
  await world.clock.runUntil(world.clock.monotonic() + 1000);
  files.syncDirectory = syncDirectory;
}

function reopen({ directory, files, clock }: SimulatedLog): Promise<PartitionLog> {
  const request = { directory, wasClean: false, recoveryPoint: END, logStartOffset: 0 };
  const context = { files, clock, jobs: inlineJobs(files, clock) };
  return openLog({ ...request, config: SMALL_LOG }, context);
}

function range(log: PartitionLog): string {
  return `${log.localStartOffset}-${log.endOffset}`;
}

function fillDisk(world: SimulatedLog) {
  const writeWhole = world.files.writeWhole.bind(world.files);
  world.files.writeWhole = (path, ...rest) =>
    path.includes("emptying")
      ? Promise.reject(new Fault("disk full", "No space left"))
      : writeWhole(path, ...rest);
}

const EMPTYINGS = {
  truncateFully: (log: PartitionLog) => log.truncateFully(0),
  "an emptying on a full disk": (log: PartitionLog, world: SimulatedLog) => {
    fillDisk(world);
    return log.truncateFully(0);
  },
};

for (const [name, empty] of Object.entries(EMPTYINGS)) {
  test(`a crash at any step of ${name} leaves the whole log or none`, async () => {
    const ranges = new Set<string>();
    for (let seed = 0; seed < 5 * STEPS; seed++) {
      const { world, log } = await filled(seed);
      const crash = () => world.crash({ losesPower: seed >= STEPS });
      // Only a power loss at the first step can keep the log, so that step gets more seeds.
      const step = seed < 4 * STEPS ? 1 + (seed % STEPS) : 1;
      await interrupt(world, step, () => empty(log, world));
      crash();
      await interrupt(world, 1 + (seed % 5), () => reopen(world));
      crash();
      ranges.add(range(await world.open({ recoveryPoint: END })));
    }
    assert.equal([...ranges].sort(), ["0-0", `0-${END}`]);
  });
}

test("a log is emptied although the disk has no space for the mark", async () => {
  const { world, log } = await filled(1);
  fillDisk(world);
  await world.settle(log.truncateFully(0));
  world.crash();
  assert.is(range(await world.open()), "0-0");
});

test("a mark does not apply after an append, a roll or a clean shutdown", async () => {
  for (const [offsetsBack, bytesBack, wasClean] of [
    [0, 1, false],
    [1, 0, false],
    [0, 0, true],
  ] as const) {
    const { world, log } = await filled(1);
    const { baseOffset = 0, sizeBytes = 0 } = log.segments.at(-1) ?? {};
    const name = `.odradek_emptying_${baseOffset - offsetsBack}_${sizeBytes - bytesBack}`;
    await world.settle(log.close());
    const path = `${log.directory}/${name}`;
    await world.settle(world.files.writeWhole(path, new Uint8Array(0), { isSynced: true }));
    assert.is(range(await world.open({ recoveryPoint: END, wasClean })), `0-${END}`);
    assert.is(await world.settle(world.files.readWhole(path)), undefined);
  }
});

test.run();
