// A verified read returns no damaged batch, and reads no byte again that it can trust.

import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { PartitionLog } from "../log.ts";
import { batchOfBytes, textBatch } from "../testing/batches.ts";
import type { FileNode } from "../testing/simulated_file.ts";
import { SimulatedLog, SMALL_LOG } from "../testing/simulated_log.ts";
import { TRUST_MS } from "./trusted_bytes.ts";
import { DamagedSegmentFault } from "./verified_range.ts";

const test = suite("reading/verified_range");

const MIB = 1024 * 1024;

/** Batches of two records each. */
function pairs(baseOffsets: readonly number[]): Batch[] {
  return baseOffsets.map((baseOffset) => textBatch([`a${baseOffset}`, "b"], { baseOffset }));
}

function ofSizes(sizes: readonly number[]): Batch[] {
  return sizes.map((size, baseOffset) => batchOfBytes(size, { baseOffset }));
}

/** The batches are in the first segment, which is active. */
async function written(batches: readonly Batch[]) {
  const world = new SimulatedLog();
  await world.format();
  const log = await world.open({ config: { ...SMALL_LOG, segmentBytes: 100 * MIB } });
  for (const batch of batches) await world.append(log, [batch]);
  const segment = log.segments[0] as PartitionLog["segments"][number];
  const stored = world.disk.find(segment.file.path) as FileNode;
  const fetch = async (offset: number, bytesMax = 10 * MIB): Promise<Batch[]> => {
    const limits = { upTo: log.endOffset, bytesMax, minOneBatch: true };
    const request = { offset, ...limits, isVerified: true };
    const { lease } = await world.settle(Promise.resolve(log.read(request)));
    return [...readBatches(lease?.bytes.slice() ?? new Uint8Array(0))];
  };
  return {
    world,
    log,
    segment,
    fetch,
    flip(position: number, mask = 1): void {
      stored.content[position] = (stored.content[position] as number) ^ mask;
    },
    /** Reads like a consumer, until the end of the log or an error. */
    async consume(from: number, bytesMax?: number) {
      const received: Batch[] = [];
      try {
        for (let offset = from; offset < log.endOffset; offset = received.at(-1)?.nextOffset ?? 0) {
          const some = await fetch(offset, bytesMax);
          assert.ok(some.length > 0, `A fetch at ${offset} returns neither records nor an error`);
          received.push(...some);
        }
        return { received, error: undefined };
      } catch (error) {
        if (!(error instanceof DamagedSegmentFault)) throw error;
        return { received, error };
      }
    },
  };
}

const hex = (batches: readonly Batch[]): string[] => batches.map(({ bytes }) => bytes.toHex());
const sizeOf = (batches: readonly Batch[]): number =>
  batches.reduce((sum, { bytes }) => sum + bytes.length, 0);

for (const [what, bytesMax] of [
  ["all at once", MIB],
  ["one batch at a time", 1],
] as const) {
  test(`read ${what}, any flipped bit ends the records exactly before its batch`, async () => {
    const batches = pairs([0, 2, 4, 6, 8, 10, 12, 14]);
    const { world, log, segment, flip, consume } = await written(batches);
    await world.settle(log.roll());
    await world.append(log, pairs([16]));
    for (const index of [0, 3, 7]) {
      const before = batches.slice(0, index);
      for (let bit = 0; bit < 8 * sizeOf(batches.slice(index, index + 1)); bit++) {
        const flipBit = () => flip(sizeOf(before) + (bit >> 3), 1 << (bit & 7));
        flipBit();
        segment.dropCachedBytes();
        const { received, error } = await consume(0, bytesMax);
        assert.equal(hex(received), hex(before), `bit ${bit} of batch ${index}`);
        assert.is(error?.offset, 2 * index);
        flipBit();
      }
    }
  });
}

test("a consumer that starts anywhere skips no record and gets no wrong offset", async () => {
  const batches = pairs([0, 2, 4, 6, 8, 10, 12, 14]);
  const { segment, flip, consume } = await written(batches);
  const position = sizeOf(batches.slice(0, 3));
  // The low bytes of the base offset and of the last offset delta.
  for (const at of [7, 26]) {
    for (let mask = 1; mask < 16; mask++) {
      flip(position + at, mask);
      for (let from = 0; from < 16; from++) {
        segment.dropCachedBytes();
        const { received } = await consume(from, 1);
        const expected = batches.slice(from >> 1, (from >> 1) + received.length);
        assert.equal(hex(received), hex(expected), `from ${from}, byte ${at} ^ ${mask}`);
      }
      flip(position + at, mask);
    }
  }
});

test("the batch after a damaged one can be read", async () => {
  const batches = pairs([0, 2, 4]);
  const { segment, flip, consume } = await written(batches);
  flip(sizeOf(batches.slice(0, 2)) - 1);
  segment.dropCachedBytes();
  assert.equal(hex((await consume(4)).received), hex(batches.slice(2)));
});

test("the gaps that compaction leaves are no damage", async () => {
  const batches = pairs([0, 5, 7, 20, 40, 43]);
  const { segment, consume } = await written(batches);
  for (const bytesMax of [1, 200, MIB]) {
    for (let from = 0; from < 45; from++) {
      segment.dropCachedBytes();
      const expected = batches.filter(({ nextOffset }) => nextOffset > from);
      assert.equal(hex((await consume(from, bytesMax)).received), hex(expected));
    }
  }
});

test("batches that span or exceed the read buffer are verified to their last byte", async () => {
  const batches = ofSizes([200_000, 200_000, 100, 2 * MIB, 300_000, 100]);
  const { segment, flip, consume } = await written(batches);
  for (let count = 1; count <= batches.length; count++) {
    const position = sizeOf(batches.slice(0, count)) - 1;
    flip(position);
    segment.dropCachedBytes();
    const { received, error } = await consume(0);
    assert.equal([received.length, error?.offset], [count - 1, count - 1]);
    flip(position);
  }
  assert.is((await consume(0)).received.length, batches.length);
});

/** Counts the bytes that the process copies to send a log of 1 MB from its mapping. */
async function counted() {
  const parts = await written(ofSizes(new Array<number>(10).fill(100_000)));
  const { world, log, segment } = parts;
  const readSync = segment.file.readSync.bind(segment.file);
  let copiedBytes = 0;
  segment.file.readSync = (target, position) => {
    copiedBytes += target.length;
    readSync(target, position);
  };
  const isVerifiedAgain = async (): Promise<boolean> => {
    copiedBytes = 0;
    const limits = { upTo: log.endOffset, bytesMax: 10 * MIB, minOneBatch: true };
    const read = log.read({ offset: 0, ...limits, isOnlySent: true, isVerified: true });
    (await world.settle(Promise.resolve(read))).lease?.release();
    return copiedBytes >= 100_000;
  };
  return { ...parts, isVerifiedAgain };
}

test("written and verified bytes are trusted, but not for ever", async () => {
  const { world, isVerifiedAgain } = await counted();
  for (let round = 0; round < 2; round++) {
    assert.is(await isVerifiedAgain(), false);
    await world.clock.runUntil(world.clock.monotonic() + TRUST_MS);
    assert.is(await isVerifiedAgain(), true);
  }
});

test("bytes that come from disk again are verified again, however recent", async () => {
  const { world, log, flip, consume, isVerifiedAgain } = await counted();
  await world.settle(log.flush());
  world.disk.faults.evictPages();
  assert.is(await isVerifiedAgain(), true);
  flip(250_000);
  world.disk.faults.evictPages();
  const { received, error } = await consume(0);
  assert.is(received.length, 2);
  assert.match(
    error?.message ?? "",
    /^Cannot read offset 2 in ".*\.log": the batch at byte 200000/,
  );
});

test.run();
