// The dependencies of a commit survive its encoding.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type CommitHistory, dependenciesOf, dependOn, encodeSeen } from "./commit_metadata.ts";

const test = suite("streams/group/commit_metadata");

test("the header of an older record does not lower a dependency", () => {
  const history: CommitHistory = { dormant: [], sent: {}, serial: 110, seen: new Map() };
  const writer = { topic: "orders", partition: 2 };
  for (const serial of [100, 90]) dependOn(history, { ...writer, serial });
  const commit = { serial: 110, seen: encodeSeen(history) };
  assert.equal(dependenciesOf(commit), [{ ...writer, serial: 100 }]);
});

test.run();
