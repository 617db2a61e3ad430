// A frame in the middle of a journal is unreadable after a power loss.
// Runs in test:full.

import { Producer, unwrap } from "@odradek/client";
import { journalIdOf } from "@odradek/log/journal/names";
import { parseLossMark } from "@odradek/metadata/elections/loss_marks";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BROKERS, ScriptedCluster } from "./scripted_cluster.ts";

const test = suite("a damaged journal");

const DATA = "/data";
const RECORDS = 10;
const TOPICS = [
  { name: "replicated", replicas: [[3, 2, 1]] },
  { name: "single", replicas: [[3]] },
  { name: "idle", replicas: [[3]] },
];

test("a replica is repaired from another, and an only replica reports its loss", async () => {
  const nodes = new ScriptedCluster(1, { "min.insync.replicas": 2 }, { controllers: [9] });
  nodes.machine(9).powerOn();
  for (const id of BROKERS) await nodes.start(id);
  (await nodes.within(nodes.connect("admin").admin.createTopics(TOPICS)))?.forEach(unwrap);
  const producer = new Producer(nodes.connect("producer"));
  for (let i = 0; i < RECORDS; i++) {
    for (const topic of ["replicated", "single"]) {
      assert.ok(await nodes.within(producer.send({ topic, partition: 0, value: "v" })));
    }
  }
  const { tree } = nodes.machine(3).disk;
  const singleId = nodes.replica(3, "single")?.topicId;
  for (const id of BROKERS) {
    nodes.machine(id).unsupervise();
    nodes.machine(id).crash("power loss");
  }
  const names = () => (tree.list(DATA) ?? []).map(({ name }) => name);
  tree.file(`${DATA}/${names().find(journalIdOf)}`, "damage").content.fill(0, 4096, 8192);
  for (const name of ["replicated", "single"]) {
    tree.file(`${DATA}/${name}-0/00000000000000000000.log`, "damage").size = 0;
  }
  for (const id of BROKERS) nodes.machine(id).powerOn();
  await nodes.until("all replicas have the records", () =>
    BROKERS.every((id) => nodes.replica(id, "replicated")?.highWatermark === RECORDS),
  );
  await nodes.until("the loss is recorded", () => names().some(parseLossMark));
  const losses = names().flatMap((name) => parseLossMark(name) ?? []);
  assert.equal(
    losses.map(({ topicId, fromOffset }) => [topicId, fromOffset]),
    [[singleId, 0]],
  );
});

test.run();
