// When partitions are gathered, spread and split, and how the load is measured.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { LoadBoard, loadMemory, type ReactorLoad } from "./load_board.ts";
import { pickShare } from "./participant.ts";
import { BALANCING, BalancingPolicy, type Split } from "./policy.ts";

const test = suite("reactors/moves/policy");

/** Reactors with these shares of a core, whose requests cost 0.1 ms by default. */
function loads(busy: readonly number[], more: Partial<ReactorLoad> = {}): ReactorLoad[] {
  return busy.map((one) => {
    return { busy: one, cpu: one, syncs: 0, requests: 10_000 * one, crossings: 0, ...more };
  });
}

/** Returns the splits that the policy wants within so many samples. */
function observe(policy: BalancingPolicy, sample: readonly ReactorLoad[], times: number): Split[] {
  return Array.from({ length: times }, () => policy.observe(sample) ?? []).flat();
}

function samplesUntilGathered(policy: BalancingPolicy, sample = loads([0.1, 0.1])): number {
  for (let count = 1; count < 5000; count++) {
    policy.observe(sample);
    if (policy.isGathered) return count;
  }
  return Number.POSITIVE_INFINITY;
}

test("a light load is gathered, and stays so until reactor 0 stays saturated", () => {
  const policy = new BalancingPolicy(BALANCING);
  assert.is(samplesUntilGathered(policy), BALANCING.lightSamples);
  for (let i = 0; i < 100; i++) policy.observe(loads([i % 2 === 0 ? 1 : 0.8, 0]));
  assert.ok(policy.isGathered);
  observe(policy, loads([1, 0]), BALANCING.saturatedSamples);
  assert.equal([policy.isGathered, policy.mayMove], [false, true]);
});

test("only a lasting saturation starts the other reactors; a short one then suffices", () => {
  const policy = new BalancingPolicy(BALANCING, true);
  observe(policy, loads([1, 0]), BALANCING.startSamples - 1);
  assert.ok(policy.isGathered);
  observe(policy, loads([1, 0]), 1);
  assert.not(policy.isGathered);
  samplesUntilGathered(policy);
  observe(policy, loads([1, 0]), BALANCING.saturatedSamples);
  assert.not(policy.isGathered);
});

test("an idle node moves nothing", () => {
  const policy = new BalancingPolicy(BALANCING);
  observe(policy, loads([0.002, 0.002]), 100);
  assert.equal([policy.isGathered, policy.mayMove], [true, false]);
  policy.observe(loads([0, 0.2]));
  assert.ok(policy.mayMove);
});

for (const [name, sample, isLight] of [
  ["a core of work", loads([0.35, 0.35, 0.35]), false],
  [
    "a core that is mostly calls between reactors",
    loads([0.35, 0.35, 0.35], { crossings: 4000 }),
    true,
  ],
  ["over two cores, however many calls", loads([0.8, 0.8, 0.8], { crossings: 1e6 }), false],
  ["more syncs than one reactor may run", loads([0.1, 0.1, 0.1], { syncs: 0.5 }), false],
  ["a reactor that is blocked", loads([1, 0, 0], { cpu: 0.05 }), false],
] as const) {
  test(`${name} is ${isLight ? "" : "not "}gathered`, () => {
    const count = samplesUntilGathered(new BalancingPolicy(BALANCING), sample);
    assert.is(Number.isFinite(count), isLight);
  });
}

test("each premature gathering doubles the wait, up to a limit; a lasting one resets it", () => {
  const policy = new BalancingPolicy(BALANCING);
  const waits = Array.from({ length: 10 }, () => {
    const wait = samplesUntilGathered(policy);
    observe(policy, loads([1, 0]), BALANCING.saturatedSamples);
    return wait / BALANCING.lightSamples;
  });
  assert.equal(waits, [1, 2, 4, 8, 16, 32, 64, 128, 128, 128]);
  samplesUntilGathered(policy);
  observe(policy, loads([0.3, 0]), 100);
  observe(policy, loads([1, 0]), BALANCING.saturatedSamples);
  assert.is(samplesUntilGathered(policy), BALANCING.lightSamples);
});

for (const [name, sample, splits] of [
  ["large requests", loads([0, 1], { requests: 500 }), [{ from: 1, to: 0, share: 0.5 }]],
  ["small requests and one spare reactor", loads([0, 1]), []],
  ["small requests and three", loads([0.4, 1, 0.2, 0.4]), [{ from: 1, to: 2, share: 0.4 }]],
  ["no spare reactor", loads([0.6, 1], { requests: 500 }), []],
] as const) {
  test(`a saturated reactor with ${name} has ${splits.length} splits`, () => {
    assert.equal(observe(new BalancingPolicy(BALANCING), sample, 4), splits);
  });
}

test("pickShare takes about the share, and never a dominant or an idle item", () => {
  const picked = (...weights: number[]): number[] =>
    pickShare(
      weights.map((weight) => ({ weight })),
      0.5,
    ).map(({ weight }) => weight);
  assert.equal(picked(10, 11, 9, 10, 11, 9), [11, 11, 10]);
  assert.equal(picked(90, 10, 0), [10]);
  assert.equal(picked(100, 0, -5), []);
});

test("LoadBoard discounts waits for a core, and reports no stalled reactor", async () => {
  const clock = new SimulatedClock();
  const pass = (ms: number) => clock.runFor(new Promise<void>((done) => clock.schedule(ms, done)));
  const memory = loadMemory(2);
  const boards = [0, 1].map(() => new LoadBoard(memory, clock)) as [LoadBoard, LoadBoard];
  const zero = { active: 0, starved: 0, cpu: 0, syncs: 0, requests: 0, crossings: 0 };
  for (const [i, board] of boards.entries()) board.publish(i, zero);
  await pass(500);
  boards[0].publish(0, {
    active: 500,
    starved: 350,
    cpu: 125,
    syncs: 0,
    requests: 50,
    crossings: 5,
  });
  assert.is(boards[0].read(), undefined);
  boards[1].publish(1, { ...zero, syncs: 500 });
  const rounded = boards[0].read()?.map((one) => ({ ...one, busy: Number(one.busy.toFixed(3)) }));
  assert.equal(rounded, [
    { busy: 0.5, cpu: 0.25, syncs: 0, requests: 100, crossings: 10 },
    { busy: 1, cpu: 0, syncs: 1, requests: 0, crossings: 0 },
  ]);
  await pass(5000);
  assert.is(boards[0].read(), undefined);
});

test.run();
