// Two reactors keep what rings promise, however they take turns; and that would be seen otherwise.
// `scripts/run.ts simulate --ring --planted` shows the same of each planted bug.
// Runs in test:full.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Outcome } from "../run/outcome.ts";
import { SeedProcess } from "../run/seed_process.ts";

const test = suite("simulation of rings");

const SEEDS_MAX = 200;

/** Up to the first that fails. */
async function run(seeds: number, bug?: string): Promise<Outcome[]> {
  const process = new SeedProcess("ring", bug === undefined ? {} : { bug });
  const outcomes: Outcome[] = [];
  while (outcomes.length < seeds && outcomes.at(-1)?.failure === undefined) {
    outcomes.push(await process.run(outcomes.length + 1));
  }
  process.end();
  return outcomes;
}

test("simulateRing finds nothing wrong, and the same seed is the same life", async () => {
  const outcomes = await run(30);
  assert.equal(
    outcomes.filter(({ failure }) => failure !== undefined),
    [],
  );
  assert.is(outcomes.length, 30);
  assert.ok(
    outcomes.some(({ faults }) => faults > 0),
    "one of them has stopped",
  );
  assert.ok(outcomes.reduce((sum, { acknowledged }) => sum + acknowledged, 0) > 500);
  assert.equal(await run(3), outcomes.slice(0, 3));
});

test("simulateRing sees a wake-up that is lost", async () => {
  const outcomes = await run(SEEDS_MAX, "wake_up_lost");
  assert.is(outcomes.at(-1)?.failure?.checker, "sleep");
});

test("simulateRing sees bytes that are used again while a reader needs them", async () => {
  const outcomes = await run(SEEDS_MAX, "bytes_used_again_too_early");
  assert.is(outcomes.at(-1)?.failure?.checker, "whole");
});

test.run();
