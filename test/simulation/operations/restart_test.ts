// can-stop, maintenance mode and rolling restarts under load, and with a node down.
// Runs in test:full.

import { canStop } from "@odradek/operations/health/can_stop";
import { leaderCounts } from "@odradek/operations/maintenance/leaders";
import {
  executeMaintenance,
  readMaintenancePlan,
} from "@odradek/operations/maintenance/maintenance";
import { RollingRestart } from "@odradek/operations/restart/execute";
import { type ClusterNode, planRestart } from "@odradek/operations/restart/plan";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { OperatedCluster, PARTITIONS, TOPIC } from "./operated_cluster.ts";

const test = suite("restart");

const timeoutMs = 60_000;

async function maintenance(nodes: OperatedCluster, id: number, isOn: boolean) {
  const plan = await nodes.call(readMaintenancePlan(nodes.context(), { id, isOn }));
  assert.equal(plan.obstacles, []);
  return (await nodes.call(executeMaintenance(nodes.context(), plan))).leaders;
}

test("a broker in maintenance leads nothing, despite restarts and elections", async () => {
  const settings = { "leader.imbalance.check.interval.seconds": 2 };
  const nodes = await OperatedCluster.start({ settings });
  nodes.startLoad();
  const before = await nodes.snapshot();
  const id = before.quorum?.leaderId ?? -1;
  assert.is((await maintenance(nodes, id, true))[id], 0);
  const second = await nodes.call(
    readMaintenancePlan(nodes.context(), { id: (id % 3) + 1, isOn: true }),
  );
  assert.match(second.obstacles.join(), `already on for node ${id}`);
  nodes.machine(id).stop();
  await nodes.until("it has started again", () => nodes.machine(id).starts === 2);
  await nodes.untilSnapshot("it is in sync", (one) =>
    one.partitions.every(({ isr }) => isr.length === 3),
  );
  await nodes.createTopic("later", { replicas: [[id, (id % 3) + 1]] });
  await nodes.pass(5000);
  assert.is(leaderCounts(await nodes.snapshot())[id], 0);
  const expected = leaderCounts(before);
  assert.equal(await maintenance(nodes, id, false), { ...expected, [id]: (expected[id] ?? 0) + 1 });
  assert.is((await maintenance(nodes, (id % 3) + 1, true))[(id % 3) + 1], 0, "the next one");
  await nodes.verifyRecords();
});

test("with a node down, the others can neither stop, enter maintenance nor be rolled", async () => {
  const nodes = await OperatedCluster.start();
  nodes.startLoad();
  await maintenance(nodes, 2, true);
  nodes.crash(2, { isLost: true });
  assert.not.ok(canStop(await nodes.snapshot(), 3).canStop, "before it is fenced");
  await nodes.lose(2);
  const snapshot = await nodes.snapshot();
  assert.equal(
    canStop(snapshot, 3).reasons.map(({ kind }) => kind),
    ["quorum", "min.insync.replicas"],
  );
  assert.ok(canStop(snapshot, 2).canStop);
  assert.match(planRestart(snapshot, {}).obstacles[0] ?? "", /Start node 2 first$/);
  await maintenance(nodes, 2, false);
  const plan = await nodes.call(readMaintenancePlan(nodes.context(), { id: 3, isOn: true }));
  assert.match(plan.obstacles[0] ?? "", /^Node 3 cannot stop safely/);
  const named = planRestart(snapshot, { nodes: [1, 2] });
  assert.equal([named.obstacles, named.nodes.map(({ id }) => id)], [[], [2, 1]]);
  const restart = async ({ id, isUp }: ClusterNode) =>
    void (isUp ? nodes.machine(id).stop() : nodes.machine(id).powerOn());
  await nodes.call(new RollingRestart(nodes.context(), named.nodes, { restart, timeoutMs }).run());
  await nodes.verifyRecords();
});

for (const how of ["stop", "kill"] as const) {
  test(`a roll by ${how} takes down one node at a time, and restores the leaders`, async () => {
    const nodes = await OperatedCluster.start({ voters: [2, 3, 7] });
    nodes.startLoad();
    const before = await nodes.snapshot();
    const plan = planRestart(before, {});
    const ids = plan.nodes.map(({ id }) => id);
    assert.equal([ids[0], ids.at(-1), ids.length], [1, before.quorum?.leaderId, 4]);
    // The command returns at once, and the node goes down two seconds later.
    const restart = async ({ id }: ClusterNode): Promise<void> => {
      for (const done of ids.slice(0, ids.indexOf(id))) assert.is(nodes.machine(done).starts, 2);
      const leaders = [1, 2, 3]
        .flatMap((broker) => [...(nodes.machine(broker).program?.partitions() ?? [])])
        .filter((one) => one.topic === TOPIC && one.isLeader);
      assert.equal(
        leaders.map((one) => one.inSyncCount),
        Array(PARTITIONS).fill(3),
      );
      const machine = nodes.machine(id);
      nodes.world.clock.schedule(2000, () =>
        how === "stop" ? machine.stop() : machine.crash("kill"),
      );
    };
    const roll = new RollingRestart(nodes.context(), plan.nodes, { restart, timeoutMs });
    assert.equal(await nodes.call(roll.run()), { restarted: ids, leaders: leaderCounts(before) });
    for (const id of ids) assert.is(nodes.machine(id).starts, 2);
    await nodes.verifyRecords();
  });
}

test("a roll stops if the command restarts nothing, or the node does not come back", async () => {
  const nodes = await OperatedCluster.start();
  const plan = planRestart(await nodes.snapshot(), {});
  const failure = async (restart: (node: ClusterNode) => Promise<void>): Promise<string> => {
    const roll = new RollingRestart(nodes.context(), plan.nodes, { restart, timeoutMs: 8000 });
    const message = await nodes.failureOf(roll.run());
    assert.is(roll.remaining.length, 3);
    return message;
  };
  assert.match(await failure(() => Promise.resolve()), /has not stopped 8 s after the command/);
  assert.match(
    await failure(async ({ id }) => nodes.crash(id, { isLost: true })),
    /has not started/,
  );
});

test.run();
