// Some seeds of the simulation of mistaken starts, and that its planted bugs still fit the code.
// Runs in test:full.
// Runs nightly.

import { readFileSync } from "node:fs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { withBug } from "../../planted/planted_bug.ts";
import { START_BUGS } from "../../starts/planted_bugs.ts";
import { simulateStarts } from "../../starts/simulation.ts";

const test = suite("mistaken starts");

for (let seed = 1; seed <= 15; seed++) {
  test(`seed ${seed} has all records after the correction`, async () => {
    assert.equal((await simulateStarts(seed)).failure, undefined);
  });
}

test("each planted bug fits its file", () => {
  for (const bug of START_BUGS) {
    const source = readFileSync(new URL(`../../../../${bug.file}`, import.meta.url), "utf8");
    assert.is.not(withBug(bug, source), source);
  }
});

test.run();
