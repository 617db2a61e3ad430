// The schedule, retention and sweeps of backups, and changes of their coordinator.
// Runs in test:full, for about 5 s.

import { reason } from "@odradek/base";
import { withoutExpired } from "@odradek/broker/features/backup/retention";
import { unwrap } from "@odradek/client";
import { createBackup, deleteBackup, describeBackups } from "@odradek/operations/backup/backups";
import { backupHealth } from "@odradek/operations/backup/health";
import { readCatalog } from "@odradek/tiered/backup/reader";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BATCH_BYTES, TieredCluster, TOPIC } from "../tiered/tiered_cluster.ts";
import { BackupCluster } from "./backup_cluster.ts";

const test = suite("backup coordinator");

test("the next coordinator continues a rate-limited point from its saved manifest", async () => {
  const settings = { "odradek.backup.max.bytes.per.second": 5 * BATCH_BYTES };
  const backups = await BackupCluster.start({ brokers: 3, settings });
  const { cluster } = backups;
  await cluster.produce(40);
  const { created } = await backups.createUntilPut(/data\/0+30-.*\.log$/);
  const { points, running } = await backups.status();
  assert.equal(points, []);
  assert.ok(cluster.world.clock.now() - Number(running?.startedMs) > 4000);
  cluster.crash(1);
  assert.is((await cluster.run(created)).id, 1);
  await backups.expectRecords(1, 0, 40);
  const uploaded = [2, 3].map((id) => cluster.storages.get(id)?.metrics().backup?.uploadedBytes);
  assert.equal(uploaded.sort(), [0, 10 * BATCH_BYTES]);
});

test("a request during a backup waits for a new one", async () => {
  const backups = await BackupCluster.start();
  await backups.cluster.produce(1);
  const { release } = await backups.createUntilPut(/\.log$/);
  await backups.cluster.produce(1);
  const second = createBackup(backups.client);
  await backups.cluster.pass(500);
  release();
  await backups.expectRecords((await backups.cluster.run(second)).id, 0, 2);
});

test("deleting the previous point during a backup keeps the shared objects", async () => {
  const backups = await BackupCluster.start();
  const { cluster, client } = backups;
  await cluster.produce(7);
  await backups.create();
  await cluster.produce(7);
  const { created, release } = await backups.createUntilPut(/\.index$/);
  await cluster.run(deleteBackup(client, 1));
  await cluster.pass(3000);
  release();
  await cluster.run(created);
  await cluster.pass(3000);
  await backups.expectRecords(2, 0, 14);
  await cluster.run(deleteBackup(client, 2));
  await cluster.until("only the catalog is left", () => backups.keys(/./).length === 1);
});

test("a cancelled point stays invisible when its last PUT lands late", async () => {
  const backups = await BackupCluster.start();
  const { cluster, client } = backups;
  await cluster.produce(7);
  const { created, release } = await backups.createUntilPut(/catalog.*data/);
  await cluster.run(deleteBackup(client, 1));
  assert.is(await cluster.run(created.catch(reason)), "Backup 1 was cancelled");
  await cluster.until("it is swept", () => backups.keys(/logs/).length === 0);
  release();
  await cluster.pass(1000);
  assert.equal((await backups.status()).points, []);
});

test("a topic that is deleted during its upload is reported", async () => {
  const backups = await BackupCluster.start();
  const { cluster } = backups;
  await cluster.produce(7);
  const { created, release } = await backups.createUntilPut(/\.log$/);
  (await cluster.run(cluster.admin.deleteTopics([TOPIC]))).forEach(unwrap);
  await cluster.pass(500);
  release();
  await cluster.run(created);
  assert.equal((await backups.point(1)).skippedTopics, [TOPIC]);
});

test("a point notices records deleted and a schemas topic created meanwhile", async () => {
  const backups = await BackupCluster.start();
  const { cluster } = backups;
  await cluster.produce(90);
  const { created, release } = await backups.createUntilPut(/\.log$/);
  await cluster.produce(5);
  await cluster.deleteRecords(92);
  (await cluster.run(cluster.admin.createTopics([{ name: "_schemas" }]))).forEach(unwrap);
  release();
  const { topicCount, sizeBytes } = await cluster.run(created);
  assert.equal([topicCount, sizeBytes], [2, 3 * BATCH_BYTES]);
  assert.ok(cluster.logged(/Backup 1 lacks tiered-0 below offset 92/).length > 0);
});

test("scheduled points stay complete and expire while the store and its thread fail", async () => {
  const settings = { "odradek.backup.interval.ms": 1000, "odradek.backup.retention.ms": 5000 };
  const backups = await BackupCluster.start({ settings });
  const { cluster } = backups;
  const faults = { errorRate: 0.02, lostResponseRate: 0.02, latePutRate: 0.03, lateMsMax: 8000 };
  for (let round = 1; round <= 20; round++) {
    cluster.bucket.faults = { ...faults, jitterMs: 10 };
    await cluster.produce(3);
    if (round % 4 === 0) await cluster.deleteRecords(2 * round);
    if (round % 3 === 0) cluster.storages.get(1)?.restart();
    await cluster.pass(2000);
    cluster.bucket.faults = {};
    for (const { id } of (await backups.status()).points.slice(-2)) {
      const [stored] = (await backups.point(id)).topics[0]?.partitions ?? [];
      if (stored) await backups.expectRecords(id, stored.startOffset, stored.endOffset);
    }
  }
  await cluster.pass(20_000);
  const { points, problem } = await backups.status();
  assert.ok(problem === null && points.length >= 3 && points.length <= 7);
  await backups.expectRecords(points.at(-1)?.id ?? 0, 40, 60);
  assert.equal(backups.keys(/data\/0+[0-3]\d-.*\.log$/), []);
});

test("a new cluster with the same id leaves the backups alone", async () => {
  const old = await BackupCluster.start();
  await old.cluster.produce(3);
  await old.create();
  const backups = await BackupCluster.start({ seed: 2 });
  const { objects } = backups.cluster.bucket;
  await backups.status();
  objects.clear();
  for (const [key, bytes] of old.cluster.bucket.objects) objects.set(key, bytes);
  assert.match(String(await backups.create().catch(reason)), /another cluster with the same/);
  await backups.cluster.pass(3000);
  assert.equal(objects, old.cluster.bucket.objects);
  assert.is(backups.cluster.storages.get(1)?.metrics().backup?.lastPointMs, 0);
});

test("without its catalog, nothing is swept and a restore still finds the points", async () => {
  const backups = await BackupCluster.start();
  const { cluster, location } = backups;
  await cluster.produce(3);
  await backups.create();
  const { points } = await cluster.run(readCatalog(location));
  for (const key of backups.keys(/catalog.*manifest/)) cluster.bucket.objects.delete(key);
  const keys = backups.keys(/./);
  await cluster.pass(3000);
  assert.match((await backups.status()).problem ?? "", /backups but no catalog/);
  assert.equal(backups.keys(/./), keys);
  const warnings: string[] = [];
  const found = await cluster.run(readCatalog(location, (line) => warnings.push(line)));
  assert.equal([found.points, warnings.length], [points, 1]);
});

test("a cluster without backups says so, and writes none", async () => {
  const backups = new BackupCluster(await TieredCluster.start());
  assert.is(await backups.cluster.run(describeBackups(backups.client)), undefined);
  assert.match(String(await backups.create().catch(reason)), /set odradek.backup.enable/);
  assert.equal(backups.keys(/./), []);
});

test("a catalog that was rolled back neither hides nor sweeps the newer points", async () => {
  const backups = await BackupCluster.start();
  const { cluster, location } = backups;
  const { objects } = cluster.bucket;
  await backups.create();
  const old = new Map(objects);
  await cluster.produce(3);
  await backups.create();
  for (const key of backups.keys(/catalog.*manifest/)) objects.delete(key);
  for (const [key, bytes] of old) objects.set(key, bytes);
  const keys = backups.keys(/./);
  await cluster.pass(3000);
  assert.match(String(await backups.create().catch(reason)), /catalog is older than backup 2/);
  assert.equal(backups.keys(/./), keys);
  const warnings: string[] = [];
  const { points } = await cluster.run(readCatalog(location, (line) => warnings.push(line)));
  assert.equal([points.at(-1)?.id, warnings.length], [2, 1]);
});

test("a point from a wrong clock neither expires all others nor counts as recent", async () => {
  const backups = await BackupCluster.start();
  await backups.create();
  const catalog = await backups.cluster.run(readCatalog(backups.location));
  const [point] = catalog.points;
  assert.ok(point);
  const options = { intervalMs: 0, verifies: true, verifyingId: undefined };
  const kept = (times: number[], retentionMs = 40) => {
    const points = times.map((completedMs, id) => ({ ...point, id, completedMs }));
    const result = withoutExpired({ ...catalog, points, retentionMs }, options);
    return result.points.map(({ completedMs }) => completedMs);
  };
  assert.equal(kept([0, 10, 20, 30, 40, 9999]), [10, 20, 30, 40, 9999]);
  assert.equal(kept([0, 9999, 1, 9999, 2, 9999]), [0, 9999, 1, 9999, 2, 9999]);
  assert.equal(kept([9999, 0, 10, 20, 30, 40, 50, 60]), [20, 30, 40, 50, 60]);
  assert.equal(kept([0, 1, 2], 0), [2]);
  const status = { ...(await backups.status()), intervalMs: 1000 };
  assert.is(backupHealth(status, point.startedMs - 500).state, "ok");
  assert.is(backupHealth(status, point.startedMs - 9999).state, "overdue");
});

test("a request for a full backup does not accept an incremental one", async () => {
  const backups = await BackupCluster.start();
  const { cluster, client } = backups;
  await cluster.produce(3);
  await backups.create();
  const both = Promise.all([createBackup(client), createBackup(client, { isFull: true })]);
  const uploaded = (await cluster.run(both)).map(({ uploadedBytes }) => uploadedBytes);
  assert.equal(uploaded, [0, 3 * BATCH_BYTES]);
});

test("a point reports the records that were deleted before their upload began", async () => {
  const backups = await BackupCluster.start({ settings: { "odradek.reactors": 2 } });
  const { cluster } = backups;
  await cluster.produce(9);
  await cluster.deleteRecords(2);
  const { promise, resolve: release } = Promise.withResolvers<void>();
  cluster.bucket.intercept = ({ key }) => (key.startsWith("backup/logs/") ? promise : undefined);
  const created = createBackup(backups.client);
  await cluster.pass(1000);
  await cluster.deleteRecords(7);
  release();
  assert.is((await cluster.run(created)).shortenedPartitions, 1);
  assert.is((await backups.point(1)).topics[0]?.partitions[0]?.missedOffsets, 5);
  assert.is((await backups.create()).shortenedPartitions, 0);
});

test.run();
