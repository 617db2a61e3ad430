// Free handlers are divided among brokers without exceeding the capacity.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type FetchSource, planFetches } from "./fetch_plan.ts";

const test = suite("queue/fetch_plan");

const IDLE = { isReady: true, isBusy: false, isProbeDue: true, fetchedMs: 0, reserved: 0 };
const BUSY = { isBusy: true };

/** "maxRecords/maxWaitMs" for each source, or "-". */
function planned(capacity: number, ...given: Partial<FetchSource>[]): string {
  const sources = given.map((one) => ({ ...IDLE, ...one }));
  const plan = planFetches(sources, capacity);
  const fetches = sources.map((source) => plan.get(source));
  return fetches.map((one) => (one ? `${one.maxRecords}/${one.maxWaitMs}` : "-")).join(" ");
}

test("a single broker gets all free handlers, up to 500", () => {
  assert.is(planned(7, {}), "7/500");
  assert.is(planned(Number.POSITIVE_INFINITY, BUSY), "500/500");
  assert.is(planned(0, BUSY), "-");
});

test("idle brokers wait with one handler each, or take turns", () => {
  assert.is(planned(10, {}, {}, {}), "1/500 1/500 1/500");
  assert.is(planned(1, { fetchedMs: 2 }, { fetchedMs: 1 }, { fetchedMs: 3 }), "- 1/100 -");
});

test("busy brokers share the handlers, and idle ones are only probed", () => {
  assert.is(planned(9, BUSY, BUSY, { isProbeDue: false }), "5/0 4/0 -");
  assert.is(planned(9, {}, { ...BUSY, fetchedMs: 1 }), "1/0 8/0");
});

test("fetches in flight keep their handlers", () => {
  assert.is(planned(9, { ...BUSY, isReady: false, reserved: 6 }, BUSY), "- 3/0");
});

test.run();
