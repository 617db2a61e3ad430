// What a simulated power loss leaves of names.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { SimulatedLog } from "./simulated_log.ts";

const test = suite("SimulatedTree");

test("a renamed directory has exactly one of its names after a power loss", async () => {
  const outcomes = new Set<string>();
  for (let seed = 1; seed <= 20; seed++) {
    const world = new SimulatedLog(seed);
    await world.format();
    await world.settle(world.files.makeDirectory("/data/old"));
    await world.settle(world.files.syncDirectory("/data"));
    await world.settle(world.files.rename("/data/old", "/data/new"));
    world.crash({ losesPower: true });
    const entries = (await world.settle(world.files.list("/data"))) ?? [];
    outcomes.add(entries.map(({ name }) => name).join());
  }
  assert.equal([...outcomes].sort(), ["new", "old"]);
});

test.run();
