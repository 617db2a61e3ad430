// The guards of `cluster unregister`, against a fake cluster.

import { Admin } from "@odradek/client";
import { FakeCluster } from "@odradek/client/testing/fake_cluster";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { replicaWarnings } from "./unregister.ts";

const test = suite("cluster unregister");

async function outcome(fake: FakeCluster, id: number, force = false): Promise<string> {
  const admin = new Admin(fake.cluster({ callTimeoutMs: 1000 }));
  const warnings = replicaWarnings(admin, id, force).catch((error: Error) => [
    `! ${error.message}`,
  ]);
  return (await fake.clock.runFor(warnings)).join("\n");
}

test("a last replica needs --force, and other replicas get a warning", async () => {
  const fake = new FakeCluster({ nodes: 3 });
  fake.addTopic("single", 2);
  for (const partition of fake.addTopic("pair", 3).partitions) {
    Object.assign(partition, { replicas: [3, 2], inSync: [3, 2] });
  }
  assert.match(await outcome(fake, 2), /^! Broker 2 has the last .* \(single-1\)\. .*--force/);
  assert.match(await outcome(fake, 2, true), /^broker 2 has the last .*\n.* still a replica of 3 /);
  assert.match(await outcome(fake, 3), /^broker 3 is still a replica of 3 partitions \(pair-0, /);
  assert.is(await outcome(fake, 4), "");
});

test("a replica that is out of sync does not count", async () => {
  const fake = new FakeCluster({ nodes: 3 });
  for (const partition of fake.addTopic("t", 1).partitions) {
    Object.assign(partition, { replicas: [1, 2], inSync: [1] });
  }
  assert.match(await outcome(fake, 1), /^! Broker 1 has the last in-sync replica/);
  assert.match(await outcome(fake, 2), /^broker 2 is still a replica/);
});

test("a replica on an unregistered broker does not count", async () => {
  const fake = new FakeCluster({ nodes: 3 });
  for (const partition of fake.addTopic("t", 25).partitions) partition.replicas = [1, 7];
  assert.match(await outcome(fake, 1), /^! .* of 25 partitions \(t-0, .*, and 20 more\)/);
});

test("a check that fails is a warning", async () => {
  const fake = new FakeCluster();
  fake.frozen.add(1);
  assert.match(await outcome(fake, 1), /^cannot check whether broker 1 has the last replica/);
});

test.run();
