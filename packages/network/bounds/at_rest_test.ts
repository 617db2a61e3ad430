// When a thread collects its garbage: at rest, and if it is worth it.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { busyShare, collectAtRest, type Heap } from "./at_rest.ts";

const test = suite("bounds/at_rest");

const MB = 1024 * 1024;
const LOOK_MS = 2000;
const REST_LOOKS = 5;

/** A thread with a heap that the test fills; a collection leaves so much. */
function bench(left: Heap) {
  const clock = new SimulatedClock();
  const done = { collected: 0, young: 0, trimmed: 0 };
  const heap: Heap = { used: 0, total: 0 };
  const state = { heap, busy: 0, isHelped: false, answered: 0, begun: 0 };
  /** The part of the time that collections took since the thread was last asked for its work. */
  let collecting = 0;
  const timer = collectAtRest({
    clock,
    heap: () => state.heap,
    busy: () => {
      const busy = state.busy + collecting;
      collecting = 0;
      return busy;
    },
    collect: (what) => {
      if (what === "young") done.young++;
      else {
        done.collected++;
        collecting = 0.03;
      }
      state.heap = left;
      return true;
    },
    beginCollection: () => void (state.begun += 1),
    trim: () => void done.trimmed++,
    hasHelpers: () => state.isHelped,
    answered: () => state.answered,
  });
  const look = async (used: number, total: number, busy = 0): Promise<number> => {
    state.heap = { used, total };
    state.busy = busy;
    await clock.runUntil(clock.monotonic() + LOOK_MS);
    return done.collected;
  };
  /** For as long as it takes after the first collection. */
  const rest = async (used: number, total: number): Promise<number> => {
    for (let i = 1; i < REST_LOOKS; i++) {
      assert.is(await look(used, total), done.collected, "somebody may come back");
    }
    return await look(used, total);
  };
  return { look, rest, done, state, timer };
}

test("collectAtRest waits until nothing new is made", async () => {
  const { look, done } = bench({ used: 15 * MB, total: 16 * MB });
  assert.is(await look(30 * MB, 50 * MB), 0, "it has just been made");
  assert.is(await look(40 * MB, 50 * MB), 0);
  assert.is(await look(40 * MB, 50 * MB), 1);
  assert.is(done.trimmed, 0, "V8 has not freed everything yet");
  await look(15 * MB, 16 * MB);
  assert.is(done.trimmed, 1);
  for (let i = 0; i < 3; i++) await look(15 * MB, 16 * MB);
  assert.is(done.trimmed, 1);
  await look(15 * MB, 16 * MB);
  assert.is(done.trimmed, 2, "other threads have collected since");
  for (let i = 0; i < 20; i++) await look(15 * MB, 16 * MB);
  assert.is(done.trimmed, 2);
});

test("collectAtRest does not take for work what V8 has collected of a start", async () => {
  const { look } = bench({ used: 15 * MB, total: 16 * MB });
  await look(40 * MB, 50 * MB);
  assert.is(await look(35 * MB, 50 * MB), 1);
  for (let i = 0; i < 10; i++) {
    assert.is(await look((i % 2 === 0 ? 25 : 20) * MB, 50 * MB), 1, "light work goes on");
  }
});

test("collectAtRest collects once, until there is something to gain again", async () => {
  const { look, rest } = bench({ used: 15 * MB, total: 16 * MB });
  await look(40 * MB, 50 * MB);
  assert.is(await look(40 * MB, 50 * MB), 1);
  assert.is(await rest(15 * MB, 16 * MB), 1);
  assert.is(await look(15.2 * MB, 16 * MB), 1);
  assert.is(await look(15.2 * MB, 20 * MB), 2, "what is free was not given back");
});

test("collectAtRest collects also what little work has left, but once", async () => {
  const { look, rest } = bench({ used: 15 * MB, total: 16 * MB });
  await look(40 * MB, 50 * MB);
  assert.is(await look(40 * MB, 50 * MB), 1);
  await look(15.8 * MB, 16 * MB, 0.05);
  assert.is(await rest(15.8 * MB, 16 * MB), 2);
  assert.is(await rest(15.8 * MB, 16 * MB), 2, "nothing was done since");
});

test("collectAtRest does not take its own collections for work", async () => {
  const { look, rest } = bench({ used: 15 * MB, total: 16 * MB });
  await look(40 * MB, 50 * MB);
  assert.is(await look(40 * MB, 50 * MB), 1);
  assert.is(await look(15.1 * MB, 17 * MB), 1);
  assert.is(await rest(15.1 * MB, 17 * MB), 1);
});

test("collectAtRest collects what a thread at rest makes before it takes room", async () => {
  const { look, done } = bench({ used: 15 * MB, total: 16 * MB });
  await look(40 * MB, 50 * MB);
  await look(40 * MB, 50 * MB);
  await look(15.1 * MB, 16 * MB);
  assert.is(done.young, 0, "it is too little");
  await look(15.3 * MB, 16 * MB);
  assert.is(done.young, 1);
  await look(15.1 * MB, 16 * MB);
  assert.equal(done, { collected: 1, young: 1, trimmed: 1 });
});

test("collectAtRest collects once more when those have ended who have helped", async () => {
  const { look, done, state } = bench({ used: 15 * MB, total: 16 * MB });
  state.isHelped = true;
  await look(40 * MB, 50 * MB);
  assert.is(await look(40 * MB, 50 * MB), 1);
  assert.is(await look(15 * MB, 16 * MB), 1);
  state.isHelped = false;
  assert.is(await look(15 * MB, 16 * MB), 1, "they may be about to end");
  assert.is(await look(15 * MB, 16 * MB), 2);
  assert.is(await look(15 * MB, 16 * MB), 2);
  assert.is(done.trimmed, 2);
});

test("collectAtRest keeps the code of a thread that has answered many requests", async () => {
  const { look, state } = bench({ used: 15 * MB, total: 16 * MB });
  state.answered = 10_000;
  await look(40 * MB, 50 * MB);
  assert.is(await look(40 * MB, 50 * MB), 0);
  await look(40 * MB, 70 * MB);
  assert.is(await look(40 * MB, 70 * MB), 1, "there is much to gain");
});

test("collectAtRest does not take a thread that works for one at rest", async () => {
  const { look } = bench({ used: 15 * MB, total: 16 * MB });
  await look(40 * MB, 50 * MB, 0.05);
  assert.is(await look(40 * MB, 50 * MB, 0.05), 0, "as much as before, but of other things");
  assert.is(await look(40 * MB, 50 * MB), 1);
});

test("collectAtRest collects a large heap incrementally, twice, when it has grown", async () => {
  const { look, done, state } = bench({ used: 0, total: 0 });
  const begunAt = async (mb: number): Promise<number> => {
    for (let i = 0; i < 10; i++) await look(mb * MB, 200 * MB);
    return state.begun;
  };
  assert.equal([await begunAt(100), await begunAt(64), await begunAt(70)], [2, 2, 2]);
  assert.equal([await begunAt(80), done.collected], [4, 0]);
  assert.is(done.young, 0, "a young collection would complete the marking in one pause");
});

test("collectAtRest leaves large heaps to V8, and ends when it is cancelled", async () => {
  const { look, timer } = bench({ used: 15 * MB, total: 16 * MB });
  await look(200 * MB, 250 * MB);
  assert.is(await look(200 * MB, 250 * MB), 0);
  timer.cancel();
  await look(40 * MB, 50 * MB);
  assert.is(await look(40 * MB, 50 * MB), 0);
});

test("a thread that stays busy returns free memory once a minute", async () => {
  const { look, done } = bench({ used: 10 * MB, total: 12 * MB });
  for (let i = 0; i < 61; i++) await look(20 * MB, 30 * MB, 0.5);
  assert.equal(done, { collected: 0, young: 0, trimmed: 2 });
});

test("an idle thread counts as busy while its process is", () => {
  const thread = { user: 0, system: 0 };
  const all = { user: 0, system: 0 };
  const busy = busyShare({ threadCpuUsage: () => thread, cpuUsage: () => all });
  thread.user += 2000;
  all.user += 120_000;
  assert.is(busy(), 0.001);
  all.system += 500_000;
  assert.is(busy(), 0.25);
  assert.is(busy(), 0);
});

/** Returns the minutes of an hour in which a busy thread begins a collection. */
async function busyHour(liveMb: number, garbageMbPerMinute: number): Promise<number[]> {
  const { look, state, done } = bench({ used: 0, total: 0 });
  const minutes: number[] = [];
  let garbageMb = 0;
  for (let i = 1; i <= 1800; i++) {
    garbageMb += garbageMbPerMinute / 30;
    const youngMb = (i % 3) * 6;
    await look((liveMb + garbageMb + youngMb) * MB, 400 * MB, 0.5);
    if (state.begun === minutes.length) continue;
    minutes.push(i / 30);
    garbageMb = 0;
  }
  assert.is(done.collected, 0, "a busy thread must not pause for a whole collection");
  return minutes;
}

test("a busy thread collects slow garbage, at most every five minutes", async () => {
  assert.equal(await busyHour(32, 0.45), [10, 20, 30, 40, 50, 60]);
  assert.equal((await busyHour(32, 10)).slice(0, 3), [5, 10, 15]);
});

test("a busy thread leaves young garbage and large heaps to V8", async () => {
  assert.equal(await busyHour(32, 0), []);
  assert.equal(await busyHour(500, 10), []);
});

test.run();
