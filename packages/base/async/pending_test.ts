// A pending result reaches its listener at once, and other code through `await`.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { andThen, type Eventual, isLater, PendingResult, whenSettled } from "./pending.ts";

const test = suite("pending");

const add = (value: number, more: number) => value + more;

function observe(value: Eventual<number>): unknown[] {
  const seen: unknown[] = [];
  const note = (one: unknown) => void seen.push(one);
  if (isLater(value)) whenSettled(value, { settled: note, failed: note });
  else note(value);
  return seen;
}

test("a value passes all steps within the call that resolves it, once", () => {
  assert.is(andThen(1, add, 2), 3);
  const pending = new PendingResult<number>();
  const seen = observe(andThen(andThen(pending, add, 10), add, 100));
  assert.equal(seen, []);
  pending.resolve(1);
  pending.resolve(2);
  pending.reject(new Error("too late"));
  assert.equal(seen, [111]);
});

test("an error of the source or of a step skips the later steps", () => {
  const error = new Error("failed");
  const [rejected, resolved] = [new PendingResult<number>(), new PendingResult<number>()];
  const fail = (): number => {
    throw error;
  };
  const seen = [rejected, andThen(resolved, fail, 0)].map((one) => observe(andThen(one, add, 1)));
  rejected.reject(error);
  resolved.resolve(1);
  assert.equal(seen, [[error], [error]]);
});

test("a result that arrives before the listener is kept", async () => {
  const [resolved, rejected] = [new PendingResult<number>(), new PendingResult<number>()];
  resolved.resolve(7);
  rejected.reject("failed");
  assert.is(await resolved, 7);
  assert.is(await Promise.resolve(rejected).catch(String), "failed");
});

test("promises and pending results follow each other in any order", async () => {
  const [first, last] = [new PendingResult<number>(), new PendingResult<number>()];
  const promised = andThen(first, async (value) => value + 1, undefined);
  const result = andThen(promised, (value) => andThen(last, add, value), undefined);
  first.resolve(1);
  last.resolve(40);
  assert.is(await result, 42);
});

test.run();
