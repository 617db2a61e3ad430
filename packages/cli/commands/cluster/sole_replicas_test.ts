// The warning of `cluster unregister`, against a fake cluster.

import { Admin } from "@odradek/client";
import { FakeCluster } from "@odradek/client/testing/fake_cluster";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { soleReplicaWarning } from "./sole_replicas.ts";

const test = suite("cluster unregister");

async function warningOf(fake: FakeCluster, id: number): Promise<string> {
  const admin = new Admin(fake.cluster({ callTimeoutMs: 1000 }));
  return (await fake.clock.runFor(soleReplicaWarning(admin, id))) ?? "none";
}

test("soleReplicaWarning names only the partitions that have no other replica", async () => {
  const fake = new FakeCluster({ nodes: 3 });
  fake.addTopic("single", 2);
  for (const partition of fake.addTopic("pair", 3).partitions) partition.replicas = [3, 2];
  assert.match(await warningOf(fake, 2), /^Warning: broker 2 has the only replica of single-1\. /);
  assert.is(await warningOf(fake, 3), "none");
});

test("soleReplicaWarning names ten partitions and counts the rest", async () => {
  const fake = new FakeCluster();
  fake.addTopic("t", 25);
  assert.match(await warningOf(fake, 1), / of t-0, .*, t-9 and 15 more\. /);
});

test("soleReplicaWarning reports that it cannot list the topics", async () => {
  const fake = new FakeCluster();
  fake.frozen.add(1);
  assert.match(await warningOf(fake, 1), /^Warning: cannot check whether broker 1 has the only/);
});

test.run();
