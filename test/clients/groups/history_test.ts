// The checker of group histories must report each kind of violation.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { GroupHistory } from "./history.ts";

const test = suite("clients/groups/history");

function historyOf(...lines: readonly string[]): GroupHistory {
  const history = new GroupHistory(true);
  for (const line of ["a assigned t:0", "a record t:0 0", ...lines]) history.add(line);
  return history;
}

test("allows redelivery of uncommitted records after a crash", () => {
  const history = historyOf("a exited", "b assigned t:0", "b record t:0 0", "b committed t:0 1");
  assert.equal(history.problems, []);
  assert.equal([history.redelivered, history.committed("t:0")], [1, 1]);
  assert.equal([history.ownedBy("a"), history.ownedBy("b")], [[], ["t:0"]]);
});

test("without callbacks, only a commit from before the rebalance prevents redelivery", () => {
  const history = new GroupHistory(false);
  const before = ["a record t:0 0", "a committed t:0 1", "b changing"];
  const during = ["a record t:0 1", "a committed t:0 2", "b record t:0 1", "b record t:0 0"];
  for (const line of [...before, ...during]) history.add(line);
  assert.equal(history.problems, ["b processed t:0 at 0 again after its commit"]);
  assert.is(history.overlapping, 1);
});

const VIOLATIONS: readonly (readonly [readonly string[], string])[] = [
  [["b assigned t:0"], "b got t:0 while a had it"],
  [["a revoked t:0", "a record t:0 1"], "a processed t:0 at 1 without owning it"],
  [["a record t:0 2"], "a processed t:0 at 2, but offset 1 was skipped"],
  [["a committed t:0 1", "a record t:0 0"], "a processed t:0 at 0 again after its commit"],
  [["a committed t:0 2"], "t:0 was committed at 2 before it was processed"],
  [["a lost t:0"], "a lost t:0"],
  [["a failed FencedInstanceIdException"], "a failed FencedInstanceIdException"],
];

for (const [lines, problem] of VIOLATIONS) {
  test(`reports: ${problem}`, () => assert.equal(historyOf(...lines).problems, [problem]));
}

test.run();
