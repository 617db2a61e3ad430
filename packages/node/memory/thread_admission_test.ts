// When a node starts a thread for a background job.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { test } from "uvu";
import * as assert from "uvu/assert";
import type { MemoryPlan } from "./plan.ts";
import { threadAdmission } from "./thread_admission.ts";

const MIB = 2 ** 20;

/** The seconds that a thread waits on a node of 256 MiB, and the number of warnings. */
async function waitWith({ fullS, busyS }: { fullS: number; busyS: number }, threads = 1) {
  const clock = new SimulatedClock();
  let warnings = 0;
  const untilThreadFits = threadAdmission({
    clock,
    plan: { totalBytes: 256 * MIB, parts: { kernel: 25 * MIB } } as MemoryPlan,
    logger: { warn: () => void warnings++ },
    usedBytes: () => (clock.monotonic() < 1000 * fullS ? 180 : 150) * MIB,
    cpuMs: () => Math.min(clock.monotonic(), 1000 * busyS),
  });
  await clock.runFor(Promise.all(Array.from({ length: threads }, untilThreadFits)), 600_000);
  return [clock.monotonic() / 1000, warnings];
}

test("a thread waits only while the node is both full and busy", async () => {
  assert.equal(await waitWith({ fullS: 0, busyS: 500 }), [0, 0]);
  assert.equal(await waitWith({ fullS: 70, busyS: 500 }), [70, 0]);
  assert.equal(await waitWith({ fullS: 500, busyS: 500 }), [300, 1]);
  assert.equal(await waitWith({ fullS: 500, busyS: 10 }), [13, 0]);
});

test("the limit of five minutes includes the time behind other threads", async () => {
  assert.equal(await waitWith({ fullS: 5000, busyS: 5000 }, 3), [300, 3]);
});

test.run();
