// Timeouts that share one timer expire when their own timers would have.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { sleep } from "../clock.ts";
import { SimulatedClock } from "../testing/simulated_clock.ts";
import { Deadlines, NO_DEADLINE } from "./deadlines.ts";

const test = suite("deadlines");

const entry = (expire: () => void) => ({ deadlineMs: 0, deadlineIndex: NO_DEADLINE, expire });

function counting(clock: SimulatedClock) {
  const timers = { set: 0, running: 0 };
  const schedule = (ms: number, task: () => void) => {
    timers.set++;
    timers.running++;
    let isRunning = true;
    const stop = () => {
      if (isRunning) timers.running--;
      isRunning = false;
    };
    const timer = clock.schedule(ms, () => {
      stop();
      task();
    });
    return {
      cancel: () => {
        stop();
        timer.cancel();
      },
    };
  };
  const now = () => clock.monotonic();
  return { timers, clock: { now, monotonic: now, schedule, soon: () => undefined } };
}

test("each entry expires once at its deadline, unless it was removed before", async () => {
  const request = fc.record({ at: fc.nat(2000), timeout: fc.nat(3000), lasts: fc.nat(3000) });
  const property = fc.asyncProperty(fc.array(request, { maxLength: 60 }), async (requests) => {
    const clock = new SimulatedClock();
    const deadlines = new Deadlines(clock);
    const run = async ({ at, timeout, lasts }: (typeof requests)[number]) => {
      await sleep(clock, at);
      const startMs = clock.monotonic();
      const expired: number[] = [];
      const one = entry(() => expired.push(clock.monotonic() - startMs));
      deadlines.add(one, timeout);
      await sleep(clock, lasts + 0.5);
      deadlines.remove(one);
      await sleep(clock, 4000);
      assert.equal(expired, timeout <= lasts ? [timeout] : []);
    };
    await clock.runFor(Promise.all(requests.map(run)));
  });
  await fc.assert(property, { seed: 1, numRuns: 100 });
});

test("requests that end in time set no timer of their own, and leave none running", async () => {
  const simulated = new SimulatedClock();
  const { clock, timers } = counting(simulated);
  const deadlines = new Deadlines(clock);
  const serve = async () => {
    for (let i = 0; i < 500; i++) {
      const one = entry(assert.unreachable);
      deadlines.add(one, 30_000);
      await sleep(simulated, 1);
      deadlines.remove(one);
    }
    await sleep(simulated, 1000);
  };
  await simulated.runFor(serve());
  assert.equal(timers, { set: 1, running: 0 });
  deadlines.add(entry(assert.unreachable), 5);
  deadlines.clear();
  assert.is(timers.running, 0);
});

test("an entry that is added while others expire keeps one timer for all", async () => {
  const simulated = new SimulatedClock();
  const { clock, timers } = counting(simulated);
  const deadlines = new Deadlines(clock);
  const expired: number[] = [];
  const later = () => entry(() => expired.push(simulated.monotonic()));
  const startMs = simulated.monotonic();
  deadlines.add(later(), 20);
  deadlines.add(
    entry(() => deadlines.add(later(), 50)),
    10,
  );
  await simulated.runFor(sleep(simulated, 15));
  assert.is(timers.running, 1);
  await simulated.runFor(sleep(simulated, 100));
  assert.equal(expired, [startMs + 20, startMs + 60]);
});

test.run();
