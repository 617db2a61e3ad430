// Merging ranges, compared with a model that keeps a state per offset.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { StateBatch } from "../../coordinators/share_state.ts";
import { mergeBatches, normalizeBatches } from "./state_batches.ts";

const test = suite("share/state_batches");

const OFFSETS = 30;
const batches = fc.array(
  fc.record(
    {
      firstOffset: fc.nat(OFFSETS - 1),
      lastOffset: fc.nat(OFFSETS - 1),
      deliveryState: fc.constantFrom(0, 2, 4),
      deliveryCount: fc.nat(2),
    },
    { noNullPrototype: true },
  ),
  { maxLength: 12 },
);

function model(all: readonly StateBatch[], startOffset: number): StateBatch[] {
  const result: StateBatch[] = [];
  for (let offset = Math.max(0, startOffset); offset < OFFSETS; offset++) {
    const [winner] = all
      .filter(({ firstOffset, lastOffset }) => firstOffset <= offset && offset <= lastOffset)
      .sort((a, b) => b.deliveryCount - a.deliveryCount || b.deliveryState - a.deliveryState);
    if (winner === undefined) continue;
    const last = result.at(-1);
    const continues =
      last?.lastOffset === offset - 1 &&
      last.deliveryCount === winner.deliveryCount &&
      last.deliveryState === winner.deliveryState;
    const firstOffset = continues ? (result.pop() as StateBatch).firstOffset : offset;
    result.push({ ...winner, firstOffset, lastOffset: offset });
  }
  return result;
}

test("the higher delivery count wins, then the higher state, in any order", async () => {
  const start = fc.integer({ min: -1, max: OFFSETS });
  const property = fc.property(batches, batches, start, (left, right, startOffset) => {
    const expected = model([...left, ...right], startOffset);
    assert.equal(normalizeBatches([...left, ...right], startOffset), expected);
    const [a, b] = [normalizeBatches(left, -1), normalizeBatches(right, -1)];
    assert.equal(mergeBatches(a, b, startOffset), expected);
    assert.equal(mergeBatches(b, a, startOffset), expected);
  });
  await fc.assert(property, { numRuns: 1000 });
});

test("merging ends for a range up to the largest offset", () => {
  const all = { firstOffset: 0, lastOffset: Number.MAX_SAFE_INTEGER, deliveryState: 2 };
  const batch = { ...all, deliveryCount: 1 };
  assert.equal(normalizeBatches([batch, batch], 5), [{ ...batch, firstOffset: 5 }]);
});

test.run();
