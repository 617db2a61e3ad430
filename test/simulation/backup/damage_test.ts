// Backups after objects in the bucket were lost or damaged, and while a partition is offline.
// Runs in test:full, for about 5 s.

import { reason } from "@odradek/base";
import { unwrap } from "@odradek/client";
import { textBatch } from "@odradek/log/testing/batches";
import { createBackup, deleteBackup, verifyBackup } from "@odradek/operations/backup/backups";
import { backupHealth } from "@odradek/operations/backup/health";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BATCH_BYTES, TOPIC } from "../tiered/tiered_cluster.ts";
import { BackupCluster } from "./backup_cluster.ts";

const test = suite("backup damage");

for (const suffix of ["log", "index"]) {
  test(`a point does not inherit a missing or truncated ${suffix} object`, async () => {
    const backups = await BackupCluster.start();
    const { cluster } = backups;
    const { objects } = cluster.bucket;
    await cluster.produce(12);
    await backups.create();
    for (const bytes of [undefined, new Uint8Array(10)]) {
      const [key = ""] = backups.keys(RegExp(`${suffix}$`)).slice(-2);
      if (bytes === undefined) objects.delete(key);
      else objects.set(key, bytes);
      assert.is((await backups.create()).uploadedBytes, 12 * BATCH_BYTES);
      assert.is(cluster.logged(RegExp(`uploads tiered-0 again.*${key}`)).length, 1);
    }
    assert.is((await backups.create()).uploadedBytes, 0);
    await backups.expectRecords(4, 0, 12);
    const marks = (await backups.status()).points.map(({ isDamaged }) => isDamaged);
    assert.equal(marks, [true, true, false, false]);
    assert.is(cluster.storages.get(1)?.metrics().backup?.errors, 2);
  });
}

test("a failed verification shows in the health until the next point, which is full", async () => {
  const backups = await BackupCluster.start();
  const { cluster, client } = backups;
  const verify = (id: number) => cluster.run(verifyBackup(client, id, { isDeep: true }));
  const expectState = async (state: string): Promise<void> => {
    assert.is(backupHealth(await backups.status(), cluster.world.clock.now()).state, state);
    assert.is(cluster.storages.get(1)?.metrics().backup?.needsFullPoint, state === "damaged");
  };
  await cluster.produce(12);
  await backups.create();
  cluster.bucket.objects.get(backups.keys(/\.log$/)[0] ?? "")?.fill(1, 70, 80);
  assert.is((await backups.create()).uploadedBytes, 0);
  assert.is((await verify(1)).problems.length, 1);
  await expectState("damaged");
  // Point 2 still has the damaged object.
  await cluster.run(deleteBackup(client, 1));
  await cluster.stop(1);
  await cluster.start(1);
  await expectState("damaged");
  assert.is((await backups.create()).uploadedBytes, 12 * BATCH_BYTES);
  assert.equal((await verify(3)).problems, []);
  assert.is((await verify(2)).problems.length, 1);
  await expectState("ok");
  assert.is((await backups.create()).uploadedBytes, 0);
  const marked = (await backups.status()).points.filter(({ isDamaged }) => isDamaged);
  assert.is(marked.map(({ id }) => id).join(), "2");
});

test("a damaged manifest page does not block the next point", async () => {
  const backups = await BackupCluster.start();
  const { cluster } = backups;
  await cluster.produce(170);
  await backups.create();
  for (const key of backups.keys(/\.page$/)) cluster.bucket.objects.get(key)?.fill(1, 100, 101);
  await cluster.deleteRecords(160);
  await backups.create();
  await backups.expectRecords(2, 160, 170);
});

test("an offline partition delays a point, and the health names it", async () => {
  const backups = await BackupCluster.start({ brokers: 3 });
  const { cluster } = backups;
  const topics = [{ name: "single", replicas: [[3]] }];
  (await cluster.run(cluster.admin.createTopics(topics))).forEach(unwrap);
  for (const state of ["none", "failing"]) {
    await cluster.stop(3);
    let health = backupHealth(undefined, 0);
    const created = createBackup(backups.client, {
      progress: (status) => (health = backupHealth(status, cluster.world.clock.now())),
    });
    await cluster.pass(3000);
    assert.is(health.state, state);
    assert.match(health.problem ?? "", /single-0: It is offline.*start one of its replicas/);
    const impatient = await backups.create({ stallMsMax: 1000 }).catch(reason);
    assert.match(String(impatient), /no partition for 1 ?s.*single-0: It is offline/);
    await cluster.start(3);
    assert.is((await cluster.run(created)).partitionCount, 2);
  }
});

const IMPATIENT = { "odradek.backup.partition.timeout.ms": 2000 };

test("an offline partition makes points incomplete, and the last good one stays", async () => {
  const settings = { ...IMPATIENT, "odradek.backup.retention.ms": 1 };
  const backups = await BackupCluster.start({ brokers: 3, settings });
  const { cluster } = backups;
  const topics = [{ name: "single", replicas: [[3]] }];
  (await cluster.run(cluster.admin.createTopics(topics))).forEach(unwrap);
  await backups.create();
  await cluster.stop(3);
  for (const id of [2, 3, 4]) {
    await cluster.produce(1);
    assert.is((await backups.create()).exceptionCount, 1);
    await backups.expectRecords(id, 0, id - 1);
  }
  await cluster.pass(1000);
  const status = await backups.status();
  assert.is(status.points[0]?.id, 1);
  assert.not(status.points.some(({ id }) => id === 2));
  assert.match(status.exceptions.join(), /single-0.*It is offline/);
  assert.is(backupHealth(status, cluster.world.clock.now()).state, "incomplete");
  // Release 0.4.0 reads only version 1.
  const versions = backups
    .keys(/catalog.*\/data\//)
    .sort()
    .map((key) => {
      return /^odradek-snapshot (\d)/.exec(
        Buffer.from(cluster.bucket.objects.get(key) ?? []).toString(),
      )?.[1];
    });
  assert.equal([versions[0], versions.at(-1)], ["1", "2"]);
  await cluster.start(3);
  assert.is((await backups.create()).exceptionCount, 0);
  assert.is(backupHealth(await backups.status(), cluster.world.clock.now()).state, "ok");
});

test("a lost remote segment ends one partition early, and does not fill the bucket", async () => {
  const backups = await BackupCluster.start({ configs: { "remote.storage.enable": "true" } });
  const { cluster } = backups;
  const { objects } = cluster.bucket;
  await cluster.produce(17);
  await cluster.tiered();
  const [key = "", bytes] = [...objects].filter(([one]) => one.endsWith(".log"))[1] ?? [];
  objects.delete(key);
  for (const id of [1, 2, 3]) {
    assert.is((await backups.create()).exceptionCount, 1);
    await backups.expectRecords(id, 0, 5);
  }
  assert.is(backups.keys(/\.log$/).length, 1);
  objects.set(key, bytes as Uint8Array);
  assert.is((await backups.create()).exceptionCount, 0);
  await backups.expectRecords(4, 0, 17);
});

test("the background verification finds a changed byte, and the next point is intact", async () => {
  const settings = { "odradek.backup.verify.interval.ms": 5000 };
  const backups = await BackupCluster.start({ settings });
  const { cluster } = backups;
  const states = async (): Promise<string> => {
    const { points } = await backups.status();
    return points.map((one) => (one.isDamaged ? "damaged" : one.verifiedMs > 0)).join();
  };
  await cluster.produce(12);
  await backups.create();
  cluster.bucket.objects.get(backups.keys(/\.log$/)[0] ?? "")?.fill(1, 70, 80);
  await cluster.pass(40_000);
  assert.is(await states(), "damaged");
  assert.is((await backups.create()).uploadedBytes, 12 * BATCH_BYTES);
  await cluster.pass(40_000);
  assert.is(await states(), "damaged,true");
});

test("a topic that is deleted during a long backup is reported, but not as a delay", async () => {
  const backups = await BackupCluster.start();
  const { cluster } = backups;
  (await cluster.run(cluster.admin.createTopics([{ name: "slow" }]))).forEach(unwrap);
  await cluster.pass(500);
  await cluster.produce(1);
  await cluster.append(textBatch(["slow"]).bytes, "slow");
  const { topicId } = cluster.leader;
  const [deleted, slow] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  cluster.bucket.intercept = ({ key }) =>
    /logs.*manifest/.test(key) ? (key.includes(topicId) ? deleted : slow).promise : undefined;
  const created = createBackup(backups.client);
  await cluster.pass(1000);
  (await cluster.run(cluster.admin.deleteTopics([TOPIC]))).forEach(unwrap);
  await cluster.pass(500);
  deleted.resolve();
  await cluster.pass(1000);
  assert.is((await backups.status()).problem, null);
  slow.resolve();
  assert.is((await cluster.run(created)).skippedTopicCount, 1);
  assert.is(cluster.logged(/Backup 1 omits topic tiered/).length, 1);
});

test("verification rejects a point that the broker's secret cannot decrypt", async () => {
  const old = await BackupCluster.start();
  await old.create();
  const settings = { "odradek.backup.secret": "rotated ".repeat(5) };
  const { cluster, client } = await BackupCluster.start({ settings });
  await cluster.stop(1);
  for (const [key, bytes] of old.cluster.bucket.objects) cluster.bucket.objects.set(key, bytes);
  await cluster.start(1);
  const result = await cluster.run(verifyBackup(client, 1, { isDeep: false }).catch(reason));
  assert.match(String(result), /another odradek.backup.secret.*--without-secrets/);
});

test.run();
