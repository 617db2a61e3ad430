// Uploads, both retentions, DeleteRecords and the switches of a tiered topic on one broker.

import { appendOwn } from "@odradek/broker/replica/writing/append";
import { markerBatch, textBatch } from "@odradek/log/testing/batches";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BATCH_BYTES, TieredCluster, valueAt } from "./tiered_cluster.ts";

const test = suite("tiered retention");

const OFF = { "remote.storage.enable": "false", "remote.log.delete.on.disable": "true" };
const KEEP_LOCAL = { "local.retention.bytes": "-2" };

test("closed segments move to the store, and an idle partition sends no request", async () => {
  const cluster = await TieredCluster.start({ configs: { "retention.ms": "3600000" } });
  await cluster.produce(17);
  await cluster.tiered();
  const { localStartOffset, uploadedOffset, remoteBytes, localOnlyBytes } = cluster.status;
  assert.equal([localStartOffset, uploadedOffset], [15, 14]);
  assert.equal([remoteBytes, localOnlyBytes], [15 * BATCH_BYTES, 2 * BATCH_BYTES]);
  await cluster.expectRecords(0, 17);
  await cluster.pass(4000);
  const requests = { ...cluster.bucket.requests };
  await cluster.pass(3000);
  assert.equal({ ...cluster.bucket.requests }, requests);
});

test("an open transaction holds back its segment, which is stored with its abort", async () => {
  const cluster = await TieredCluster.start();
  const { leader } = cluster;
  const producer = { producerId: 7, producerEpoch: 0, isTransactional: true };
  await cluster.produce(6);
  const aborted = textBatch([valueAt(6)], { ...producer, baseSequence: 0 });
  await cluster.run(Promise.resolve(appendOwn(leader, aborted, { leaderEpoch: 0 })));
  await cluster.produce(10);
  await cluster.pass(1000);
  assert.equal([cluster.status.uploadedOffset, cluster.status.lagMs], [4, 0]);
  const marker = markerBatch({ ...producer, isCommit: false });
  await cluster.run(Promise.resolve(appendOwn(leader, marker, { leaderEpoch: 0 })));
  await cluster.produce(1);
  await cluster.tiered();
  const values = await cluster.consume();
  assert.equal([values.length, values.includes(valueAt(6))], [17, false]);
});

test("remote.copy.lag.bytes or remote.copy.lag.ms releases an upload", async () => {
  const lags = { "remote.copy.lag.ms": "4000", "remote.copy.lag.bytes": `${7 * BATCH_BYTES}` };
  const cluster = await TieredCluster.start({ configs: { ...KEEP_LOCAL, ...lags } });
  await cluster.produce(12);
  await cluster.pass(1000);
  assert.equal([cluster.status.uploadedOffset, cluster.status.lagMs], [4, 0]);
  await cluster.pass(4000);
  assert.equal([cluster.status.uploadedOffset, cluster.status.localStartOffset], [9, 0]);
});

test("an idle topic drains to the store, and then expires there", async () => {
  const configs = { ...KEEP_LOCAL, "local.retention.ms": "500", "retention.ms": "5000" };
  const cluster = await TieredCluster.start({ configs });
  await cluster.produce(7);
  await cluster.until("the disk is drained", () => cluster.leader.log.sizeBytes === 0);
  await cluster.expectRecords(0, 7);
  await cluster.until("all has expired", () => cluster.status.logStartOffset === 7);
  assert.equal([cluster.status.remoteBytes, cluster.status.uploadedOffset], [0, -1]);
});

test("Kafka 4.4.0: future timestamps do not keep uploaded segments on disk", async () => {
  const configs = { ...KEEP_LOCAL, "local.retention.ms": "1000", "remote.copy.lag.ms": "500" };
  const cluster = await TieredCluster.start({ configs });
  await cluster.produce(7, { timestamp: Math.floor(cluster.world.clock.now()) + 3_000_000 });
  await cluster.until("the disk is drained", () => cluster.leader.log.sizeBytes === 0, 5000);
  await cluster.expectRecords(0, 7);
});

test("DeleteRecords waits for the manifest, in either tier", async () => {
  const cluster = await TieredCluster.start();
  await cluster.produce(14);
  await cluster.tiered();
  assert.is(await cluster.deleteRecords(3), "NONE");
  cluster.bucket.faults = { isDown: true };
  assert.is(await cluster.deleteRecords(12, 500), "REQUEST_TIMED_OUT");
  assert.is(cluster.status.logStartOffset, 3);
  cluster.bucket.faults = {};
  assert.is(await cluster.deleteRecords(12, 20_000), "NONE");
  await cluster.produce(3);
  await cluster.tiered();
  await cluster.expectRecords(12, 17);
});

test("remote.log.copy.disable stops uploads, and retention covers both tiers", async () => {
  const cluster = await TieredCluster.start();
  await cluster.produce(6);
  await cluster.tiered();
  await cluster.alter({ ...KEEP_LOCAL, "remote.log.copy.disable": "true" });
  await cluster.produce(11);
  await cluster.pass(500);
  assert.equal([cluster.status.uploadedOffset, cluster.status.lagSegments], [4, 0]);
  await cluster.expectRecords(0, 17);
  await cluster.alter({ "retention.bytes": `${6 * BATCH_BYTES}` });
  await cluster.until("a local segment expires", () => cluster.leader.log.segments.length === 2);
  await cluster.alter({ "remote.log.copy.disable": "false", "local.retention.bytes": "1" });
  await cluster.tiered();
  await cluster.expectRecords(10, 17);
});

test("Kafka 4.4.0: after tiering is turned off and on, old uploads do not count", async () => {
  const configs = { "local.retention.bytes": `${10 * BATCH_BYTES}` };
  const cluster = await TieredCluster.start({ configs });
  await cluster.produce(17);
  await cluster.until("all is uploaded", () => cluster.status.uploadedOffset === 14);
  await cluster.until("a segment is deleted", () => cluster.status.localStartOffset === 5);
  await cluster.alter(OFF);
  assert.is(cluster.leader.log.logStartOffset, 5);
  cluster.bucket.faults = { isDown: true };
  await cluster.alter({ "remote.storage.enable": "true", "local.retention.bytes": "1" });
  await cluster.pass(1000);
  assert.equal([cluster.status.uploadedOffset, cluster.status.localStartOffset], [-1, 5]);
  cluster.bucket.faults = {};
  await cluster.tiered();
  await cluster.expectRecords(5, 17);
});

test.run();
