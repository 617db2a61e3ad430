// Growth, limits and jitter of retry delays.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { seededRandom } from "../random.ts";
import { exponentialBackoff, withJitter } from "./backoff.ts";

const test = suite("async/backoff");

test("exponentialBackoff doubles up to the maximum", () => {
  const delays = [0, 1, 2, 3, 5000].map((retries) => exponentialBackoff(retries, 100, 500));
  assert.equal(delays, [100, 200, 400, 500, 500]);
});

test("exponentialBackoff stays 0 after any number of retries if it starts at 0", () => {
  assert.is(exponentialBackoff(5000, 0, 500), 0);
});

test("withJitter varies a delay by 20 % in both directions", () => {
  const random = seededRandom(1);
  const delays = Array.from({ length: 5000 }, () => Math.round(withJitter(1000, random)));
  assert.is(Math.min(...delays), 800);
  assert.is(Math.max(...delays), 1200);
});

test.run();
