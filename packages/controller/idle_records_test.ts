// When empty records are written: by an active controller that has nothing else to write.

import { runSteps } from "@odradek/base/steps";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { configOf } from "@odradek/metadata/configs/mod";
import { imageOf } from "@odradek/metadata/testing/image_of";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Controller } from "./controller.ts";
import { inSteps } from "./decide/decision.ts";
import { IdleRecords } from "./idle_records.ts";
import { circumstances } from "./testing/circumstances.ts";

const test = suite("IdleRecords");

function bench(texts: Parameters<typeof configOf>[0] = {}) {
  const clock = new SimulatedClock();
  const state = { endOffset: 100, written: [] as string[], isRefusing: false, usableBytes: 1e9 };
  const decide: Controller["decide"] = (decision) => {
    if (state.isRefusing) return Promise.reject(new Refusal("NOT_CONTROLLER"));
    const { records, reply } = runSteps(inSteps(decision(imageOf([]), circumstances())));
    for (const { type } of records) state.written.push(`${type} at ${clock.monotonic()}`);
    state.endOffset += records.length;
    return Promise.resolve(reply);
  };
  const idle = new IdleRecords({
    controller: { decide },
    endOffset: () => state.endOffset,
    usableBytes: () => Promise.resolve(state.usableBytes),
    config: configOf(texts),
    clock,
    logger: { debug: () => undefined },
  });
  return { clock, idle, state };
}

test("IdleRecords write one every 500 ms while nothing else is written", async () => {
  const { clock, idle, state } = bench();
  await clock.runUntil(2000);
  assert.equal(state.written, []);
  idle.activity(true);
  await clock.runUntil(3000);
  assert.equal(state.written, ["NoOpRecord at 2500", "NoOpRecord at 3000"]);
  await clock.runUntil(3200);
  state.endOffset += 3;
  await clock.runUntil(3999);
  assert.is(state.written.length, 2);
  await clock.runUntil(4000);
  assert.is(state.written.at(-1), "NoOpRecord at 4000");
  idle.activity(false);
  await clock.runUntil(9000);
  assert.is(state.written.length, 3);
});

test("IdleRecords write none where the disk has no room", async () => {
  const { clock, idle, state } = bench();
  state.usableBytes = 4096;
  idle.activity(true);
  await clock.runUntil(1900);
  assert.equal(state.written, []);
  state.usableBytes = 1e9;
  await clock.runUntil(2000);
  assert.equal(state.written, ["NoOpRecord at 2000"]);
});

test("IdleRecords write none where that is turned off, and outlive a refusal", async () => {
  const off = bench({ "metadata.max.idle.interval.ms": "0" });
  off.idle.activity(true);
  await off.clock.runUntil(5000);
  assert.equal(off.state.written, []);
  const { clock, idle, state } = bench();
  state.isRefusing = true;
  idle.activity(true);
  await clock.runUntil(600);
  state.isRefusing = false;
  await clock.runUntil(1100);
  assert.equal(state.written, ["NoOpRecord at 1000"]);
  idle.stop();
});

test.run();
