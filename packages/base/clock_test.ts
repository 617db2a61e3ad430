// The machine's clock, over timers that a test lets run.

import { getEventListeners } from "node:events";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { scheduleBy, sleep, systemClock, type SystemTimers } from "./clock.ts";

const test = suite("clock");

const DAY_MS = 86_400_000;

/** As Node's: what is to wait for more than 31 bits of ms runs at once. */
class FakeTimers implements SystemTimers<number> {
  nowMs = 0;
  #next = 1;
  readonly #waiting = new Map<number, { readonly atMs: number; readonly task: () => void }>();

  setTimeout(task: () => void, ms: number): number {
    assert.ok(ms >= 0);
    this.#waiting.set(this.#next, { atMs: this.nowMs + (ms > 2 ** 31 - 1 ? 1 : ms), task });
    return this.#next++;
  }

  clearTimeout(handle: number): void {
    this.#waiting.delete(handle);
  }

  get count(): number {
    return this.#waiting.size;
  }

  /** Lets time pass. */
  pass(ms: number): void {
    const end = this.nowMs + ms;
    for (;;) {
      const [next] = [...this.#waiting].sort(([, a], [, b]) => a.atMs - b.atMs);
      if (next === undefined || next[1].atMs > end) break;
      this.#waiting.delete(next[0]);
      this.nowMs = next[1].atMs;
      next[1].task();
    }
    this.nowMs = end;
  }
}

function clock() {
  const timers = new FakeTimers();
  const ran: number[] = [];
  const schedule = scheduleBy(timers);
  const start = (ms: number) => schedule(ms, () => void ran.push(timers.nowMs));
  return { timers, ran, start };
}

for (const ms of [-5, 0, 10, 2 ** 31 - 1, 2 ** 31, 30 * DAY_MS, 400 * DAY_MS]) {
  test(`Clock.schedule runs a task once, after the whole of ${ms} ms`, () => {
    const { timers, ran, start } = clock();
    start(ms);
    timers.pass(Math.max(0, ms - 1));
    if (ms > 0) assert.equal(ran, []);
    timers.pass(1000 * DAY_MS);
    assert.equal(ran, [Math.max(0, ms)]);
    assert.is(timers.count, 0);
  });
}

test("Clock.schedule of a long wait can be cancelled at any time", () => {
  for (const days of [0, 30, 60]) {
    const { timers, ran, start } = clock();
    const timer = start(90 * DAY_MS);
    timers.pass(days * DAY_MS);
    timer.cancel();
    assert.is(timers.count, 0, `after ${days} days`);
    timers.pass(1000 * DAY_MS);
    assert.equal(ran, []);
  }
});

test("Clock.schedule of the longest time does not come back before weeks have passed", () => {
  const { timers, ran, start } = clock();
  start(Number.MAX_SAFE_INTEGER);
  timers.pass(24 * DAY_MS);
  assert.equal([ran, timers.count], [[], 1]);
});

test("sleeps share one listener of their signal, and the last one removes it", async () => {
  const timers = new FakeTimers();
  const fake = { ...systemClock, schedule: scheduleBy(timers) };
  const controller = new AbortController();
  const { signal } = controller;
  const start = (ms: number) => sleep(fake, ms, signal).then(() => "slept", String);
  const listeners = () => getEventListeners(signal, "abort").length;
  const first = [10, 20].map(start);
  assert.is(listeners(), 1);
  timers.pass(20);
  assert.equal([await Promise.all(first), listeners()], [["slept", "slept"], 0]);
  const second = [10, 20, 30].map(start);
  timers.pass(10);
  controller.abort("stopped");
  assert.equal(await Promise.all(second), ["slept", "stopped", "stopped"]);
  assert.equal([timers.count, listeners()], [0, 0]);
});

test.run();
