// What a backup point contains, and what it shares with the previous one.
// Runs in test:full, for about 6 s.

import { Producer, unwrap } from "@odradek/client";
import { decodeBackupImage } from "@odradek/metadata/backup/image";
import { createBackup, verifyBackup } from "@odradek/operations/backup/backups";
import { AlterUserScramCredentials } from "@odradek/protocol/messages/alter_user_scram_credentials";
import { unsealSecrets } from "@odradek/tiered/backup/secrets";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BATCH_BYTES, PARTITION, TOPIC, valueAt } from "../tiered/tiered_cluster.ts";
import { BackupCluster, SECRET } from "./backup_cluster.ts";

const test = suite("backup uploads");

const COMPACTED = {
  settings: { "log.cleaner.backoff.ms": 200 },
  configs: {
    "cleanup.policy": "compact",
    "delete.retention.ms": "100",
    "min.cleanable.dirty.ratio": "0",
  },
};
const SMALL_INTERNAL_TOPICS = {
  "offsets.topic.num.partitions": 2,
  "transaction.state.log.num.partitions": 1,
};

/** Deletes the key "erased", and waits until compaction has removed its tombstone. */
async function erase(backups: BackupCluster): Promise<void> {
  await backups.put("erased", null);
  for (let i = 0; i < 18; i++) {
    await backups.put(`later ${i}`, valueAt(i));
    await backups.cluster.pass(200);
  }
}

test("only new bytes are uploaded, also of the active segment and by a new leader", async () => {
  const backups = await BackupCluster.start({ brokers: 3, settings: { "odradek.reactors": 2 } });
  const { cluster } = backups;
  assert.is((await backups.create()).sizeBytes, 0);
  await cluster.produce(12);
  assert.is((await backups.create()).uploadedBytes, 12 * BATCH_BYTES);
  await cluster.elect(2);
  await cluster.produce(1);
  assert.is((await backups.create()).uploadedBytes, BATCH_BYTES);
  await cluster.deleteRecords(7);
  assert.is((await backups.create()).uploadedBytes, 0);
  await backups.expectRecords(2, 0, 12);
  await backups.expectRecords(3, 0, 13);
  await backups.expectRecords(4, 7, 13);
});

test("a point has its own copy of tiered segments, which outlasts the topic", async () => {
  const backups = await BackupCluster.start({ configs: { "remote.storage.enable": "true" } });
  const { cluster } = backups;
  await cluster.produce(2);
  await backups.create();
  await cluster.produce(170);
  await cluster.tiered();
  assert.is((await backups.create()).uploadedBytes, 170 * BATCH_BYTES);
  assert.is(backups.keys(/\.page$/).length, 1);
  (await cluster.run(cluster.admin.deleteTopics([TOPIC]))).forEach(unwrap);
  await cluster.until(
    "it is swept",
    () => cluster.bucket.objects.size === backups.keys(/./).length,
  );
  await backups.expectRecords(2, 0, 172);
});

test("a key whose tombstone was removed between two points is not resurrected", async () => {
  const backups = await BackupCluster.start(COMPACTED);
  await backups.put("erased", "old");
  await backups.create();
  await erase(backups);
  await backups.create();
  assert.equal(await backups.records(1), [["erased", "old"]]);
  const expected = Array.from({ length: 18 }, (_, i) => [`later ${i}`, valueAt(i)]);
  assert.equal(await backups.records(2), expected);
  await backups.put("new", "value");
  assert.ok((await backups.create()).uploadedBytes < BATCH_BYTES);
});

test("compaction during an upload does not change what is uploaded", async () => {
  const backups = await BackupCluster.start(COMPACTED);
  for (let i = 0; i < 6; i++) await backups.put(`early ${i}`, valueAt(i));
  await backups.put("erased", "old");
  const { created, release } = await backups.createUntilPut(/\.log$/);
  await erase(backups);
  release();
  await backups.cluster.run(created);
  assert.equal((await backups.records(1)).slice(6), [["erased", "old"]]);
});

test("a log that has diverged from the previous point is uploaded again", async () => {
  const backups = await BackupCluster.start();
  const { cluster } = backups;
  await cluster.alter({ "unclean.leader.election.enable": "true" });
  await backups.put("lost", "with the disk");
  await backups.create();
  await cluster.wipe(1);
  await cluster.leads(1);
  await cluster.produce(3);
  await backups.create();
  await backups.expectRecords(2, 0, 3);
});

test("a point waits for the markers of an acknowledged commit", async () => {
  const backups = await BackupCluster.start({ settings: SMALL_INTERNAL_TOPICS });
  const { cluster } = backups;
  const producer = new Producer(backups.client, { transactionalId: "writer" });
  const { leader } = cluster;
  const { promise: released, resolve: release } = Promise.withResolvers<void>();
  await cluster.run(
    producer.transaction(async (one) => {
      await one.send({ topic: TOPIC, value: "committed" });
      void leader.holdWrites(() => released);
    }),
  );
  const created = createBackup(backups.client);
  await cluster.pass(1000);
  assert.match((await backups.status()).problem ?? "", /Waiting for the commit markers/);
  release();
  await cluster.run(created);
  assert.equal(
    (await backups.batches(1)).map(({ isControl }) => isControl),
    [false, true],
  );
});

test("offsets predate the records, and credentials need the secret", async () => {
  const backups = await BackupCluster.start({ settings: SMALL_INTERNAL_TOPICS });
  const { cluster } = backups;
  const commit = (offset: number) =>
    cluster.run(cluster.admin.alterGroupOffsets("readers", [{ ...PARTITION, offset }]));
  const salt = Buffer.from("a recognizable salt");
  const user = { name: "alice", mechanism: 1, iterations: 4096, salt, saltedPassword: salt };
  const body = { deletions: [], upsertions: [user] };
  await cluster.send(1, AlterUserScramCredentials, { version: 0, body });
  await cluster.produce(3);
  await commit(2);
  const { created, release } = await backups.createUntilPut(/\.log$/);
  await cluster.produce(3);
  await commit(6);
  release();
  await cluster.run(created);
  const point = await backups.point(1);
  assert.equal(
    point.groups.map((one) => [one.groupId, one.offsets[0]?.offset]),
    [["readers", 2]],
  );
  assert.not(cluster.bucket.objects.values().some((bytes) => Buffer.from(bytes).includes(salt)));
  const image = decodeBackupImage(point.metadata, unsealSecrets(point, SECRET));
  assert.equal(
    [...image.scramUsers.values()].map(({ name }) => name),
    ["alice"],
  );
  assert.equal(
    [...image.topics.values()].map(({ name }) => name),
    [TOPIC],
  );
  assert.throws(() => unsealSecrets(point, `${SECRET}!`), /another odradek.backup.secret/);
  assert.throws(() => unsealSecrets({ ...point, metadata: salt }, SECRET), /was changed/);
});

test("verification names damaged objects, and a full backup does not inherit them", async () => {
  const backups = await BackupCluster.start();
  const { cluster, client } = backups;
  const problemsOf = async (id: number, isDeep: boolean) =>
    (await cluster.run(verifyBackup(client, id, { isDeep }))).problems.join();
  await cluster.produce(12);
  await backups.create();
  const [missing = "", corrupt = ""] = backups.keys(/\.log$/);
  cluster.bucket.objects.delete(missing);
  cluster.bucket.objects.get(corrupt)?.fill(1, 100, 101);
  assert.match(await problemsOf(1, false), missing);
  assert.match(await problemsOf(1, true), corrupt);
  await backups.create({ isFull: true });
  assert.is(await problemsOf(2, true), "");
  for (const key of backups.keys(/logs.*manifest/)) cluster.bucket.objects.delete(key);
  assert.match(await problemsOf(2, false), /manifest\/.*does not exist/);
  await backups.create();
  await backups.expectRecords(3, 0, 12);
});

test.run();
