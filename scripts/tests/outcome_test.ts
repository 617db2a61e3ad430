// Which skipped tests fail a run in CI.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { unexpectedSkips } from "./outcome.ts";

const test = suite("tests/outcome");

test("CI accepts a skip only for a listed requirement", () => {
  const listed = "needs: a user other than root\n";
  assert.is(unexpectedSkips({ skipped: 1, output: listed }), 0);
  assert.is(unexpectedSkips({ skipped: 2, output: `${listed}needs: helm\n` }), 1);
  assert.is(unexpectedSkips({ skipped: 1, output: "" }), 1);
});

test.run();
