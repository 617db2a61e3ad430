// A journal, or a synced batch that it lacks, is unreadable after a power loss.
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

const SEGMENT = "00000000000000000000.log";
const WRITTEN = ["replicated", "single"];
const LARGE = "v".repeat(200_000);

/** Writes each value to both topics, and then cuts the power of all brokers. */
async function crashedAfter(values: readonly string[]) {
  const settings = {
    "min.insync.replicas": 2,
    "replica.high.watermark.checkpoint.interval.ms": 60_000,
  };
  const nodes = new ScriptedCluster(1, settings, { controllers: [9] });
  nodes.machine(9).powerOn();
  for (const id of BROKERS) await nodes.start(id);
  (await nodes.within(nodes.connect("admin").admin.createTopics(TOPICS)))?.forEach(unwrap);
  const producer = new Producer(nodes.connect("producer"));
  for (const value of values) {
    for (const topic of WRITTEN) {
      assert.ok(await nodes.within(producer.send({ topic, partition: 0, value })));
    }
  }
  const { tree } = nodes.machine(3).disk;
  const singleId = nodes.replica(3, "single")?.topicId;
  for (const id of BROKERS) {
    nodes.machine(id).unsupervise();
    nodes.machine(id).crash("power loss");
  }
  const names = () => (tree.list(DATA) ?? []).map(({ name }) => name);
  /** Returns the first offsets of the losses that the only replica has recorded. */
  const recover = async (): Promise<unknown[]> => {
    for (const id of BROKERS) nodes.machine(id).powerOn();
    await nodes.until("all replicas have the records", () =>
      BROKERS.every((id) => nodes.replica(id, "replicated")?.highWatermark === values.length),
    );
    const losses = names().flatMap((name) => parseLossMark(name) ?? []);
    assert.ok(losses.every(({ topicId }) => topicId === singleId));
    return losses.map(({ fromOffset }) => fromOffset);
  };
  return {
    nodes,
    recover,
    journal: tree.file(`${DATA}/${names().find(journalIdOf)}`, "damage"),
    segments: WRITTEN.map((name) => tree.file(`${DATA}/${name}-0/${SEGMENT}`, "damage")),
  };
}

test("a replica is repaired from another, and an only replica reports its loss", async () => {
  const { journal, segments, recover } = await crashedAfter(new Array(RECORDS).fill("v"));
  journal.content.fill(0, 4096, 8192);
  for (const segment of segments) segment.size = 0;
  assert.equal(await recover(), [0]);
});

test("damage in a large batch before a confirmed small one is a loss", async () => {
  const { nodes, segments, recover } = await crashedAfter(["v", LARGE, "v"]);
  for (const { content } of segments) content.fill(0, 8192, 12_288);
  assert.equal(await recover(), [1]);
  const cause = "replicated-0 starts shortened: its log is damaged at offset 1, but was synced";
  assert.match(nodes.lines.join("\n"), cause);
});

test("large batches without damage are no loss", async () => {
  const { nodes, recover } = await crashedAfter(["v", LARGE, "v", LARGE]);
  assert.equal(await recover(), []);
  assert.not.match(nodes.lines.join("\n"), "starts shortened");
});

test("other replicas repair damage in the last frames, which looks like torn writes", async () => {
  const { journal, segments, recover } = await crashedAfter(["v", "v", "last"]);
  const positionIn = ({ content }: typeof journal) => Buffer.from(content).indexOf("last");
  journal.content.fill(0, positionIn(journal));
  for (const segment of segments) segment.content.fill(0, Math.max(0, positionIn(segment)));
  assert.equal(await recover(), []);
});

test.run();
