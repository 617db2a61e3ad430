// Every suite runs in exactly one of `npm test` and `npm run test:full`.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { sources } from "../checks/sources.ts";
import { parseSelection, SLOW_SUITES, selectSuites } from "./selection.ts";

const test = suite("selection");

const found = ["packages", "scripts", "test"].map((folder) => sources(folder, ["_test.ts"]));
const paths = (await Promise.all(found)).flat().map(({ path }) => path);

test("the two commands together run each suite once", () => {
  const fast = selectSuites(paths, parseSelection([]));
  const slow = selectSuites(paths, parseSelection(["--slow"]));
  assert.ok(fast.length > 0 && slow.length > 0);
  assert.equal([...fast, ...slow].sort(), paths.toSorted());
});

test("a pattern selects slow suites too", () => {
  assert.equal(selectSuites(paths, parseSelection(["pack_test"])), ["test/packaging/pack_test.ts"]);
});

test("each entry of the slow suites matches one", () => {
  assert.equal(
    SLOW_SUITES.filter((slow) => !paths.some((path) => slow.test(path))),
    [],
  );
});

test.run();
