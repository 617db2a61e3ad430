// Rates of groups that commit less often than they are sampled.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { LagTrends } from "./trends.ts";

const test = suite("LagTrends");

test("rates span the last 30 s, and restart after an offset reset", () => {
  const trends = new LagTrends();
  const add = (second: number, position: number, lag: number) =>
    trends.add("g", { atMs: 1000 * second, partitions: 1, position, lag });
  const unknown = { consumeRate: null, lagRate: null, catchUpSeconds: null };
  assert.equal(add(0, 0, 100), unknown);
  assert.equal(add(10, 0, 600), { consumeRate: 0, lagRate: 50, catchUpSeconds: null });
  add(39, 3000, 300);
  assert.equal(add(40, 3000, 300), { consumeRate: 100, lagRate: -10, catchUpSeconds: 30 });
  assert.equal(add(42, 0, 3300), unknown);
  trends.keep([]);
  assert.equal(add(44, 10, 3300), unknown);
});

test.run();
