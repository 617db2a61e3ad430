// The metrics of reactors that respond late.

import { sleep } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import type { ToldReactor } from "@odradek/broker";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { FigureReader } from "./figures.ts";

const test = suite("metrics of reactors");

test("a total is unknown until each reactor has responded, however late", async () => {
  const clock = new SimulatedClock();
  const partitions = { topicIds: [], numbers: [], topics: [] };
  const reactors = [0, 5000].map((ms) => ({
    figures: () => sleep(clock, ms).then(() => ({ partitions, totals: { inSyncShrinks: 1 } })),
  }));
  const reader = new FigureReader(reactors as unknown as ToldReactor[], clock);
  const total = async () => (await clock.runFor(reader.read())).total("inSyncShrinks");
  assert.ok(Number.isNaN(await total()));
  await clock.runUntil(10_000);
  assert.is(await total(), 2);
});

test.run();
