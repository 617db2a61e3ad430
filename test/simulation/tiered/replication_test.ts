// Followers, elections and rebuilds of a tiered partition.
// Runs in test:full, for about 8 s.

import { appendOwn } from "@odradek/broker/replica/writing/append";
import { markerBatch, textBatch } from "@odradek/log/testing/batches";
import { CONFIG_RESOURCE, TIERING_ID_KEY } from "@odradek/metadata";
import type { Batch } from "@odradek/protocol/records/batch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CONTROLLER } from "../scenarios/scripted_cluster.ts";
import { BATCH_BYTES, TieredCluster, TOPIC, valueAt } from "./tiered_cluster.ts";

const test = suite("tiered replication");

const KEEP_LOCAL = { "local.retention.bytes": "-2" };
const UNCLEAN = { "unclean.leader.election.enable": "true" };

/** Broker 1 has uploaded the offsets below 15. Broker 2 has rolled at 2, 7 and 12, and leads. */
async function withOverlap(configs: Record<string, string> = {}): Promise<TieredCluster> {
  const cluster = await TieredCluster.start({ brokers: 3, configs: { ...KEEP_LOCAL, ...configs } });
  await cluster.produce(2);
  await cluster.run(cluster.on(2).holdWrites(() => cluster.on(2).log.roll()));
  await cluster.produce(15);
  await cluster.until("all is uploaded", () => cluster.status.uploadedOffset === 14);
  await cluster.elect(2);
  await cluster.pass(1000);
  return cluster;
}

test("KAFKA-20732: a new leader counts the overlap of the tiers once", async () => {
  const cluster = await withOverlap({ "retention.bytes": `${13 * BATCH_BYTES}` });
  assert.is(cluster.status.remoteBytes + cluster.status.localOnlyBytes, 17 * BATCH_BYTES);
  await cluster.expectRecords(0, 17);
  await cluster.produce(1);
  await cluster.until("one segment has expired on all replicas", () =>
    cluster.replicas.every(({ log }) => log.logStartOffset === 5),
  );
});

test("KAFKA-16890: segments of two leaders do not overlap, and give the right start", async () => {
  const cluster = await withOverlap();
  await cluster.produce(6);
  await cluster.alter({ "local.retention.bytes": "1" });
  await cluster.tiered();
  assert.is(cluster.status.remoteBytes, 22 * BATCH_BYTES);
  await cluster.alter({ "retention.bytes": `${7 * BATCH_BYTES}` });
  await cluster.pass(1000);
  await cluster.expectRecords(15, 23);
});

test("KAFKA-15351: an election keeps the log start, and does not wait for the store", async () => {
  const cluster = await TieredCluster.start({ brokers: 3 });
  await cluster.produce(12);
  await cluster.tiered();
  cluster.bucket.faults = { isDown: true };
  await cluster.produce(5);
  await cluster.pass(3000);
  await cluster.elect(2);
  await cluster.produce(5);
  for (const { log } of cluster.replicas) {
    assert.equal([log.logStartOffset, log.localStartOffset], [0, 10]);
  }
  const { uploadedOffset, lagBytes, lagMs } = cluster.status;
  assert.equal([uploadedOffset, lagBytes], [-1, 10 * BATCH_BYTES]);
  assert.ok(lagMs > 2000, `a lag of ${lagMs} ms`);
  cluster.bucket.faults = {};
  await cluster.tiered();
  await cluster.expectRecords(0, 22);
});

for (const [isEnabled, localStart] of [
  ["true", 20],
  ["false", 10],
] as const) {
  test(`a wiped broker rejoins at once with KIP-1023 ${isEnabled}, with producers`, async () => {
    const cluster = await TieredCluster.start({
      brokers: 3,
      settings: {
        "follower.fetch.last.tiered.offset.enable": isEnabled,
        "remote.log.manager.task.interval.ms": 3_600_000,
      },
    });
    const timestamp = Math.floor(cluster.world.clock.now());
    const idempotent = { producerId: 7, producerEpoch: 0, baseSequence: 0, timestamp };
    await cluster.produce(1, idempotent);
    await cluster.produce(21);
    await cluster.alter({ "local.retention.bytes": `${10 * BATCH_BYTES}` });
    await cluster.until("all is uploaded", () => cluster.status.uploadedOffset === 19);
    await cluster.wipe(3);
    await cluster.until("it is in sync", () => cluster.leader.inSyncCount === 3, 1000);
    const { log } = cluster.on(3);
    assert.equal([log.logStartOffset, log.localStartOffset], [0, localStart]);
    await cluster.elect(3);
    assert.is(await cluster.append(textBatch([valueAt(0)], idempotent).bytes), 0);
    await cluster.expectRecords(0, 22);
  });
}

test("a reassignment copies only what is not uploaded, and outlasts an outage", async () => {
  const cluster = await TieredCluster.start({ brokers: 3 });
  await cluster.reassign([1]);
  await cluster.produce(12);
  await cluster.tiered();
  cluster.bucket.faults = { isDown: true };
  await cluster.reassign([2]);
  await cluster.pass(2000);
  await cluster.produce(1);
  cluster.bucket.faults = {};
  await cluster.leads(2);
  assert.is(cluster.leader.log.sizeBytes, 3 * BATCH_BYTES);
  await cluster.expectRecords(0, 13);
});

test("an unclean leader with a shorter log continues after the uploaded records", async () => {
  const cluster = await TieredCluster.start({ brokers: 3, configs: UNCLEAN });
  await cluster.produce(3);
  for (const id of [2, 3]) await cluster.stop(id);
  await cluster.produce(14);
  await cluster.tiered();
  await cluster.stop(1);
  cluster.bucket.faults = { isDown: true };
  await cluster.start(2);
  await cluster.until("it waits", () => cluster.logged(/unavailable until it has read/).length > 0);
  assert.not(cluster.on(2).isLeader);
  cluster.bucket.faults = {};
  await cluster.leads(2);
  await cluster.produce(1);
  // The old leader truncates exactly its local segments, and keeps its log start.
  await cluster.start(1);
  await cluster.elect(1);
  assert.equal(cluster.logged(/Rebuilding follower/), []);
  await cluster.expectRecords(0, 16);
});

test("KAFKA-15241: a longer log of another lineage does not count as uploaded", async () => {
  const cluster = await TieredCluster.start({ brokers: 3, configs: UNCLEAN });
  await cluster.produce(3);
  for (const id of [2, 3]) await cluster.stop(id);
  cluster.bucket.faults = { isDown: true };
  for (let i = 0; i < 12; i++) await cluster.append(textBatch([valueAt(-1)]).bytes);
  await cluster.stop(1);
  cluster.bucket.faults = {};
  await cluster.start(2);
  await cluster.leads(2);
  await cluster.produce(9);
  await cluster.tiered();
  await cluster.stop(2);
  await cluster.start(1);
  await cluster.leads(1);
  assert.is(cluster.logged(/Rebuilding leader .* offset 3 has leader epoch/).length, 1);
  await cluster.expectRecords(0, 10);
});

test("a broker that was down while tiering was turned off and on starts afresh", async () => {
  const cluster = await TieredCluster.start({ brokers: 3 });
  await cluster.reassign([3]);
  await cluster.leads(3);
  await cluster.produce(12);
  await cluster.tiered();
  await cluster.stop(3);
  await cluster.alter({ "remote.storage.enable": "false", "remote.log.delete.on.disable": "true" });
  await cluster.alter({ "remote.storage.enable": "true" });
  await cluster.start(3);
  await cluster.leads(3);
  await cluster.produce(5);
  await cluster.tiered();
  await cluster.expectRecords(10, 17);
});

test("a wrong log start offset on the replicas deletes nothing, and is corrected", async () => {
  const cluster = await TieredCluster.start({ brokers: 3 });
  await cluster.produce(12);
  await cluster.tiered();
  for (const { log } of cluster.replicas) log.advanceStart(10);
  await cluster.elect(2);
  await cluster.until("all replicas have the start and epochs of the manifest", () =>
    cluster.replicas.every(({ log }) => log.logStartOffset === 0 && log.epochs.epochAt(0) === 0),
  );
  await cluster.expectRecords(0, 12);
});

test("a previous leader's start beyond the uploads halts tiering and deletes nothing", async () => {
  const cluster = await TieredCluster.start({ brokers: 3 });
  await cluster.produce(12);
  await cluster.tiered();
  cluster.leader.log.advanceStart(11);
  await cluster.produce(1);
  await cluster.elect(2);
  await cluster.pass(3000);
  assert.match(cluster.status.haltReason ?? "", /offsets 10 to 10 are neither/);
  assert.is(cluster.storedSegments, 2);
  assert.is(await cluster.deleteRecords(11), "NONE");
  assert.is(cluster.status.haltReason, null);
});

test("a follower deletes nothing while it cannot find the upload in the store", async () => {
  const cluster = await TieredCluster.start({ brokers: 3 });
  cluster.bucket.intercept = ({ client }) => {
    if (client === "node-3") throw new Error("access denied");
  };
  await cluster.produce(7);
  await cluster.pass(1000);
  assert.equal([cluster.on(2).log.localStartOffset, cluster.on(3).log.localStartOffset], [5, 0]);
});

test("Redpanda 9072: a change of leader during an upload leaves no orphans", async () => {
  const cluster = await TieredCluster.start({ brokers: 3 });
  await cluster.tiered();
  cluster.bucket.intercept = async ({ kind, key, client }) => {
    const isPublish = kind === "put" && key.includes("/manifest/") && client === "node-1";
    if (isPublish) await new Promise(() => undefined);
  };
  await cluster.produce(7);
  await cluster.until("a segment is stored", () => cluster.storedSegments === 1);
  await cluster.elect(2);
  await cluster.tiered();
  await cluster.until("the orphan is gone", () => cluster.storedSegments === 1);
  await cluster.expectRecords(0, 7);
});

test("a leader that starts beyond uploads unknown to it leaves them to retention", async () => {
  const cluster = await TieredCluster.start({ brokers: 3 });
  cluster.bucket.intercept = ({ client }) => {
    if (client === "node-2" && !cluster.on(2).isLeader) throw new Error("access denied");
  };
  await cluster.produce(12);
  await cluster.until("all is uploaded", () => cluster.status.uploadedOffset === 9);
  cluster.on(2).log.advanceStart(11);
  await cluster.elect(2);
  await cluster.pass(5000);
  assert.is(cluster.storedSegments, 2);
  assert.match(cluster.status.haltReason ?? "", /offsets 10 to 10 are neither/);
  await cluster.produce(1);
  await cluster.alter({ "retention.ms": "5000" });
  await cluster.until("the uploads have expired", () => cluster.storedSegments === 0);
  assert.is(cluster.status.haltReason, null);
  await cluster.expectRecords(11, 13);
});

for (const isCommit of [true, false]) {
  test(`an unclean leader keeps an uploaded ${isCommit ? "commit" : "abort"}`, async () => {
    const configs = { ...KEEP_LOCAL, ...UNCLEAN };
    const cluster = await TieredCluster.start({ brokers: 3, configs });
    const producer = { producerId: 7, producerEpoch: 0, isTransactional: true };
    const write = async (batch: Batch): Promise<void> => {
      const { leader } = cluster;
      await cluster.run(
        Promise.resolve(appendOwn(leader, batch, { leaderEpoch: leader.leaderEpoch })),
      );
    };
    const timestamp = Math.floor(cluster.world.clock.now());
    await write(textBatch([valueAt(0)], { ...producer, baseSequence: 0, timestamp }));
    await cluster.produce(5);
    for (const id of [2, 3]) await cluster.stop(id);
    await write(markerBatch({ ...producer, isCommit }));
    await cluster.until("it is uploaded", () => cluster.status.uploadedOffset === 4);
    const isMarkerSynced = cluster.leader.log.recoveryPoint === 7;
    await cluster.stop(1);
    for (const id of [2, 3]) await cluster.start(id);
    await cluster.leads(2);
    // The producer's next transaction has the other outcome.
    await write(markerBatch({ ...producer, isCommit: !isCommit }));
    await cluster.produce(1);
    await cluster.elect(3);
    const local = await cluster.consume();
    assert.is(local.includes(valueAt(0)), isCommit);
    await cluster.alter({ "local.retention.bytes": "1" });
    await cluster.tiered();
    assert.equal(await cluster.consume(), local);
    assert.ok(isMarkerSynced);
  });
}

test("a tiering id that an older controller has dropped can be restored", async () => {
  const cluster = await TieredCluster.start({ brokers: 3 });
  await cluster.produce(12);
  await cluster.tiered();
  const resource = { resourceType: CONFIG_RESOURCE.topic, resourceName: TOPIC };
  const record = { type: "ConfigRecord", ...resource, name: TIERING_ID_KEY, value: null } as const;
  const controller = cluster.machine(CONTROLLER).program?.controller;
  assert.ok(controller);
  await cluster.run(controller.decide(() => ({ records: [record], reply: undefined })));
  await cluster.pass(10_000);
  const [, id = ""] = /odradek\.tiering\.id=([\w-]+)/.exec(cluster.lines.join()) ?? [];
  await cluster.alter({ [TIERING_ID_KEY]: id });
  for (const broker of cluster.brokers) {
    await cluster.stop(broker);
    await cluster.start(broker);
  }
  await cluster.until("it has a leader", () => cluster.replicas.some(({ isLeader }) => isLeader));
  await cluster.produce(5);
  await cluster.tiered();
  await cluster.expectRecords(0, 17);
});

test("a topic with an unreadable tiering id keeps its records until it is repaired", async () => {
  const cluster = await TieredCluster.start({ brokers: 3 });
  await cluster.produce(12);
  await cluster.tiered();
  const resource = { resourceType: CONFIG_RESOURCE.topic, resourceName: TOPIC };
  const record = { type: "ConfigRecord", ...resource, name: TIERING_ID_KEY, value: "?" } as const;
  const controller = cluster.machine(CONTROLLER).program?.controller;
  assert.ok(controller);
  await cluster.run(controller.decide(() => ({ records: [record], reply: undefined })));
  await cluster.pass(10_000);
  assert.match(cluster.lines.join(), "Cannot read the config odradek.tiering.id of topic");
  assert.is(controller.unreadableStates, 1);
  const [, id = ""] = /odradek\.tiering\.id=([\w-]+)/.exec(cluster.lines.join()) ?? [];
  const restart = async (): Promise<void> => {
    for (const broker of cluster.brokers) {
      await cluster.stop(broker);
      await cluster.start(broker);
    }
  };
  await restart();
  await cluster.pass(10_000);
  await cluster.alter({ [TIERING_ID_KEY]: id });
  assert.is(controller.unreadableStates, 0);
  await restart();
  await cluster.until("it has a leader", () => cluster.replicas.some(({ isLeader }) => isLeader));
  await cluster.expectRecords(0, 12);
});

test("the remote records return when a mistyped tiering id is corrected", async () => {
  const settings = { "odradek.guards.exempt": TIERING_ID_KEY };
  const cluster = await TieredCluster.start({ brokers: 3, settings });
  await cluster.produce(12);
  await cluster.tiered();
  for (const id of ["q1Sh-9_ISia_zwGINzRvyQ", cluster.on(1).log.tier?.id ?? ""]) {
    await cluster.alter({ [TIERING_ID_KEY]: id });
    for (const broker of cluster.brokers) {
      await cluster.stop(broker);
      await cluster.start(broker);
    }
    await cluster.pass(20_000);
  }
  await cluster.produce(5);
  await cluster.tiered();
  await cluster.expectRecords(0, 17);
});

test("no record is lost if a mistyped tiering id is corrected after local retention", async () => {
  const settings = { "odradek.guards.exempt": TIERING_ID_KEY };
  const cluster = await TieredCluster.start({ brokers: 3, settings });
  const setId = async (id: string): Promise<void> => {
    await cluster.alter({ [TIERING_ID_KEY]: id });
    for (const broker of cluster.brokers) {
      await cluster.stop(broker);
      await cluster.start(broker);
    }
    await cluster.pass(20_000);
  };
  await cluster.produce(12);
  await cluster.tiered();
  const correctId = cluster.on(1).log.tier?.id ?? "";
  await setId("q1Sh-9_ISia_zwGINzRvyQ");
  await cluster.produce(10);
  await cluster.tiered();
  const saved = await cluster.consume(cluster.leader.log.logStartOffset);
  await setId(correctId);
  assert.match(cluster.logged(/is halted/).join(), "neither on this broker nor in the store");
  assert.ok(cluster.leader.log.logStartOffset >= 10);

  // "Keep the store" in docs/recover/tiered_storage.md.
  await cluster.alter(UNCLEAN);
  for (const broker of cluster.brokers) await cluster.stop(broker);
  for (const broker of cluster.brokers)
    cluster.machine(broker).disk.tree.remove(`/data/${TOPIC}-0`);
  for (const broker of cluster.brokers) await cluster.start(broker);
  await cluster.until("it has a leader", () => cluster.replicas.some(({ isLeader }) => isLeader));
  await cluster.expectRecords(0, 10);
  for (const value of saved) await cluster.append(textBatch([value]).bytes);
  await cluster.tiered();
  await cluster.expectRecords(0, 22);
});

test.run();
