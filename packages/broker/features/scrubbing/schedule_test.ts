// Each segment is due once per interval, and the load is even.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { isDue, nextWindow } from "./schedule.ts";

const test = suite("scrub schedule");

const intervalMs = 604_800_000;
const START_MS = 1_800_000_000_000;
const names = Array.from({ length: 2000 }, (_, i) => `1 topic 0 ${i * 1024}`);

test("consecutive windows cover each segment once per interval, evenly", () => {
  const due = [];
  for (let step = 0; step < 20; step++) {
    const lastMs = START_MS + (step * intervalMs) / 20;
    const window = nextWindow(lastMs, { nowMs: lastMs + intervalMs / 20, intervalMs });
    const some = names.filter((name) => isDue(name, window));
    assert.ok(some.length > 60 && some.length < 140, `${some.length} in step ${step}`);
    due.push(...some);
  }
  assert.equal(due.sort(), names.toSorted());
});

test("a start looks back over a restart's downtime", () => {
  const { fromMs } = nextWindow(undefined, { nowMs: START_MS, intervalMs });
  assert.is(START_MS - fromMs, intervalMs / 100);
});

test("nothing is due when the clock is set back, everything after a long delay", () => {
  const count = (nowMs: number) =>
    names.filter((name) => isDue(name, nextWindow(START_MS, { nowMs, intervalMs }))).length;
  assert.equal([count(START_MS - 3 * intervalMs), count(START_MS + 3 * intervalMs)], [0, 2000]);
});

test.run();
