// Clients of a cluster that goes on at other addresses, under the name that they were given.

import type { Address } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Cluster } from "../cluster.ts";
import type { ClusterSettings } from "./connections.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";

const test = suite("any_node");

/** A client that knows only node 1, where its bootstrap name leads; node 2 takes over later. */
async function moving(settings: ClusterSettings = {}) {
  const fake = new FakeCluster({ nodes: 2 });
  const [first, second] = [1, 2].map((id) => fake.addresses.get(id) as Address);
  fake.addTopic("t", 1);
  fake.addresses.delete(2);
  fake.names.set("kafka", first as Address);
  const cluster: Cluster = fake.cluster(settings, "kafka");
  await fake.clock.runFor(cluster.topic("t"));
  assert.equal([...cluster.view.nodes.keys()], [1]);
  const moveOn = (): void => {
    fake.names.set("kafka", second as Address);
    fake.addresses.clear();
    fake.addresses.set(2, second as Address);
    fake.moveLeader("t", 0, 2);
    cluster.noteFailure(new Error("as after any failure"));
  };
  return { fake, cluster, moveOn };
}

test("a client finds the cluster again when all known nodes are gone", async () => {
  const { fake, cluster, moveOn } = await moving();
  moveOn();
  fake.stop(1);
  const topic = await fake.clock.runFor(cluster.persist(() => cluster.topic("t")));
  assert.is(topic.partitions[0]?.leader, 2);
  assert.ok(fake.clock.monotonic() < 2000, `${fake.clock.monotonic()} ms`);
});

test("REBOOTSTRAP_REQUIRED leads back to the bootstrap addresses", async () => {
  const { fake, cluster, moveOn } = await moving();
  moveOn();
  fake.outdated.add(1);
  // The cluster was restored from an older state.
  const partition = fake.topics.get("t")?.partitions[0];
  if (partition !== undefined) partition.leaderEpoch = 0;
  const topic = await fake.clock.runFor(cluster.persist(() => cluster.topic("t")));
  assert.is(topic.partitions[0]?.leader, 2);
  // The first request on the new connection verifies the cluster id.
  assert.equal(fake.askedNodes, [1, 1, 2, 2]);
});

test("nodes that answer nothing are given up after rebootstrapMs", async () => {
  const { fake, cluster, moveOn } = await moving({ rebootstrapMs: 20_000, requestTimeoutMs: 5000 });
  moveOn();
  fake.frozen.add(1);
  await fake.clock.runFor(cluster.persist(() => cluster.topic("t")));
  assert.equal([...cluster.view.nodes.keys()], [2]);
  const nowMs = fake.clock.monotonic();
  assert.ok(nowMs >= 20_000 && nowMs < 30_000, `${nowMs} ms`);
});

test.run();
