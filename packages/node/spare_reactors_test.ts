// The order in which spare reactors come into use, and what failures and a shutdown do to it.

import { sleep } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { MetadataProgress, type ReactorHandle } from "@odradek/broker";
import { EMPTY_STATE } from "@odradek/metadata";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { SpareReactors } from "./spare_reactors.ts";

/** Each of the `failing` steps fails once. */
function node(...failing: string[]) {
  const clock = new SimulatedClock();
  const steps: string[] = [];
  const step = async (name: string): Promise<void> => {
    const fails = failing.includes(name) && !steps.includes(name);
    steps.push(name);
    if (fails) throw new Error(name);
  };
  const reactor = (i: number) => ({ listen: (_) => step(`listen ${i}`) }) as ReactorHandle;
  const reactors = [reactor(0)];
  const load = () => step("load").then(() => 7);
  const create = () => void reactors.push(reactor(1), reactor(2));
  const progress = MetadataProgress.of(3, 1);
  const broker = { metadataEndOffset: 7, metadataState: EMPTY_STATE };
  const threads = { reactors, spares: { load, create } };
  const spares = new SpareReactors({ threads, broker, progress, places: [], clock });
  return { spares, steps, reactors, progress, broker, pass: () => clock.runFor(sleep(clock, 100)) };
}

test("spare reactors miss no metadata, and delay nothing until they have caught up", async () => {
  const { spares, steps, reactors, progress, broker, pass } = node();
  broker.metadataEndOffset = 6;
  progress.applied(0, 7);
  const started = spares.start();
  await pass();
  assert.is(reactors.length, 1);
  broker.metadataEndOffset = 7;
  progress.applied(1, 7);
  await pass();
  await progress.until(7);
  assert.equal([reactors.length, progress.reactorsInUse, progress.lowest], [3, 1, 7]);
  progress.applied(2, 7);
  await pass();
  assert.equal([await started, progress.reactorsInUse], [true, 3]);
  assert.equal(steps, ["load", "listen 1", "listen 2"]);
});

test("a failed start resumes at the step that failed", async () => {
  const { spares, steps, reactors, progress } = node("load", "listen 1");
  for (const i of [0, 1, 2]) progress.applied(i, 7);
  const attempt = () => spares.start().catch(({ message }) => message);
  assert.equal([await attempt(), await attempt(), await attempt()], ["load", "listen 1", true]);
  assert.equal(steps, ["load", "load", "listen 1", "listen 2", "listen 1"]);
  assert.is(reactors.length, 3);
});

test("a shutdown ends a start, and prevents the next", async () => {
  const { spares, steps, pass } = node();
  const started = spares.start();
  await pass();
  await spares.stop();
  assert.equal([await started, await spares.start(), steps], [false, false, ["load"]]);
});

test.run();
