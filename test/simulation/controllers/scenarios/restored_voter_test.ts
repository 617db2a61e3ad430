// Voters that come back from a copy, or with an outdated voter list.
// Runs in test:full.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CONTROLLER_PORT, hostOf } from "../properties.ts";
import { backUp, restore } from "./backups.ts";
import { ControlPlane } from "./control_plane.ts";
import { dynamic } from "./dynamic_voters.ts";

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
