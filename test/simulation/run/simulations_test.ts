// A planted bug matches source text, so a refactoring can silently disable it.

import { readFileSync } from "node:fs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { filesOf, withBug } from "../planted/planted_bug.ts";
import { SIMULATIONS } from "./simulations.ts";

const test = suite("SIMULATIONS");

const ROOT = new URL("../../../", import.meta.url);

for (const [name, { planted }] of Object.entries(SIMULATIONS)) {
  test(`every planted bug of --${name} changes its files`, () => {
    assert.ok(planted.length > 0);
    for (const bug of planted) {
      for (const file of filesOf(bug)) {
        const source = readFileSync(new URL(file, ROOT), "utf8");
        assert.ok(withBug(bug, source, file) !== source, bug.name);
      }
    }
  });
}

test.run();
