// Logs that are cut: what is left is what was there, and nothing of what went comes back.

import { Fault, type Files, type Lease, systemClock, ZERO_UUID } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { writeTopicId } from "./directories/partition_directory.ts";
import { diskFiles } from "./disk/files.ts";
import type { PartitionLog } from "./log.ts";
import { openLog } from "./opening/open.ts";
import { markerBatch, textBatch, textsIn } from "./testing/batches.ts";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { SimulatedLog, SMALL_LOG } from "./testing/simulated_log.ts";
import { inTemporaryDirectory } from "./testing/temporary.ts";
import { findLargestTimestamp } from "./timestamps.ts";

const test = suite("truncation");

const COUNT = 60;

/** Batches of two records in several segments; an epoch for each ten offsets; two producers. */
async function fill(world: SimulatedLog, log: PartitionLog): Promise<void> {
  for (let i = 0; log.endOffset < COUNT; i++) {
    const baseOffset = log.endOffset;
    const header = {
      baseOffset,
      leaderEpoch: Math.floor(baseOffset / 10),
      timestamp: 1000 + baseOffset,
      producerId: i % 2,
      producerEpoch: 0,
      baseSequence: 2 * Math.floor(i / 2),
    };
    const batch = textBatch([`a ${baseOffset}`, `b ${baseOffset}`.padEnd(150)], header);
    await world.append(log, [batch]);
  }
}

async function filled(seed = 1) {
  const world = new SimulatedLog(seed);
  await world.format();
  const log = await world.open();
  await fill(world, log);
  return { world, log };
}

async function offsetsOf(world: SimulatedLog, log: PartitionLog): Promise<number[]> {
  const offsets: number[] = [];
  for (let offset = log.logStartOffset; offset < log.endOffset;) {
    for (const [each] of textsIn(await world.read(log, offset))) offsets.push(each);
    offset = (offsets.at(-1) ?? offset) + 1;
  }
  return offsets;
}

const upTo = (end: number): number[] => Array.from({ length: end }, (_, i) => i);

for (let offset = 1; offset <= COUNT; offset++) {
  test(`truncateTo ${offset} keeps whole batches below, and what is known of them`, async () => {
    const { world, log } = await filled();
    const end = offset - offset % 2;
    await world.settle(log.flush());
    await world.settle(log.truncateTo(offset));
    assert.is(log.endOffset, end);
    assert.is(log.recoveryPoint, end);
    assert.equal(await offsetsOf(world, log), upTo(end));
    assert.is(log.epochs.latest, end === 0 ? -1 : Math.floor((end - 1) / 10));
    const [even, odd] = [0, 1].map((id) => log.producers.get(id)?.batches.at(-1)?.lastOffset);
    assert.is(Math.max(even ?? -1, odd ?? -1), end - 1);
    const newest = await world.settle(findLargestTimestamp(log));
    assert.is(newest?.timestamp, end === 0 ? undefined : 1000 + end - 2);
    // It goes on as if the rest had never been there.
    await fill(world, log);
    assert.equal(await offsetsOf(world, log), upTo(COUNT));
    await world.settle(log.close());
    const again = await world.open({ wasClean: true });
    assert.equal(await offsetsOf(world, again), upTo(COUNT));
    assert.equal(again.epochs.entries, log.epochs.entries);
    assert.equal(again.producers.all(), log.producers.all().map((state) => ({
      ...state,
      batches: state.batches.slice(-1),
    })));
  });
}

test("truncateTo what is not there yet changes nothing", async () => {
  const { world, log } = await filled();
  await world.settle(log.truncateTo(COUNT));
  await world.settle(log.truncateTo(COUNT + 5));
  assert.equal(await offsetsOf(world, log), upTo(COUNT));
});

test("truncateTo gives a read no byte above the new end, from the call on", async () => {
  // In the midst of the log; and in its last segment, which is cut itself.
  for (const end of [30, COUNT - 2]) {
    const { world, log } = await filled();
    const truncated = log.truncateTo(end + 1);
    await world.settle(Promise.resolve());
    while (log.endOffset !== end) await world.clock.runUntil(world.clock.monotonic() + 0.1);
    const read = textsIn(await world.read(log, end - 2, { upTo: end }));
    assert.equal(read.map(([offset]) => offset), [end - 2, end - 1]);
    await world.settle(truncated);
  }
});

test("truncateTo takes back the end of a transaction", async () => {
  const world = new SimulatedLog();
  await world.format();
  const log = await world.open();
  const header = { producerId: 7, producerEpoch: 0 };
  const data = { ...header, isTransactional: true, baseSequence: 0 };
  await world.append(log, [textBatch(["in it"], { ...data, baseOffset: 0 })]);
  await world.append(log, [markerBatch({ ...header, baseOffset: 1, isCommit: false })]);
  await world.settle(log.flush());
  assert.is(log.producers.oldestOpenOffset, undefined);
  await world.settle(log.truncateTo(1));
  assert.is(log.producers.oldestOpenOffset, 0);
  assert.equal(log.segments[0]?.transactions.entries, []);
  await world.settle(log.close());
  const again = await world.open({ wasClean: true });
  assert.equal(again.segments[0]?.transactions.entries, []);
});

test("truncateFully starts anew, behind what was there or before it", async () => {
  for (const offset of [0, 20, 1000]) {
    const { world, log } = await filled();
    await world.settle(log.truncateFully(offset));
    assert.equal([log.logStartOffset, log.endOffset], [offset, offset]);
    assert.equal([log.epochs.entries.length, log.producers.all().length], [0, 0]);
    await world.append(log, [textBatch(["first"], { baseOffset: offset })]);
    assert.equal(textsIn(await world.read(log, offset)), [[offset, "first"]]);
    await world.settle(log.close());
    const again = await world.open({ wasClean: true });
    assert.equal([again.logStartOffset, again.endOffset], [offset, offset + 1]);
  }
});

test("truncateFully takes segments that retention or a snapshot wants away meanwhile", async () => {
  for (let steps = 0; steps <= 40; steps++) {
    const { world, log } = await filled();
    await world.settle(log.flush());
    // Nothing else is under way.
    await world.clock.runUntil(world.clock.monotonic() + 100);
    const old = log.segments.slice(0, 2);
    const cutting = log.truncateFully(100);
    await world.clock.runUntil(world.clock.monotonic() + steps / 10);
    log.removeFirst(old);
    await world.settle(cutting);
    await world.append(log, [textBatch(["first"], { baseOffset: 100 })]);
    await world.settle(log.flush());
    assert.is(log.failure, undefined, `after ${steps / 10} ms`);
    assert.equal(textsIn(await world.read(log, 100)), [[100, "first"]]);
  }
});

for (let seed = 1; seed <= 20; seed++) {
  test(`truncateTo, written on and crashed, recovers to one history (${seed})`, async () => {
    const { world, log } = await filled(seed);
    await world.settle(log.flush());
    await world.settle(log.truncateTo(26));
    for (const text of ["v", "w", "x", "y", "z"]) {
      const batch = textBatch([text.padEnd(200)], { baseOffset: log.endOffset, leaderEpoch: 9 });
      await world.append(log, [batch]);
    }
    const { recoveryPoint } = log;
    world.crash({ losesPower: true });
    const again = await world.open({ recoveryPoint });
    const offsets = await offsetsOf(world, again);
    assert.equal(offsets, upTo(again.endOffset));
    assert.is(Math.max(again.endOffset, 26), again.endOffset);
  });
}

// Under leases, on a real disk.

/** Long enough that a read maps it instead of copying it. */
const mappedText = (offset: number): string => `record ${offset}`.padEnd(2000);

async function onDisk(use: (log: PartitionLog, files: Files) => Promise<void>): Promise<void> {
  await inTemporaryDirectory(async (root) => {
    const files = diskFiles({ clock: systemClock });
    // The process would wait for what is to be removed later.
    const config = { ...SMALL_LOG, segmentBytes: 1 << 20, deleteDelayMs: 0 };
    const request = { wasClean: false, recoveryPoint: 0, logStartOffset: 0, config };
    const context = { files, clock: systemClock, jobs: inlineJobs(files) };
    const log = await openLog({ directory: `${root}/t-0`, ...request }, context);
    for (let i = 0; i < 20; i++) {
      log.append([textBatch([mappedText(i)], { baseOffset: log.endOffset })]);
    }
    await use(log, files);
    await log.abandon();
  });
}

function lease(log: PartitionLog, offset: number, bytesMax: number): Lease {
  const request = { offset, upTo: log.endOffset, bytesMax, minOneBatch: true, isOnlySent: true };
  const slice = log.read(request);
  if (slice instanceof Promise || slice.lease === undefined) throw new Error("cold");
  return slice.lease;
}

test("truncateTo waits for those who read what goes, and for no others", () =>
  onDisk(async (log) => {
    const [below, above] = [lease(log, 0, 100), lease(log, 15, 100)];
    let isDone = false;
    const truncated = log.truncateTo(10).then(() => (isDone = true));
    await new Promise((resolve) => setImmediate(resolve));
    assert.not(isDone);
    above.release();
    await truncated;
    assert.is(log.endOffset, 10);
    assert.equal(textsIn(below.bytes), [[0, mappedText(0)]]);
    below.release();
  }));

test("truncateTo destroys the connections that read what goes for more than a second", () =>
  onDisk(async (log) => {
    const above = lease(log, 15, 100);
    const destroyed: string[] = [];
    above.holder = { destroy: ({ message }) => void destroyed.push(message) };
    await log.truncateTo(10);
    assert.is(destroyed.length, 1);
    assert.match(destroyed[0] ?? "", /truncated while they were read/);
    log.append([textBatch(["again"], { baseOffset: 10, leaderEpoch: 1 })]);
    assert.equal(textsIn(lease(log, 10, 100).bytes), [[10, "again"]]);
  }));

test("truncateTo remembers a transaction below a start offset that a crash can undo", async () => {
  const world = new SimulatedLog();
  await world.format();
  const log = await world.open();
  const producer = { producerId: 7, producerEpoch: 0, baseSequence: 0, isTransactional: true };
  log.append([textBatch(["open"], { ...producer, baseOffset: 0 })]);
  for (const baseOffset of [1, 2]) log.append([textBatch(["plain"], { baseOffset })]);
  log.advanceStart(1);
  await world.settle(log.truncateTo(2));
  assert.is(log.producers.get(7)?.transactionFirstOffset, 0);
});

test("a kill at any step of a truncation leaves no hole", async () => {
  const ends = new Set<number>();
  for (let syncs = 1; syncs <= 4; syncs++) {
    const { world, log } = await filled();
    await world.settle(log.flush());
    await world.clock.runUntil(world.clock.monotonic() + 100);
    const syncDirectory = world.files.syncDirectory.bind(world.files);
    let left = syncs;
    world.files.syncDirectory = (path) =>
      --left > 0 ? syncDirectory(path) : new Promise(() => undefined);
    void log.truncateTo(4);
    await world.clock.runUntil(world.clock.monotonic() + 100);
    world.crash();
    const reopened = await world.open({ recoveryPoint: COUNT });
    const { endOffset } = reopened;
    assert.equal(await offsetsOf(world, reopened), [...Array(endOffset).keys()]);
    ends.add(endOffset);
  }
  assert.ok(ends.size > 2, "the kills interrupt the removal of segments");
});

/** A log with a topic id, as a node opens it, on a volume without a free inode for the mark. */
async function filledWithoutInodes(seed = 1) {
  const { world, log } = await filled(seed);
  await world.settle(writeTopicId(world.files, world.directory, ZERO_UUID));
  await world.settle(log.flush());
  await world.clock.runUntil(world.clock.monotonic() + 100);
  const writeWhole = world.files.writeWhole.bind(world.files);
  world.files.writeWhole = (path, ...rest) =>
    path.includes(".odradek_rolled_")
      ? Promise.reject(new Fault("disk full", "No space left on device"))
      : writeWhole(path, ...rest);
  return { world, log };
}

for (const [volume, prepare] of Object.entries({ usual: filled, full: filledWithoutInodes })) {
  test(`a kill before a truncation's sync and a power loss keep it: ${volume} volume`, async () => {
    for (let seed = 1; seed <= 10; seed++) {
      const { world, log } = await prepare(seed);
      await world.settle(log.flush());
      const last = [...(await world.contents()).keys()].findLast((name) => name.endsWith(".log"));
      const resume = world.disk.faults.hang(`${world.directory}/${last}`, ["sync"]);
      void log.truncateTo(COUNT - 2);
      await world.clock.runUntil(world.clock.monotonic() + 100);
      world.crash();
      resume();
      // The repeated truncation finds nothing to remove, and its caller relies on the result.
      const restarted = await world.open({ recoveryPoint: COUNT });
      assert.is(restarted.endOffset, COUNT - 2);
      await world.settle(restarted.truncateTo(COUNT - 2));
      world.crash({ losesPower: true });
      const { endOffset } = await world.open({ recoveryPoint: COUNT - 2 });
      assert.is(endOffset, COUNT - 2, `seed ${seed}`);
    }
  });
}

test("a truncation needs no space for its mark", async () => {
  const { world, log } = await filledWithoutInodes();
  world.files.setModified = () => Promise.reject(new Fault("disk full", "No space left on device"));
  await world.settle(log.truncateTo(4));
  assert.equal(await offsetsOf(world, log), upTo(4));
});

test("a producer snapshot above a truncation does not return after a power loss", async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const world = new SimulatedLog(seed);
    await world.format();
    const write = (log: PartitionLog, producerId: number, baseSequence: number) => {
      const header = { baseOffset: log.endOffset, producerId, producerEpoch: 0, baseSequence };
      return world.append(log, [textBatch(["x"], header)]);
    };
    const first = await world.open();
    for (const sequence of [0, 1]) await write(first, 1, sequence);
    await world.settle(first.close());
    const log = await world.open({ wasClean: true, recoveryPoint: 2 });
    await world.settle(log.flush());
    await world.settle(log.truncateTo(1));
    for (const sequence of [0, 1]) await write(log, 2, sequence);
    await world.settle(log.flush());
    world.crash({ losesPower: true });
    const again = await world.open({ recoveryPoint: 3 });
    await world.settle(again.truncateTo(2));
    const sequences = [1, 2].map((id) => again.producers.get(id)?.batches.at(-1)?.lastSequence);
    assert.equal(sequences, [0, 0], `seed ${seed}`);
  }
});

test.run();
