// What the settings of a broker make of its coordinators.

import { configOf } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import { groupSettings } from "../groups/coordinator_kind.ts";
import * as assert from "uvu/assert";

const test = suite("coordinators/kinds");

for (const [text, delayMs] of [["0", 20], ["3000", 3000]] as const) {
  test(`groupSettings gathers first members for ${delayMs} ms if ${text} is set`, () => {
    const config = configOf({ "group.initial.rebalance.delay.ms": text });
    assert.is(groupSettings(config).decisions.initialRebalanceDelayMs, delayMs);
  });
}

test.run();
