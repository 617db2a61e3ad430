// One seed of the streams simulation. `scripts/run.ts simulate --streams` runs more.
// Runs in test:full.

import { readFileSync } from "node:fs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { withBug } from "../planted/planted_bug.ts";
import { STREAMS_BUGS } from "./planted_bugs.ts";
import { simulateStreams } from "./simulation.ts";

const test = suite("simulation/streams");

test("faults do not change an application's results", async () => {
  const { failure, faults, read } = await simulateStreams(17);
  assert.is(failure, undefined, failure?.message);
  assert.ok(faults > 10 && read > 100);
});

test("each planted bug fits its file", () => {
  for (const bug of STREAMS_BUGS) {
    const source = readFileSync(new URL(`../../../${bug.file}`, import.meta.url), "utf8");
    assert.is.not(withBug(bug, source, bug.file), source);
  }
});

test.run();
