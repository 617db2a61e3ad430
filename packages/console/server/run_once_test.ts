// Tests that a repeated request runs its change once, or is told that the outcome is unknown.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { HttpError } from "@odradek/http";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { RunOnce } from "./run_once.ts";

const test = suite("RunOnce");

const { signal } = new AbortController();
const REQUEST = { user: "User:a", key: "k", content: ["produce"], ageMs: 0, signal };

function counter(): () => Promise<number> {
  let runs = 0;
  return async () => ++runs;
}

test("concurrent and later repeats get the first result, but other users do not", async () => {
  const [once, change] = [new RunOnce(new SimulatedClock()), counter()];
  assert.equal(await Promise.all([once.run(REQUEST, change), once.run(REQUEST, change)]), [1, 1]);
  assert.is(await once.run(REQUEST, change), 1);
  assert.is(await once.run({ ...REQUEST, user: "User:b" }, change), 2);
  assert.match(await once.run({ ...REQUEST, content: [] }, change).then(String, String), "another");
});

test("only an attempt that has certainly changed nothing runs again", async () => {
  const gone = AbortSignal.abort();
  const cases = [
    [new HttpError(422, "rejected"), "1"],
    [gone.reason, "1"],
    [new HttpError(503, "timed out"), "timed out"],
  ] as const;
  for (const [error, expected] of cases) {
    const once = new RunOnce(new SimulatedClock());
    const first = once.run({ ...REQUEST, signal: gone }, () => Promise.reject(error));
    const [, repeat] = await Promise.all(
      [first, once.run(REQUEST, counter())].map((one) => one.then(String, String)),
    );
    assert.match(repeat ?? "", expected);
  }
});

test("a repeat is rejected if its first attempt precedes a restart or an eviction", async () => {
  const clock = new SimulatedClock();
  const [once, change] = [new RunOnce(clock), counter()];
  await clock.runUntil(1000);
  assert.match(
    await once.run({ ...REQUEST, ageMs: 2000 }, change).then(String, String),
    "may have run",
  );
  assert.is(await once.run({ ...REQUEST, ageMs: 500 }, change), 1);
  for (let i = 0; i < 10_000; i++) await once.run({ ...REQUEST, key: `${i}` }, change);
  await clock.runUntil(2000);
  assert.match(
    await once.run({ ...REQUEST, ageMs: 1500 }, change).then(String, String),
    "may have run",
  );
});

test.run();
