// Verdicts on generated timelines, with a fault from second 10 to second 25.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Timeline } from "../../timeline.ts";
import { timingOf } from "./timing.ts";

const test = suite("timing of a fault");

const HEALED = { heal: 25_000, healed: 25_000, inSync: 25_500 };
const AT = { began: 0, steady: 0, fault: 10_000, ...HEALED, end: 40_000 };

/** A producer maps the time of a send to that of its acknowledgement. */
function timelineOf(...producers: readonly ((sentAt: number) => number)[]): Timeline {
  const sends = Array.from({ length: 400 }, (_, i) => i * 100);
  const all = producers.flatMap((one) => sends.map((sentAt) => ({ sentAt, at: one(sentAt) })));
  let now = 0;
  const timeline = new Timeline(() => now);
  for (const { sentAt, at } of all.sort((a, b) => a.at - b.at)) {
    now = at;
    timeline.acknowledged(sentAt);
  }
  return timeline;
}

const prompt = (sentAt: number): number => sentAt + 5;
const stuck = (sentAt: number): number => Math.max(prompt(sentAt), sentAt < AT.fault ? 0 : 26_000);

test("timingOf counts the backlog of an outage towards the fault", () => {
  const limits = { unavailableMsMax: 15_000, countedFrom: "heal" } as const;
  const { p99Ms, missedTargets } = timingOf(timelineOf(stuck), limits, AT);
  assert.equal([p99Ms, missedTargets], [{ before: 5, during: 15_900, after: 5 }, []]);
});

test("timingOf reports a stuck producer although another one is served", () => {
  const { missedTargets } = timingOf(timelineOf(prompt, stuck), { unavailableMsMax: 3000 }, AT);
  assert.equal(missedTargets, ["a record waited for 16000 ms; the limit is 5000 ms"]);
});

test("timingOf reports a cluster that stays slow after the fault", () => {
  const slow = timelineOf((sentAt) => sentAt + (sentAt < AT.fault ? 5 : 2000));
  const { missedTargets } = timingOf(slow, { unavailableMsMax: 3000 }, AT);
  assert.equal(missedTargets, ["p99 after the recovery is 2000 ms; the limit is 1000 ms"]);
});

test.run();
