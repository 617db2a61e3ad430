// The flags of npm run bench -- --workloads.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readWorkloadOptions } from "./options.ts";

const test = suite("bench workload options");

test("three nodes warm up longer, and flags after -- go to perf workload", () => {
  const args = "--workloads --nodes 3 --only ^zstd -- --rate-factor 0.3".split(" ");
  const { firstSeconds, workloads, perfFlags } = readWorkloadOptions(args);
  assert.is(firstSeconds, 180);
  assert.equal(workloads, ["zstd", "zstd-small"]);
  assert.equal(perfFlags, ["--rate-factor", "0.3"]);
});

test("a pattern that matches no workload is rejected", () => {
  assert.throws(() => readWorkloadOptions(["--only", "steam"]), /matches none of stream, /);
});

test("--scale has a default and exceptions, and --rate-factor multiplies both", () => {
  const { scaleOf } = readWorkloadOptions("--scale tiny=0.2,0.5 -- --rate-factor 2".split(" "));
  assert.equal(["stream", "tiny"].map(scaleOf), [1, 0.4]);
  for (const scale of ["0", "tin=1", "tiny=", "fast"]) {
    assert.throws(() => readWorkloadOptions(["--scale", scale]), /Invalid --scale/);
  }
});

test.run();
