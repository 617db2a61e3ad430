// When a commit waits for more requests, and when it does not.

import { sleep } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CommitWindow, FETCH_WAIT_MS, WINDOW_MS, WORTHWHILE_BYTES } from "./commit_window.ts";

const test = suite("commit window");

/** Commits as a journal does, on a disk with syncs of a fixed duration. */
function bench(syncMs: number) {
  const clock = new SimulatedClock();
  const window = new CommitWindow(clock);
  const commits: number[] = [];
  let waiting: (() => void)[] = [];
  let isCommitting = false;
  const commitAll = async () => {
    isCommitting = true;
    while (waiting.length > 0) {
      await new Promise<void>((resolve) => window.whenDue(resolve));
      const confirmed = waiting;
      waiting = [];
      window.commitBegan();
      await sleep(clock, syncMs);
      window.commitEnded();
      commits.push(confirmed.length);
      for (const confirm of confirmed) confirm();
    }
    isCommitting = false;
  };
  /** Returns the latency. */
  const request = async (appends = 1, sizeBytes = 1000) => {
    const beganMs = clock.monotonic();
    const { promise, resolve } = Promise.withResolvers<void>();
    waiting.push(resolve);
    for (let i = 0; i < appends; i++) window.noteAppend(sizeBytes);
    if (!isCommitting) void commitAll();
    await promise;
    return clock.monotonic() - beganMs;
  };
  /** One round of a follower's fetcher. Returns the time from the response to the confirmation. */
  const fetch = async (responseMs: number) => {
    const commit = window.expectFetch();
    await sleep(clock, responseMs);
    if (commit !== undefined) window.fetchReturned(commit);
    return await request();
  };
  return { clock, commits, request, fetch };
}

async function repeat<T>(count: number, step: (i: number) => Promise<T>): Promise<T[]> {
  const results: T[] = [];
  for (let i = 0; i < count; i++) results.push(await step(i));
  return results;
}

test("a lone sender never waits, however many partitions its requests have", async () => {
  const { clock, request } = bench(0.25);
  const latencies = await clock.runFor(repeat(50, (i) => request(1 + (i % 7))));
  assert.equal(latencies, new Array(50).fill(0.25));
});

test("two senders that began in turn share their commits", async () => {
  const { clock, commits, request } = bench(10);
  const send = async (delayMs: number) => {
    await sleep(clock, delayMs);
    return await repeat(20, () => sleep(clock, 0.5).then(() => request()));
  };
  const [first] = await clock.runFor(Promise.all([send(0), send(5)]));
  assert.equal(commits, [1, ...new Array(19).fill(2), 1]);
  assert.equal(first, new Array(20).fill(10));
});

test("useless waits do not keep senders from sharing the commits of a slow disk", async () => {
  const { clock, commits, request } = bench(10);
  const send = async (delayMs: number) => {
    await sleep(clock, delayMs);
    await repeat(10, () => sleep(clock, 0.5).then(() => request()));
  };
  await clock.runFor(Promise.all([send(0), send(5)]));
  await clock.runFor(send(0));
  commits.length = 0;
  await clock.runFor(Promise.all([send(0), send(5)]));
  assert.equal(commits, [1, ...new Array(9).fill(2), 1]);
});

test("independent requests share commits on a fast disk, and wait for a limited time", async () => {
  const { clock, commits, request } = bench(0.5);
  const arrivals = Array.from({ length: 400 }, (_, i) => i + (i % 5 === 0 ? 0.75 : 0));
  const sending = arrivals.map((ms) => sleep(clock, ms).then(() => request()));
  const latencies = await clock.runFor(Promise.all(sending));
  assert.ok(commits.length <= 200, `${commits.length} commits`);
  assert.ok(Math.max(...latencies) <= WINDOW_MS.period + 0.5);
});

test("a commit with many bytes does not wait for the other senders", async () => {
  const { clock, request } = bench(0.5);
  await clock.runFor(Promise.all([request(), sleep(clock, 0.25).then(() => request())]));
  assert.is(await clock.runFor(request(8, WORTHWHILE_BYTES / 8)), 0.5);
  assert.is(await clock.runFor(request(8)), WINDOW_MS.period);
});

test("a sender whose steps overlap, as in a transaction, rarely waits", async () => {
  const { clock, request } = bench(0.25);
  const transaction = async () => {
    await Promise.all([request(), sleep(clock, 0.125).then(() => request())]);
    await repeat(4, () => request());
  };
  await clock.runFor(repeat(100, transaction));
  assert.ok(clock.monotonic() < 100 * (1.5 + WINDOW_MS.period / 4), `${clock.monotonic()} ms`);
});

test("busy fetchers share a commit, and do not wait for the producers of their node", async () => {
  const { clock, request, fetch } = bench(0.5);
  const arrivals = Array.from({ length: 100 }, (_, i) => 1.3 * i + (i % 5 === 0 ? 1.2 : 0));
  const producing = arrivals.map((ms) => sleep(clock, ms).then(() => request()));
  const fetching = Promise.all([repeat(40, () => fetch(0.25)), repeat(40, () => fetch(0.75))]);
  const [[early, late]] = await clock.runFor(Promise.all([fetching, ...producing]));
  assert.equal([early.slice(10, 30), late.slice(10, 30)], [Array(20).fill(1), Array(20).fill(0.5)]);
});

test("a leader without records delays one commit briefly, and no later one", async () => {
  const { clock, request, fetch } = bench(0.5);
  await clock.runFor(Promise.all([repeat(5, () => fetch(0.25)), repeat(5, () => fetch(0.5))]));
  await clock.runFor(Promise.all([request(), sleep(clock, 0.25).then(() => request())]));
  const [waits] = await clock.runFor(Promise.all([repeat(5, () => fetch(0.25)), fetch(500)]));
  assert.equal(waits, [FETCH_WAIT_MS + 0.25, 0.5, 0.5, 0.5, 0.5]);
});

test.run();
