// A seed hangs if it uses too much CPU time or none, however long it takes.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { cpuMsOf, watchForHang } from "./hang_watch.ts";

const test = suite("simulation/run/hang_watch");

/** What is reported within an hour of a process that gets this share of a core. */
async function reportsAt(share: number): Promise<string[]> {
  const clock = new SimulatedClock();
  const reports: string[] = [];
  const cpuMs = () => clock.monotonic() * share;
  watchForHang(clock, cpuMs, (message) => reports.push(message));
  await clock.runUntil(3_600_000);
  return reports;
}

test("a starved process does not hang; a looping or idle one does", async () => {
  assert.equal(await reportsAt(0.01), []);
  assert.equal(await reportsAt(1), ["It hangs: over 300 s of CPU"]);
  assert.equal(await reportsAt(0), ["It hangs: idle for 60 s"]);
});

test("cpuMsOf returns the elapsed time for a process that /proc does not list", () => {
  const beforeMs = performance.now();
  const ms = cpuMsOf(undefined);
  assert.ok(beforeMs <= ms && ms <= performance.now());
});

test.run();
