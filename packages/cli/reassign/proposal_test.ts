// The proposal of `--generate` is even, and copies few replicas.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { PlacedPartition } from "./placement.ts";
import { type Host, proposeAssignment } from "./proposal.ts";

const test = suite("reassign/proposal");

const host = (id: number, rack: string | null = null): Host => ({ id, rack });
const hosts = (...ids: number[]): Host[] => ids.map((id) => host(id));

const partitionsOf = (topic: string, ...all: number[][]): PlacedPartition[] =>
  all.map((replicas, partition) => ({ topic, partition, replicas }));

const replicasIn = (some: readonly PlacedPartition[]) => some.map(({ replicas }) => replicas);

/** How many replicas, and how many partitions to lead, each broker has. */
function loads(some: readonly PlacedPartition[], all: readonly Host[]) {
  return {
    held: all.map(({ id }) => some.filter(({ replicas }) => replicas.includes(id)).length),
    led: all.map(({ id }) => some.filter(({ replicas }) => replicas[0] === id).length),
  };
}

function copied(before: readonly PlacedPartition[], after: readonly PlacedPartition[]): number {
  return after.flatMap(({ replicas }, i) =>
    replicas.filter((id) => !before[i]?.replicas.includes(id)),
  ).length;
}

test("the proposal leaves alone what is even", () => {
  const all = partitionsOf("t", [1, 2], [2, 3], [3, 1]);
  assert.equal(proposeAssignment(all, hosts(1, 2, 3)), all);
});

test("the proposal gives a new broker its share, and moves no more than that", () => {
  const rings = Array.from({ length: 12 }, (_, i) => [(i % 3) + 1, ((i + 1) % 3) + 1]);
  const before = partitionsOf("t", ...rings);
  const after = proposeAssignment(before, hosts(1, 2, 3, 4));
  assert.equal(loads(after, hosts(1, 2, 3, 4)), { held: [6, 6, 6, 6], led: [3, 3, 3, 3] });
  assert.is(copied(before, after), 6);
});

test("the proposal gives a new broker its share of topics with a single partition", () => {
  const before = Array.from({ length: 8 }, (_, i) => partitionsOf(`t${i}`, [(i % 2) + 1])).flat();
  const after = proposeAssignment(before, hosts(1, 2, 3, 4));
  assert.equal(loads(after, hosts(1, 2, 3, 4)), { held: [2, 2, 2, 2], led: [2, 2, 2, 2] });
  assert.is(copied(before, after), 4);
});

test("the proposal gives a new broker its share of each topic", () => {
  const ring = Array.from({ length: 12 }, (_, i) => [(i % 3) + 1, ((i + 1) % 3) + 1]);
  const before = ["a", "b", "c"].flatMap((topic) => partitionsOf(topic, ...ring));
  const after = proposeAssignment(before, hosts(1, 2, 3, 4));
  for (const ofTopic of Map.groupBy(after, ({ topic }) => topic).values()) {
    assert.equal(loads(ofTopic, hosts(1, 2, 3, 4)).held, [6, 6, 6, 6]);
  }
});

test("the proposal empties a broker, and copies only what it had", () => {
  const before = partitionsOf("t", [1, 2], [2, 3], [3, 4], [4, 1]);
  const after = proposeAssignment(before, hosts(1, 2, 4));
  assert.is(copied(before, after), 2);
  const { held, led } = loads(after, hosts(1, 2, 4));
  assert.equal([Math.max(...held), Math.min(...held)], [3, 2]);
  assert.ok(Math.max(...led) <= 2);
});

test("the proposal puts replicas in different racks, also those that were not", () => {
  const racks = [host(1, "a"), host(2, "a"), host(3, "b"), host(4, "b")];
  const after = proposeAssignment(partitionsOf("t", [1, 2], [3, 4], [1, 3], [2, 4]), racks);
  for (const [a = 0, b = 0] of replicasIn(after)) assert.is(a <= 2, b > 2, `${a},${b}`);
});

test("the proposal evens out leaders through other brokers", () => {
  // 1 leads two and 4 none, and they share no partition.
  const before = partitionsOf("t", [1, 2], [1, 3], [2, 4], [3, 4]);
  const after = proposeAssignment(before, hosts(1, 2, 3, 4));
  assert.equal(loads(after, hosts(1, 2, 3, 4)).led, [1, 1, 1, 1]);
  assert.is(copied(before, after), 0);
});

test("the proposal is even and stable for any assignment", async () => {
  const placed = fc.array(
    fc.record({
      topic: fc.constantFrom("a", "b", "c"),
      replicas: fc.uniqueArray(fc.integer({ min: 1, max: 6 }), { minLength: 1, maxLength: 3 }),
    }),
    { minLength: 1, maxLength: 40 },
  );
  const ids = fc.uniqueArray(fc.integer({ min: 1, max: 8 }), { minLength: 3, maxLength: 8 });
  await fc.assert(
    fc.property(placed, ids, (some, wanted) => {
      const before = some.map((one, partition) => ({ ...one, partition }));
      const after = proposeAssignment(before, hosts(...wanted));
      for (const [i, { replicas }] of after.entries()) {
        assert.is(replicas.length, before[i]?.replicas.length);
        assert.is(new Set(replicas).size, replicas.length);
        assert.ok(replicas.every((id) => wanted.includes(id)));
      }
      const { held } = loads(after, hosts(...wanted));
      assert.ok(Math.max(...held) - Math.min(...held) <= 1, held.join());
      assert.equal(proposeAssignment(after, hosts(...wanted)), after);
    }),
  );
});

test.run();
