// How many bytes throttled replicas get.

import { nodeId } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { configOf } from "@odradek/metadata/configs/mod";
import { UsageTable } from "@odradek/network";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Throttle, type Throttleable, type ThrottledSide } from "./throttle.ts";

const test = suite("Throttle");

const S = 1000;
/** How often a fetcher retries a throttled partition. */
const RETRY_MS = 100;

function bench(side: ThrottledSide) {
  const { clock, throttles: [throttle] } = benchOf(side, 1);
  return { clock, throttle: throttle as Throttle };
}

/** One throttle for each reactor of a node. */
function benchOf(side: ThrottledSide, reactors: number) {
  const clock = new SimulatedClock();
  const { memory } = UsageTable.of();
  const config = configOf({
    "leader.replication.throttled.rate": "1000",
    "follower.replication.throttled.rate": "2000",
  });
  const options = { nodeId: nodeId(2), side, config: () => config, clock };
  const throttles = Array.from({ length: reactors }, () =>
    new Throttle({ ...options, usage: new UsageTable(memory) })
  );
  return { clock, throttles };
}

function partitionOf(partition: number, leader: string[], follower: string[] = []): Throttleable {
  const config = { leaderThrottledReplicas: leader, followerThrottledReplicas: follower };
  return { partition, config };
}

test("Throttle.covers what the topic names, each side for itself", () => {
  const table: [replicas: string[], covers: boolean][] = [
    [[], false],
    [["*"], true],
    [["3:2"], true],
    [["3:1", "4:2"], false],
    [["3:1", "3:2"], true],
  ];
  for (const [replicas, covers] of table) {
    assert.is(bench("leader").throttle.covers(partitionOf(3, replicas)), covers);
    assert.is(bench("follower").throttle.covers(partitionOf(3, [], replicas)), covers);
    assert.is(bench("follower").throttle.covers(partitionOf(3, replicas)), false);
  }
});

test("Throttle.holdsBack above the rate of the time since it began to count", async () => {
  const { clock, throttle } = bench("leader");
  const [covered, other] = [partitionOf(0, ["*"]), partitionOf(0, [])];
  throttle.moved(other, 1_000_000);
  throttle.moved(covered, 1000);
  assert.is(throttle.holdsBack(covered), false);
  throttle.moved(covered, 4000);
  assert.is(throttle.holdsBack(covered), true);
  assert.is(throttle.holdsBack(other), false);
  await clock.runUntil(4.9 * S);
  assert.is(throttle.holdsBack(covered), true);
  await clock.runUntil(5 * S);
  assert.is(throttle.holdsBack(covered), false);
});

test("Throttle lets through about its rate, however many reactors there are", async () => {
  for (const reactors of [1, 3]) {
    const { clock, throttles } = benchOf("follower", reactors);
    const covered = partitionOf(0, [], ["0:2"]);
    let moved = 0;
    for (let ms = 0; ms < 100 * S; ms += RETRY_MS) {
      await clock.runUntil(ms);
      for (const throttle of throttles) {
        while (!throttle.holdsBack(covered)) {
          throttle.moved(covered, 100);
          moved += 100;
        }
      }
    }
    const rate = moved / 100;
    assert.ok(rate > 1800 && rate < 2100, `${rate} bytes a second with ${reactors} reactors`);
  }
});

test("a follower fetches no more than a fifth of a second's bytes at once", async () => {
  const { clock, throttle } = bench("follower");
  const covered = partitionOf(0, [], ["0:2"]);
  for (const ms of [S, 5 * S, 60 * S]) {
    await clock.runUntil(ms);
    let moved = 0;
    for (; !throttle.holdsBack(covered); moved += 100) throttle.moved(covered, 100);
    assert.ok(moved > 0 && moved <= 500, `${moved} bytes after ${ms} ms`);
  }
});

test("in-sync traffic above the limit is forgotten with the rate's samples", async () => {
  const { clock, throttle } = bench("follower");
  const covered = partitionOf(0, [], ["*"]);
  throttle.moved(covered, 1e9);
  await clock.runUntil(12 * S);
  assert.is(throttle.holdsBack(covered), false);
});

test.run();
