// The appends of a copy, for logs with gaps and deleted records.

import { Batch, readBatches } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { appendsOf, RETIRED_PRODUCER_IDS } from "./batches.ts";

const test = suite("restored batches");
const gap = fc.oneof(
  fc.nat(2),
  fc.integer({ min: -3, max: 3 }).map((n) => 2 ** 30 + n),
  fc.nat(),
);
const logs = fc.record({ gaps: fc.array(gap), lastGap: gap, deleted: fc.nat(3) });

/** Chunks of three batches, each of two records. */
async function* chunksOf(offsets: readonly number[]): AsyncGenerator<Uint8Array> {
  const record = { key: null, value: Uint8Array.of(1) };
  const batches = offsets.map((offset) => {
    const batch = new Batch(buildBatch([record, record], { timestamp: 1, producerId: 7 }));
    batch.setBaseOffset(offset);
    return batch.bytes;
  });
  while (batches.length > 0) yield Buffer.concat(batches.splice(0, 3));
}

test("appendsOf yields the same log from any batch on, and no gap exceeds a segment", async () => {
  const property = fc.asyncProperty(logs, async ({ gaps, lastGap, deleted }) => {
    let end = 0;
    const offsets = gaps.map((size) => (end += size + 2) - 2);
    const extent = { startOffset: (offsets[deleted] ?? end - 1) + 1, endOffset: end + lastGap };
    const copy = async (fromOffset: number): Promise<Batch[]> => {
      const cut = { cutRange: null, cutTimes: new Map() };
      const options = { ...extent, ...cut, fromOffset, leaderEpoch: 0, retiresProducers: true };
      const appends = await Array.fromAsync(appendsOf(chunksOf(offsets), options));
      return appends.flatMap(({ records, endOffset }) => {
        const batches = [...readBatches(records)];
        assert.is(batches.at(-1)?.nextOffset, endOffset);
        return batches;
      });
    };
    const whole = await copy(0);
    const offsetsOf = (batches: Batch[]) => batches.map(({ baseOffset }) => baseOffset);
    assert.equal(offsetsOf(whole.filter((one) => one.recordCount > 0)), offsets.slice(deleted));
    let next = 0;
    for (const [i, batch] of whole.entries()) {
      assert.ok(batch.isCrcValid() && batch.isFrom(next) && batch.nextOffset - next < 2 ** 31);
      assert.is(batch.producerId, batch.recordCount > 0 ? RETIRED_PRODUCER_IDS + 7 : -1);
      assert.equal(offsetsOf(await copy(next)), offsetsOf(whole.slice(i)));
      next = batch.nextOffset;
    }
    assert.is(next, extent.endOffset);
  });
  await fc.assert(property, { seed: 1, numRuns: 100 });
});

test.run();
