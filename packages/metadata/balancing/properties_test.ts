// Properties of the planner on seeded random clusters. ODRADEK_BALANCE_SEEDS sets their number.
// Runs in test:full.
// Runs nightly.

import { type Random, reason, seededRandom } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  applied,
  broker,
  bytesOf,
  MB,
  pick,
  striped,
  topic,
  withDisks,
} from "../testing/balancing.ts";
import { planBalance, planBalanceInSteps } from "./plan.ts";
import type { BalanceInput, BalanceOptions, BalancePartition, BalancePlan } from "./types.ts";

const test = suite("planBalance properties");

const SEEDS = Number(process.env["ODRADEK_BALANCE_SEEDS"] ?? 600);

const fraction = (random: Random): number => random.below(1e6) / 1e6;
const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);
const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

/** Topics whose sizes differ by up to a factor of 100, with skewed partitions; some are empty. */
function randomTopics(
  random: Random,
  count: number,
  assignment: () => (partition: number) => readonly number[],
): BalancePartition[] {
  return range(count).flatMap((i) => {
    const meanBytes = i > 1 && random.below(5) === 0 ? 0 : 10 * MB * 100 ** fraction(random);
    const rate = random.below(3) === 0 ? MB * 10 * fraction(random) : 0;
    return topic(`t${i}`, {
      count: 6 + random.below(30),
      replicas: assignment(),
      sizeBytes: () => meanBytes * (0.25 + 1.5 * fraction(random)),
      bytesPerSecond: () => rate * fraction(random),
    });
  });
}

function randomCluster(random: Random): { input: BalanceInput; options: BalanceOptions } {
  const ids = range(1 + random.below(9));
  const racks = random.below(5);
  const states = ["cordoned", "unavailable"] as const;
  const brokers = ids.map((id) =>
    broker(id, {
      rack: racks === 0 ? null : `r${random.below(racks)}`,
      state: states[random.below(16)] ?? "open",
    }),
  );
  const used = ids.slice(0, 1 + random.below(ids.length));
  const partitions = randomTopics(random, 1 + random.below(6), () => {
    const factor = 1 + random.below(Math.min(4, used.length));
    return () => pick(random, used, factor);
  }).map((one) => (random.below(30) === 0 ? { ...one, isr: one.isr.slice(1) } : one));
  const input = withDisks({ brokers, partitions }, (id) => {
    const heldBytes = bytesOf(partitions.filter(({ replicas }) => replicas.includes(id)));
    return range(1 + random.below(3)).map((i) => ({
      totalBytes: Math.round((i === 1 ? heldBytes * 1.05 : 0) + 1e9 * 50 ** fraction(random)),
      isCordoned: i === 2 && random.below(4) === 0,
    }));
  });
  const options = {
    drain: random.below(3) === 0 ? pick(random, ids, 1) : [],
    replicationFactor: random.below(5) === 0 ? 1 + random.below(3) : undefined,
    topics: random.below(6) === 0 ? ["t1"] : undefined,
  };
  return { input, options };
}

function checkMoves(input: BalanceInput, options: BalanceOptions, plan: BalancePlan): void {
  const { drain = [], replicationFactor, topics } = options;
  const byId = new Map(input.brokers.map((one) => [one.id, one]));
  const rackCount = (ids: readonly number[]) => new Set(ids.map((id) => byId.get(id)?.rack)).size;
  for (const { topic, partition, from, to } of plan.moves) {
    const isStuck = plan.unplaceable.some((p) => p.topic === topic && p.partition === partition);
    const factor = isStuck ? from.length : (replicationFactor ?? from.length);
    assert.ok(topics?.includes(topic) ?? true, "a topic that is not selected moves");
    assert.is(new Set(to).size, factor, "wrong replication factor");
    for (const id of to) {
      const state = byId.get(id)?.state;
      assert.ok(from.includes(id) ? state !== "cordoned" : state === "open", `uses ${state}`);
      assert.not.ok(drain.includes(id), "a replica stays on a draining broker");
    }
    const isRequired = to.length !== from.length || from.some((id) => drain.includes(id));
    assert.ok(isRequired || rackCount(to) >= rackCount(from), "the rack spread shrinks");
  }
  const result = applied(input, plan);
  const stuck = result.partitions.filter(
    ({ topic, replicas }) =>
      (topics?.includes(topic) ?? true) &&
      (replicas.some((id) => drain.includes(id)) ||
        replicas.length !== (replicationFactor ?? replicas.length)),
  );
  assert.is(stuck.length, plan.unplaceable.length, "an unplaceable partition is not reported");
  for (const { id, directories } of result.brokers) {
    assert.ok(sum(directories.map(({ usableBytes }) => usableBytes ?? 0)) >= 0, `${id} overflows`);
  }
}

function forEachSeed(check: (random: Random) => void): void {
  const failures: string[] = [];
  for (let seed = 1; seed <= SEEDS; seed++) {
    try {
      check(seededRandom(seed));
    } catch (error) {
      failures.push(`seed ${seed}: ${reason(error)}`);
    }
  }
  assert.equal(failures, []);
}

test("plans are valid, and a second run plans nothing", () => {
  forEachSeed((random) => {
    const { input, options } = randomCluster(random);
    const plan = planBalance(input, options);
    checkMoves(input, options, plan);
    const second = planBalance(applied(input, plan), options);
    assert.equal(second.moves, [], "a second run moves partitions");
    assert.equal(second.directoryMoves, [], "a second run moves replicas between directories");
  });
});

function checkEven(plan: BalancePlan): void {
  for (const key of ["bytes", "leaders"] as const) {
    const amounts = plan.brokers.map(({ after }) => after[key]);
    const mean = sum(amounts) / amounts.length;
    const worst = Math.max(...amounts.map((amount) => Math.abs(amount - mean))) / mean;
    assert.ok(worst <= 0.1, `${key} differ from the mean by ${worst}`);
  }
}

/** The bytes copied, relative to what the brokers below the mean lack. */
function overhead({ brokers, moves }: BalancePlan): number {
  const mean = sum(brokers.map(({ before }) => before.bytes)) / brokers.length;
  const minimum = sum(brokers.map(({ before }) => Math.max(0, mean - before.bytes)));
  return sum(moves.map(({ bytes }) => bytes)) / minimum;
}

test("a fourth broker: within 10 % of the mean, at most 1.3 times the minimum of bytes", () => {
  forEachSeed((random) => {
    const partitions = randomTopics(random, 8 + random.below(8), () =>
      striped(3, 1 + random.below(3)),
    );
    const input = { brokers: range(4).map((id) => broker(id)), partitions };
    const plan = planBalance(input);
    checkEven(plan);
    assert.ok(overhead(plan) <= 1.3, `copies ${overhead(plan)} times the minimum`);
    assert.equal(planBalance(applied(input, plan)).moves, []);
  });
});

function largeCluster(): BalanceInput {
  const random = seededRandom(1);
  const old = range(60);
  const brokers = range(90).map((id) => broker(id, { rack: `r${id % 3}` }));
  const partitions = randomTopics(random, 1700, () => () => pick(random, old, 3)).slice(0, 33_334);
  assert.ok(sum(partitions.map(({ replicas }) => replicas.length)) >= 100_000);
  return withDisks({ brokers, partitions }, () => [{ totalBytes: 2e12 }, { totalBytes: 4e12 }]);
}

test("100,000 replicas are planned in under 10 s of CPU time", () => {
  const input = largeCluster();
  const started = process.cpuUsage();
  const plan = planBalance(input);
  const { user, system } = process.cpuUsage(started);
  assert.ok(user + system < 10e6, `took ${(user + system) / 1e6} s`);
  checkEven(plan);
});

test("the controller's plans for 100,000 replicas are computed in short steps", () => {
  const input = largeCluster();
  const goals = ["racks", "space", "bytes", "replicas", "leaders"] as const;
  for (const options of [{ goals, maxMoves: 500 }, { goals }, { goals: [], drain: [1] }]) {
    const steps = planBalanceInSteps(input, options);
    const times: number[] = [];
    for (let isDone = false; !isDone;) {
      const started = process.threadCpuUsage();
      isDone = steps.next().done === true;
      const { user, system } = process.threadCpuUsage(started);
      times.push((user + system) / 1000);
    }
    // Garbage collection may prolong any step, so the two longest ones do not count.
    const longestMs = times.sort((a, b) => b - a)[2] ?? Infinity;
    assert.ok(longestMs < sum(times) / 10, `a step took ${longestMs} of ${sum(times)} ms`);
  }
});

test.run();
