// Who goes on in which turn, when there is more to do than one turn holds.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TimeSlices } from "./time_slices.ts";

const test = suite("TimeSlices");
/** Bytes that are left to do. */
const [BRIEF, LONG] = [1000, 100_000];

/** A connection has worked, so many ms at a time, until the turn was over. */
function over(workMs: number): { clock: SimulatedClock; turns: TimeSlices; work: () => void } {
  const clock = new SimulatedClock();
  const turns = new TimeSlices(clock);
  let nowMs = 0;
  const work = (): void => {
    turns.begin(nowMs);
    turns.count((nowMs += workMs));
  };
  while (!turns.isOver) work();
  return { clock, turns, work };
}

test("Turns lets who has little left go before all who have much", async () => {
  const { clock, turns } = over(3);
  const order: string[] = [];
  for (const name of ["long 1", "brief 1", "long 2", "brief 2"]) {
    turns.rest(name.startsWith("brief") ? BRIEF : LONG, () => order.push(name));
  }
  await clock.runUntil(1);
  assert.equal(order, ["brief 1", "brief 2", "long 1", "long 2"]);
});

test("Turns lets one with much to do go on in each turn, however many have little", async () => {
  const { clock, turns, work } = over(3);
  const order: string[] = [];
  const rest = (name: string): void =>
    turns.rest(name === "brief" ? BRIEF : LONG, () => {
      work();
      order.push(name);
    });
  for (const name of ["brief", "brief", "brief", "long", "long"]) rest(name);
  await clock.runUntil(1);
  assert.equal(order, ["brief", "long", "brief", "long", "brief"]);
});

test("Turns lets no more go on than can read in the next turn", async () => {
  const { clock, turns, work } = over(1);
  // What each does before it rests takes a ms, and so will what it reads when it goes on.
  let gone = 0;
  for (let i = 0; i < 8; i++) {
    work();
    turns.rest(LONG, () => gone++);
  }
  const after: number[] = [];
  const { soon } = clock;
  clock.soon = (task) => {
    after.push(gone);
    soon.call(clock, task);
  };
  await clock.runUntil(1);
  assert.equal([...after, gone], [4, 8]);
});

test("a connection that blocks others does not wait behind large responses", async () => {
  const { clock, turns, work } = over(3);
  const order: string[] = [];
  const resume = (name: string) => (): void => {
    work();
    order.push(name);
  };
  for (let i = 0; i < 3; i++) turns.rest(LONG, resume("long"));
  for (let i = 0; i < 2; i++) turns.restBlocking(resume("blocking"));
  await clock.runUntil(1);
  assert.equal(order, ["blocking", "long", "blocking", "long", "long"]);
});

test("small requests that use up a turn leave time for followers and large responses", async () => {
  const { clock, turns, work } = over(3);
  const order: string[] = [];
  const resume = (name: string) => (): void => {
    order.push(turns.isOver ? `${name} too late` : name);
    work();
  };
  turns.rest(LONG, resume("long"));
  turns.rest(0, resume("brief"));
  turns.restUrgent(resume("follower"));
  await clock.runUntil(1);
  assert.equal(order, ["follower", "brief", "long"]);
});

test.run();
