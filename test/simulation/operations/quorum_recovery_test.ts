// quorum recover, after two of three controllers have lost their disks.
// Runs in test:full.

import { unwrap } from "@odradek/client";
import { ELIGIBLE_LEADERS } from "@odradek/metadata";
import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { QuorumRecovery, type RecoveryPlan } from "@odradek/node/recovery/quorum_recovery";
import { healthyVoters } from "@odradek/operations/health/can_stop";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { OperatedCluster, PARTITIONS, TOPIC } from "./operated_cluster.ts";

const test = suite("quorum recovery");

/** Plans the recovery on a stopped node, and executes it unless it has obstacles. */
async function recover(
  nodes: OperatedCluster,
  id: number,
  intactBrokers: number[] = [],
): Promise<RecoveryPlan> {
  const properties = Object.entries(nodes.settingsOf(id))
    .map((entry) => entry.join("="))
    .join("\n");
  const { node } = readNodeConfig({ properties, environment: {}, overrides: [] });
  const { disk } = nodes.machine(id);
  const { clock, network } = nodes.world;
  const log = (): void => undefined;
  const logger = { trace: log, debug: log, info: log, warn: log, error: log };
  const ports = { files: disk.mount(), clock, random: nodes.world.chance(), logger };
  const run = async (): Promise<RecoveryPlan> => {
    const transport = network.transport("recovery");
    await using recovery = await QuorumRecovery.open(node, { ...ports, transport, intactBrokers });
    const plan = await recovery.plan();
    if (plan.steps.length > 0) await recovery.execute();
    return plan;
  };
  return await nodes.call(run());
}

function kill(nodes: OperatedCluster, id: number): void {
  nodes.machine(id).unsupervise();
  nodes.machine(id).crash("kill");
}

async function shutDown(nodes: OperatedCluster, id: number): Promise<void> {
  nodes.machine(id).unsupervise();
  nodes.machine(id).stop();
  await nodes.until("it has exited", () => !nodes.machine(id).hasProcess, 300_000);
}

/** Starts the survivor alone, which must then lead every partition. */
async function startAlone(nodes: OperatedCluster, id: number): Promise<void> {
  await nodes.startAll([id]);
  await nodes.untilSnapshot("the survivor leads", ({ partitions }) =>
    partitions.every(({ leader }) => leader === id),
  );
}

async function wipe(nodes: OperatedCluster, ids: number[], path = "/data"): Promise<void> {
  for (const id of ids) kill(nodes, id);
  for (const id of ids) await nodes.call(nodes.machine(id).disk.mount().remove(path));
}

async function expectHealthy(nodes: OperatedCluster): Promise<void> {
  await nodes.untilSnapshot("all are voters and in sync", (snapshot) => {
    const { partitions } = snapshot;
    const isInSync = partitions.every(({ isr, replicas }) => isr.length === replicas.length);
    return healthyVoters(snapshot).length === 3 && isInSync;
  });
  nodes.startLoad();
  await nodes.pass(1000);
  await nodes.verifyRecords();
  await nodes.createTopic("new", { partitions: 1, replicationFactor: 3 });
}

async function filled(options?: Parameters<typeof OperatedCluster.start>[0]) {
  const nodes = await OperatedCluster.start(options);
  nodes.startLoad();
  await nodes.pass(3000);
  await nodes.stopLoad();
  return nodes;
}

for (const [isStatic, survivor] of [
  [false, 1],
  [false, 3],
  [true, 2],
] as const) {
  const kind = isStatic ? "static" : "dynamic";
  test(`node ${survivor} of a ${kind} quorum brings back all topics and records`, async () => {
    const nodes = await filled({ isStatic });
    const lost = [1, 2, 3].filter((id) => id !== survivor);
    await wipe(nodes, lost);
    await nodes.pass(5000);
    kill(nodes, survivor);
    const plan = await recover(nodes, survivor);
    assert.equal([plan.obstacles, plan.topics, plan.lostPartitions], [[], 1, []]);
    if (!isStatic) {
      assert.equal((await recover(nodes, survivor)).steps, [], "a second run has nothing to do");
      await nodes.startAll([survivor]);
    }
    await nodes.startAll(isStatic ? [1, 2, 3] : lost);
    await expectHealthy(nodes);
  });
}

const STOPS = {
  "a clean shutdown": shutDown,
  "a kill": kill,
  "a power loss": (nodes: OperatedCluster, id: number) => nodes.crash(id, { isLost: true }),
};

for (const hasElr of [true, false]) {
  for (const [how, stop] of Object.entries(STOPS)) {
    test(`the quorum's leader survives ${how}, ELR ${hasElr ? "on" : "off"}`, async () => {
      const nodes = await filled({ settings: { "odradek.fsync": "always" } });
      if (!hasElr) {
        const update = { feature: ELIGIBLE_LEADERS, level: 0, way: "safe downgrade" } as const;
        await nodes.call(nodes.client.admin.updateFeatures([update]));
      }
      await nodes.pass(1000);
      const survivor = (await nodes.snapshot()).quorum?.leaderId ?? 0;
      const lost = [1, 2, 3].filter((id) => id !== survivor);
      const stoppedMs = nodes.world.clock.now();
      await wipe(nodes, lost);
      await stop(nodes, survivor);
      const plan = await recover(nodes, survivor);
      assert.equal([plan.lostBrokers, plan.lostPartitions], [lost, []]);
      assert.is(plan.stalePartitions.length, stop === shutDown ? PARTITIONS : 0);
      for (const { outOfSyncSinceMs } of plan.stalePartitions) {
        assert.ok((outOfSyncSinceMs ?? 0) >= stoppedMs);
      }
      await startAlone(nodes, survivor);
      const { features } = nodes.machine(survivor).running?.controller.image ?? {};
      assert.is(features?.get(ELIGIBLE_LEADERS) === 1, hasElr);
      await nodes.startAll(lost);
      await expectHealthy(nodes);
    });
  }
}

for (const areIntact of [false, true]) {
  const others = areIntact ? "kept their partitions" : "are wiped";
  test(`the survivor has been down for a while, and the other nodes ${others}`, async () => {
    const nodes = await filled();
    const written = nodes.acknowledged.length;
    await shutDown(nodes, 1);
    nodes.startLoad();
    await nodes.pass(3000);
    await nodes.stopLoad();
    await wipe(nodes, [2, 3], areIntact ? "/data/__cluster_metadata-0" : "/data");
    const { stalePartitions, warnings } = await recover(nodes, 1, areIntact ? [2, 3] : []);
    assert.is(stalePartitions.length, areIntact ? 0 : PARTITIONS);
    if (!areIntact) {
      assert.match(warnings.join("\n"), /No in-sync replica survives of 8 partitions .* are lost/);
      nodes.acknowledged.length = written;
    }
    await nodes.startAll([1]);
    await nodes.pass(20_000);
    await nodes.startAll([2, 3]);
    await expectHealthy(nodes);
  });
}

test("of several out-of-sync replicas, the one that left the ISR last is elected", async () => {
  const nodes = await filled({ brokers: [1, 2, 3, 4, 5], voters: [1, 2, 3] });
  await nodes.createTopic("stale", { replicas: [[4, 5, 2, 3]] });
  for (const id of [4, 5]) await shutDown(nodes, id);
  await nodes.pass(1000);
  await wipe(nodes, [2, 3]);
  kill(nodes, 1);
  const { stalePartitions } = await recover(nodes, 1);
  assert.is(stalePartitions.find(({ name }) => name === "stale-0")?.replica, 5);
  await nodes.startAll([1, 2, 3, 4]);
  await nodes.pass(20_000);
  const leader = async () => (await nodes.snapshot()).partitions.at(-1)?.leader;
  assert.is(await leader(), null);
  await nodes.startAll([5]);
  await nodes.pass(5000);
  assert.is(await leader(), 5);
});

test("brokers keep running while their dedicated controllers are recovered", async () => {
  const nodes = await filled({ voters: [6, 7, 8] });
  nodes.startLoad();
  await wipe(nodes, [6, 8]);
  kill(nodes, 7);
  await recover(nodes, 7);
  await nodes.startAll([6, 7, 8]);
  await nodes.stopLoad();
  await expectHealthy(nodes);
});

test("a survivor that lacks the last changes reuses no leader epoch or producer id", async () => {
  const nodes = await filled({ voters: [6, 7, 8] });
  kill(nodes, 7);
  const { admin } = nodes.client;
  const epochs = async () =>
    unwrap((await nodes.call(admin.describeTopics([TOPIC]))).get(TOPIC)).partitions.map(
      ({ leaderEpoch }) => leaderEpoch,
    );
  for (const id of [1, 2]) {
    nodes.machine(id).stop();
    await nodes.until("it restarts", () => nodes.machine(id).starts === 2);
    await nodes.untilSnapshot("it is in sync", (one) =>
      one.partitions.every(({ isr }) => isr.length === 3),
    );
  }
  nodes.startLoad();
  await nodes.pass(2000);
  await nodes.stopLoad();
  const before = await epochs();
  assert.ok(Math.max(...before) > 0);
  const { nextProducerId = Infinity } = nodes.machine(6).running?.controller.image ?? {};
  await wipe(nodes, [1, 2, 3, 6, 8], "/data/__cluster_metadata-0");
  await recover(nodes, 7);
  await nodes.startAll([7]);
  assert.ok((nodes.machine(7).running?.controller.image.nextProducerId ?? 0) >= nextProducerId);
  await nodes.startAll([1, 2, 3, 6, 8]);
  await expectHealthy(nodes);
  assert.ok(Math.min(...(await epochs())) > Math.max(...before));
});

test("a running controller blocks it, and lost partitions are named", async () => {
  const nodes = await filled();
  await nodes.createTopic("elsewhere", { replicas: [[2, 3]] });
  await nodes.pass(1000);
  kill(nodes, 1);
  kill(nodes, 3);
  const { steps, obstacles, lostPartitions } = await recover(nodes, 1);
  assert.equal([steps, lostPartitions], [[], ["elsewhere-0"]]);
  assert.match(obstacles.join("\n"), /^Controller 2 at node-2:9093 is running\. [^\n]*$/);
});

test("a controller that accepts connections but does not respond blocks it", async () => {
  const nodes = await filled();
  kill(nodes, 1);
  kill(nodes, 2);
  kill(nodes, 3);
  const silent = nodes.world.network.transport("node-2");
  await nodes.call(silent.listen({ host: "node-2", port: 9093 }, () => undefined));
  const { obstacles } = await recover(nodes, 1);
  assert.match(obstacles.join("\n"), /^Controller 2 at node-2:9093 may be running [^\n]*$/);
});

test.run();
