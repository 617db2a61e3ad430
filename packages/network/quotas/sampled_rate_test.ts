// The arithmetic of quotas: what a burst costs, and that no client gets more than its rate.

import { seededRandom } from "@odradek/base";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type RateTerms, SampledRate } from "./sampled_rate.ts";

const test = suite("SampledRate");

const TERMS: RateTerms = { samples: 11, windowMs: 1000 };
const START_MS = 1_700_000_000_000;

type Event = readonly [atMs: number, amount: number];

/** Events, then what a limit of 10,000 a second says at the last of them. */
const THROTTLES: readonly (readonly [what: string, events: readonly Event[], ms: number])[] = [
  ["ten seconds' worth at once is free", [[0, 100_000]], 0],
  ["a first burst costs what is more than that", [[0, 150_000]], 5000],
  ["one byte more costs nothing that can be measured", [[0, 100_001]], 0],
  [
    "a burst in two",
    [
      [0, 75_000],
      [500, 75_000],
    ],
    4500,
  ],
  ["a steady rate at the limit: eleven samples count as ten seconds", steady(10_000, 30), 1000],
  ["twice the limit for 11 samples", steady(20_000, 11), 12_000],
  [
    "samples die 11 s after their last event",
    [
      [0, 90_000],
      [10_999, 90_000],
    ],
    7001,
  ],
  [
    "a dead sample",
    [
      [0, 90_000],
      [11_000, 90_000],
    ],
    0,
  ],
  [
    "what was taken back",
    [
      [0, 150_000],
      [0, -150_000],
    ],
    0,
  ],
];

function steady(perSecond: number, seconds: number): Event[] {
  return Array.from({ length: seconds }, (_, i) => [i * 1000, perSecond]);
}

for (const [what, events, ms] of THROTTLES) {
  test(`SampledRate.excessMs: ${what}`, () => {
    const rate = new SampledRate(TERMS);
    for (const [atMs, amount] of events) rate.add(amount, START_MS + atMs);
    const endMs = START_MS + (events.at(-1)?.[0] ?? 0);
    assert.is(rate.excessMs(10_000, endMs), ms);
  });
}

const SPANS: readonly (readonly [terms: Partial<RateTerms>, agesMs: number[], ms: number])[] = [
  [{}, [], 10_000],
  [{}, [0], 10_000],
  [{}, [300], 10_300],
  [{}, [2300, 0], 10_300],
  [{}, [11_500, 10_900, 0], 11_500],
  [{ isSimple: true }, [300], 1000],
  [{ isSimple: true }, [2300], 2300],
  [{ samples: 1 }, [0], 1],
];

for (const [terms, agesMs, ms] of SPANS) {
  test(`SampledRate.spanMs with events ${agesMs.join(", ")} ms ago is ${ms}`, () => {
    const rate = new SampledRate({ ...TERMS, ...terms });
    for (const ageMs of agesMs) rate.add(1, START_MS - ageMs);
    assert.is(rate.spanMs(START_MS), ms);
  });
}

test("SampledRate begins anew when the clock was set back", () => {
  const rate = new SampledRate(TERMS);
  rate.add(1_000_000, START_MS);
  assert.is(rate.excessMs(10_000, START_MS - 3_600_000), 0);
  rate.add(10, START_MS - 3_600_000);
  assert.is(rate.total(START_MS - 3_600_000), 10);
});

/**
 * The rate of a client that always has something to send, and waits as long as it is told. Requests
 * of more than a few seconds' worth get more than their quota: their samples are forgotten first.
 */
function rateOf(seed: number, limit: number): number {
  const random = seededRandom(seed);
  const rate = new SampledRate(TERMS);
  let [nowMs, bytes] = [START_MS, 0];
  while (nowMs < START_MS + 300_000) {
    const request = 1 + random.below(limit);
    rate.add(request, nowMs);
    bytes += request;
    nowMs += 1 + random.below(20) + rate.excessMs(limit, nowMs);
  }
  return ((bytes - 10 * limit) * 1000) / (nowMs - START_MS);
}

test("SampledRate.excessMs gives an obedient client its rate", async () => {
  const cases = fc.property(fc.nat(), fc.integer({ min: 100, max: 1e9 }), (seed, limit) => {
    const part = rateOf(seed, limit) / limit;
    assert.ok(part > 0.9 && part < 1.1, `${part} of its quota`);
  });
  await fc.assert(cases, { seed: 13, numRuns: 50 });
});

test.run();
