// A streams application continues from the state directory or the changelogs of a release.
// Runs in test:full, for about 10 s.

import assert from "node:assert/strict";
import { join } from "node:path";
import { suite } from "uvu";
import { openArchive, readArchived, shiftedClock } from "../data_directory/archives.ts";
import { assertSameContents, readContents } from "../data_directory/contents.ts";
import { removeFolder, root } from "../harness/folders.ts";
import { eventually } from "../harness/wait.ts";
import { hasExtensions, RELEASES } from "./releases.ts";
import { runApplication, STATE_DIRECTORY } from "./streams.ts";

const test = suite("released/streams");

/** A checkpoint precedes the last commit marker in each of the ten changelogs. */
const COMMIT_MARKERS = 10;
/** The results of round 2, which include the orders of round 1. The store "recent" has expired. */
const STATE = { "price tea": 300, "total tea": 2100, "total jäm": 5 };
const EVENTS = [
  "paid jäm 5: 50",
  "paid tea 1: no",
  "paid tea 2: no",
  "paid tea 4: no",
  "reminder jäm 33000",
  "reminder tea 36000",
  "session jäm 3000-3000: 5",
  "session tea 1000-6000: 7",
  "sliding jäm 0-60000: 5",
  "sliding tea 0-60000: 7",
  "sliding tea 1001-61001: 6",
  "sliding tea 2001-62001: 4",
  "tumbling jäm 0-60000: 5",
  "tumbling tea 0-60000: 7",
];

for (const name of RELEASES.filter(hasExtensions).map((one) => `released/${one}-streams`)) {
  for (const origin of ["state directory", "changelogs"]) {
    test(`${name} continues from its ${origin}`, async () => {
      const { contents, ...options } = await readArchived(name);
      await using cluster = await openArchive(name, { quorum: "static" });
      await eventually(async () => {
        assertSameContents(await readContents(cluster.addresses, options), contents);
      });
      if (origin === "changelogs") await removeFolder(join(cluster.folder, STATE_DIRECTORY));
      // An instance discards local state that is older than the changelogs' tombstones.
      const through = shiftedClock(options.sinceMs);
      const { restoredRecords, results } = await runApplication(cluster, {
        checkout: root,
        round: 2,
        through,
      });
      assert.deepEqual(results.state, STATE);
      assert.deepEqual(
        results.events.filter((one) => !one.includes(" round ")),
        EVENTS,
      );
      const hasReadChangelogs = restoredRecords > COMMIT_MARKERS;
      assert.equal(hasReadChangelogs, origin === "changelogs", `${restoredRecords} restored`);
    });
  }
}

test.run();
