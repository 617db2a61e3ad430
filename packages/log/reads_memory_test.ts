// Reads of files that are not mapped: what they reserve, and what they return without memory.

import type { DataFile, MemoryBudget } from "@odradek/base";
import { test } from "uvu";
import * as assert from "uvu/assert";
import type { LogSlice } from "./reads.ts";
import { batchOfBytes } from "./testing/batches.ts";
import { SimulatedLog, SMALL_LOG } from "./testing/simulated_log.ts";

const BATCH_BYTES = 40_000;

class Budget implements MemoryBudget {
  usedBytes = 0;

  tryReserve(bytes: number): boolean {
    const fits = this.usedBytes + bytes <= 3 * BATCH_BYTES;
    if (fits) this.charge(bytes);
    return fits;
  }

  charge(bytes: number): void {
    this.usedBytes += bytes;
  }

  release(bytes: number): void {
    this.usedBytes -= bytes;
  }
}

/** A log of two batches. `isMappable`: whether its file can be mapped when that is needed. */
async function logWith(memory: Budget, isMappable: boolean) {
  const world = new SimulatedLog();
  const log = await world.open({ config: { ...SMALL_LOG, segmentBytes: 1e6 } });
  for (const baseOffset of [0, 1]) {
    await world.append(log, [batchOfBytes(BATCH_BYTES, { baseOffset })]);
  }
  const file = log.segments[0]?.file as DataFile;
  file.map = (position, length, isNeeded) =>
    isNeeded && isMappable ? file.view(position, length) : undefined;
  return (minOneBatch: boolean): Promise<LogSlice> => {
    const request = { offset: 0, upTo: 2, bytesMax: 1e6, isOnlySent: true, minOneBatch, memory };
    return world.settle(Promise.resolve(log.read(request)));
  };
}

test("a copy is reserved until its release; without memory a read returns nothing", async () => {
  const memory = new Budget();
  const read = await logWith(memory, true);
  const { lease } = await read(false);
  assert.equal([lease?.bytes.at(-2), memory.usedBytes], [120, 2 * BATCH_BYTES]);
  const { sizeBytes, isOutOfMemory } = await read(false);
  assert.equal([sizeBytes, isOutOfMemory], [0, true]);
  lease?.release();
  lease?.release();
  assert.equal([lease?.bytes.buffer.byteLength, memory.usedBytes], [0, 0]);
});

test("without memory, the first read of a fetch maps its file", async () => {
  const memory = new Budget();
  const read = await logWith(memory, true);
  await read(true);
  assert.is((await read(true)).sizeBytes, 2 * BATCH_BYTES);
  assert.is(memory.usedBytes, 2 * BATCH_BYTES);
});

test("without memory or a mapping, the first read of a fetch copies one batch", async () => {
  const memory = new Budget();
  const read = await logWith(memory, false);
  await read(true);
  const { sizeBytes, lease } = await read(true);
  assert.equal([sizeBytes, memory.usedBytes], [BATCH_BYTES, 3 * BATCH_BYTES]);
  lease?.release();
  assert.is(memory.usedBytes, 2 * BATCH_BYTES);
});

test.run();
