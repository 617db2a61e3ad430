// Scripted cases of replica directories: strays of earlier releases, case collisions, placement.
// Runs in test:full.

import { Admin } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ControlPlane } from "./control_plane.ts";
import { namesIn, readAll, shutDown, unmount, withClient, write } from "../../starts/operator.ts";

const test = suite("replica directories");

const ONE = { controllers: [1], brokers: [1] };
const ORDERS = { name: "orders", partitions: 1 };
const STRAY = `/data/orders-0.${"a".repeat(32)}-stray`;

test("the only voter exits without its metadata volume, formatted or not", async () => {
  const nodes = await ControlPlane.started({ ...ONE, settings: { "metadata.log.dir": "/meta" } });
  await write(nodes, ORDERS, "a");
  await shutDown(nodes, 1);
  for (const path of ["/meta", "/meta/__cluster_metadata-0"]) {
    const mount = unmount(nodes, 1, path);
    nodes.powerOn(1);
    await nodes.until("it exits", () => nodes.deaths.has(1));
    assert.match(`${nodes.deaths.get(1)}`, /"\/meta" has no metadata log.*"\/data\/orders-0"/);
    assert.not(namesIn(nodes, 1, path).includes("meta.properties"));
    mount();
  }
  await nodes.start(1);
  assert.equal(await readAll(nodes, "orders"), ["orders-0@0=a"]);
});

for (const { brokers, later, expected, logged } of [
  { brokers: [1], later: false, expected: ["orders-0@0=old"], logged: /Restored replica orders-0/ },
  { brokers: [1], later: true, expected: ["orders-0@0=new"], logged: /has records too/ },
  { brokers: [1, 2], later: false, expected: [], logged: /an empty replica may lead/ },
]) {
  test(`a stray beside a replica that restarted at offset 0: ${logged.source}`, async () => {
    const nodes = await ControlPlane.started({ controllers: [9], brokers });
    await write(nodes, { ...ORDERS, replicationFactor: brokers.length }, "old");
    const restartWith = async (from: string, to: string): Promise<void> => {
      for (const id of brokers) await shutDown(nodes, id);
      for (const id of brokers) nodes.machine(id).disk.tree.rename(from, to);
      await nodes.start(...brokers);
      await nodes.pass(10_000);
    };
    await restartWith("/data/orders-0", "/aside");
    if (brokers.length === 1) {
      await withClient(nodes, "the loss is accepted", (client) =>
        new Admin(client).electLeaders("unclean", "all"),
      );
      await nodes.pass(1000);
    }
    if (later) await write(nodes, ORDERS, "new");
    await restartWith("/aside", STRAY);
    assert.equal(await readAll(nodes, "orders"), expected);
    assert.is(nodes.logged(logged).length, brokers.length);
  });
}

test("a partition whose replicas all lost their disks waits until that is accepted", async () => {
  const nodes = await ControlPlane.started({ controllers: [9], brokers: [1, 2] });
  await write(nodes, { ...ORDERS, replicationFactor: 2 }, "old");
  for (const id of [1, 2]) nodes.replace(id);
  await nodes.start(1, 2);
  await nodes.pass(15_000);
  assert.is([...nodes.controller().image.topics.values()][0]?.partitions[0]?.leader, -1);
  const set = { "unclean.leader.election.enable": "true" };
  await withClient(nodes, "the loss is accepted", (client) =>
    new Admin(client).alterConfigs([{ type: "topic", name: "orders", set }]),
  );
  assert.equal(await write(nodes, ORDERS, "new"), ["orders-0@0=new"]);
});

/** Preserves the case of names and ignores it in lookups, like APFS. */
class CaseInsensitiveMap<Value> extends Map<string, Value> {
  stored(name: string): string {
    return this.keys().find((one) => one.toLowerCase() === name.toLowerCase()) ?? name;
  }
  override get(name: string): Value | undefined {
    return super.get(this.stored(name));
  }
  override set(name: string, value: Value): this {
    return super.set(this.stored(name), value);
  }
  override delete(name: string): boolean {
    return super.delete(this.stored(name));
  }
}

async function caseInsensitive(seed: number): Promise<ControlPlane> {
  const nodes = await ControlPlane.started({ ...ONE, seed, settings: { "odradek.reactors": 3 } });
  const data = nodes.machine(1).disk.tree.parent("/data/any");
  data.entries = new CaseInsensitiveMap(data.entries);
  return nodes;
}

test("one of two topics that differ in case works, and the other after its deletion", async () => {
  for (const seed of [1, 2, 3]) {
    const nodes = await caseInsensitive(seed);
    const before = seed === 1 ? await write(nodes, ORDERS, "first") : [];
    const both = [ORDERS, { ...ORDERS, name: "Orders" }];
    await withClient(nodes, "both exist", (client) => new Admin(client).createTopics(both));
    await nodes.until("one is offline", () => nodes.logged(/file system ignores case/).length > 0);
    const isLower = namesIn(nodes, 1, "/data").includes("orders-0");
    const [winner, loser] = isLower ? ["orders", "Orders"] : ["Orders", "orders"];
    const written = await write(nodes, { ...ORDERS, name: winner }, "a");
    await shutDown(nodes, 1);
    await nodes.start(1);
    assert.equal(await readAll(nodes, winner), [...before, ...written]);
    await withClient(nodes, "it is deleted", (client) => new Admin(client).deleteTopics([winner]));
    assert.equal(await write(nodes, { ...ORDERS, name: loser }, "b"), [`${loser}-0@0=b`]);
    assert.equal(nodes.logged(/-stray/), []);
  }
});

test("new replicas fill the disk that deletions have emptied, on any reactor", async () => {
  const disks = ["/a", "/b", "/c"];
  const settings = { "log.dirs": disks.join(), "odradek.reactors": 3 };
  const nodes = await ControlPlane.started({ ...ONE, settings });
  const topicsOn = (disk: string): string[] =>
    namesIn(nodes, 1, disk).flatMap((name) => /^(t\d)-0$/.exec(name)?.[1] ?? []);
  await nodes.createTopics("t1", "t2", "t3", "t4", "t5", "t6");
  await withClient(nodes, "they are deleted", (client) =>
    new Admin(client).deleteTopics(topicsOn("/c")),
  );
  await nodes.pass(1000);
  await nodes.createTopics("t7", "t8");
  assert.equal(
    disks.map((disk) => topicsOn(disk).length),
    [2, 2, 2],
  );
});

for (const isLagging of [false, true]) {
  test(`two empty voters ${isLagging ? "wait if one lags" : "follow the third"}`, async () => {
    const [all, settings] = [[1, 2, 3], { "metadata.log.dir": "/meta" }];
    const nodes = await ControlPlane.started({ controllers: all, brokers: all, settings });
    if (isLagging) await shutDown(nodes, 3);
    const written = await write(nodes, { ...ORDERS, partitions: 3, replicationFactor: 2 }, "a");
    await nodes.pass(1000);
    nodes.kill(...all);
    const mounts = [1, 2].map((id) => unmount(nodes, id, "/meta"));
    for (const ids of [[1, 2], [3]]) {
      assert.is(nodes.active, undefined);
      nodes.powerOn(...ids);
      await nodes.pass(15_000);
    }
    assert.is(nodes.active, isLagging ? undefined : 3);
    nodes.kill(1, 2);
    for (const mount of mounts) mount();
    await nodes.start(1, 2);
    assert.equal(await readAll(nodes, "orders"), written);
  });
}

test.run();
