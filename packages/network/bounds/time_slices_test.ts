// Who goes on in which turn, when there is more to do than one turn holds.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BRIEF_REQUESTS_MAX, OVERLOAD_REQUESTS, TimeSlices } from "./time_slices.ts";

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

test("a small request does not wait behind the expensive ones of another API", async () => {
  const { clock, turns, work } = over(3);
  const order: string[] = [];
  const resume = (name: string) => (): void => {
    work();
    order.push(name);
  };
  for (let i = 0; i < 3; i++) turns.rest(BRIEF, resume("fetch"), 1);
  turns.rest(BRIEF, resume("produce"), 0);
  await clock.runUntil(1);
  assert.equal(order, ["fetch", "produce", "fetch", "fetch"]);
});

test("a crowd of cheap requests is queued, and starts in portions", async () => {
  const { clock, turns } = over(3);
  const start = (): void => {
    turns.begin(0);
    turns.countRequest(0);
  };
  let [direct, queued] = [0, 0];
  for (; direct < 10_000 && !turns.isOverloaded(0); direct++) start();
  assert.is(direct, OVERLOAD_REQUESTS);
  const resume = (): void => {
    start();
    queued++;
  };
  for (let i = 0; i < 2 * BRIEF_REQUESTS_MAX + 1; i++) turns.rest(BRIEF, resume);
  const afterTurns: number[] = [];
  const { soon } = clock;
  clock.soon = (task) => {
    afterTurns.push(queued);
    soon.call(clock, task);
  };
  await clock.runUntil(1);
  assert.equal(afterTurns, [BRIEF_REQUESTS_MAX, 2 * BRIEF_REQUESTS_MAX]);
  assert.not(turns.isOverloaded(0));
});

test("a connection may start a few cheap requests after the turn is over", () => {
  const { turns } = over(3);
  turns.begin(10);
  turns.countRequest(10.1);
  assert.not(turns.isVisitOver);
  turns.countRequest(10.3);
  assert.ok(turns.isVisitOver);
});

test.run();
