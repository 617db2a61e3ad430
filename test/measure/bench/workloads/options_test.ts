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

test.run();
