// The order and timing in which staggered tasks start.

import { sleep } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { staggered } from "./staggered.ts";

const test = suite("staggered");

test("four tasks run at a time, and slow or failing ones do not block the rest", async () => {
  const clock = new SimulatedClock();
  const gate = staggered(clock);
  const task = (ms: number) => async () => {
    const startMs = clock.monotonic();
    await sleep(clock, ms);
    if (ms === 100) throw new Error("failed");
    return startMs;
  };
  const tasks = [9000, 9000, 9000, 100, 9000, 10].map((ms) => gate(task(ms)).catch(String));
  assert.equal(await clock.runFor(Promise.all(tasks)), [0, 0, 0, "Error: failed", 100, 500]);
});

test.run();
