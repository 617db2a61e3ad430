// A few seeds of the client's model test. `scripts/run.ts simulate --client` runs more.
// Runs in test:full.

import { readFileSync } from "node:fs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { filesOf, withBug } from "../planted/planted_bug.ts";
import { CLIENT_BUGS } from "./planted_bugs.ts";
import { simulateClient } from "./simulation.ts";

const test = suite("simulation/client");

const ROOT = new URL("../../../", import.meta.url);
/** One seed with faults for each kind of application. */
const SEEDS = { run: 10, batches: 7, transactions: 5, processor: 4 };

async function transcriptOf(seed: number): Promise<string[]> {
  const lines: string[] = [];
  const { failure } = await simulateClient(seed, { print: (line) => void lines.push(line) });
  assert.is(failure, undefined, `simulate --client --seed ${seed}: ${failure?.message}`);
  return lines;
}

for (const [application, seed] of Object.entries(SEEDS)) {
  test(`the client keeps its guarantees with the application "${application}"`, async () => {
    const [plan = ""] = await transcriptOf(seed);
    assert.match(plan, new RegExp(`"application":"${application}".*"hasFaults":true`));
  });
}

test("a seed repeats exactly", async () => {
  assert.equal(await transcriptOf(SEEDS.batches), await transcriptOf(SEEDS.batches));
});

test("each planted bug fits its file", () => {
  for (const bug of CLIENT_BUGS) {
    for (const file of filesOf(bug)) {
      const source = readFileSync(new URL(file, ROOT), "utf8");
      assert.is.not(withBug(bug, source, file), source);
    }
  }
});

test.run();
