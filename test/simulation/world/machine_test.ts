// Which exits of a process a hung disk excuses.

import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Machine } from "./machine.ts";
import { World } from "./world.ts";

const test = suite("Machine");

const ABORTED = new Fault("disk", "Cannot shut down cleanly: no progress for 10 s");

async function checkerOfExit({ isHung = true, isStopping = true, error = ABORTED }) {
  const world = new World(1);
  const machine = new Machine({
    world,
    name: "node-1",
    start: async (process, fatal) => {
      process.clock.schedule(10, () => fatal(error));
      return { stop: () => new Promise<void>(() => undefined) };
    },
  });
  machine.powerOn();
  await world.runUntil(5);
  if (isHung) machine.disk.faults.hang("/", ["sync"]);
  if (isStopping) assert.ok(machine.stop());
  await world.runUntil(20);
  assert.not.ok(machine.hasProcess);
  return world.violation?.checker;
}

test("a node may abort a shutdown while its disk hangs", async () => {
  assert.is(await checkerOfExit({}), undefined);
});

test("any other exit is a violation", async () => {
  assert.is(await checkerOfExit({ isHung: false }), "no_bugs");
  assert.is(await checkerOfExit({ isStopping: false }), "no_bugs");
  assert.is(await checkerOfExit({ error: new Fault("disk", "Cannot write") }), "no_bugs");
});

test.run();
