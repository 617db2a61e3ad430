// The levels that --release-version requests.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { releaseChanges } from "./release_changes.ts";

const test = suite("features --release-version");

test("releaseChanges raises what is implemented, and reports the rest", () => {
  const { changes, skipped } = releaseChanges("4.0", new Map([["metadata.version", 21]]), "up");
  assert.equal(changes, [
    { feature: "metadata.version", level: 25 },
    { feature: "transaction.version", level: 2 },
    { feature: "group.version", level: 1 },
  ]);
  assert.match(skipped.join("\n"), /^Skipping kraft.version=1: .*$/);
});

test("releaseChanges raises nothing in a downgrade", () => {
  const finalized = new Map([["eligible.leader.replicas.version", 1]]);
  assert.equal(releaseChanges("4.0", finalized, "down"), {
    changes: [
      { feature: "metadata.version", level: 25 },
      { feature: "eligible.leader.replicas.version", level: 0 },
    ],
    skipped: [],
  });
});

test.run();
