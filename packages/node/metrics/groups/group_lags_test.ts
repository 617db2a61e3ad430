// The lag of consumer groups and share groups, from what reactors report.

import { type Clock, keyOf, systemClock } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import type { GroupFigures } from "@odradek/broker";
import { positionKey } from "@odradek/operations/groups/record_times";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { lagFamilies } from "../families/groups.ts";
import { GroupLags, RECORD_READS_MAX } from "./group_lags.ts";
import { RecentResult } from "./recent_result.ts";

const test = suite("GroupLags");

const upTo = (end: number) => ({ start: 0, end });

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

/** Groups that read one topic. A higher partition has a lower committed offset. */
function manyGroups(groupCount: number, partitionCount: number): GroupFigures {
  const length = groupCount * partitionCount;
  const group = { type: "classic", state: "Empty", memberCount: 0, generation: 0 };
  const partitions = Int32Array.from({ length }, (_, i) => i % partitionCount);
  return {
    groups: Array.from({ length: groupCount }, (_, i) => ({ ...group, id: `g${i}` })),
    topics: ["t"],
    ofGroups: Int32Array.from({ length }, (_, i) => Math.floor(i / partitionCount)),
    ofTopics: new Int32Array(length),
    partitions,
    offsets: Float64Array.from({ length }, (_, i) => length - i),
    doneCounts: new Float64Array(length),
  };
}

test("records below the log start offset are not lag", async () => {
  const [table] = await new GroupLags({
    reactors: [{ groupFigures: async () => manyGroups(1, 2) }],
    logRanges: async () =>
      new Map([
        ["t 0", { start: 9, end: 9 }],
        ["t 1", { start: 6, end: 9 }],
      ]),
    recordTimes: async () => new Map(),
    clock: systemClock,
  }).measure();
  assert.equal([...(table?.lags ?? [])], [0, 3]);
});

test("records that a share group has finished after its start offset are not lag", async () => {
  const lags = new GroupLags({
    reactors: [{ groupFigures: async () => FIGURES }],
    logRanges: async (partitions) => new Map(partitions.map((one) => [keyOf(one), upTo(15)])),
    recordTimes: async () => new Map(),
    clock: systemClock,
  });
  const [table] = await lags.measure();
  assert.equal([...(table?.offsets ?? []), ...(table?.lags ?? [])], [10, 10, 5, 1]);
});

test("a scrape after a pause gets a new measurement, with the age of the record", async () => {
  let [nowMs, end] = [1_000_000, 15];
  const clock = { ...systemClock, now: () => nowMs, monotonic: () => nowMs };
  const lags = new GroupLags({
    reactors: [{ groupFigures: async () => FIGURES }],
    logRanges: async (partitions) => new Map(partitions.map((one) => [keyOf(one), upTo(end)])),
    recordTimes: async (all) => new Map(all.map((one) => [positionKey(one), 1000 * one.offset])),
    clock,
  });
  const logger = { debug: assert.unreachable, warn: assert.unreachable };
  const recent = new RecentResult(() => lags.measure(), { subject: "lag", clock, logger });
  const ages = async () => [...((await recent.read())?.[0]?.agesMs ?? [])];
  assert.equal(await ages(), [990_000, 986_000]);
  [nowMs, end] = [1_030_000, 10];
  assert.equal(await ages(), [0, 0]);
});

test("a first measurement that hangs delays a scrape by less than its timeout", async () => {
  const clock = new SimulatedClock();
  const measured = Promise.withResolvers<string>();
  const logger = { debug: assert.unreachable, warn: assert.unreachable };
  const recent = new RecentResult(() => measured.promise, { subject: "lag", clock, logger });
  assert.is(await clock.runFor(recent.read()), undefined);
  assert.ok(clock.monotonic() < 10_000);
  measured.resolve("lags");
  assert.is(await clock.runFor(recent.read()), "lags");
});

test("a result is withdrawn while measurements keep failing", async () => {
  const clock = new SimulatedClock();
  const warnings: unknown[] = [];
  const logger = { debug: () => undefined, warn: (text: unknown) => void warnings.push(text) };
  const outcomes = ["old", undefined, undefined, undefined, undefined, "new"];
  const measure = async () => outcomes.shift() ?? Promise.reject(new Error("failed"));
  const recent = new RecentResult(measure, { subject: "lag", clock, logger });
  const results = [];
  while (outcomes.length > 0) {
    results.push(await clock.runFor(recent.read()));
    await clock.runUntil(clock.monotonic() + 60_000);
  }
  assert.equal(results, ["old", "old", "old", undefined, undefined, "new"]);
  assert.is(warnings.length, 1);
});

test("a partition without an end offset has a committed offset but no lag", async () => {
  const lags = new GroupLags({
    reactors: [{ groupFigures: async () => manyGroups(2, 3) }],
    logRanges: async () => new Map(["t 0", "t 2"].map((key) => [key, upTo(5)])),
    recordTimes: async () => new Map(),
    clock: systemClock,
  });
  const families = lagFamilies(await lags.measure());
  const seriesOf = (name: string) => [
    ...(families.find((one) => one.name === `kafka_consumergroup_${name}`)?.series?.() ?? []),
  ];
  const [first, second] = ['consumergroup="g0",topic="t"', 'consumergroup="g1",topic="t"'];
  assert.is(seriesOf("current_offset").length, 6);
  assert.equal(seriesOf("lag"), [
    [`${first},partition="0"`, 0],
    [`${first},partition="2"`, 1],
    [`${second},partition="0"`, 2],
    [`${second},partition="2"`, 4],
  ]);
  assert.equal(seriesOf("lag_sum").flat(), [first, 1, second, 6]);
  assert.equal(seriesOf("current_offset_sum").flat(), [first, 15, second, 6]);
});

test("ten times the offsets take ten times the slices, and no more lookups", async () => {
  const measure = async (groupCount: number) => {
    const work = { slices: 0, logRanges: 0, recordTimes: [] as number[] };
    let nowMs = 0;
    const soon = (task: () => void) => {
      work.slices++;
      queueMicrotask(task);
      return { cancel: () => undefined };
    };
    const schedule: Clock["schedule"] = (_, task) => soon(task);
    await new GroupLags({
      reactors: [{ groupFigures: async () => manyGroups(groupCount, 100) }],
      async logRanges(partitions) {
        work.logRanges += partitions.length;
        return new Map(partitions.map((one) => [keyOf(one), upTo(1e6)]));
      },
      async recordTimes(positions) {
        work.recordTimes = positions.map(({ partition }) => partition);
        return new Map();
      },
      clock: { now: () => 0, monotonic: () => nowMs++, soon, schedule },
    }).measure();
    return work;
  };
  const [few, many] = [await measure(100), await measure(1000)];
  assert.ok(many.slices >= 10 * few.slices && few.slices > 100, `${few.slices}, ${many.slices}`);
  assert.equal([few.logRanges, many.logRanges], [100, 100]);
  assert.is(few.recordTimes.length, RECORD_READS_MAX);
  assert.is(many.recordTimes.length, RECORD_READS_MAX);
  assert.is(Math.min(...many.recordTimes), 90, "each group's ten largest lags are read");
});

test("a total lag of 0 is absent while the lag of a partition is unknown", async () => {
  const lags = new GroupLags({
    reactors: [{ groupFigures: async () => manyGroups(1, 2) }],
    logRanges: async () => new Map([["t 0", upTo(2)]]),
    recordTimes: async () => new Map(),
    clock: systemClock,
  });
  const families = lagFamilies(await lags.measure()).filter(({ name }) => name.includes("lag"));
  const values = families.map(({ series }) => [...(series?.() ?? [])].map(([, value]) => value));
  assert.equal(values, [[0], [], []]);
});

test.run();
