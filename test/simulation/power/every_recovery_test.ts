// As `every_operation_test.ts`, but the power then fails at every file operation of the recovery.
// Runs nightly.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { interrupt, OPERATIONS } from "./operations.ts";

const test = suite("a power loss at every file operation of a recovery");

/** Each recovery is interrupted one operation later than the one before, until one completes. */
function* everyOperation(): Generator<number> {
  for (let nth = 1; ; nth++) yield nth;
}

for (const [name, operation] of Object.entries(OPERATIONS)) {
  test(name, async () => {
    let nth = 1;
    while (await interrupt(operation, { seed: 2, nth, recoveries: everyOperation() })) nth++;
    assert.ok(nth > 8, `only ${nth} operations`);
  });
}

test.run();
