// The scrubber's repairs of tiered replicas.
// Runs in test:full, for about 3 s.

import { segmentFileName } from "@odradek/log/segments/parts";
import type { FileNode } from "@odradek/log/testing/simulated_file";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TieredCluster, TOPIC } from "../tiered_cluster.ts";

const test = suite("repairs of tiered replicas");

const pathOf = (baseOffset: number) => `/data/${TOPIC}-0/${segmentFileName(baseOffset, "log")}`;

/** Offsets 0 to 19 are uploaded, and those from 10 on are local. */
async function filled(brokers: 1 | 3): Promise<TieredCluster> {
  const settings = { "odradek.scrub.interval.ms": 4000 };
  const configs = { "local.retention.bytes": "2000" };
  const cluster = await TieredCluster.start({ brokers, settings, configs });
  await cluster.produce(22);
  await cluster.pass(2000);
  for (const { log } of cluster.replicas) assert.is(log.localStartOffset, 10);
  return cluster;
}

/** Flips a bit, and returns a function that reports whether it is restored. */
function damage(cluster: TieredCluster, id: number, baseOffset: number): () => boolean {
  const file = cluster.machine(id).disk.tree.find(pathOf(baseOffset)) as FileNode;
  const original = file.content[270] ?? 0;
  file.content[270] = original ^ 4;
  return () => file.content[270] === original;
}

function logs(cluster: TieredCluster, line: RegExp): Promise<void> {
  return cluster.until(`${line} is logged`, () => cluster.logged(line).length > 0, 120_000);
}

test("the only replica is patched from the bucket, once that is available", async () => {
  const cluster = await filled(1);
  cluster.bucket.faults = { isDown: true };
  const isRestored = damage(cluster, 1, 15);
  await logs(cluster, /Cannot repair segment/);
  cluster.bucket.faults = {};
  await logs(cluster, /replaced 1 batch from tiered storage/);
  assert.equal([isRestored(), cluster.leader.leaderEpoch], [true, 0]);
  await cluster.expectRecords(0, 22);
});

test("the leader's copy is used if the bucket has lost the object", async () => {
  const cluster = await filled(3);
  const { objects } = cluster.bucket;
  for (const key of objects.keys()) if (key.endsWith(".log")) objects.delete(key);
  const isRestored = damage(cluster, 2, 15);
  await logs(cluster, /replaced 1 batch with the leader's/);
  assert.ok(isRestored());
});

test("a replica with an unreadable first segment is rebuilt, and keeps its log start", async () => {
  const cluster = await filled(3);
  const heal = cluster.machine(2).disk.faults.fail(pathOf(10), ["read"]);
  await logs(cluster, /truncated to offset 0/);
  heal();
  await logs(cluster, /Rebuilding follower/);
  await cluster.elect(2);
  await cluster.expectRecords(0, 22);
});

test.run();
