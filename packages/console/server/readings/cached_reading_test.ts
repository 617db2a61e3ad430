// Tests that an expired reading is not passed off as current.

import { sleep } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CachedReading } from "./cached_reading.ts";

const test = suite("CachedReading");

/** The first read is instant and "healthy". Later ones take `refreshMs` and are "down". */
async function afterIdle(idleMs: number, refreshMs = 5000) {
  const clock = new SimulatedClock();
  const reading = new CachedReading(clock, 4000, async () =>
    clock.monotonic() === 0 ? "healthy" : await sleep(clock, refreshMs).then(() => "down"),
  );
  await reading.get();
  await clock.runUntil(idleMs);
  return { get: () => clock.runFor(reading.get()), within: () => clock.runFor(reading.within(0)) };
}

test("get waits for a slow refresh once the value has expired", async () => {
  assert.is(await (await afterIdle(3999)).get(), "healthy");
  assert.is(await (await afterIdle(4000)).get(), "down");
  assert.is(await (await afterIdle(20_000)).get(), "down");
});

test("within bridges a refresh only while a page polls", async () => {
  assert.is(await (await afterIdle(6000)).within(), "healthy");
  assert.is(await (await afterIdle(20_000)).within(), undefined);
  assert.is(await (await afterIdle(20_000, 100)).within(), "down");
});

test("latest reuses only an expensive value, and releaseIfIdle keeps a recent one", async () => {
  const clock = new SimulatedClock();
  let [reads, readMs] = [0, 0];
  const reading = new CachedReading(clock, 4000, () => sleep(clock, readMs).then(() => ++reads));
  const latest = () => clock.runFor(reading.latest());
  assert.equal([await latest(), await latest()], [1, 2]);
  readMs = 1000;
  assert.equal([await latest(), await latest()], [3, 3]);
  await clock.runUntil(7000);
  reading.releaseIfIdle();
  assert.is(await clock.runFor(reading.within(0)), 3);
});

test("the pause ignores the time that a reading waits, and can grow with the cluster", async () => {
  const readsInAMinute = async (readMs: number, cost: object) => {
    const clock = new SimulatedClock();
    let reads = 0;
    const read = () => sleep(clock, readMs).then(() => ++reads);
    const reading = new CachedReading(clock, { maxAgeMs: 2000, ...cost }, read);
    while (clock.monotonic() < 60_000) {
      await clock.runFor(reading.get());
      await clock.runUntil(clock.monotonic() + 1000);
    }
    return reads;
  };
  assert.is(await readsInAMinute(2000, { waitMs: 2000 }), 15);
  assert.is(await readsInAMinute(10_000, {}), 3);
  assert.is(await readsInAMinute(10_000, { slowdown: () => 10 }), 1);
  assert.is(await readsInAMinute(0, { slowdown: () => 10 }), 3);
});

test.run();
