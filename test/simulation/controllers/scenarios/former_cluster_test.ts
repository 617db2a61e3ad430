// Two clusters with one cluster id: their metadata logs never merge or replace each other.
// Runs in test:full.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type Backup, backUp, remove, restore } from "./backups.ts";
import { ControlPlane, METADATA_DIRECTORY } from "./control_plane.ts";

const test = suite("a former cluster with the same id");

const CONFLICT = /has another metadata history than this node: .* delete "\/data\/__cluster_meta/;
/** The log is soon cut, so that a node that was away gets a snapshot. */
const SNAPSHOTS = {
  "metadata.log.max.record.bytes.between.snapshots": 500,
  "internal.metadata.log.segment.bytes": 500,
  "metadata.max.retention.bytes": 500,
};

const names = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${prefix}${i}`);

/** The segments, snapshots and partitions of a node. */
function dataOf(cluster: ControlPlane, id: number): Backup {
  const isData = (path: string): boolean => /\.(log|checkpoint)$|stray|delete/.test(path);
  return new Map([...backUp(cluster, id)].filter(([path]) => isData(path)));
}

async function expectStop(cluster: ControlPlane, id: number, reason: RegExp): Promise<void> {
  await cluster.until(`node ${id} stops`, () => cluster.deaths.has(id));
  assert.match(cluster.deaths.get(id)?.message ?? "", CONFLICT);
  assert.match(cluster.deaths.get(id)?.message ?? "", reason);
}

async function restart(cluster: ControlPlane, id: number, times: number): Promise<void> {
  for (let i = 0; i < times; i++) {
    cluster.kill(id);
    await cluster.start(id);
  }
}

for (const { what, reason, settings = {}, topics = 30, oldRestarts = 0, newRestarts = 0 } of [
  { what: "a longer log", reason: /different records at offset/ },
  { what: "a shorter log", topics: 0, reason: /lacks committed records/ },
  { what: "a later epoch", topics: 0, newRestarts: 3, reason: /lacks committed records/ },
  { what: "an earlier epoch", oldRestarts: 2, reason: /has records of epoch 3/ },
  { what: "only a snapshot", settings: SNAPSHOTS, topics: 60, reason: /snapshot has no topic/ },
]) {
  test(`a broker stops and keeps its files if the new controller has ${what}`, async () => {
    const cluster = await ControlPlane.started({ controllers: [1], brokers: [4] });
    await restart(cluster, 1, oldRestarts);
    await cluster.createTopics(...names("old", 8));
    cluster.kill(4, 1);
    const [data, original] = [dataOf(cluster, 4), backUp(cluster, 1)];
    cluster.replace(1);
    cluster.overrides.set(1, settings);
    await cluster.start(1);
    await restart(cluster, 1, newRestarts);
    await cluster.createTopics(...names("new", topics));
    cluster.powerOn(4);
    await expectStop(cluster, 4, reason);
    assert.equal(dataOf(cluster, 4), data);
    assert.is(cluster.controller().image.brokers.size, 0, "It has not registered");

    await restore(cluster, 1, original);
    await cluster.start(1, 4);
    assert.equal(cluster.topicsOf(4), names("old", 8));
  });
}

test("a running broker stops, and joins once its metadata log is deleted", async () => {
  const cluster = await ControlPlane.started({ controllers: [1], brokers: [4] });
  await cluster.createTopics("old");
  cluster.replace(1);
  await cluster.start(1);
  await expectStop(cluster, 4, /lacks committed records/);
  await remove(cluster, 4, METADATA_DIRECTORY);
  await cluster.start(4);
  assert.equal(cluster.topicsOf(4), []);
});

test("a broker that was away accepts a snapshot of its own cluster", async () => {
  const options = { controllers: [1], brokers: [4], settings: SNAPSHOTS };
  const cluster = await ControlPlane.started(options);
  await cluster.createTopics("gone");
  cluster.kill(4);
  const [topicId] = cluster.controller().image.topicIds.values();
  const records = [{ type: "RemoveTopicRecord", topicId: topicId as never }] as const;
  void cluster.controller().decide(() => ({ records, reply: undefined }));
  await cluster.createTopics(...names("new", 30));
  await cluster.start(4);
  assert.is(cluster.topicsOf(4).length, 30);
});

test("two emptied voters do not start a new cluster while a broker has the old one", async () => {
  const cluster = await ControlPlane.started({ controllers: [1, 2, 3], brokers: [4] });
  await cluster.createTopics("old");
  cluster.kill(3);
  for (const id of [1, 2]) cluster.replace(id);
  cluster.powerOn(1, 2);
  await cluster.pass(15_000);
  assert.is(cluster.active, undefined);
  assert.ok(cluster.logged(/was empty at startup, so this node does not vote yet/).length > 0);
  await cluster.start(3);
  await cluster.createTopics("later");
  for (const id of [1, 2, 3, 4]) assert.equal(cluster.topicsOf(id), ["later", "old"]);
});

for (const elections of [0, 3]) {
  test(`a former voter with ${elections} more elections stops, and the others go on`, async () => {
    const cluster = await ControlPlane.started({ controllers: [1, 2, 3], brokers: [] });
    for (let i = 0; i < elections; i++) await restart(cluster, cluster.active as number, 1);
    await cluster.createTopics("old");
    cluster.kill(3);
    const data = dataOf(cluster, 3);
    for (const id of [1, 2]) cluster.replace(id);
    await cluster.start(1, 2);
    await cluster.createTopics("new");
    const { epoch } = cluster.controller();
    cluster.powerOn(3);
    await expectStop(cluster, 3, /./);
    assert.equal(dataOf(cluster, 3), data);
    assert.equal([cluster.controller().epoch, [...cluster.deaths.keys()]], [epoch, [3]]);
    assert.equal(cluster.topicsOf(1), ["new"]);
  });
}

test("two of three voters start a cluster that no node has seen before", async () => {
  const cluster = new ControlPlane({ controllers: [1, 2, 3], brokers: [4] });
  await cluster.start(1, 2, 4);
});

test.run();
