// Voters that come back from a copy, or with an outdated voter list.

import { nodeId } from "@odradek/base";
import { freshFeatures } from "@odradek/controller/decide/bootstrap";
import { uuidOf } from "@odradek/metadata/testing/image_of";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CONTROLLER_PORT, hostOf } from "../properties.ts";
import { backUp, restore } from "./backups.ts";
import { addressOf, ControlPlane, type ControlPlaneOptions } from "./control_plane.ts";

const test = suite("a restored voter");

const VOTERS = [1, 2, 3];

/** Only `ahead` and the original of `copied` have the topic "late". All three are stopped. */
async function withStaleCopy(settings = {}) {
  const cluster = await ControlPlane.started({ controllers: VOTERS, brokers: [], settings });
  const ahead = cluster.active as number;
  const [copied, lagging] = VOTERS.filter((id) => id !== ahead) as [number, number];
  await cluster.createTopics("early");
  const backup = backUp(cluster, copied);
  cluster.kill(lagging);
  await cluster.createTopics("late");
  cluster.kill(ahead);
  await restore(cluster, copied, backup);
  return { cluster, ahead, copied, lagging };
}

function dynamic(controllers: readonly number[], brokers: readonly number[]): ControlPlaneOptions {
  const voters = controllers.map((id) => ({
    id: nodeId(id),
    directoryId: uuidOf(id),
    endpoints: [{ name: "CONTROLLER", host: hostOf(id), port: CONTROLLER_PORT }],
  }));
  const isFormatted = new Set<number>();
  return {
    controllers,
    brokers,
    settings: {
      "controller.quorum.voters": undefined,
      "controller.quorum.bootstrap.servers": controllers.map(addressOf).join(),
      "controller.quorum.auto.join.enable": true,
    },
    firstOf: (id) => {
      if (!controllers.includes(id) || isFormatted.has(id)) return undefined;
      isFormatted.add(id);
      return { records: freshFeatures(), voters: () => voters, directoryId: uuidOf(id) };
    },
  };
}

test("a stale copy elects no leader until the voter with the longest log is back", async () => {
  const { cluster, ahead, copied, lagging } = await withStaleCopy();
  cluster.powerOn(copied, lagging);
  await cluster.pass(10_000);
  // A restart does not make it forget that it is a copy.
  cluster.kill(copied);
  cluster.powerOn(copied);
  await cluster.pass(10_000);
  assert.is(cluster.active, undefined);
  const waiting = new RegExp(`is a copy .* has not heard from voter ${ahead}`);
  assert.ok(cluster.logged(waiting).length > 0);
  await cluster.start(ahead);
  await cluster.pass(2000);
  for (const id of VOTERS) assert.equal(cluster.topicsOf(id), ["early", "late"]);

  // It has caught up, so it votes as any other.
  cluster.kill(...VOTERS);
  await cluster.start(copied, lagging);
});

test("without the wait a stale copy wins, and the voter that has more stops", async () => {
  const override = { "odradek.quorum.wait.for.voters": false };
  const { cluster, ahead, copied, lagging } = await withStaleCopy(override);
  await cluster.start(copied, lagging);
  cluster.powerOn(ahead);
  await cluster.until("it stops", () => cluster.deaths.has(ahead));
  assert.match(cluster.deaths.get(ahead)?.message ?? "", /lacks committed records/);
});

test("a cluster starts from live copies of all nodes, taken at different times", async () => {
  const cluster = await ControlPlane.started({ controllers: VOTERS, brokers: [4] });
  const backups = [];
  for (const id of [...VOTERS, 4]) {
    await cluster.createTopics(`before${id}`);
    backups.push([id, backUp(cluster, id)] as const);
  }
  cluster.kill(...VOTERS, 4);
  for (const [id, backup] of backups) await restore(cluster, id, backup);
  await cluster.start(...VOTERS, 4);
  assert.equal(cluster.topicsOf(4), ["before1", "before2", "before3"]);
});

test("the backup of one of two lost voters restores a dynamic quorum", async () => {
  const cluster = await ControlPlane.started(dynamic(VOTERS, [4]));
  const backup = backUp(cluster, 1);
  await cluster.createTopics("late");
  for (const id of [1, 2]) cluster.replace(id);
  cluster.powerOn(1, 2);
  await cluster.pass(8000);
  assert.is(cluster.active, undefined);
  await restore(cluster, 1, backup);
  await cluster.start(1);
  await cluster.createTopics("later");
  for (const id of [...VOTERS, 4]) assert.equal(cluster.topicsOf(id), ["late", "later"]);
});

test("the voters in the log win over controller.quorum.voters", async () => {
  const cluster = await ControlPlane.started(dynamic([1, 2], []));
  await cluster.createTopics("one");
  cluster.kill(1, 2);
  cluster.overrides.set(1, {
    "controller.quorum.voters": `1@${addressOf(1)}`,
    "controller.quorum.bootstrap.servers": undefined,
    "controller.quorum.auto.join.enable": undefined,
  });
  cluster.powerOn(1);
  await cluster.pass(8000);
  assert.is(cluster.active, undefined);
  assert.is(cluster.logged(/controller.quorum.voters is ignored: .* voters 1, 2/).length, 1);
  await cluster.start(2);
  await cluster.createTopics("two");
  assert.equal(cluster.topicsOf(1), ["one", "two"]);
});

test("a voter is reached at its configured address if the logged one fails", async () => {
  const options = dynamic([1], [4]);
  const cluster = await ControlPlane.started(options);
  cluster.kill(1, 4);
  const moved = `${hostOf(1)}:${CONTROLLER_PORT + 1}`;
  const settings = {
    "controller.quorum.voters": `1@${moved}`,
    "controller.quorum.bootstrap.servers": undefined,
    "controller.quorum.auto.join.enable": undefined,
  };
  cluster.overrides.set(1, { ...settings, listeners: `CONTROLLER://${moved}` }).set(4, settings);
  await cluster.start(1, 4);
});

test.run();
