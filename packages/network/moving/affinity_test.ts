// When a connection leaves its thread, by what its requests concern.

import { seededRandom } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Affinity } from "./affinity.ts";

const test = suite("moving/affinity");

const TERMS = { window: 8, stayMsMin: 1000 };

/** The destination of a connection on thread 0 whose requests concern these threads in turn. */
function destinationAfter(threads: string): number | undefined {
  const affinity = new Affinity(0, TERMS);
  for (const thread of threads) affinity.count(Number(thread), 0);
  return affinity.destination;
}

const REQUESTS: readonly [threads: string, destination: number | undefined][] = [
  ["1111111", undefined],
  ["11111111", 1],
  ["20222022", 2],
  ["20220022", undefined],
  ["00000000", undefined],
  // It goes where half of them are spared the way, and stays there.
  ["12121212", 1],
  ["12021202", undefined],
  // The first one of a window was another's.
  ["01111111", undefined],
  ["0111111111111111", 1],
];

for (const [threads, destination] of REQUESTS) {
  test(`Affinity.count of requests for ${threads}: ${destination ?? "stays"}`, () => {
    assert.is(destinationAfter(threads), destination);
  });
}

const ALL: readonly [threads: readonly number[], destination: number | undefined][] = [
  [[], undefined],
  [[2], 2],
  [[0, 0, 0], undefined],
  [[0, 2, 2, 2], 2],
  [[1, 2, 2], 2],
  [[0, 1, 2], undefined],
  // Six partitions, of which this thread owns none, or two.
  [[1, 1, 1, 1, 2, 2], 1],
  [[1, 1, 1, 1, 0, 0], undefined],
];

for (const [threads, destination] of ALL) {
  test(`Affinity.countAll of [${threads.join(" ")}]: ${destination ?? "stays"}`, () => {
    const affinity = new Affinity(0, TERMS);
    affinity.countAll(threads, 0);
    assert.is(affinity.destination, destination);
  });
}

test("Affinity lets a connection stay for a while where it has come", () => {
  const affinity = new Affinity(0, TERMS);
  affinity.countAll([1], 500);
  affinity.stay(500);
  assert.is(affinity.destination, undefined);
  affinity.countAll([1], 1499);
  assert.is(affinity.destination, undefined);
  affinity.countAll([1], 1500);
  assert.is(affinity.destination, 1);
});

/** A connection that has just arrived on thread 0, after which the owners change. */
function afterChange(): Affinity {
  const owners = { version: 1, nextThread: () => 2 };
  const affinity = new Affinity(0, { window: 4, stayMsMin: 10_000, owners });
  affinity.stay(0);
  affinity.count(0, 0);
  owners.version++;
  return affinity;
}

for (const [threads, destination] of [
  [[1, 1, 1, 1], 1],
  [[0, 0, 0, 1], undefined],
  [[0, 1, 0, 1], 2],
] as const) {
  test(`After a change of owners, requests for ${threads} lead to ${destination}`, () => {
    const [single, all] = [afterChange(), afterChange()];
    for (const thread of threads) single.count(thread, 1);
    all.countAll(threads, 1);
    assert.equal([single.destination, all.destination], [destination, destination]);
  });
}

test("A destroyed connection stays after a change of owners", () => {
  const affinity = afterChange();
  affinity.stay(Number.POSITIVE_INFINITY);
  affinity.countAll([1], 1);
  assert.is(affinity.destination, undefined);
});

test("chance does not draw a connection to the thread with two thirds of its requests", () => {
  const destinationAt = (percent: number, requests: number) => {
    const random = seededRandom(1);
    const affinity = new Affinity(0, { window: 16, mixedWindow: 1024, stayMsMin: 0 });
    for (let i = 0; i < requests; i++) affinity.count(random.below(100) < percent ? 1 : 0, i);
    return affinity.destination;
  };
  assert.is(destinationAt(67, 200_000), undefined);
  assert.is(destinationAt(85, 5000), 1);
  assert.is(destinationAt(100, 16), 1);
});

test.run();
