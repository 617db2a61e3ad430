// DeleteRecords responds only when every in-sync replica has the new log start offset on disk.
// Runs in test:full.

import { Producer, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BROKERS, CONTROLLER, ScriptedCluster } from "./scripted_cluster.ts";

const test = suite("durable deletion of records");

const TOPIC = "orders";
const DELETION = { topic: TOPIC, partition: 0, offset: 8 };

async function started(): Promise<ScriptedCluster> {
  const nodes = new ScriptedCluster(1, { "min.insync.replicas": 2 });
  nodes.machine(CONTROLLER).powerOn();
  for (const id of BROKERS) await nodes.start(id);
  const topic = { name: TOPIC, replicas: [[3, 2, 1]] };
  unwrap((await nodes.within(nodes.connect("admin").admin.createTopics([topic])))?.get(topic));
  const producer = new Producer(nodes.connect("producer"));
  const send = () => producer.send({ topic: TOPIC, partition: 0, value: "v" });
  assert.ok(await nodes.within(Promise.all(Array.from({ length: 10 }, send))));
  return nodes;
}

async function deleteRecords(nodes: ScriptedCluster): Promise<void> {
  const deleting = nodes.connect("deleter").admin.deleteRecords([DELETION]);
  unwrap((await nodes.within(deleting, 200_000))?.get(DELETION));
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

test.run();
