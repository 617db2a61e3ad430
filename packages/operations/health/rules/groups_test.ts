// Incomplete samples and transaction markers must not hide a stuck group.

import { keyOf, systemClock } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type GroupPosition, lagAt, type PartitionLag, withRecordAges } from "../../groups/lag.ts";
import { positionKey } from "../../groups/record_times.ts";
import { stuckGroups } from "./groups.ts";
import { HEALTHY } from "../../diagnosis/testing/healthy.ts";

const test = suite("stuck groups");

const position = { topic: "t", partition: 0, offset: 5 };
const ends = new Map([[keyOf(position), { start: 0, end: 9 }]]);
const sample = (fields: Partial<GroupPosition>) => lagAt({ ...position, ...fields }, ends);

function isStuck(...samples: PartitionLag[][]): boolean {
  const groups = HEALTHY.groups.map((one, i) => ({ ...one, offsets: samples[i] ?? null }));
  return stuckGroups({ ...HEALTHY, groups }).length > 0;
}

test("an end offset that only the second sample has is no progress", () => {
  const first = lagAt({ ...position, shareLag: 4 }, new Map());
  assert.ok(isStuck([first], [sample({ shareLag: 4 })]));
  assert.not.ok(isStuck([first], [sample({ shareLag: 3 })]), "a lower lag is progress");
});

test("deleted records are not lag, and retention is not progress", () => {
  const at = (start: number) => lagAt(position, new Map([[keyOf(position), { start, end: 9 }]]));
  assert.equal([at(0).lag, at(7).lag, at(7).offsetLag, at(9).lag], [4, 2, 2, 0]);
  assert.not.ok(isStuck([at(9)], [at(9)]));
  assert.ok(isStuck([at(6)], [at(7)]));
});

test("a marker at the end does not hide an earlier record that a share group holds", async () => {
  const lags = await withRecordAges(
    [[sample({ shareLag: 1 }), sample({ offset: 8, shareLag: 1 }), sample({ offset: 8 })]],
    async () => new Map([[positionKey({ ...position, offset: 8 }), null]]),
    systemClock,
  );
  assert.equal(
    lags.flat().map(({ lag }) => lag),
    [1, 0, 0],
  );
});

test.run();
