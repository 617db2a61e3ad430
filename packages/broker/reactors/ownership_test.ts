// Every partition has one owner, and the owners share the work.

import { randomUuid, seededRandom, type Uuid } from "@odradek/base";
import * as fc from "fast-check";
import { EMPTY_IMAGE } from "@odradek/metadata";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { homeOf, Ownership } from "./ownership.ts";

const test = suite("reactors/ownership");

const uuids: fc.Arbitrary<Uuid> = fc.integer().map((seed) => randomUuid(seededRandom(seed)));
const counts = fc.integer({ min: 1, max: 8 });
const partitions = fc.integer({ min: 0, max: 100_000 });

test("homeOf is one of the reactors, and the same for every caller", async () => {
  await fc.assert(fc.property(uuids, partitions, counts, (topicId, partition, count) => {
    const owner = homeOf(topicId, partition, count);
    assert.ok(Number.isInteger(owner) && owner >= 0 && owner < count);
    assert.is(homeOf(`${topicId}` as Uuid, partition, count), owner);
    const claimed = Array.from({ length: count }, (_, reactor) => reactor)
      .filter((reactor) => homeOf(topicId, partition, count) === reactor);
    assert.is(claimed.length, 1);
  }));
});

test("homeOf keeps neighbours together, and gives those runs to the reactors in turn", async () => {
  const runs = fc.integer({ min: 0, max: 12_000 });
  await fc.assert(fc.property(uuids, runs, counts, (id, run, count) => {
    const size = count < 8 ? 8 : 4;
    const ownersOf = (one: number) =>
      Array.from({ length: size }, (_, i) => homeOf(id, one * size + i, count));
    assert.is(new Set(ownersOf(run)).size, 1);
    const owners = Array.from({ length: count }, (_, i) => ownersOf(run + i)[0]);
    assert.is(new Set(owners).size, count);
  }));
});

const SPREAD: readonly [partitions: number, count: number, most: number, least: number][] = [
  [100, 3, 36, 32],
  [50, 3, 18, 16],
  [50, 7, 8, 2],
  [50, 8, 8, 4],
  [50, 13, 4, 2],
];

for (const [size, count, most, least] of SPREAD) {
  test(`homeOf spreads ${size} partitions of a topic over ${count} reactors`, async () => {
    await fc.assert(fc.property(uuids, (id) => {
      const owned = Array.from({ length: count }, () => 0);
      for (let i = 0; i < size; i++) (owned[homeOf(id, i, count)] as number)++;
      assert.equal([Math.max(...owned), Math.min(...owned)], [most, least]);
    }));
  });
}

test("homeOf spreads topics of one partition", () => {
  const random = seededRandom(5);
  for (let count = 1; count <= 8; count++) {
    const owned = Array.from({ length: count }, () => 0);
    for (let i = 0; i < 4000; i++) {
      const owner = homeOf(randomUuid(random), 0, count);
      owned[owner] = (owned[owner] ?? 0) + 1;
    }
    const fair = 4000 / count;
    assert.ok(owned.every((n) => Math.abs(n - fair) < fair / 5), `${count}: ${owned.join(" ")}`);
  }
});

test("Ownership keeps a moved partition until an image shows that its topic is deleted", () => {
  const topicId = randomUuid(seededRandom(1));
  const ownership = new Ownership(3);
  const home = homeOf(topicId, 0, 3);
  const owner = (home + 1) % 3;
  ownership.assign({ partitions: [{ topicId, partition: 0 }], owner, metadataEnd: 10 });
  assert.equal([ownership.ownerOf(topicId, 0), ownership.ownerOf(topicId, 1)], [owner, home]);
  const { topics } = EMPTY_IMAGE;
  ownership.prune({ topics, endOffset: 9 });
  assert.is(ownership.ownerOf(topicId, 0), owner, "this image is older than the topic");
  ownership.prune({ topics, endOffset: 11 });
  assert.is(ownership.ownerOf(topicId, 0), home);
});

test.run();
