// The execution of plans on simulated brokers under load: throttles, interruptions and failures.
// Runs in test:full.

import { Fault } from "@odradek/base";
import { unwrap } from "@odradek/client";
import { striped } from "@odradek/metadata/testing/balancing";
import { cancelMoves, executeMoves } from "@odradek/operations/balance/execute";
import { planDrain } from "@odradek/operations/balance/plan";
import {
  executeCancel,
  executeRebalance,
  readCancelPlan,
  readRebalancePlan,
} from "@odradek/operations/balance/rebalance";
import { readIntents } from "@odradek/operations/intent";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CONTROLLER } from "../scenarios/scripted_cluster.ts";
import { KB, LoadedCluster, MB, TOPIC } from "./loaded_cluster.ts";

const test = suite("executing moves");

const ALL = [1, 2, 3, 4];
const SLOW = { throttleBytesPerSecond: 128 * KB, concurrency: 1 };

/** Eight partitions of 1 MB with two replicas each on the brokers 1 to 3, and an empty broker 4. */
async function grownCluster(seed: number): Promise<LoadedCluster> {
  const settings = { "odradek.reactors": 1, "replica.fetch.max.bytes": 128 * KB };
  const nodes = new LoadedCluster(seed, settings, { brokers: ALL });
  for (const id of [CONTROLLER, ...ALL]) await nodes.start(id);
  await nodes.fill([0, 1, 2, 3, 4, 5, 6, 7].map(striped(3, 2)), MB);
  nodes.startLoad(500);
  return nodes;
}

const planOf = (nodes: LoadedCluster) => nodes.run(readRebalancePlan(nodes.context(), {}));
const moving = (nodes: LoadedCluster) => nodes.cluster.admin.listReassignments("all");
const messageOf = (run: Promise<unknown>) => run.then(String, (error: Error) => error.message);

async function expectBalanced(nodes: LoadedCluster): Promise<void> {
  assert.equal(await nodes.throttles(ALL), []);
  const { steps, brokers } = await planOf(nodes);
  assert.equal(steps, []);
  const loads = brokers.map(({ before }) => [before.replicas, before.leaders]);
  assert.equal(loads, Array(4).fill([4, 2]));
  await nodes.verify();
}

/** Starts balancing, and interrupts it when its second reassignment is in flight. */
async function interrupt(nodes: LoadedCluster): Promise<void> {
  const stopping = new AbortController();
  const plan = await planOf(nodes);
  const outcome = messageOf(executeRebalance(nodes.context(stopping.signal), plan, SLOW));
  const seen = new Set<number>();
  await nodes.until("a second move starts", async () => {
    for (const { partition } of await moving(nodes)) seen.add(partition);
    return seen.size === 2;
  });
  stopping.abort(new Fault("in use", "Interrupted"));
  assert.is(await nodes.run(outcome), "Interrupted");
}

test("moves obey the throttle and the concurrency, and keep an operator's throttles", async () => {
  const nodes = await grownCluster(1);
  const own = [
    { type: "topic", name: TOPIC, set: { "leader.replication.throttled.replicas": "*" } },
    { type: "broker", name: "1", set: { "leader.replication.throttled.rate": "99999999" } },
  ] as const;
  (await nodes.run(nodes.cluster.admin.alterConfigs(own))).forEach(unwrap);
  const before = await nodes.throttles(ALL);
  const plan = await planOf(nodes);
  const startMs = nodes.world.clock.monotonic();
  let isDone = false;
  const running = executeRebalance(nodes.context(), plan, SLOW).finally(() => (isDone = true));
  const hasFinished = async () => {
    assert.ok((await moving(nodes)).length <= 1, "one move at a time");
    return isDone;
  };
  // With this small fetch size and both sides throttled, each of the four moves takes 15 s.
  await nodes.until("it is done", hasFinished, 75_000);
  assert.equal(await running, { moved: plan.moves.length, movedBetweenDirectories: 0 });
  const seconds = (nodes.world.clock.monotonic() - startMs) / 1000;
  assert.ok(seconds > plan.bytesToCopy / SLOW.throttleBytesPerSecond - 2, `${seconds} s`);
  const done = nodes.events.flatMap((event) => (event.type === "progress" ? [event.done] : []));
  assert.ok(Math.max(...done) > 0.7 * plan.bytesToCopy, "progress is reported");
  assert.equal(await nodes.throttles(ALL), before);
  assert.equal((await planOf(nodes)).steps, []);
  await nodes.verify();
});

test("moves start in rounds, and at once without a throttle", async () => {
  const secondsWith = async (throttleBytesPerSecond: number): Promise<number> => {
    const nodes = await grownCluster(1);
    const { moves } = await planOf(nodes);
    assert.is(moves.filter(({ from, to }) => to.includes(4) && !from.includes(4)).length, 4);
    const startMs = nodes.world.clock.monotonic();
    await nodes.run(executeMoves(nodes.context(), moves, { throttleBytesPerSecond }));
    return (nodes.world.clock.monotonic() - startMs) / 1000;
  };
  const [paced, unpaced] = [await secondsWith(1024 * MB), await secondsWith(0)];
  assert.ok(paced >= 6 && paced < 10 && unpaced < 4, `${paced} s and ${unpaced} s`);
});

test("an interrupted run resumes, also across a restart of the controller", async () => {
  const nodes = await grownCluster(2);
  await interrupt(nodes);
  assert.ok((await nodes.throttles(ALL)).length > 0, "the move in flight stays throttled");
  const running = executeRebalance(nodes.context(), await planOf(nodes), SLOW);
  await nodes.pass(1000);
  nodes.machine(CONTROLLER).crash("kill");
  await nodes.run(running);
  await expectBalanced(nodes);
});

test("cancelling restores the replicas and removes the throttles", async () => {
  const nodes = await grownCluster(3);
  await interrupt(nodes);
  assert.equal(await nodes.run(cancelMoves(nodes.context(), "all")), { cancelled: 1 });
  assert.equal(await nodes.throttles(ALL), []);
  const { partitions } = await nodes.snapshot();
  assert.is(partitions.filter(({ replicas }) => replicas.includes(4)).length, 1);
  await nodes.verify();
});

test("a run stops when another client cancels its move", async () => {
  const nodes = await grownCluster(4);
  const outcome = messageOf(executeRebalance(nodes.context(), await planOf(nodes), SLOW));
  await nodes.until(
    "a move is cancelled",
    async () => (await cancelMoves(nodes.context(), "all")).cancelled > 0,
  );
  assert.match(await nodes.run(outcome), /the reassignment was cancelled; .*another one was/);
  assert.equal(await nodes.throttles(ALL), []);
});

// Fast moves leave most of each round without a reassignment to cancel.
for (const [delayMs, options] of [
  [0, {}],
  [2100, {}],
  [3000, SLOW],
] as const) {
  test(`a cancellation after ${delayMs} ms ends a run of another client`, async () => {
    const nodes = await grownCluster(4);
    const outcome = messageOf(executeRebalance(nodes.context(), await planOf(nodes), options));
    await nodes.until("it is recorded", async () => (await readIntents(nodes.cluster)).length > 0);
    await nodes.pass(delayMs);
    const plan = await nodes.run(readCancelPlan(nodes.context()));
    assert.is(plan.steps[0], "End the balance of the cluster");
    await nodes.run(executeCancel(nodes.context(), plan));
    assert.is(await nodes.run(outcome), "The balance of the cluster was cancelled");
    assert.equal((await nodes.run(readCancelPlan(nodes.context()))).steps, []);
    assert.equal(await nodes.throttles(ALL), []);
    assert.ok((await planOf(nodes)).moves.length > 0, "the remaining moves have not started");
  });
}

test("a second run takes over from one that is still running", async () => {
  const nodes = await grownCluster(2);
  const first = messageOf(executeRebalance(nodes.context(), await planOf(nodes), SLOW));
  await nodes.pass(3000);
  await nodes.run(executeRebalance(nodes.context(), await planOf(nodes), {}));
  assert.match(await nodes.run(first), "was taken over by another run");
  await expectBalanced(nodes);
});

test("a run waits for a destination that restarts, and ends if it stays down", async () => {
  const nodes = await grownCluster(5);
  const outcome = messageOf(executeRebalance(nodes.context(), await planOf(nodes), SLOW));
  await nodes.pass(3000);
  nodes.crash(4);
  await nodes.until("it serves again", () => nodes.machine(4).program !== undefined);
  nodes.crash(4, { isLost: true });
  assert.match(await nodes.run(outcome), /^Broker 4 is down, and cannot receive replicas/);
  await nodes.start(4);
  await nodes.until("it has caught up", async () => (await moving(nodes)).length === 0);
  await nodes.run(executeRebalance(nodes.context(), await planOf(nodes), {}));
  await expectBalanced(nodes);
});

test("with a broker down, the others are balanced, and its throttle is reported", async () => {
  const nodes = new LoadedCluster(1, { "replica.fetch.max.bytes": 128 * KB }, { brokers: ALL });
  for (const id of [CONTROLLER, ...ALL]) await nodes.start(id);
  await nodes.fill(Array(6).fill([1]), MB);
  nodes.startLoad(500);
  const move = { topic: TOPIC, partition: 0, from: [1], to: [2], bytes: MB };
  const running = executeMoves(nodes.context(), [move], SLOW);
  await nodes.pass(1000);
  nodes.crash(4, { isLost: true });
  await nodes.run(running);
  assert.match(JSON.stringify(nodes.events), /Broker 4 is down, and may still be throttled/);
  const plan = await planOf(nodes);
  assert.equal(plan.warnings, ["Broker 4 is down, so it receives no replicas"]);
  await nodes.run(executeRebalance(nodes.context(), plan, SLOW));
  const { steps, brokers } = await planOf(nodes);
  assert.equal([steps, brokers.map(({ before }) => before.replicas)], [[], [2, 2, 2, 0]]);
  await nodes.verify();
});

test("a dead broker is drained, and a stale move is reported", async () => {
  const nodes = await grownCluster(6);
  nodes.crash(3, { isLost: true });
  await nodes.pass(10_000);
  const { moves } = planDrain(await nodes.snapshot(), 3);
  const stale = { topic: TOPIC, partition: 0, from: [2, 4], to: [1, 4], bytes: 0 };
  const outcome = await nodes.run(messageOf(executeMoves(nodes.context(), [...moves, stale])));
  assert.match(outcome, /^Did not reassign 1 partition \(orders-0\): its replicas have changed/);
  assert.equal(await nodes.throttles([1, 2, 4]), []);
  const { partitions } = await nodes.snapshot();
  assert.ok(partitions.every(({ replicas, isr }) => !replicas.includes(3) && isr.length === 2));
  await nodes.verify();
});

test("a topic that is deleted during its moves ends them without an error", async () => {
  const nodes = await grownCluster(7);
  await nodes.verify();
  const running = executeRebalance(nodes.context(), await planOf(nodes), SLOW);
  await nodes.pass(2000);
  await nodes.run(nodes.cluster.admin.deleteTopics([TOPIC]));
  await nodes.run(running);
  assert.equal((await planOf(nodes)).steps, []);
});

test("a run for another topic keeps the throttle, and a removed rate is set again", async () => {
  const nodes = await grownCluster(8);
  const { admin } = nodes.cluster;
  await nodes.run(admin.createTopics([{ name: "other", replicas: [[1]] }]));
  const move = { topic: TOPIC, partition: 0, from: [1, 2], to: [1, 4], bytes: MB };
  const running = executeMoves(nodes.context(), [move], { throttleBytesPerSecond: 32 * KB });
  await nodes.pass(2000);
  const before = await nodes.throttles(ALL);
  const other = { topic: "other", partition: 0, from: [1], to: [1, 3], bytes: 0 };
  await nodes.run(executeMoves(nodes.context(), [other], { topics: ["other"] }));
  assert.equal(await nodes.throttles(ALL), before);
  const unset = ["follower.replication.throttled.rate"];
  await nodes.run(admin.alterConfigs([{ type: "broker", name: "3", unset }]));
  await nodes.pass(6000);
  assert.equal(await nodes.throttles(ALL), before);
  await nodes.run(running);
  assert.equal(await nodes.throttles(ALL), []);
});

test("a replica is not dropped in favor of one that has died since the plan", async () => {
  const nodes = await grownCluster(9);
  await nodes.verify();
  nodes.crash(2, { isLost: true });
  const move = { topic: TOPIC, partition: 0, from: [1, 2], to: [2], bytes: 0 };
  const outcome = await nodes.run(messageOf(executeMoves(nodes.context(), [move])));
  assert.match(outcome, "no response from node 2, which would keep a replica");
  assert.equal((await nodes.snapshot()).partitions[0]?.replicas, [1, 2]);
});

test.run();
