// A tiered partition on one broker, under faults of the store, the disk and the operator.
// Runs in test:full, for about 6 s.

import { isFull } from "@odradek/broker/directories/free_space";
import { unwrap } from "@odradek/client";
import { textBatch } from "@odradek/log/testing/batches";
import { FENCE_SEQUENCE, manifestKey, termOf } from "@odradek/tiered/format/keys";
import { repairManifest } from "@odradek/tiered/repair/manifest_repair";
import { partitionPrefixes } from "@odradek/tiered/testing/inspect";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { backUp, restore, rollBack } from "../cluster/outages/backups.ts";
import {
  BATCH_BYTES,
  PARTITION,
  TieredCluster,
  type TieredOptions,
  valueAt,
} from "./tiered_cluster.ts";

const test = suite("tiered faults");

/** The offsets below 10 are only in the store, and two more are local. */
async function filled(options?: TieredOptions): Promise<TieredCluster> {
  const cluster = await TieredCluster.start(options);
  await cluster.produce(12);
  await cluster.tiered();
  return cluster;
}

async function restart(cluster: TieredCluster, whileStopped?: () => void): Promise<void> {
  await cluster.stop(1);
  whileStopped?.();
  await cluster.start(1);
  await cluster.leads(1);
}

async function halted(cluster: TieredCluster, reason: RegExp): Promise<void> {
  await cluster.until("tiering halts", () => cluster.status.haltReason !== null);
  assert.match(cluster.status.haltReason ?? "", reason);
  assert.match(cluster.logged(/is halted/).join(), reason);
}

/** Holds all requests to the bucket until the returned function is called. */
function hang({ bucket }: TieredCluster): () => void {
  const { promise, resolve } = Promise.withResolvers<void>();
  bucket.intercept = () => promise;
  return resolve;
}

test("a hung store delays neither producers nor a restart, and shows as lag", async () => {
  const cluster = await filled();
  const { clock } = cluster.world;
  const release = hang(cluster);
  await cluster.produce(10);
  await cluster.pass(5000);
  const { lagSegments, lagBytes, lagMs } = cluster.status;
  assert.equal([lagSegments, lagBytes, lagMs > 4500], [2, 10 * BATCH_BYTES, true]);
  const startMs = clock.monotonic();
  await restart(cluster);
  await cluster.produce(1);
  assert.ok(clock.monotonic() - startMs < 5000);
  assert.equal([cluster.status.logStartOffset, cluster.status.lagSegments], [0, 2]);
  release();
  await cluster.tiered();
  await cluster.expectRecords(0, 23);
});

test("KAFKA-17062, KAFKA-17428: half-done uploads and deletions do not dangle", async () => {
  const cluster = await filled({ settings: { "odradek.fsync": "always" } });
  cluster.bucket.faults = { errorRate: 0.2, lostResponseRate: 0.2, latencyMs: 20 };
  for (let i = 0; i < 4; i++) {
    await cluster.produce(5);
    await cluster.pass(250);
    cluster.storages.get(1)?.restart();
  }
  cluster.bucket.faults = {};
  assert.is(await cluster.deleteRecords(10, 30_000), "NONE");
  cluster.crash(1);
  await restart(cluster);
  await cluster.tiered();
  await cluster.until("only live segments are left", () => cluster.storedSegments === 4);
  await cluster.expectRecords(10, 32);
});

test("the only replica continues after the uploaded records if its disk is wiped", async () => {
  const cluster = await filled();
  await cluster.wipe(1);
  await cluster.leads(1);
  await cluster.produce(7);
  await cluster.tiered();
  await cluster.expectRecords(0, 17);
});

test("a wrong bucket halts tiering, and keeps the log start", async () => {
  const cluster = await filled();
  const { objects } = cluster.bucket;
  const right = new Map(objects);
  await restart(cluster, () => objects.clear());
  await cluster.produce(5);
  await halted(cluster, /offsets 0 to 9 are neither on this broker nor in the store/);
  assert.equal([cluster.status.logStartOffset, cluster.status.localStartOffset], [0, 10]);
  await restart(cluster, () => {
    objects.clear();
    for (const [key, bytes] of right) objects.set(key, bytes);
  });
  await cluster.tiered();
  await cluster.expectRecords(0, 17);
});

test("a higher term halts tiering until the leader epoch exceeds it", async () => {
  const cluster = await filled();
  const { objects } = cluster.bucket;
  const [prefix = ""] = [...objects.keys()].flatMap((key) => /.*\/(?=manifest)/.exec(key) ?? []);
  const fence = manifestKey(prefix, { term: termOf(1, 0, 0), sequence: FENCE_SEQUENCE });
  objects.set(fence, new Uint8Array(0));
  await cluster.produce(5);
  await halted(cluster, /Another writer has taken over/);
  assert.is(cluster.status.localStartOffset, 10);
  await restart(cluster);
  await cluster.tiered();
  await cluster.expectRecords(0, 17);
});

/** A leader whose partition and checkpoints were rolled back unnoticed, from offset 22 to 12. */
async function diverged(): Promise<TieredCluster> {
  const cluster = await filled();
  const { disk } = cluster.machine(1);
  const isRolledBack = ({ path }: { path: string }): boolean =>
    /^\/(tiered-0|[^/]*checkpoint)/.test(path);
  await cluster.stop(1);
  const old = backUp(disk, "/data").filter(isRolledBack);
  await restart(cluster);
  await cluster.produce(10);
  await cluster.tiered();
  await restart(cluster, () => {
    const kept = backUp(disk, "/data").filter((entry) => !isRolledBack(entry));
    rollBack(disk, "/data", [...kept, ...old]);
  });
  await halted(cluster, /the store reaches offset 20/);
  await cluster.produce(15);
  await cluster.pass(1000);
  assert.equal([cluster.status.uploadedOffset, cluster.status.localStartOffset], [-1, 10]);
  return cluster;
}

test("a diverged leader halts until the records in the store are deleted", async () => {
  const cluster = await diverged();
  assert.is(await cluster.deleteRecords(15, 500), "REQUEST_TIMED_OUT");
  assert.is(await cluster.deleteRecords(20), "NONE");
  await cluster.tiered();
  assert.is(cluster.status.haltReason, null);
  await cluster.expectRecords(20, 27);
});

test("a restart does not end a halt, although the log has grown past the store", async () => {
  const cluster = await diverged();
  for (const _ of ["first", "second"]) {
    await restart(cluster);
    await halted(cluster, /the store reaches offset 20/);
    await cluster.pass(3000);
    assert.equal([cluster.status.uploadedOffset, cluster.status.localStartOffset], [-1, 10]);
  }
});

test("a repeated producer id is not taken for a retry of a remote batch", async () => {
  const cluster = await TieredCluster.start();
  const timestamp = Math.floor(cluster.world.clock.now());
  const header = { producerId: 7, producerEpoch: 0, baseSequence: 0, timestamp };
  await cluster.produce(1, header);
  await cluster.produce(11);
  await cluster.tiered();
  assert.is(await cluster.append(textBatch([valueAt(0)], header).bytes), 0);
  const other = textBatch(["other"], { ...header, timestamp: timestamp + 1 });
  for (const startOffset of [0, 5]) {
    assert.is(await cluster.deleteRecords(startOffset), "NONE");
    const failure = await cluster.append(other.bytes).catch((error) => error.actual);
    assert.is(failure, "OUT_OF_ORDER_SEQUENCE_NUMBER");
  }
});

test("a start before the objects are copied hides no remote record", async () => {
  const cluster = await filled();
  const { objects } = cluster.bucket;
  const copied = [...objects];
  await restart(cluster, () => objects.clear());
  await halted(cluster, /neither on this broker nor in the store/);
  for (const [key, bytes] of copied) objects.set(key, bytes);
  await restart(cluster);
  await cluster.tiered();
  await cluster.pass(5000);
  await cluster.expectRecords(0, 12);
});

test("a diverged leader halts until its own log is removed", async () => {
  const cluster = await diverged();
  await cluster.alter({ "unclean.leader.election.enable": "true" });
  await restart(cluster, () => cluster.machine(1).disk.tree.remove("/data/tiered-0"));
  await cluster.expectRecords(0, 20);
  assert.is(cluster.status.haltReason, null);
});

test("a copied directory keeps the store read-only until the operator confirms", async () => {
  const cluster = await filled();
  const { disk } = cluster.machine(1);
  const copy = (): void => restore(disk, "/data", backUp(disk, "/data"));
  await cluster.stop(1);
  const keys = [...cluster.bucket.objects.keys()];
  await restart(cluster, copy);
  await cluster.produce(5);
  await restart(cluster);
  await halted(cluster, /copied log directory/);
  await cluster.expectRecords(0, 17);
  assert.equal([...cluster.bucket.objects.keys()], keys);
  const [, key = "", value = ""] = /(\S+)=(\d+)/.exec(cluster.status.haltReason ?? "") ?? [];
  const change = { type: "broker", name: "", set: { [key]: value } } as const;
  (await cluster.run(cluster.admin.alterConfigs([change]))).forEach(unwrap);
  await cluster.tiered();
  await restart(cluster, copy);
  await halted(cluster, /copied log directory/);
});

test("a full volume drops the uploaded segments, and no others", async () => {
  const cluster = await TieredCluster.start({
    configs: { "local.retention.bytes": "-2" },
    settings: { "odradek.disk.reserve.bytes": 1_000_000 },
  });
  await cluster.produce(12);
  await cluster.until("all is uploaded", () => cluster.status.uploadedOffset === 9);
  cluster.bucket.faults = { isDown: true };
  await cluster.produce(10);
  const { faults } = cluster.machine(1).disk;
  faults.limit("/data", faults.usedBytes("/data") + 100_000);
  await cluster.until("the volume is full", () => isFull(cluster.leader.directory));
  await cluster.pass(3000);
  assert.is(cluster.status.localStartOffset, 10);
  cluster.bucket.faults = {};
  await cluster.expectRecords(0, 22);
});

test("KAFKA-16711: tiering continues after a move between log directories", async () => {
  const cluster = await filled({ settings: { "log.dirs": "/a,/b", "metadata.log.dir": "/meta" } });
  const release = hang(cluster);
  await cluster.produce(5);
  await cluster.pass(500);
  const path = cluster.leader.directory.path === "/a" ? "/b" : "/a";
  await cluster.run(cluster.admin.alterReplicaLogDirs([{ ...PARTITION, node: 1, path }]));
  await cluster.until("it has moved", () => cluster.leader.directory.path === path, 5000);
  release();
  await cluster.produce(5);
  await cluster.tiered();
  await restart(cluster);
  await cluster.expectRecords(0, 22);
});

test("tiering continues after moves between reactors", async () => {
  const cluster = await filled({ settings: { "odradek.reactors": 3 } });
  const owners = new Set([cluster.leader]);
  cluster.bucket.faults = { latencyMs: 50 };
  let count = 12;
  for (; owners.size < 4; count++) {
    assert.ok(count < 500, "the partition moves");
    await cluster.produce(1);
    await cluster.pass(200);
    await cluster.leads(1);
    owners.add(cluster.leader);
  }
  await cluster.tiered();
  await cluster.expectRecords(0, count);
});

/** Produces until the partition has moved `count` times, and calls `check` after each append. */
async function moveAround(cluster: TieredCluster, count: number, check = () => {}): Promise<void> {
  const owners = new Set([cluster.leader]);
  for (let i = 0; owners.size <= count; i++) {
    assert.ok(i < 2000, "the partition moves");
    await cluster.produce(1);
    await cluster.pass(200);
    await cluster.leads(1);
    owners.add(cluster.leader);
    check();
  }
}

test("moves between reactors neither delay nor hide the halt of a fenced leader", async () => {
  const cluster = await filled({ settings: { "odradek.reactors": 3 } });
  const { clock } = cluster.world;
  const [prefix = ""] = partitionPrefixes(cluster.bucket.objects);
  const fence = manifestKey(prefix, { term: termOf(9, 0, 0), sequence: FENCE_SEQUENCE });
  cluster.bucket.objects.set(fence, new Uint8Array(0));
  const startMs = clock.monotonic();
  while (clock.monotonic() - startMs < 20_000) await moveAround(cluster, 1);
  const isHalted = () => assert.match(cluster.status.haltReason ?? "", /has taken over/);
  isHalted();
  await moveAround(cluster, 3, isHalted);
  assert.is(cluster.logged(/is halted/).length, 1);
});

test("a move between reactors keeps the last error while the store hangs", async () => {
  const cluster = await filled({ settings: { "odradek.reactors": 3 } });
  cluster.bucket.faults = { errorRate: 1 };
  await cluster.produce(5);
  await cluster.until("an upload fails", () => cluster.status.storeError !== null);
  const release = hang(cluster);
  await moveAround(cluster, 3, () => assert.is.not(cluster.status.storeError, null));
  cluster.bucket.faults = {};
  release();
  await cluster.tiered();
  await cluster.until("the error is cleared", () => cluster.status.storeError === null);
});

function manifestsOf({ bucket }: TieredCluster): [string, Uint8Array][] {
  return [...bucket.objects].filter(([key]) => key.includes("/manifest/"));
}

/** The manifest is rolled back to end at 10, and `lacking` later records are only in the store. */
async function withOutdatedManifest(lacking = 10): Promise<TieredCluster> {
  const cluster = await filled();
  const { objects } = cluster.bucket;
  const old = manifestsOf(cluster);
  await cluster.produce(lacking);
  await cluster.tiered();
  await restart(cluster, () => {
    for (const [key] of manifestsOf(cluster)) objects.delete(key);
    for (const [key, bytes] of old) objects.set(key, bytes);
  });
  await halted(cluster, new RegExp(`offsets 10 to ${9 + lacking} are neither`));
  return cluster;
}

test("an outdated manifest does not turn the later segments into orphans", async () => {
  const cluster = await withOutdatedManifest();
  await cluster.pass(5000);
  assert.is(cluster.storedSegments, 4);
});

test("a wiped leader does not continue after an outdated manifest", async () => {
  const cluster = await withOutdatedManifest();
  await cluster.wipe(1);
  await cluster.pass(5000);
  assert.is(cluster.storedSegments, 4);
  assert.not(cluster.on(1).isLeader);
  assert.match(cluster.logged(/is unavailable/).join(), /ends at offset 10, but .* 15; see/);
});

test("a wiped leader recovers a last segment that the manifest lacks", async () => {
  const cluster = await withOutdatedManifest(5);
  await cluster.wipe(1);
  await cluster.leads(1);
  await cluster.pass(5000);
  await cluster.expectRecords(0, 15);
  assert.is(cluster.storedSegments, 3);
});

test("the status reports a lost object from a failed read until it is restored", async () => {
  const cluster = await filled();
  const { objects } = cluster.bucket;
  const [key, bytes] = [...objects].find(([name]) => name.endsWith(".log")) ?? [];
  assert.ok(key && bytes);
  objects.delete(key);
  assert.instance(await cluster.consume().catch((error) => error), Error);
  await cluster.produce(5);
  await cluster.tiered();
  await cluster.pass(1000);
  assert.match(cluster.status.storeError ?? "", key);
  objects.set(key, bytes);
  await cluster.until("the error has ended", () => cluster.status.storeError === null);
});

test("after DeleteRecords and a power loss, no record is appended below the start", async () => {
  const cluster = await filled();
  await cluster.produce(2);
  assert.is(await cluster.deleteRecords(13), "NONE");
  cluster.crash(1);
  const release = hang(cluster);
  await cluster.start(1);
  assert.is(cluster.on(1).log.endOffset, 14);
  release();
  await cluster.leads(1);
  await cluster.produce(7);
  await cluster.tiered();
  await cluster.expectRecords(13, 21);
});

test("the upload lag survives a restart, also if the manifest cannot be read", async () => {
  const cluster = await filled();
  const never = new Promise<void>(() => undefined);
  cluster.bucket.intercept = ({ key }) => (key.endsWith(".log") ? never : undefined);
  await cluster.pass(10_000);
  await cluster.produce(5);
  await cluster.pass(20_000);
  await restart(cluster);
  await cluster.until("the manifest is read", () => cluster.status.isConfirmed);
  const { lagMs } = cluster.status;
  assert.ok(lagMs >= 20_000 && lagMs < 30_000, `a lag of ${lagMs} ms`);
  await restart(cluster, () => hang(cluster));
  await cluster.pass(11_000);
  assert.ok(cluster.status.lagMs > lagMs + 11_000);
});

test("a repair replaces an outdated manifest, and a lost one of a wiped leader", async () => {
  const cluster = await withOutdatedManifest();
  const { bucket, world } = cluster;
  const [prefix = ""] = partitionPrefixes(bucket.objects);
  const options = { startOffset: 0, nowMs: 0, random: world.chance(), progress: () => undefined };
  const repair = async (): Promise<void> => {
    await cluster.run(repairManifest({ objects: bucket.connect(), prefix }, options));
    await restart(cluster);
    await cluster.produce(6);
    await cluster.tiered();
  };
  await repair();
  await cluster.expectRecords(0, 28);
  for (const [key] of manifestsOf(cluster)) bucket.objects.delete(key);
  await cluster.wipe(1);
  await cluster.until("it waits", () => cluster.logged(/but no manifest/).length > 0);
  await repair();
  await cluster.expectRecords(0, 31);
});

test.run();
