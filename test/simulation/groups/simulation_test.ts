// A few seeds of the simulation of groups. `scripts/run.ts simulate --groups` runs more.
// Runs in test:full.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { simulateGroups } from "./simulation.ts";

const test = suite("simulation/groups");

const SEEDS = { "one node": 4, "three nodes": 1 };

async function transcriptOf(seed: number): Promise<string[]> {
  const lines: string[] = [];
  const { failure } = await simulateGroups(seed, { print: (line) => void lines.push(line) });
  assert.is(failure, undefined, `simulate --groups --seed ${seed}: ${failure?.message}`);
  return lines;
}

test("groups on one node keep their guarantees, and the seed repeats exactly", async () => {
  const lines = await transcriptOf(SEEDS["one node"]);
  assert.match(lines[0] ?? "", '"nodes":1');
  assert.equal(await transcriptOf(SEEDS["one node"]), lines);
});

test("groups on three nodes keep their guarantees while their coordinator moves", async () => {
  assert.match((await transcriptOf(SEEDS["three nodes"])).join("\n"), "coordinator moves");
});

test.run();
