// A running static quorum becomes dynamic when kraft.version is raised (KIP-853).
// Runs in test:full.

import { reason } from "@odradek/base";
import { Admin } from "@odradek/client";
import { isDynamic } from "@odradek/raft";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { addressOf, ControlPlane } from "./control_plane.ts";

const test = suite("an upgrade of kraft.version");

const SHAPE = { controllers: [1, 2, 3], brokers: [4] };
const ALL = [1, 2, 3, 4];
const UPGRADE = { feature: "kraft.version", level: 1, way: "upgrade" } as const;

/** Resolves to the error message, or to "". */
async function update(
  cluster: ControlPlane,
  ...request: Parameters<Admin["updateFeatures"]>
): Promise<string> {
  const client = cluster.connect();
  const updating = new Admin(client).updateFeatures(...request).then(() => "", reason);
  return await cluster.settle("the response", updating).finally(() => void client.close());
}

async function expectLevel(cluster: ControlPlane, level: number): Promise<void> {
  await cluster.pass(3000);
  for (const id of ALL) {
    const voters = cluster.machine(id).program?.voters();
    const actual = [cluster.controller(id).image.kraftVersion, voters && isDynamic(voters)];
    assert.equal([...actual, `${voters}`], [level, level === 1, "1, 2, 3"], `node ${id}`);
  }
}

test("it works amid other changes, survives restarts, and cannot be undone", async () => {
  const settings = { "metadata.log.max.record.bytes.between.snapshots": 2000 };
  const cluster = await ControlPlane.started({ ...SHAPE, settings });
  await expectLevel(cluster, 0);
  const controller = cluster.controller();
  const write = async (): Promise<void> => {
    for (let i = 0; i < 60; i++)
      await controller.decide(() => ({ records: [{ type: "NoOpRecord" }], reply: i }));
  };
  void Promise.all([write(), write(), write()]);
  assert.is(await update(cluster, [UPGRADE]), "");
  await expectLevel(cluster, 1);
  assert.is(await update(cluster, [UPGRADE]), "");
  const undo = { ...UPGRADE, level: 0, way: "unsafe downgrade" } as const;
  assert.match(await update(cluster, [undo]), "Can't downgrade");
  for (const id of ALL) {
    cluster.kill(id);
    cluster.overrides.set(id, {
      "controller.quorum.voters": undefined,
      "controller.quorum.bootstrap.servers": SHAPE.controllers.map(addressOf).join(),
    });
    await cluster.start(id);
  }
  await expectLevel(cluster, 1);
});

test("a dry run, an invalid other feature or a stopped voter changes nothing", async () => {
  const cluster = await ControlPlane.started(SHAPE);
  await cluster.pass(3000);
  assert.is(await update(cluster, [UPGRADE], { validateOnly: true }), "");
  assert.match(await update(cluster, [UPGRADE, { ...UPGRADE, feature: "no.such" }]), "no.such");
  const follower = cluster.active === 1 ? 2 : 1;
  cluster.kill(follower);
  assert.match(await update(cluster, [UPGRADE]), `voter ${follower} is unreachable`);
  await cluster.start(follower);
  await expectLevel(cluster, 0);
});

test("a leader that loses power during the upgrade leaves one voter set", async () => {
  for (let seed = 1; seed <= 6; seed++) {
    const settings = { "metadata.max.idle.interval.ms": 0 };
    const cluster = await ControlPlane.started({ ...SHAPE, seed, settings });
    await cluster.pass(3000);
    const leader = cluster.active as number;
    cluster.machine(leader).crashAfter(1 + (seed % 3), "power loss");
    await update(cluster, [UPGRADE]);
    assert.not(cluster.machine(leader).hasProcess);
    await cluster.start(leader);
    await cluster.pass(3000);
    assert.is(await update(cluster, [UPGRADE]), "");
    await expectLevel(cluster, 1);
  }
});

for (const controllers of [[1], [1, 2, 3]]) {
  test(`the metadata log of voters ${controllers} follows log.dirs only before it`, async () => {
    const cluster = await ControlPlane.started({ controllers, brokers: [4] });
    const all = [...controllers, 4];
    const stopFor = (logDirs: string): void => {
      cluster.kill(...all);
      for (const id of all) cluster.overrides.set(id, { "log.dirs": logDirs });
    };
    await cluster.createTopics("orders");
    stopFor("/a,/data");
    await cluster.start(...all);
    await cluster.pass(3000);
    assert.is(await update(cluster, [UPGRADE]), "");
    await cluster.pass(1000);
    stopFor("/b,/a,/data");
    cluster.powerOn(...controllers);
    await cluster.until("they exit", () => cluster.deaths.size === controllers.length);
    for (const id of controllers) {
      assert.match(`${cluster.deaths.get(id)}`, /set metadata\.log\.dir=\/a$/);
      cluster.overrides.set(id, { "log.dirs": "/b,/a,/data", "metadata.log.dir": "/a" });
    }
    await cluster.start(...all);
    assert.equal(cluster.topicsOf(4), ["orders"]);
  });
}

test("a voter that has moved its metadata log votes while another voter is dead", async () => {
  const cluster = await ControlPlane.started(SHAPE);
  await cluster.createTopics("orders");
  cluster.kill(1, 2, 3);
  cluster.overrides.set(2, { "log.dirs": "/a,/data" });
  await cluster.start(1, 2);
  await cluster.pass(10_000);
  await cluster.createTopics("later");
  assert.equal(cluster.topicsOf(2).toSorted(), ["later", "orders"]);
});

test.run();
