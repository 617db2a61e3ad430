// Elections after all replicas have crashed: the controller compares their logs.
// Runs in test:full.

import { Producer, unwrap } from "@odradek/client";
import { parseLossMark } from "@odradek/metadata/elections/loss_marks";
import { ElectLeaders } from "@odradek/protocol/messages/elect_leaders";
import { UpdateFeatures } from "@odradek/protocol/messages/update_features";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { backUp, rollBack } from "../cluster/outages/backups.ts";
import type { Properties } from "../node/properties.ts";
import { BROKERS, ScriptedCluster } from "./scripted_cluster.ts";

const test = suite("log comparison");

const TOPIC = "orders";
const DATA = "/data";
const CONTROLLERS = [7, 8, 9];
const UNCLEAN_ELECTION = 1;

async function started(
  fsync: "always" | "kafka",
  controllers = [9],
  more: Properties = {},
): Promise<ScriptedCluster> {
  const settings = { "min.insync.replicas": 2, "odradek.fsync": fsync, ...more };
  const nodes = new ScriptedCluster(1, settings, { controllers });
  for (const id of controllers) nodes.machine(id).powerOn();
  for (const id of BROKERS) await nodes.start(id);
  const topic = { name: TOPIC, replicas: [[3, 2, 1]] };
  unwrap((await nodes.within(nodes.connect("admin").admin.createTopics([topic])))?.get(topic));
  await produce(nodes);
  return nodes;
}

/** Appends ten records. */
async function produce(nodes: ScriptedCluster): Promise<void> {
  const client = nodes.connect("producer");
  const producer = new Producer(client);
  const send = () => producer.send({ topic: TOPIC, partition: 0, value: "v" });
  assert.ok(await nodes.within(Promise.all(Array.from({ length: 10 }, send))));
  client.close();
}

function pass(nodes: ScriptedCluster, ms: number): Promise<unknown> {
  return nodes.world.runUntil(nodes.world.clock.monotonic() + ms);
}

/** Kills the brokers in turn, so that 2 and 3 are eligible. No write is lost. */
async function killAll(nodes: ScriptedCluster): Promise<void> {
  for (const id of BROKERS) {
    nodes.machine(id).unsupervise();
    nodes.machine(id).crash("kill");
    await pass(nodes, 4000);
  }
}

function leaderOf(nodes: ScriptedCluster): number | undefined {
  return BROKERS.find((id) => nodes.replica(id, TOPIC)?.isLeader);
}

function untilInSync(nodes: ScriptedCluster, ids: readonly number[], endOffset: number) {
  return nodes.until(`brokers ${ids} have committed ${endOffset} records`, () =>
    ids.every((id) => {
      const replica = nodes.replica(id, TOPIC);
      return replica?.isInSync && replica.highWatermark === endOffset;
    }),
  );
}

/** The broker, and the first and the end offset, of each loss mark. */
function losses(nodes: ScriptedCluster): unknown[] {
  return BROKERS.flatMap((id) =>
    (nodes.machine(id).disk.tree.list(DATA) ?? [])
      .flatMap(({ name }) => parseLossMark(name) ?? [])
      .map(({ fromOffset, toOffset }) => [id, fromOffset, toOffset]),
  );
}

for (const fsync of ["always", "kafka"] as const) {
  test(`with fsync=${fsync}, snapshots of both eligible disks truncate nothing`, async () => {
    const nodes = await started(fsync);
    const snapshots = [2, 3].map((id) => [id, backUp(nodes.machine(id).disk, DATA)] as const);
    await produce(nodes);
    await killAll(nodes);
    for (const [id, snapshot] of snapshots) rollBack(nodes.machine(id).disk, DATA, snapshot);
    await nodes.start(3);
    await pass(nodes, 20_000);
    await nodes.start(2);
    await pass(nodes, fsync === "kafka" ? 60_000 : 0);
    if (fsync === "kafka") assert.is(leaderOf(nodes), undefined);
    await nodes.start(1);
    await untilInSync(nodes, BROKERS, 20);
    assert.equal(losses(nodes), []);
    assert.not.match(nodes.lines.join("\n"), "Unclean leader election");
  });
}

test("with flushing, two of three brokers resume after a power loss", async () => {
  for (const returning of [BROKERS.slice(0, 2), BROKERS.slice(1), [1, 3]]) {
    const nodes = await started("always");
    for (const id of BROKERS) nodes.crash(id, { isLost: true });
    for (const id of returning) await nodes.start(id);
    await untilInSync(nodes, returning, 10);
    await produce(nodes);
    await untilInSync(nodes, returning, 20);
    assert.equal(losses(nodes), []);
  }
});

test("a new active controller completes the comparison", async () => {
  const nodes = await started("kafka", CONTROLLERS);
  await killAll(nodes);
  for (const id of [1, 2]) await nodes.start(id);
  await pass(nodes, 5000);
  assert.match(nodes.lines.join("\n"), "Cannot elect a leader of orders-0: broker 3 may have");
  for (const id of CONTROLLERS) nodes.crash(id);
  await nodes.start(3);
  await untilInSync(nodes, BROKERS, 10);
});

test("an unclean election records the lost offsets", async () => {
  const nodes = await started("always");
  nodes.crash(1, { isLost: true });
  await produce(nodes);
  await pass(nodes, 10_000);
  for (const id of [2, 3]) nodes.crash(id, { isLost: true });
  await nodes.start(1);
  await pass(nodes, 20_000);
  assert.is(leaderOf(nodes), undefined);
  const topicPartitions = [{ topic: TOPIC, partitions: [0] }];
  const request = { electionType: UNCLEAN_ELECTION, topicPartitions };
  await nodes.within(nodes.connect("operator").ask("any", ElectLeaders, request));
  await nodes.until("the leader has recorded the loss", () => losses(nodes).length > 0);
  await nodes.start(3);
  await untilInSync(nodes, [1, 3], 10);
  assert.equal(losses(nodes), [
    [1, 10, undefined],
    [3, 10, 20],
  ]);
});

async function disableElr(nodes: ScriptedCluster): Promise<void> {
  const update = {
    feature: "eligible.leader.replicas.version",
    maxVersionLevel: 0,
    upgradeType: 2,
  };
  const request = { featureUpdates: [update] };
  const response = await nodes.within(nodes.connect("admin").ask("any", UpdateFeatures, request));
  assert.is(response?.errorCode, 0);
}

for (const isUnclean of [true, false]) {
  const setting = isUnclean ? "with unclean elections" : "without an ELR";
  test(`${setting}, a snapshot that returns first truncates nothing`, async () => {
    const nodes = await started("kafka", [9], { "unclean.leader.election.enable": isUnclean });
    if (!isUnclean) await disableElr(nodes);
    const snapshot = backUp(nodes.machine(3).disk, DATA);
    await produce(nodes);
    await killAll(nodes);
    rollBack(nodes.machine(3).disk, DATA, snapshot);
    for (const id of [3, 2, 1]) await nodes.start(id);
    await untilInSync(nodes, BROKERS, 20);
    assert.equal(losses(nodes), []);
    assert.not.match(nodes.lines.join("\n"), "Unclean leader election");
  });
}

test.run();
