// Every sticky assignor spreads each topic, not only the total.

import { seededRandom } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type Ownership, SUBJECTS } from "./subjects.ts";

const test = suite("spread of topics");

const sharesOf = (ownership: Ownership, topic: number): number[] =>
  [...ownership.values()].map((owned) => owned[topic]?.length ?? 0);
const rangeOf = (counts: readonly number[]): number => Math.max(...counts) - Math.min(...counts);

function movedCount(before: Ownership, after: Ownership): number {
  return [...before].flatMap(([id, owned]) =>
    owned.flatMap((list, topic) => list.filter((one) => !after.get(id)?.[topic]?.includes(one))),
  ).length;
}

for (const [name, rebalance] of Object.entries(SUBJECTS)) {
  test(`${name} spreads a small topic when members join, without additional moves`, () => {
    for (const small of [0, 1]) {
      const sizes = [64, 64].with(small, 8);
      let ownership = rebalance(sizes, new Map([["a", []]]));
      for (const id of "bcd") {
        const before: Ownership = new Map(ownership).set(id, []);
        ownership = rebalance(sizes, before);
        assert.is(movedCount(before, ownership), 72 / before.size);
      }
      assert.equal(sharesOf(ownership, small), [2, 2, 2, 2]);
    }
  });

  test(`${name} corrects a balanced assignment in which each member has one topic`, () => {
    const all = [0, 1, 2, 3];
    const skewed = new Map(Object.entries({ a: [all, []], b: [[], all] }));
    const corrected = rebalance([4, 4], skewed);
    assert.equal(sharesOf(corrected, 0), [2, 2]);
    assert.is(movedCount(corrected, rebalance([4, 4], corrected)), 0);
  });

  test(`${name} keeps totals within 1 and topics within 2 while members join and leave`, () => {
    const random = seededRandom(1);
    for (let run = 0; run < 5; run++) {
      const sizes = [12 + random.below(50), ...[4, 10, 30].map((most) => 1 + random.below(most))];
      let ownership: Ownership = new Map();
      for (let step = 0; step < 10; step++) {
        const members = [...ownership];
        if (step % 4 === 3) members.splice(random.below(members.length), 1);
        else members.push([`${random.below(10)}-${step}`, []]);
        ownership = rebalance(sizes, new Map(members));
        assert.ok(rangeOf([...ownership.values()].map((owned) => owned.flat().length)) <= 1);
        for (const [topic, size] of sizes.entries()) {
          assert.is([...ownership.values()].flatMap((owned) => owned[topic]).length, size);
          assert.ok(rangeOf(sharesOf(ownership, topic)) <= 2);
        }
      }
    }
  });
}

test.run();
