// The ages of timestamps while the wall clock steps.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ageOf, ClockWatch } from "./clock_steps.ts";
import { seededRandom } from "./random.ts";

const test = suite("clock_steps");

const [HOUR, DAY, YEAR] = [3_600_000, 86_400_000, 365 * 86_400_000];
const START = Date.UTC(2030, 0, 1);

/** A clock that starts `wrongMs` ahead of the true time. */
function machine(wrongMs = 0) {
  let elapsedMs = 0;
  const now = (): number => START + elapsedMs + wrongMs;
  const watch = new ClockWatch({ now, monotonic: () => elapsedMs });
  return {
    now,
    watch,
    trueNow: () => START + elapsedMs,
    age: (timestamp: number) => ageOf(timestamp, { now: now(), clockHistory: watch.check() }),
    pass: (ms: number) => void (elapsedMs += ms),
    step: (ms: number) => {
      watch.check();
      wrongMs += ms;
      watch.check();
    },
  };
}

test("after a step forward, timestamps from before and after it have their true age", () => {
  const { now, trueNow, age, pass, step } = machine();
  pass(HOUR);
  const before = now();
  pass(HOUR);
  step(YEAR);
  const after = now();
  pass(30 * DAY);
  assert.equal([START - DAY, before, after].map(age), [
    31 * DAY + 2 * HOUR,
    30 * DAY + HOUR,
    30 * DAY,
  ]);
  assert.equal([trueNow() - 5, trueNow() + 5].map(age), [5, -5], "of clients with a correct clock");
});

test("what was stamped while the clock was ahead ages after the correction", () => {
  const { now, age, pass, step } = machine(YEAR);
  const wrong = now();
  pass(HOUR);
  step(-YEAR);
  pass(DAY);
  assert.equal([wrong, START - DAY, now() - 5].map(age), [DAY + HOUR, 2 * DAY + HOUR, 5]);
  assert.is(age(now() + 100 * DAY), -100 * DAY, "the clock never showed it");
});

test("a new timestamp is not taken for one that the clock showed while it was ahead", () => {
  const { now, age, pass, step } = machine(3 * HOUR);
  pass(HOUR);
  step(-3 * HOUR);
  pass(2.5 * HOUR);
  assert.is(age(now() + 50), -50);
});

test("after a start in 1970, older data ages from the correction on", () => {
  const { now, age, pass, step } = machine(-START);
  pass(HOUR);
  step(START);
  pass(DAY);
  assert.equal([START - YEAR, 0, now() - 5].map(age), [DAY, DAY + HOUR, 5]);
});

test("the time for which a machine is suspended does not count", () => {
  const { now, age, pass, step } = machine();
  const stamped = now();
  for (let day = 0; day < 20; day++) {
    pass(8 * HOUR);
    step(16 * HOUR);
  }
  assert.is(age(stamped), 160 * HOUR);
});

test("drift and a pause between the readings are no steps", () => {
  const { watch, step } = machine();
  for (let i = 0; i < 100; i++) step(500);
  assert.is(watch.stepCount, 0);
  let [elapsedMs, pauseMs] = [0, 0];
  const now = (): number => {
    const read = elapsedMs;
    [elapsedMs, pauseMs] = [elapsedMs + pauseMs, 0];
    return read;
  };
  const paused = new ClockWatch({ now, monotonic: () => elapsedMs });
  pauseMs = 60_000;
  assert.equal(paused.check(), []);
});

test("a large step outlasts any number of small ones", () => {
  const { watch, age, pass, step } = machine();
  step(YEAR);
  for (let i = 0; i < 500; i++) {
    pass(HOUR);
    step(2000);
  }
  assert.equal([watch.stepCount, watch.check().length], [501, 64]);
  assert.is(age(START - DAY), DAY + 500 * HOUR);
});

test("whatever the steps, no reading of the clock is older than the elapsed time", () => {
  for (let seed = 0; seed < 200; seed++) {
    const [random, { now, trueNow, age, pass, step }] = [seededRandom(seed), machine()];
    const stamps: (readonly [stamp: number, trueMs: number])[] = [];
    for (let i = 0; i < 30; i++) {
      if (random.below(3) === 0) step((random.below(41) - 20) * ([1000, HOUR][seed % 2] as number));
      pass(random.below(HOUR));
      stamps.push([now(), trueNow()]);
      for (const [stamp, ms] of stamps) assert.ok(age(stamp) <= trueNow() - ms, `seed ${seed}`);
    }
  }
});

test.run();
