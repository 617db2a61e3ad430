// The power fails at every file operation of a change to a log, and once more during the recovery.
// Nothing confirmed is lost, and nothing removed returns.
// Runs in test:full.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { interrupt, OPERATIONS } from "./operations.ts";

const test = suite("a power loss at every file operation");

for (const [name, operation] of Object.entries(OPERATIONS)) {
  test(name, async () => {
    let nth = 1;
    while (await interrupt(operation, { seed: 1, nth, recoveries: [1 + ((nth * 7) % 40)] })) nth++;
    assert.ok(nth > 8, `only ${nth} operations`);
  });
}

test.run();
