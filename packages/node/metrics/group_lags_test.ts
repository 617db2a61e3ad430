// The lag of consumer groups and share groups, from what reactors report.

import { keyOf, systemClock } from "@odradek/base";
import type { GroupFigures, ToldReactor } from "@odradek/broker";
import type { Logger } from "@odradek/network";
import { positionKey } from "@odradek/operations/groups/record_times";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { GroupLags } from "./group_lags.ts";

const test = suite("GroupLags");

const FIGURES: GroupFigures = {
  groups: ["consumer", "share"].map((type) => ({
    id: type,
    type,
    state: "Stable",
    memberCount: 1,
    generation: 3,
  })),
  topics: ["t"],
  ofGroups: Int32Array.of(0, 1),
  ofTopics: Int32Array.of(0, 0),
  partitions: Int32Array.of(0, 0),
  offsets: Float64Array.of(10, 10),
  doneCounts: Float64Array.of(0, 4),
};

test("records that a share group has finished after its start offset are not lag", async () => {
  const lags = new GroupLags({
    reactors: [{ groupFigures: async () => FIGURES } as ToldReactor],
    endsHere: async (partitions) => new Map(partitions.map((one) => [keyOf(one), 15])),
    endsElsewhere: async () => new Map(),
    clock: systemClock,
    logger: { debug: (message: string) => assert.unreachable(message) } as unknown as Logger,
  });
  const found = (await lags.read()).map(({ id, offsets: [one] }) => [id, one?.offset, one?.lag]);
  assert.equal(found, [
    ["consumer", 10, 5],
    ["share", 10, 1],
  ]);
});

test("a scrape after a pause gets a new measurement, with the age of the record", async () => {
  let [nowMs, end] = [1_000_000, 15];
  const lags = new GroupLags({
    reactors: [{ groupFigures: async () => FIGURES } as ToldReactor],
    endsHere: async (partitions) => new Map(partitions.map((one) => [keyOf(one), end])),
    endsElsewhere: async () => new Map(),
    recordTimes: async (all) => new Map(all.map((one) => [positionKey(one), 1000 * one.offset])),
    clock: { ...systemClock, now: () => nowMs, monotonic: () => nowMs },
    logger: { debug: (message: string) => assert.unreachable(message) } as unknown as Logger,
  });
  const ages = async () => (await lags.read()).map(({ offsets: [one] }) => one?.lagMs);
  assert.equal(await ages(), [990_000, 986_000]);
  [nowMs, end] = [1_030_000, 10];
  assert.equal(await ages(), [0, 0]);
});

test.run();
