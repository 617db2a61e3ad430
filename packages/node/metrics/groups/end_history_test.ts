// How old the record at an offset is, by where its partition ended when.

import { runSteps } from "@odradek/base/steps";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { EndHistory } from "./end_history.ts";

const test = suite("metrics/end history");

test("EndHistory.ageOf goes between two sights, and back to the first", () => {
  const history = new EndHistory();
  for (const [atMs, end] of [
    [0, 100],
    [10_000, 200],
    [20_000, 200],
    [30_000, 400],
  ] as const) {
    runSteps(history.add(new Map([["t 0", { end }]]), atMs));
  }
  const ageOf = (offset: number) => history.ageOf("t 0", offset, 30_000);
  assert.is(ageOf(400), 0, "it is not there yet");
  assert.is(ageOf(300), 5000);
  assert.is(ageOf(200), 10_000);
  assert.is(ageOf(150), 25_000);
  assert.is(ageOf(5), 30_000, "at least");
  assert.is(history.ageOf("t 1", 5, 30_000), 0);
});

test("EndHistory keeps a bounded number of sights, and roughly what was long ago", () => {
  const history = new EndHistory();
  const nowMs = 10_000 * 10_000;
  for (let end = 0; end <= 10_000; end++) {
    runSteps(history.add(new Map([["t 0", { end }]]), end * 10_000));
  }
  for (const offset of [9999, 9950, 9000, 5000]) {
    const age = history.ageOf("t 0", offset, nowMs);
    const exact = nowMs - offset * 10_000;
    assert.ok(Math.abs(age - exact) <= exact / 10, `${offset}: ${age} instead of ${exact}`);
  }
  runSteps(history.add(new Map(), nowMs));
  assert.is(history.ageOf("t 0", 5, nowMs), 0, "a partition that no group reads is forgotten");
});

test.run();
