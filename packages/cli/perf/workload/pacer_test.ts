// The schedule of the pacer, and how it ends.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { pace } from "./pacer.ts";

const test = suite("perf workload pacer");
const { signal } = new AbortController();

test("a stalled cluster does not shift the schedule or count as the client's delay", async () => {
  const scheduled: number[] = [];
  let stalledUntilMs = 0;
  const send = async (index: number, scheduledMs: number, delayMs: number): Promise<void> => {
    scheduled.push(scheduledMs);
    assert.ok(delayMs <= performance.now() - stalledUntilMs);
    if (index > 0) return;
    await new Promise((resolve) => setTimeout(resolve, 50));
    stalledUntilMs = performance.now();
  };
  await pace({ rate: 1000, maxInFlight: 1, send, hasMore: (index) => index < 4, signal });
  const offsets = scheduled.map((ms) => Math.round(ms - (scheduled[0] ?? 0)));
  assert.equal(offsets, [0, 1, 2, 3]);
});

test("a failed send and an abort each end the run", async () => {
  const options = { rate: Number.POSITIVE_INFINITY, maxInFlight: 2, hasMore: () => true };
  const error = new Error("rejected");
  const failed = pace({ ...options, signal, send: () => Promise.reject(error) });
  assert.is(await failed.catch((thrown: unknown) => thrown), error);
  const stop = new AbortController();
  const hanging = pace({ ...options, signal: stop.signal, send: () => new Promise(() => {}) });
  stop.abort(error);
  assert.is(await hanging.catch((thrown: unknown) => thrown), error);
});

test.run();
