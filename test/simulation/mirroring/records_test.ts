// What a mirror's log contains, and when it halts. Tickets name the same bug in other systems.
// Runs in test:full, for about 15 s.

import { loadCopyAppends } from "@odradek/broker/features/restore/load";
import { appendOwn } from "@odradek/broker/replica/writing/append";
import { unwrap } from "@odradek/client";
import { loadCopyDecisions } from "@odradek/controller/requests/copies";
import { readMarker } from "@odradek/log/producers/markers";
import { textBatch } from "@odradek/log/testing/batches";
import { createBackup } from "@odradek/operations/backup/backups";
import { planLink } from "@odradek/operations/mirroring/links";
import { alterLink } from "@odradek/operations/mirroring/requests";
import { verifyLink } from "@odradek/operations/mirroring/verify";
import { executeRestore } from "@odradek/operations/restore/execute";
import { OffsetForLeaderEpoch } from "@odradek/protocol/messages/offset_for_leader_epoch";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import { buildMessages } from "@odradek/protocol/testing/messages";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { backUp, restore } from "../cluster/outages/backups.ts";
import { batchAt, MemorySource } from "../restore/memory_source.ts";
import { assertFails, assertIdentical, scenariosOf } from "./scenario.ts";
import { batchesOf, bytesOf, PARTITION, type Site, TOPIC, WITH_STORE } from "./site.ts";

await Promise.all([loadCopyAppends(), loadCopyDecisions()]);

const test = suite("mirrored records");
const scenario = scenariosOf(test);
const REPLICATED = { b: { brokers: 3 } };
const COMPACTED = {
  "cleanup.policy": "compact",
  "internal.segment.bytes": "200",
  "min.cleanable.dirty.ratio": "0.01",
};

async function deleteBefore({ admin }: Site, offset: number): Promise<void> {
  (await admin.deleteRecords([{ ...PARTITION, offset }])).forEach(unwrap);
}

async function offsetAt({ admin }: Site, timestamp: number) {
  return [...(await admin.listOffsets([{ ...PARTITION, timestamp }])).values()].map(unwrap)[0];
}

/** The plan must name the loss. */
async function followLogStart({ context }: Site): Promise<void> {
  const { obstacles, settings } = await planLink(context, "a", { followsLogStart: true });
  assert.match(obstacles.join(), "--allow-data-loss");
  await alterLink(context, { link: "a", action: "create", settings });
}

function diskOf({ nodes: { machines } }: Site) {
  assert.ok(machines[0]);
  return machines[0].disk;
}

scenario("all codecs, new topics, partitions and configs are copied", {}, async (a, b) => {
  for (const compression of ["none", "gzip", "snappy", "lz4", "zstd"] as const) {
    await a.admin.alterConfigs([
      {
        type: "topic",
        name: TOPIC,
        set: { "compression.type": compression.replace("none", "producer") },
      },
    ]);
    await a.produce([compression]);
  }
  await b.mirror(a, { excludedTopicPattern: "private.*" });
  await assertIdentical(a, b);
  assert.is((await batchesOf(b.leader())).map(({ codec }) => codec).join(""), "01234");
  assert.is(b.leader().topicId, a.leader().topicId);
  await Promise.all([a.createTopic("later"), a.createTopic("private-1")]);
  await a.admin.createPartitions([{ name: TOPIC, partitions: 2 }]);
  await a.admin.alterConfigs([{ type: "topic", name: TOPIC, set: { "retention.ms": "-1" } }]);
  await a.connect().producer().send({ topic: TOPIC, partition: 1, value: "x" });
  await b.eventually(() => assert.is(b.leader(TOPIC, 1).config.retentionMs, -1));
  await assertIdentical(a, b);
  assert.equal([b.replicas("later").length, b.replicas("private-1").length], [1, 0]);
});

scenario("a mirror rejects every write, and blocks no transactional id", {}, async (a, b) => {
  await a.produce("abc");
  await b.mirror(a);
  await b.catchUp(a);
  await assertFails(b.produce("x"), /read-only mirror/);
  await assertFails(deleteBefore(b, 1), /policy/i);
  await assertFails(b.admin.createPartitions([{ name: TOPIC, partitions: 2 }]), /read-only/);
  await assertFails(b.admin.deleteTopics([TOPIC]), /read-only/);
  await assertFails(b.alter("delete"), /still mirrors/);
  const unmark = { type: "topic", name: TOPIC, unset: ["odradek.mirroring.source"] } as const;
  await assertFails(b.admin.alterConfigs([unmark]), /the controller maintains it/);
  const set = { "odradek.mirror.a.bootstrap.servers": "c-1:9092" };
  await assertFails(b.admin.alterConfigs([{ type: "broker", name: "1", set }]), /dynamically/);
  await b.createTopic("local");
  const write = (topic: string) =>
    b.client
      .producer({ transactionalId: "t" })
      .transaction((one) => one.send({ topic, value: "" }));
  await assertFails(write(TOPIC), /read-only/);
  await write("local");
  await assertIdentical(a, b);
});

// Redpanda 30785, brod 263, kafka-python 1390.
scenario("gaps and a start beyond 2^32 survive elections", REPLICATED, async (a, b) => {
  const [first, last] = [5e9, 5e9 + 90];
  const batches = [first, first + 5, last].map((offset) => batchAt(offset));
  const source = new MemorySource({ gaps: { batches, startOffset: first, endOffset: last + 9 } });
  await executeRestore(a.context, { source, topic: "gaps" });
  await b.mirror(a);
  for (const value of "xy") {
    await b.catchUp(a, "gaps");
    await b.restart(b.leader("gaps").leaderId, () => a.produce(value, "gaps"));
  }
  await assertIdentical(a, b, "gaps");
  for (const { log } of b.replicas("gaps")) assert.is(log.logStartOffset, first);
  assert.is((await verifyLink(b.context, "a", ["gaps"]))[0]?.equalRecords, 5);
});

// Redpanda 30996.
scenario("the log start is copied at first, and later only on request", {}, async (a, b) => {
  const producer = a.client.producer();
  await Promise.all([..."abcd"].map((value) => producer.send({ ...PARTITION, value })));
  await deleteBefore(a, 1);
  await b.mirror(a);
  await assertIdentical(a, b);
  await deleteBefore(a, 3);
  await b.pass(3000);
  assert.is(b.leader().log.logStartOffset, 1);
  await followLogStart(b);
  await b.eventually(() => assert.is(b.leader().log.logStartOffset, 3));
});

// Redpanda 14402, 30285 and 29861.
scenario("consumers see the source's epochs and timestamps", {}, async (a, b) => {
  await a.produce("ab");
  await a.restart();
  await a.produce("c");
  await b.mirror(a);
  await b.catchUp(a);
  await b.restart();
  for (const time of [-1, -2, 0, 2 ** 50]) {
    assert.equal(await offsetAt(b, time), await offsetAt(a, time));
  }
  const endOf = async (leaderEpoch: number) => {
    const topics = [{ topic: TOPIC, partitions: [{ partition: 0, leaderEpoch }] }];
    const response = await b.client.ask({ node: 1 }, OffsetForLeaderEpoch, { topics });
    return response.topics[0]?.partitions[0]?.endOffset;
  };
  assert.equal([await endOf(0), await endOf(a.leader().leaderEpoch)], [2n, 3n]);
});

scenario("compaction at the source is no divergence", { configs: COMPACTED }, async (a, b) => {
  await a.produce("aaa");
  await b.mirror(a);
  await b.catchUp(a);
  await b.restart(1, async () => {
    await a.produce("aaaaaabcd");
    await a.eventually(() => assert.ok((a.leader().log.compactedTo ?? 0) > 6));
  });
  await b.catchUp(a);
  const [result] = await verifyLink(b.context, "a");
  assert.ok(result?.difference === null && result.equalRecords >= 4);
});

const SHORT_LIVED = { configs: { ...COMPACTED, "delete.retention.ms": "5000" } };
scenario("a mirror that may have missed tombstones halts", SHORT_LIVED, async (a, b) => {
  await a.produce("aa");
  await b.mirror(a);
  await b.catchUp(a);
  await b.alter("pause");
  await a.produce("bbbbbbcd");
  await a.pass(10_000);
  await b.alter("resume");
  await b.reports(/halted.*delete\.retention\.ms/);
  await a.produce("aefg");
  await a.pass(3000);
  await b.resync(TOPIC, true);
  await b.catchUp(a);
  // A gap at offset 0 is not a log start, also for the next leader.
  await b.restart();
  await b.catchUp(a);
  assert.ok((await batchesOf(b.leader()))[0]?.baseOffset);
  assert.is(b.leader().log.logStartOffset, 0);
});

for (const [name, rewritten] of Object.entries({ shorter: "", "as long": "xy", longer: "xyz" })) {
  scenario(`a source that loses records and is then ${name} halts it`, {}, async (a, b) => {
    await a.produce("ab");
    let saved: ReturnType<typeof backUp> = [];
    await a.restart(1, () => (saved = backUp(diskOf(a), "/data")));
    await a.produce("cd");
    await b.mirror(a);
    await b.catchUp(a);
    const [copied, { topicId }] = [await bytesOf(b.leader()), b.leader()];
    await b.alter("pause");
    await a.restart(1, () => restore(diskOf(a), "/data", saved));
    await a.produce(rewritten);
    await b.alter("resume");
    await b.reports(/halted.*source was truncated.*\(partition 0\)/);
    assert.is((await verifyLink(b.context, "a"))[0]?.difference?.offset, 2);
    await assertFails(b.promote(), /truncated/);
    await b.alter("resume");
    await b.reports(/halted/);
    assert.is(await bytesOf(b.leader()), copied);
    await assertFails(b.resync(), /offsets 2 to 3.*--discard-writes/);
    await b.resync(TOPIC, true);
    await assertIdentical(a, b);
    assert.is.not(b.leader().topicId, topicId);
  });
}

/** The leader appends a batch that no follower gets, and returns after `meanwhile`. */
async function withUncommitted(b: Site, batch: Batch, meanwhile: () => Promise<unknown>) {
  const { log, leaderId } = b.leader();
  log.append([batch]);
  b.nodes.machines[leaderId - 1]?.crash("kill");
  await b.restart(leaderId, meanwhile);
  await b.inSync();
}

scenario("a replica discards a batch that the source has replaced", REPLICATED, async (a, b) => {
  await a.produce("a");
  await b.mirror(a);
  await b.catchUp(a);
  await withUncommitted(b, batchAt(1), async () => {
    await a.produce("b");
    await b.eventually(() => assert.is(b.leader().highWatermark, 2));
  });
  await assertIdentical(a, b);
});

scenario(
  "replicas with messages without epochs agree after a failover",
  REPLICATED,
  async (a, b) => {
    const message = (baseOffset: number) =>
      readBatches(
        buildMessages([{ timestamp: a.world.clock.now() }], { magic: 1, baseOffset }),
      ).next().value as Batch;
    a.leader().log.append([message(0)]);
    await a.restart();
    await b.mirror(a);
    await assertIdentical(a, b);
    await withUncommitted(b, message(1), async () => {
      await b.eventually(() => b.leader());
      await b.failOver();
      assert.is(await b.produce("b"), 1);
    });
    for (const replica of b.replicas())
      assert.is(await bytesOf(replica), await bytesOf(b.leader()));
  },
);

scenario("a deleted topic, a recreated one and another cluster halt it", {}, async (a, b) => {
  await a.produce("ab");
  await b.mirror(a);
  await b.catchUp(a);
  const copied = await bytesOf(b.leader());
  await a.admin.deleteTopics([TOPIC]);
  await b.reports(/halted.*deleted the topic/);
  await assertFails(b.resync(), /has no topic.*mirror failover a --topic orders/);
  await assertFails(b.promote(), /deleted the topic\n.*mirror failover a --topic orders/);
  await a.createTopic(TOPIC, { "retention.bytes": "1" });
  await a
    .connect()
    .producer()
    .send({ ...PARTITION, value: "x" });
  await a.admin.alterGroupOffsets("readers", [{ ...PARTITION, offset: 1 }]);
  await b.reports(/halted.*recreated the topic/);
  await b.pass(6000);
  assert.equal(
    [b.leader().config.retentionBytes, await b.admin.listGroupOffsets("readers")],
    [-1, []],
  );
  a.settings["cluster.id"] = "other".padEnd(22, "A");
  await a.restart(1, () => restore(diskOf(a), "/data", []));
  await b.reports(/halted.*source was replaced/);
  assert.is(await bytesOf(b.leader()), copied);
});

scenario("records that the source deletes before they are copied halt it", {}, async (a, b) => {
  await a.produce("ab");
  await b.mirror(a);
  await b.catchUp(a);
  await b.restart(1, async () => deleteBefore(a, await a.produce("cde")));
  await b.reports(/halted.*deleted offsets 2 to 3/);
  const [result] = await verifyLink(b.context, "a");
  assert.equal([result?.difference, result?.skippedOffsets], [null, 2]);
});

scenario("a purged repartition topic continues, and a first copy on request", {}, async (a, b) => {
  const topic = "app-repartition";
  await a.createTopic(topic, { "retention.ms": "-1" });
  await a.restart();
  await a.produce("ab", topic);
  await b.mirror(a);
  await b.catchUp(a, topic);
  await b.restart(1, async () => {
    await a.produce("cd", topic);
    await a.admin.deleteRecords([{ topic, partition: 0, offset: 4 }]);
  });
  await b.eventually(() => assert.is(b.leader(topic).log.logStartOffset, 4));
  await b.restart(1, () => a.produce("e", topic));
  await assertIdentical(a, b, topic);
  await a.produce("abcdefgh");
  await b.mirror(a, { bytesPerSecond: 50 });
  await b.resync();
  await b.eventually(() => assert.is(b.leader().log.endOffset, 1));
  await deleteBefore(a, 6);
  await b.reports(/halted.*first copy continues once/);
  assert.is(await b.readCommitted(), "a");
  await followLogStart(b);
  await b.eventually(() => assert.is(b.leader().log.logStartOffset, 6));
  await assertIdentical(a, b);
});

scenario("a backlogged topic with an idle partition starves no other", {}, async (a, b) => {
  const topics = ["one", "two"];
  for (const topic of topics) {
    await a.createTopic(topic, {}, 2);
    await a.produce("abcdefghijklmnop", topic);
  }
  await b.mirror(a, { bytesPerSecond: 70 });
  await b.pass(10_000);
  for (const topic of topics) assert.ok(2 < b.leader(topic).log.endOffset, topic);
});

scenario("a link keeps to its rate", {}, async (a, b) => {
  await a.produce(Array.from({ length: 20 }, () => "x".repeat(465)));
  await b.mirror(a, { bytesPerSecond: 2000 });
  await b.pass(6000);
  const { sizeBytes } = b.leader().log;
  assert.ok(Math.abs(sizeBytes - 10_000) <= 4000, `${sizeBytes} bytes`);
  await b.mirror(a, { bytesPerSecond: 1 });
  await b.pass(3000);
  await b.mirror(a, { bytesPerSecond: 0 });
  await b.catchUp(a);
});

scenario("a mirror that an older release has written to halts", {}, async (a, b) => {
  await b.mirror(a);
  await b.catchUp(a);
  b.leader().log.append([textBatch(["local"], { leaderEpoch: b.leader().leaderEpoch })]);
  await b.restart();
  await b.reports(/halted.*rollback/);
});

scenario("a transaction whose marker the source has removed halts it", {}, async (a, b) => {
  await b.mirror(a);
  const open = { producerId: 7, producerEpoch: 0, baseSequence: 0, isTransactional: true };
  await appendOwn(a.leader(), batchAt(0, open), { leaderEpoch: a.leader().leaderEpoch });
  await b.catchUp(a);
  const marker = { producerId: 7, epoch: 0, coordinatorEpoch: 0, isCommit: true };
  a.leader().log.producers.end({ ...marker, offset: 0, timestamp: 1 });
  await a.produce("a");
  await b.reports(/halted.*removed the marker of the transaction at 0/);
});

const TIERED = {
  "remote.storage.enable": "true",
  "internal.segment.bytes": "300",
  "local.retention.bytes": "1",
};
const STORES = {
  a: { settings: WITH_STORE },
  b: { settings: WITH_STORE, brokers: 3 },
  configs: TIERED,
};
scenario("a tiered topic is mirrored, tiered again and backed up", STORES, async (a, b) => {
  const isTiered = (site: Site) => () => assert.ok(site.leader().log.localStartOffset > 15);
  await a.produce("abcdefghijklmnopqrstuvwxyz");
  await deleteBefore(a, 2);
  await a.eventually(isTiered(a));
  const topicConfigs = Object.entries(TIERED).map(([name, value]) => ({ name, value }));
  await b.mirror(a, { topicConfigs });
  await b.eventually(isTiered(b));
  await b.catchUp(a);
  assert.is(b.leader().log.logStartOffset, 2);
  assert.is((await verifyLink(b.context, "a"))[0]?.equalRecords, 24);
  const { topicCount, sizeBytes } = await createBackup(b.client);
  assert.ok(topicCount === 1 && sizeBytes >= 24 * 70);
  await b.promote();
  assert.is(await b.produce("!"), 26);
});

const TIERING = { topicConfigs: Object.entries(TIERED).map(([name, value]) => ({ name, value })) };

const ONE_STORE = { b: { settings: WITH_STORE } };

/** Leaves a paused mirror that has lost the marker of an uploaded transaction. */
async function loseMarker(a: Site, b: Site, isCommit = true): Promise<void> {
  await b.mirror(a, TIERING);
  await b.catchUp(a);
  const ended = a.client.producer({ transactionalId: "t" }).transaction(async ({ send }) => {
    for (const value of "abcdefghij") await send({ ...PARTITION, value });
    if (!isCommit) throw new Error("withdrawn");
  });
  await (isCommit ? ended : assertFails(ended, /withdrawn/));
  await b.eventually(() => assert.ok(b.leader().log.localStartOffset > 4));
  await b.alter("pause");
  const { log } = b.leader();
  assert.ok(log.localStartOffset < 10);
  b.nodes.machines[0]?.crash("kill");
  await b.restart(1, () => {
    const kept = backUp(diskOf(b), log.directory).filter(({ path }) => path.endsWith(".metadata"));
    restore(diskOf(b), log.directory, kept);
  });
  await b.eventually(() => assert.ok(b.leader().log.endOffset <= 10));
}

scenario("a rebuild from the store writes no marker", ONE_STORE, async (a, b) => {
  await loseMarker(a, b);
  await b.alter("resume");
  await b.catchUp(a);
  assert.is((await verifyLink(b.context, "a"))[0]?.equalRecords, 11);
});

async function endsWithCommit(b: Site): Promise<boolean | undefined> {
  await b.eventually(() => assert.is(b.leader().lastStableOffset, b.leader().log.endOffset));
  return (await batchesOf(b.leader())).map(readMarker).at(-1)?.isCommit;
}

for (const [outcome, isCommit] of Object.entries({ commit: true, abort: false })) {
  scenario(`a failover after a rebuild keeps the stored ${outcome}`, ONE_STORE, async (a, b) => {
    await loseMarker(a, b, isCommit);
    assert.ok(b.bucket);
    b.bucket.faults = { isDown: true };
    await b.failOver();
    await b.pass(60_000);
    assert.ok((await b.produce("!")) > b.leader().lastStableOffset);
    b.bucket.faults = {};
    assert.is(await endsWithCommit(b), isCommit);
  });
}

scenario("a failover aborts an open transaction in a tiered topic", ONE_STORE, async (a, b) => {
  await b.mirror(a, TIERING);
  await b.catchUp(a);
  await a.produce("abcdefghij");
  await a.client.producer({ transactionalId: "t" }).transaction(async ({ send }) => {
    await send({ ...PARTITION, value: "open" });
    await b.catchUp(a);
    await b.alter("pause");
    await b.pass(1000);
  });
  await b.eventually(() => assert.ok(b.leader().log.localStartOffset > 4));
  await b.failOver();
  assert.is(await endsWithCommit(b), false);
});

scenario(
  "a rejected config blocks no other, and deletes no records",
  { b: { settings: WITH_STORE } },
  async (a, b) => {
    await b.mirror(a, TIERING);
    await b.catchUp(a);
    await a.configure({ "cleanup.policy": "compact", "delete.retention.ms": "7" });
    await b.reports(/cannot be compacted/);
    await b.eventually(() => {
      const { retentionMs, deleteRetentionMs } = b.leader().config;
      assert.equal([retentionMs, deleteRetentionMs], [-1, 7]);
    });
  },
);

scenario(
  "verify finds a diverging tail that compaction hides",
  { configs: COMPACTED },
  async (a, b) => {
    await a.produce("a");
    await b.mirror(a);
    await b.catchUp(a);
    await b.failOver();
    await b.configure(COMPACTED);
    await Promise.all([a.produce("x"), b.produce("bbbbbbcd")]);
    await b.eventually(() => assert.ok((b.leader().log.compactedTo ?? 0) > 4));
    await a.mirror(b);
    assert.is((await verifyLink(a.context, "b", [TOPIC]))[0]?.difference?.offset, 1);
  },
);

test.run();
