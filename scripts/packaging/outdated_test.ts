// Which published versions make a pin outdated.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { judge } from "./outdated.ts";

const test = suite("outdated");

test("judge fails only for a release within the pinned major version", () => {
  const cases = [
    [["26.8.9", "26.9.0", "26.10.0-rc.1"], false, "ok   node 26.9.0"],
    [["26.10.0", "26.9.1"], true, "FAIL node 26.9.0: update to 26.10.0"],
    [["27.0.0"], false, "ok   node 26.9.0 (new major version: 27.0.0)"],
    [["27.0.0", "26.9.1"], true, "FAIL node 26.9.0: update to 26.9.1 (new major version: 27.0.0)"],
  ] as const;
  for (const [published, isOutdated, line] of cases) {
    assert.equal(judge("node", "26.9.0", published), { isOutdated, line });
  }
});

test.run();
