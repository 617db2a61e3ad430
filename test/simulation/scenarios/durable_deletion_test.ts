// DeleteRecords responds only when every in-sync replica has the new log start offset on disk.
// Runs in test:full.

import { Producer, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Properties } from "../node/properties.ts";
import { BROKERS, CONTROLLER, ScriptedCluster } from "./scripted_cluster.ts";

const test = suite("durable deletion of records");

const TOPIC = "orders";
const SEGMENT = "/data/orders-0/00000000000000000000.log";
const DELETION = { topic: TOPIC, partition: 0, offset: 8 };

async function started(settings: Properties = {}): Promise<ScriptedCluster> {
  const nodes = new ScriptedCluster(1, { "min.insync.replicas": 2, ...settings });
  nodes.machine(CONTROLLER).powerOn();
  for (const id of BROKERS) await nodes.start(id);
  const topic = { name: TOPIC, replicas: [[3, 2, 1]] };
  unwrap((await nodes.within(nodes.connect("admin").admin.createTopics([topic])))?.get(topic));
  await produce(nodes);
  return nodes;
}

/** Appends ten records. */
async function produce(nodes: ScriptedCluster): Promise<void> {
  const producer = new Producer(nodes.connect("producer"));
  const send = () => producer.send({ topic: TOPIC, partition: 0, value: "v" });
  assert.ok(await nodes.within(Promise.all(Array.from({ length: 10 }, send))));
}

async function deleteRecords(nodes: ScriptedCluster, deletion = DELETION): Promise<void> {
  const deleting = nodes.connect("deleter").admin.deleteRecords([deletion]);
  unwrap((await nodes.within(deleting, 200_000))?.get(deletion));
}

async function startAfterPowerLoss(nodes: ScriptedCluster): Promise<number | undefined> {
  for (const id of BROKERS) nodes.crash(id, { isLost: true });
  for (const id of [3, 2, 1]) await nodes.start(id);
  const leader = () => BROKERS.map((id) => nodes.replica(id, TOPIC)).find((one) => one?.isLeader);
  await nodes.until("a leader is elected", () => leader() !== undefined);
  return leader()?.log.logStartOffset;
}

test("a power loss just after the response brings no record back", async () => {
  const nodes = await started();
  await deleteRecords(nodes);
  const starts = BROKERS.map((id) => nodes.replica(id, TOPIC)?.log.checkpointedStart);
  assert.equal(starts, [8, 8, 8]);
  assert.is(await startAfterPowerLoss(nodes), 8);
});

test("a replica that has missed the deletion does not win a comparison of equal logs", async () => {
  const nodes = await started();
  nodes.crash(3, { isLost: true });
  await nodes.until("broker 2 leads", () => nodes.replica(2, TOPIC)?.isLeader === true);
  await deleteRecords(nodes);
  assert.is(await startAfterPowerLoss(nodes), 8);
});

test("a follower that cannot write its checkpoint does not confirm the deletion", async () => {
  const nodes = await started();
  const full = "/data/recovery-point-offset-checkpoint.tmp";
  const free = nodes.machine(2).disk.faults.fill(full);
  nodes.world.clock.schedule(1000, free);
  await deleteRecords(nodes);
  assert.is(nodes.replica(2, TOPIC)?.log.checkpointedStart, 8);
});

test("a longer log that has missed the deletion leads without the deleted records", async () => {
  const nodes = await started({ "odradek.fsync": "kafka" });
  const segmentOf = (id: number) => nodes.machine(id).disk.tree.file(SEGMENT, "damage");
  const { size } = segmentOf(2);
  await produce(nodes);
  await nodes.within(Promise.resolve(nodes.replica(3, TOPIC)?.log.flush()));
  nodes.crash(3, { isLost: true });
  await nodes.until("broker 2 leads", () => nodes.replica(2, TOPIC)?.isLeader === true);
  await deleteRecords(nodes);
  for (const id of [1, 2]) {
    nodes.machine(id).unsupervise();
    nodes.machine(id).crash("kill");
    segmentOf(id).size = size;
  }
  assert.is(await startAfterPowerLoss(nodes), 8);
  const { isLeader, log } = nodes.replica(3, TOPIC) ?? {};
  assert.equal([isLeader, log?.checkpointedStart, log?.endOffset], [true, 8, 20]);
});

test("a deletion from before an unclean election spares the records after it", async () => {
  const nodes = await started({ "min.insync.replicas": 1 });
  nodes.crash(1, { isLost: true });
  await produce(nodes);
  await deleteRecords(nodes, { ...DELETION, offset: 15 });
  for (const id of [2, 3]) nodes.crash(id, { isLost: true });
  await nodes.start(1);
  await nodes.until("broker 1 leads", async () => {
    await nodes.connect("operator").admin.electLeaders("unclean", "all");
    return nodes.replica(1, TOPIC)?.isLeader === true;
  });
  await produce(nodes);
  assert.is(await startAfterPowerLoss(nodes), 10);
});

test.run();
