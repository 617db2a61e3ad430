// By default, an offset outlives its retention while its next record is retained.

import { Fault } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { configOf } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { DriverServices } from "../../coordinators/driver.ts";
import type { Replica } from "../../replica/replica.ts";
import { GroupBench } from "../../testing/group_bench.ts";
import { clusterImage, testTopic, testUuid } from "../../testing/images.ts";
import { groupSettings } from "../coordinator_kind.ts";
import { groupDriver } from "../driver.ts";
import { offsetsOf } from "../state.ts";

const test = suite("offset expiry");

const DAY_MS = 86_400_000;
const GROUP_IDS = ["a", "b"];

/** Each group has offset 5 in partitions 0 to 2, which brokers 1 to 3 lead. */
function start(config: Record<string, string> = {}) {
  const bench = new GroupBench(groupSettings(configOf(config)).decisions);
  bench.image = clusterImage({
    topics: [testTopic(...[1, 2, 3].map((id) => ({ replicas: [id] })))],
  });
  const position = { topic: "t", topicId: testUuid(1), offset: 5n, leaderEpoch: -1, metadata: "" };
  const offsets = [0, 1, 2].map((partition) => ({ ...position, partition }));
  const anonymous = {
    memberId: "",
    instanceId: null,
    generation: -1,
    retentionMs: -1n,
    version: 4,
  };
  for (const groupId of GROUP_IDS) {
    bench.ask({ type: "commitOffsets", groupId, ...anonymous, offsets });
  }
  const leaders = { starts: [5n, 6n, undefined] as (bigint | undefined)[], requests: 0 };
  const ask = async (leader: number) => {
    leaders.requests++;
    const offset = leaders.starts[leader - 1];
    if (offset === undefined) throw new Fault("network", "It is down");
    return { topics: [{ partitions: [{ partitionIndex: leader - 1, errorCode: 0, offset }] }] };
  };
  const clock = new SimulatedClock();
  const services = {
    clock,
    links: { ask },
    image: () => bench.image,
    config: () => configOf({ "node.id": "1" }),
  };
  const driver = groupDriver(services as unknown as DriverServices);
  const term = { leaderEpoch: 0, signal: new AbortController().signal };
  /** Returns the partitions in which the last group still has an offset. */
  const checkAfter = async (ms: number) => {
    bench.pass(ms);
    await clock.runUntil(clock.monotonic() + ms);
    for (const groupId of GROUP_IDS) bench.ask({ type: "expire", groupId });
    for (let effect = bench.effects.shift(); effect; effect = bench.effects.shift()) {
      const command = await clock.runFor(driver.carryOut(effect, term, {} as Replica));
      if (command !== undefined) bench.ask(command);
    }
    return [...offsetsOf(bench.state, "b").committed].map(({ partition }) => partition);
  };
  return { bench, leaders, checkAfter };
}

test("an old offset expires once it is known to be below the log start offset", async () => {
  const { bench, leaders, checkAfter } = start();
  assert.equal(await checkAfter(6 * DAY_MS), [0, 1, 2]);
  assert.is(leaders.requests, 0);
  assert.equal(await checkAfter(2 * DAY_MS), [0, 2]);
  assert.is(leaders.requests, 3, "the groups share one request to each leader");
  leaders.starts = [6n, 6n, 6n];
  assert.equal(await checkAfter(DAY_MS), []);
  assert.is(bench.state.groups.size, 0);
});

test("an offset whose next record is retained expires after a year", async () => {
  const { checkAfter } = start();
  assert.equal(await checkAfter(364 * DAY_MS), [0, 2]);
  assert.equal(await checkAfter(DAY_MS), []);
});

test("a configured retention applies to every offset", async () => {
  const { leaders, checkAfter } = start({ "offsets.retention.minutes": "10080" });
  assert.equal(await checkAfter(7 * DAY_MS), []);
  assert.is(leaders.requests, 0);
});

test.run();
