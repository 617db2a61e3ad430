// How a node reacts to the memory that it really uses.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { test } from "uvu";
import * as assert from "uvu/assert";
import type { MemoryPlan } from "./plan.ts";
import { type Pressure, watchPressure } from "./pressure.ts";

/** The process has 100 bytes. */
const PLAN = { totalBytes: 110, parts: { kernel: 10 } } as MemoryPlan;

test("pressure rises with the used memory, and ends well below where it began", async () => {
  const clock = new SimulatedClock();
  let [bytes, reliefs] = [0, 0];
  let pressure: Pressure = "none";
  using _ = watchPressure({
    clock,
    plan: PLAN,
    usedBytes: () => bytes,
    changed: (next) => (pressure = next),
    relieve: () => reliefs++,
  });
  const seen: string[] = [];
  for (bytes of [70, 78, 90, 70, 50, 50, 90]) {
    await clock.runUntil(clock.monotonic() + 2000);
    reliefs = 0;
    await clock.runUntil(clock.monotonic() + 1000);
    seen.push(`${pressure} ${reliefs}`);
  }
  const expected = ["none 0", "short 4", "critical 4", "short 4", "none 0", "none 0", "critical 4"];
  assert.equal(seen, expected);
});

test.run();
