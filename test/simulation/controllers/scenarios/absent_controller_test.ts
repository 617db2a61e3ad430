// An active controller whose disk hangs or whose process is paused.
// Runs in test:full.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ControlPlane, METADATA_DIRECTORY } from "./control_plane.ts";

const test = suite("an absent controller");

const BROKERS = [4, 5, 6];
/** Dead brokers are then found only by the session timeout. */
const SESSIONS_ONLY = { "odradek.early.fencing": false };

function fenced(cluster: ControlPlane): number[] {
  return cluster.logged(/^Broker \d is fenced/).map((line) => Number(line.split(" ")[1]));
}

for (const [operation, access, settings] of [
  ["sync", "sync", {}],
  ["segment roll", "write", { "internal.metadata.log.segment.bytes": 100 }],
] as const) {
  test(`a leader whose ${operation} hangs resigns, and no broker is fenced`, async () => {
    const options = { controllers: [1, 2, 3], brokers: BROKERS, settings };
    const cluster = await ControlPlane.started(options);
    await cluster.pass(2000);
    const hung = cluster.active as number;
    const release = cluster.machine(hung).disk.faults.hang(METADATA_DIRECTORY, [access]);
    void cluster.createTopic("during");
    const isReplaced = (): boolean => ![hung, undefined].includes(cluster.active);
    await cluster.until("another controller is active", isReplaced, 4000);
    assert.not.ok(cluster.controller(hung).isActive);
    assert.is(cluster.logged(new RegExp(`A ${operation} of .* has not completed`)).length, 1);
    await cluster.createTopics("after");
    await cluster.pass(12_000);
    release();
    await cluster.until("it has caught up", () => cluster.topicsOf(hung).includes("after"));
    assert.equal(fenced(cluster), []);
  });
}

test("a deposed leader that cannot store the new epoch stops being active", async () => {
  const cluster = await ControlPlane.started({ controllers: [1, 2, 3], brokers: BROKERS });
  await cluster.pass(2000);
  const deposed = cluster.active as number;
  const { network } = cluster.world;
  // The leader still receives requests, so it learns of the election before any timeout of its own.
  network.sever((from) => from.startsWith(`node-${deposed}.`));
  let isCreated: boolean | undefined;
  void cluster.createTopic("during").then((result) => (isCreated = result));
  await cluster.pass(1500);
  cluster.machine(deposed).disk.faults.hang(METADATA_DIRECTORY, ["sync"]);
  await cluster.until("another controller is active", () => cluster.active !== deposed);
  network.sever(() => false);
  await cluster.pass(3000);
  assert.is(cluster.logged(/A quorum-state update of .* has not completed/).length, 1);
  assert.not.ok(cluster.controller(deposed).isActive, "it is still active");
  assert.is(isCreated, false);
});

test("the only controller fences just the dead broker after its sync hung", async () => {
  const options = { controllers: [1], brokers: BROKERS, settings: SESSIONS_ONLY };
  const cluster = await ControlPlane.started(options);
  const release = cluster.machine(1).disk.faults.hang(METADATA_DIRECTORY, ["sync"]);
  const created = cluster.createTopic("during");
  await cluster.pass(3000);
  cluster.kill(6);
  await cluster.pass(40_000);
  release();
  await cluster.pass(1000);
  assert.ok(await created);
  assert.equal(fenced(cluster), [6]);
  await cluster.pass(12_000);
  assert.equal(fenced(cluster), [6]);
});

test("the only controller fences just the dead broker after its process was paused", async () => {
  const options = { controllers: [1], brokers: BROKERS, settings: SESSIONS_ONLY };
  const cluster = await ControlPlane.started(options);
  const { network } = cluster.world;
  cluster.machine(1).pause();
  network.sever((from, to) => from.startsWith("node-1.") !== to.startsWith("node-1."));
  cluster.kill(6);
  await cluster.pass(20_000);
  cluster.machine(1).goOn();
  await cluster.pass(10);
  network.sever(() => false);
  await cluster.pass(9000);
  assert.equal(fenced(cluster), [6]);
});

const COMBINED = { controllers: [1, 2, 3], brokers: [1, 2, 3] };

test("the broker of a paused active controller is fenced after one session timeout", async () => {
  const cluster = await ControlPlane.started(COMBINED);
  await cluster.pass(2000);
  const paused = cluster.active as number;
  const host = `node-${paused}.`;
  cluster.machine(paused).pause();
  cluster.world.network.sever((from, to) => from.startsWith(host) !== to.startsWith(host));
  const pausedMs = cluster.world.clock.monotonic();
  await cluster.until("another controller is active", () => cluster.active !== paused);
  const electionMs = cluster.world.clock.monotonic() - pausedMs;
  // The election counts towards the session of 9 s, up to a third of it.
  await cluster.pass(8000 - Math.min(electionMs, 3000));
  assert.equal(fenced(cluster), []);
  await cluster.pass(1200);
  assert.equal(fenced(cluster), [paused]);
});

test("the broker of an active controller whose sync hangs is not fenced", async () => {
  const cluster = await ControlPlane.started(COMBINED);
  await cluster.pass(2000);
  const hung = cluster.active as number;
  cluster.machine(hung).disk.faults.hang(METADATA_DIRECTORY, ["sync"]);
  void cluster.createTopic("during");
  await cluster.pass(14_000);
  assert.is.not(cluster.active, hung);
  assert.equal(fenced(cluster), []);
});

test.run();
