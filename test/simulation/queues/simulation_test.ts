// A few seeds of the simulation of queues. `scripts/run.ts simulate --queues` runs more.
// Runs in test:full.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { simulateQueues } from "./simulation.ts";

const test = suite("simulation/queues");

const SEEDS = { "one node": 9, "three nodes": 2 };

async function transcriptOf(seed: number): Promise<string[]> {
  const lines: string[] = [];
  const { failure } = await simulateQueues(seed, { print: (line) => void lines.push(line) });
  assert.is(failure, undefined, `simulate --queues --seed ${seed}: ${failure?.message}`);
  return lines;
}

test("queues on three reactors keep their guarantees, and the seed repeats exactly", async () => {
  const lines = await transcriptOf(SEEDS["one node"]);
  assert.match(lines[0] ?? "", '"nodes":1,"reactors":3');
  assert.equal(await transcriptOf(SEEDS["one node"]), lines);
});

test("queues on three nodes keep their guarantees under faults at protocol steps", async () => {
  const lines = await transcriptOf(SEEDS["three nodes"]);
  assert.match(lines[0] ?? "", '"nodes":3');
  assert.match(lines.join("\n"), /node-\d +at (fetch|ack|state) /);
});

test.run();
