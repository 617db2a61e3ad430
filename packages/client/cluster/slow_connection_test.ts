// Clients that connect to an isolated broker, whose packets are dropped.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Cluster } from "../cluster.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";

const test = suite("cluster/slow_connection");

/** Connection attempts to a frozen node hang. */
function clientOf(fake: FakeCluster, bootstrapCount: number): Cluster {
  const ports = fake.ports();
  const nodeOfPort = new Map([...fake.addresses].map(([id, { port }]) => [port, id]));
  const connect: typeof ports.transport.connect = (address, signal) =>
    fake.frozen.has(nodeOfPort.get(address.port) ?? -1)
      ? new Promise((_, reject) => signal?.addEventListener("abort", () => reject(signal.reason)))
      : ports.transport.connect(address, signal);
  const bootstrap = [...fake.addresses.values()].slice(0, bootstrapCount);
  return new Cluster({ ...ports, transport: { connect }, bootstrap, onWarning: () => undefined });
}

/** The client is connected only to node 1, and the isolated node 2 leads t-1. */
async function isolatedLeader() {
  const fake = new FakeCluster({ nodes: 2 });
  fake.addTopic("t", 2);
  fake.frozen.add(2);
  const cluster = clientOf(fake, 1);
  await fake.clock.runFor(cluster.topic("t"));
  const pass = (ms: number) => fake.clock.runUntil(fake.clock.monotonic() + ms);
  return { fake, cluster, pass };
}

test("a producer continues at the new leader soon after the old one is fenced", async () => {
  const { fake, cluster, pass } = await isolatedLeader();
  const sent = cluster.producer().send({ topic: "t", partition: 1, value: "v" });
  await pass(2500);
  fake.moveLeader("t", 1, 1);
  fake.addresses.delete(2);
  const fencedMs = fake.clock.monotonic();
  await fake.clock.runFor(sent);
  const waitedMs = fake.clock.monotonic() - fencedMs;
  assert.ok(waitedMs < 1500, `${waitedMs} ms`);
  cluster.destroy();
});

test("the attempt lasts until its timeout while the broker is listed", async () => {
  const { fake, cluster, pass } = await isolatedLeader();
  const startMs = fake.clock.monotonic();
  const error = await fake.clock.runFor(cluster.link({ node: 2 }).catch((caught) => caught));
  assert.not.match(error.message, "not in the cluster");
  assert.ok(fake.clock.monotonic() - startMs >= 8000);
  await pass(100);
  const requests = fake.asked.length;
  await pass(5000);
  assert.is(fake.asked.length, requests, "the checks end with the attempt");
  cluster.destroy();
});

test("the calls that wait for one broker share their checks", async () => {
  const { fake, cluster, pass } = await isolatedLeader();
  const requests = fake.asked.length;
  const links = Array.from({ length: 50 }, () => cluster.link({ node: 2 }).then(String, String));
  await pass(3500);
  assert.is(fake.asked.length - requests, 3);
  fake.addresses.delete(2);
  for (const error of await fake.clock.runFor(Promise.all(links))) {
    assert.match(error, "not in the cluster");
  }
  cluster.destroy();
});

test("the check avoids an open connection to the paused broker", async () => {
  for (const node of [1, 2]) {
    const fake = new FakeCluster({ nodes: 2 });
    const cluster = clientOf(fake, 2);
    await fake.clock.runFor(Promise.all([cluster.link({ node: 1 }), cluster.link({ node: 2 })]));
    fake.frozen.add(node);
    const opening = cluster.link({ node, lane: "fetches" }).then(String, String);
    await fake.clock.runUntil(fake.clock.monotonic() + 100);
    fake.addresses.delete(node);
    const fencedMs = fake.clock.monotonic();
    assert.match(await fake.clock.runFor(opening), "not in the cluster");
    assert.ok(fake.clock.monotonic() - fencedMs < 1500);
    cluster.destroy();
  }
});

test.run();
