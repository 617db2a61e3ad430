// Tests the memory limit of produce requests.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ProduceBudget } from "./budget.ts";
import type { ProduceError } from "./errors.ts";

const test = suite("http/produce/budget");

function hasStatus(status: number) {
  return (error: ProduceError): boolean => error.status === status;
}

test("requests share the budget, and one client with several gets half of it", () => {
  const budget = new ProduceBudget(1000);
  const [first, second, other] = [budget.reserve("a"), budget.reserve("a"), budget.reserve("b")];
  first.grow(600);
  assert.throws(() => second.grow(1), hasStatus(503));
  other.grow(400);
  assert.throws(() => other.grow(1), hasStatus(503));
  first[Symbol.dispose]();
  second.grow(600);
  second.shrink(100);
  other.grow(100);
  assert.throws(() => other.grow(1), hasStatus(503));
});

test("a request that can never fit is too large, and the body limit follows the budget", () => {
  assert.throws(() => new ProduceBudget(1000).reserve("a").grow(1001), hasStatus(413));
  assert.is(new ProduceBudget(1000).bodyBytesMax, 200);
  assert.is(new ProduceBudget(2 ** 27).bodyBytesMax, 2 ** 21);
});

test.run();
