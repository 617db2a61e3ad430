// Eviction behind a reader of records that were not in the page cache.
// Runs in test:full.

import { sleep } from "@odradek/base";
import { Batch } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { SimulatedLog, SMALL_LOG } from "../testing/simulated_log.ts";

const test = suite("reading/scans");

const BATCHES = 24;
const VALUE = new Uint8Array(1024 * 1024);

/** A segment with one batch of a megabyte per offset. */
async function largeLog({ evictsScans = true, isCold = true } = {}) {
  const world = new SimulatedLog();
  const log = await world.open({ config: { ...SMALL_LOG, segmentBytes: 2 ** 30, evictsScans } });
  for (let offset = 0; offset < BATCHES; offset++) {
    const batch = new Batch(buildBatch([{ value: VALUE }], {}));
    batch.setBaseOffset(offset);
    log.append([batch]);
  }
  if (isCold) world.disk.faults.evictPages();
  const batchBytes = log.sizeBytes / BATCHES;
  const fetch = async (offset: number) => {
    const request = { offset, upTo: BATCHES, bytesMax: batchBytes, minOneBatch: true };
    const slice = await world.settle(Promise.resolve(log.read({ ...request, isOnlySent: true })));
    assert.is(new Batch(slice.lease?.bytes ?? VALUE).baseOffset, offset);
    slice.lease?.release();
    await world.settle(sleep(world.clock, 10));
  };
  const scan = async () => {
    for (let offset = 0; offset < BATCHES; offset++) await fetch(offset);
  };
  const isCached = (offset: number) =>
    log.segments[0]?.file.isInMemory(offset * batchBytes, batchBytes);
  return { fetch, scan, isCached };
}

test("the first scan of a cold segment is evicted, and the second one stays", async () => {
  const { scan, isCached } = await largeLog();
  await scan();
  assert.equal([0, 8, 15, 21, 23].map(isCached), [false, false, false, true, true]);
  await scan();
  assert.equal([0, 8, 15, 21, 23].map(isCached), [true, true, true, true, true]);
});

test("a scan of a cached segment evicts nothing", async () => {
  const { scan, isCached } = await largeLog({ isCold: false });
  await scan();
  assert.equal([0, 8, 15].map(isCached), [true, true, true]);
});

test("a scan evicts nothing if that is disabled", async () => {
  const { scan, isCached } = await largeLog({ evictsScans: false });
  await scan();
  assert.equal([0, 8, 15].map(isCached), [true, true, true]);
});

test("a reader at the end of the log does not evict what is loaded for a scan", async () => {
  const { fetch, isCached } = await largeLog();
  await fetch(BATCHES - 1);
  for (let offset = 0; offset < 6; offset++) await fetch(offset).then(() => fetch(BATCHES - 1));
  assert.equal([0, 5, 6].map(isCached), [true, true, true]);
});

test.run();
