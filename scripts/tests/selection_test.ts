// Every suite runs in exactly one of `npm test` and `npm run test:full`.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { parseSelection, selectSuites } from "./selection.ts";

const test = suite("selection");

const SUITES = [
  { path: "fast", text: "// Subject.\n\n// Runs in test:full.\n" },
  { path: "slow", text: "// Subject.\n// Runs in test:full.\n" },
  { path: "slower", text: "// Subject.\n// Runs in test:full, for about 60 s.\n" },
];
const select = (...args: string[]) => selectSuites(SUITES, parseSelection(args));

test("the head comment decides which command runs a suite, and the longest starts first", () => {
  assert.equal([select(), select("--slow")], [["fast"], ["slower", "slow"]]);
});

test("a pattern selects slow suites too", () => {
  assert.equal(select("fast", "slower"), ["slower", "fast"]);
});

test("load tests and nightly suites are omitted only on request", () => {
  const suites = [
    { path: "load", text: "// Runs in test:full.\n// Runs alone, as a load test.\n" },
    { path: "exhaustive", text: "// Runs in test:full.\n// Runs nightly.\n" },
  ];
  assert.equal(selectSuites(suites, parseSelection(["--slow"])), ["load", "exhaustive"]);
  const omitting = parseSelection(["--slow", "--no-nightly"]);
  assert.equal(selectSuites([...suites, ...SUITES], omitting), ["slower", "slow"]);
});

test.run();
