// The set operations on assignments, against plain maps.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  type KeyedPartitions,
  differenceOf,
  intersectionOf,
  isPartOf,
  isSameAssignment,
  overlaps,
  parseAssignment,
  unionOf,
} from "./assignment.ts";

const test = suite("assignments");

/** Unordered entries with repeated keys and partitions. Sizes differ enough for both searches. */
const lists = fc.array(
  fc.record({
    key: fc.constantFrom("t", "u"),
    partitions: fc
      .array(fc.integer({ min: -1, max: 60 }), { maxLength: 80, size: "max" })
      .chain((all) =>
        fc.constantFrom(
          all,
          all.slice(0, 1),
          [...new Set(all)].sort((a, b) => a - b),
        ),
      ),
  }),
  { maxLength: 3 },
);
type Lists = readonly { key: string; partitions: readonly number[] }[];

/** The epoch of a partition is `base` plus its number. */
function parsed(all: Lists, base: number): KeyedPartitions<string> {
  const withEpochs = all.map((one) => ({
    ...one,
    assignmentEpochs: one.partitions.map((partition) => base + partition),
  }));
  return parseAssignment(withEpochs, ({ key }) => key);
}

function modelOf(all: Lists, base: number): Map<string, number> {
  return new Map(all.flatMap(({ key, partitions }) => partitions.map((p) => [key + p, base + p])));
}

function assertEquals(actual: KeyedPartitions<string>, expected: Iterable<[string, number]>): void {
  const entries = [...actual].flatMap(([key, set]) => {
    assert.ok(set.size > 0 && set.partitions.every((p, i, all) => p > (all[i - 1] ?? -2)));
    return set.partitions.map((partition) => [key + partition, set.get(partition)]);
  });
  assert.equal(entries.sort(), [...expected].sort());
}

test("each operation has the result that plain maps give", async () => {
  const property = fc.property(lists, lists, (first, second) => {
    const [a, b] = [parsed(first, 100), parsed(second, 200)];
    const [modelA, modelB] = [modelOf(first, 100), modelOf(second, 200)];
    const common = [...modelA].filter(([name]) => modelB.has(name));
    const onlyA = [...modelA].filter(([name]) => !modelB.has(name));
    assertEquals(a, modelA);
    assertEquals(intersectionOf(a, b), common);
    assertEquals(differenceOf(a, b), onlyA);
    assertEquals(unionOf(a, b), new Map([...modelB, ...modelA]));
    assert.is(overlaps(a, b), common.length > 0);
    assert.is(isPartOf(a, b), onlyA.length === 0);
    assert.is(isSameAssignment(a, b), onlyA.length === 0 && modelA.size === modelB.size);
    assert.ok(isSameAssignment(a, parsed(first.toReversed(), 300)));
  });
  await fc.assert(property, { seed: 848, numRuns: 200 });
});

test.run();
