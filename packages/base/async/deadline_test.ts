// Results, errors and timers of operations with a timeout.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type Clock, systemClock } from "../clock.ts";
import { within, withTimeout } from "./deadline.ts";

const test = suite("async/deadline");

const FAILURE = new Error("failed");
const errorOf = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => "no error",
    (error: unknown) => error,
  );

/** A clock whose pending timers the test counts and fires. */
function manualClock(): { clock: Clock; timers: Set<() => void> } {
  const timers = new Set<() => void>();
  const schedule: Clock["schedule"] = (_, task) => {
    timers.add(task);
    return { cancel: () => void timers.delete(task) };
  };
  return { clock: { ...systemClock, schedule }, timers };
}

test("withTimeout and within settle with the operation, and leave no timer", async () => {
  const { clock, timers } = manualClock();
  assert.is(await withTimeout(Promise.resolve(7), { clock, timeoutMs: 5 }), 7);
  assert.is(await within(clock, 5, Promise.resolve()), true);
  assert.is(await errorOf(within(clock, 5, Promise.reject(FAILURE))), FAILURE);
  assert.is(timers.size, 0);
});

test("withTimeout and within give up at the timeout, and ignore a later failure", async () => {
  const { clock, timers } = manualClock();
  const { promise, reject } = Promise.withResolvers<never>();
  const fail = (): never => {
    throw FAILURE;
  };
  const plain = withTimeout(promise, { clock, timeoutMs: 5 });
  const replaced = withTimeout(promise, { clock, timeoutMs: 5, orElse: () => "late" });
  const error = errorOf(withTimeout(promise, { clock, timeoutMs: 5, orElse: fail }));
  const isInTime = within(clock, 5, promise);
  for (const fire of timers) fire();
  reject(new Error("too late"));
  assert.is(await plain, undefined);
  assert.is(await replaced, "late");
  assert.is(await error, FAILURE);
  assert.is(await isInTime, false);
});

test("within sets no timer for an unlimited timeout", () => {
  const { clock, timers } = manualClock();
  for (const ms of [2 ** 31 - 1, Infinity]) void within(clock, ms, new Promise(() => undefined));
  assert.is(timers.size, 0);
});

test.run();
