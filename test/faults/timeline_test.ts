// How long there was silence, and how records fared.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { quantile } from "../harness/statistics.ts";
import { Timeline } from "./timeline.ts";

const test = suite("timeline");

test("Timeline.longestGapMs counts from the first moment to the last", () => {
  const timeline = new Timeline();
  assert.is(timeline.longestGapMs(100, 400), 300);
  timeline.acknowledged(Date.now());
  const now = Date.now();
  assert.ok(timeline.longestGapMs(now - 1000, now + 2000) >= 1990);
  assert.ok(timeline.longestGapMs(now - 1000, now + 2000) <= 2010);
});

test("Timeline.unavailableMs is of the partition that was silent for longest", () => {
  const timeline = new Timeline();
  const sentAt = Date.now();
  timeline.acknowledged(sentAt, 1);
  timeline.acknowledged(sentAt, 2);
  const [from, until] = [sentAt + 10_000, sentAt + 13_000];
  assert.is(timeline.unavailableMs({ from, until }), 3000);
  assert.is(
    timeline.unavailableMs({ from, until }, sentAt),
    0,
    "no partition had been written by then",
  );
  const before = Date.now() + 1;
  const gapMs = timeline.unavailableMs({ from: sentAt - 500, until: sentAt + 700 }, before);
  assert.ok(gapMs >= 600 && gapMs <= 700);
});

test("Timeline.slices leaves out what nothing was acknowledged in", () => {
  const timeline = new Timeline();
  const now = Date.now();
  timeline.acknowledged(now - 30);
  const span = { from: now - 1000, until: now + 1000 };
  const [slice, ...others] = timeline.slices(span, 500);
  assert.is(others.length, 0);
  assert.is(slice?.atMs, 1000);
  assert.is(slice?.count, 1);
  assert.ok((slice?.p99Ms ?? 0) >= 30);
});

test("quantile takes the value below which that share of them lies", () => {
  const values = [5, 1, 4, 2, 3];
  assert.equal(
    [0, 0.5, 0.99].map((share) => quantile(values, share)),
    [1, 3, 5],
  );
  assert.is(quantile([], 0.5), 0);
});

test.run();
