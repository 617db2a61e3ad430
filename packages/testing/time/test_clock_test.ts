// Time passes at once where a test wants it, and with the machine's clock where not.

import { sleep } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TestClock } from "./test_clock.ts";

const test = suite("TestClock");

const MINUTE = 60_000;

test("pass runs what is due in its order, and what that schedules", async () => {
  const clock = new TestClock();
  const [startMs, startWallMs] = [clock.monotonic(), clock.now()];
  const ran: [string, number][] = [];
  const note = (name: string) => (): void => {
    ran.push([name, Math.round((clock.monotonic() - startMs) / 1000)]);
  };
  clock.schedule(3 * MINUTE, note("third"));
  clock.schedule(MINUTE, () => {
    note("first")();
    clock.schedule(MINUTE, note("second"));
  });
  clock.schedule(2 * MINUTE, note("cancelled")).cancel();
  clock.schedule(10 * MINUTE, note("later"));
  await clock.advance(5 * MINUTE);
  assert.equal(ran, [
    ["first", 60],
    ["second", 120],
    ["third", 180],
  ]);
  // It is read in whole ms, the other one in parts of them.
  assert.ok(clock.now() - startWallMs >= 5 * MINUTE - 1, "the wall clock goes on, too");
  await clock.advance(5 * MINUTE);
  assert.equal(ran.at(-1), ["later", 600]);
});

test("pass waits for what comes of a task before the next one is due", async () => {
  const clock = new TestClock();
  const order: string[] = [];
  clock.schedule(1000, () => {
    clock.soon(() => clock.soon(() => void Promise.resolve().then(() => order.push("done"))));
  });
  clock.schedule(1001, () => void order.push("next"));
  await clock.advance(2000);
  assert.equal(order, ["done", "next"]);
});

test("without pass a task waits for the machine's clock, and no longer than is left", async () => {
  const clock = new TestClock();
  const awake = setInterval(() => undefined, 1000);
  await sleep(clock, 5);
  const left = sleep(clock, MINUTE);
  await clock.advance(MINUTE - 5);
  await left;
  clearInterval(awake);
});

test("pass refuses what is no time", () => {
  for (const ms of [-1, Number.NaN, Number.POSITIVE_INFINITY]) {
    assert.throws(
      () => new TestClock().advance(ms),
      /^Cannot advance the clock by .* ms: expected/,
    );
  }
});

test.run();
