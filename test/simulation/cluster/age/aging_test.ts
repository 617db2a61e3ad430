// A short simulation of an aged cluster: it must pass, and must really cross the limits.
// Runs in test:full.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { simulateCluster } from "../simulation.ts";
import { isAgedSeed } from "./aging.ts";

const test = suite("simulation of an aged cluster");

test("simulateCluster crosses the limits of offsets and sequences in an aged seed", async () => {
  const seed = 4;
  assert.ok(isAgedSeed(seed));
  const lines: string[] = [];
  const extent = { faultsMs: 150_000, least: { faults: 1, acknowledged: 1, leaderChanges: 0 } };
  const print = (line: string): void => void lines.push(line);
  const { failure } = await simulateCluster(seed, { print, extent });
  assert.is(failure, undefined, `${failure?.message}\n${lines.slice(-40).join("\n")}`);
  const batches = [...lines.join("\n").matchAll(/(\d+), next sequence (\d+)/g)];
  const [offsets = [], sequences = []] = [1, 2].map((i) => batches.map((one) => Number(one[i])));
  const limit = 2 ** Math.ceil(Math.log2(offsets[0] ?? 0));
  assert.ok(limit >= 2 ** 31 && offsets.some((offset) => offset > limit), `${offsets}`);
  assert.ok(Math.max(...sequences) > 2 ** 30 && Math.min(...sequences) < 50, `${sequences}`);
});

test.run();
