// Indexes of an active segment go to their files as they grow, and are read back on demand.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { PartitionLog } from "../log.ts";
import { segmentFileName, type SegmentSuffix } from "../segments/parts.ts";
import { markerBatch, textBatch } from "../testing/batches.ts";
import { SimulatedLog, SMALL_LOG } from "../testing/simulated_log.ts";

const test = suite("index memory");

/** One segment, in which each batch but the first has index entries. */
const config = { ...SMALL_LOG, segmentBytes: 1 << 30, indexBytes: 1 << 20, indexIntervalBytes: 0 };
const TRANSACTIONS = 900;

/** Appends aborted transactions of one record each. The timestamp of a record is its offset. */
async function append(
  world: SimulatedLog,
  log: PartitionLog,
  { count = TRANSACTIONS, value = "x" } = {},
): Promise<void> {
  for (let i = 0; i < count; i++) {
    const baseOffset = log.endOffset;
    const producer = { producerId: baseOffset, producerEpoch: 0, timestamp: baseOffset };
    const header = { ...producer, baseOffset, baseSequence: 0, isTransactional: true };
    log.append([textBatch([value], header)]);
    log.append([markerBatch({ ...producer, baseOffset: baseOffset + 1, isCommit: false })]);
    if (i % 50 === 0) await world.clock.runUntil(world.clock.monotonic() + 100);
  }
  await world.clock.runUntil(world.clock.monotonic() + 1000);
}

async function filled(seed = 1) {
  const world = new SimulatedLog(seed);
  await world.format();
  const log = await world.open({ config });
  await append(world, log);
  return { world, log };
}

const pathOf = (world: SimulatedLog, suffix: SegmentSuffix): string =>
  `${world.directory}/${segmentFileName(0, suffix)}`;

/** Each record is found, together with its aborted transaction. */
async function checkReads(world: SimulatedLog, log: PartitionLog): Promise<void> {
  const count = Math.floor(log.endOffset / 2);
  for (let i = 0; i < count; i += 7) {
    // Jumps between the blocks of the indexes.
    const offset = 2 * ((i * 397) % count);
    const request = { offset, upTo: offset + 2, bytesMax: 1, minOneBatch: true };
    const read = log.read({ ...request, listsAborted: true });
    const { lease, aborted = [] } = await world.settle(Promise.resolve(read));
    assert.is(Number(Buffer.from(lease?.bytes ?? []).readBigInt64BE()), offset);
    const firstOffsets = aborted.map(({ firstOffset }) => firstOffset);
    assert.equal(firstOffsets, [offset]);
  }
}

test("an active segment keeps only a few KB of each index in memory", async () => {
  const { world, log } = await filled();
  const [segment] = log.segments;
  assert.ok(segment);
  const { offset, time } = segment.entryCounts;
  const totals = { index: 8 * offset, timeindex: 12 * time, txnindex: 34 * TRANSACTIONS };
  for (const [suffix, bytes] of Object.entries(totals)) {
    const written = world.disk.faults.usedBytes(pathOf(world, suffix as SegmentSuffix));
    assert.ok(bytes > 10_000 && bytes - written <= 6144, `${suffix}: ${written} of ${bytes} bytes`);
  }
  await checkReads(world, log);
});

test("aborted transactions are read on demand, without blocking", async () => {
  const { world, log: first } = await filled();
  await world.settle(first.close());
  const log = await world.open({ config, wasClean: true });
  await world.read(log, 0);
  assert.is(log.abortedBetween(0, 10), undefined, "the index is cold");
  await checkReads(world, log);
  assert.is(log.abortedBetween(0, 10)?.length, 5);
});

test("a truncation into written index entries leaves none of them in the cache", async () => {
  const { world, log } = await filled();
  await checkReads(world, log);
  await world.settle(log.truncateTo(700));
  await append(world, log, { value: "a longer value moves all later batches" });
  await checkReads(world, log);
});

test("an append whose index entries cannot be written changes nothing", async () => {
  const { world, log } = await filled();
  const heal = world.disk.faults.fail(pathOf(world, "index"), ["write"]);
  const batch = () => textBatch(["x"], { baseOffset: log.endOffset });
  let sizeBytes = 0;
  assert.throws(() => {
    for (let i = 0; i < 1000; i++) {
      sizeBytes = log.sizeBytes;
      log.append([batch()]);
    }
  }, /EIO/);
  assert.is(log.sizeBytes, sizeBytes);
  heal();
  log.append([batch()]);
  assert.is((await world.read(log, log.endOffset - 1)).length, batch().bytes.length);
});

for (const seed of [1, 2, 3, 4]) {
  test(`recovery rebuilds indexes that a power loss has torn (seed ${seed})`, async () => {
    const { world, log: first } = await filled(seed);
    await world.settle(first.flush());
    if (seed % 2 === 0) await append(world, first, { count: 300 });
    const { recoveryPoint } = first;
    world.crash({ losesPower: true });
    const log = await world.open({ config, recoveryPoint });
    assert.ok(log.endOffset >= 2 * TRANSACTIONS);
    await checkReads(world, log);
  });
}

test.run();
