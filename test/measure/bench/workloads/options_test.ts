// The flags of npm run bench -- workloads.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readWorkloadOptions } from "./options.ts";

const test = suite("bench workload options");

test("--spread-only selects among the workloads, and flood runs last", () => {
  const args = "--only flood|trans|flushed --spread 2 --spread-only trans".split(" ");
  const { plans, reactors, spread } = readWorkloadOptions(args);
  const rows = plans.map(({ workload, isSpread }) => `${workload} ${isSpread}`);
  assert.equal(rows, ["transactions true", "flushed false", "flood false"]);
  assert.equal([reactors, spread], [[], [2]]);
});

test("a pattern that matches no workload is rejected", () => {
  assert.throws(() => readWorkloadOptions(["--only", "steam"]), /matches none of stream, /);
});

test("a list has a default and exceptions", () => {
  const args = "--only stream|tiny --scale tiny=0.2,0.5 --rounds tiny=8".split(" ");
  const rows = readWorkloadOptions(args).plans.map(({ scale, rounds }) => `${scale} ${rounds}`);
  assert.equal(rows, ["0.5 3", "0.2 8"]);
  assert.throws(() => readWorkloadOptions(["--rounds", "1.5"]), /--rounds takes/);
  for (const scale of ["0", "tin=1", "tiny=", "fast"]) {
    assert.throws(() => readWorkloadOptions(["--scale", scale]), /Invalid --scale/);
  }
});

test.run();
