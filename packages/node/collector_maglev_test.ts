// A serving node does not run the code that Maglev compiles wrongly.

import { execFileSync } from "node:child_process";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { collectorFlags } from "./collector.ts";

const test = suite("collector_maglev");

/** Always prints 3, unless Maglev compiles `next`: in V8 14.6 it then prints 3 and 2. */
const LOST_ASSIGNMENT = `
  let position = 0;
  const notInlined = new Proxy(() => 1, {});
  function skip() { position += notInlined(); }
  function step() { position++; }
  const create = () => () => { position = 0; skip(); position++; step(); return position; };
  const [, next] = [create(), create()];
  console.log([...new Set(Array.from({ length: 2000 }, next))].join(" and "));`;

for (const pressure of ["none", "critical"] as const) {
  test(`a captured variable keeps every assignment with memory pressure "${pressure}"`, () => {
    const flags = collectorFlags({ isSmall: false, hasLargeMetadata: false, pressure });
    const code = `v8.setFlagsFromString("${flags}"); { ${LOST_ASSIGNMENT} }`;
    const args = ["--no-concurrent-recompilation", "--eval", code];
    assert.is(execFileSync(process.execPath, args, { encoding: "utf8" }), "3\n");
  });
}

test.run();
