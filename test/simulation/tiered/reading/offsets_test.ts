// ListOffsets, OffsetForLeaderEpoch and the tools that look up records in both tiers.

import { reactorProbes } from "@odradek/broker/metrics/probes";
import type { Partitions } from "@odradek/broker/partitions/partitions";
import { LogReader } from "@odradek/broker/replica/reading/log_reader";
import { RemoteReader } from "@odradek/broker/features/tiering/reading/remote_reader";
import { configOf } from "@odradek/metadata/configs/mod";
import { fetchLocalRecordTimes, fetchRecordTimes } from "@odradek/operations/groups/fetch_times";
import { browse, readBounds } from "@odradek/operations/records/browse";
import { OffsetForLeaderEpoch } from "@odradek/protocol/messages/offset_for_leader_epoch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { PARTITION, TOPIC } from "../tiered_cluster.ts";
import { Readers, range } from "./readers.ts";

const test = suite("offsets in both tiers");

/** Offsets 0 to 9 are remote. */
const TIMESTAMPS = [100, 110, 120, 130, 140, 150, 900, 170, 180, 190, 200, 210];

async function withTimestamps(options: Parameters<typeof Readers.start>[0] = {}) {
  const readers = await Readers.start({ ...options, records: 0 });
  for (const timestamp of TIMESTAMPS) await readers.produce(1, { timestamp });
  await readers.tiered();
  return readers;
}

async function offsetsAt(readers: Readers, timestamps: readonly number[]) {
  const offsets = [];
  for (const timestamp of timestamps) offsets.push(await readers.offsetAt(timestamp));
  return offsets;
}

for (const reactors of [1, 3]) {
  test(`ListOffsets covers both tiers with ${reactors} reactors`, async () => {
    const readers = await withTimestamps({ reactors });
    assert.equal(await offsetsAt(readers, [-1, -2, -4, -5, -6]), [12, 0, 10, 9, 10]);
    assert.equal(await offsetsAt(readers, [0, 125, 205, 901]), [0, 3, 6, -1]);
    await readers.cluster.deleteRecords(7);
    assert.equal(await offsetsAt(readers, [-2, 0, 205]), [7, 7, 11]);
    await readers.cluster.deleteRecords(11);
    assert.equal(await offsetsAt(readers, [-4, -5, -6]), [11, 9, 11]);
  });
}

test("before the first upload, the first pending offset is the log start", async () => {
  const readers = await Readers.start({ records: 2 });
  assert.equal(await offsetsAt(readers, [-4, -5, -6]), [0, -1, 0]);
  await readers.cluster.deleteRecords(1);
  assert.equal(await offsetsAt(readers, [-4, -5, -6]), [1, -1, 1]);
});

test("the largest timestamp can be in a remote segment (KAFKA-17552)", async () => {
  const readers = await withTimestamps();
  assert.is(await readers.offsetAt(-3), 6);
  await readers.produce(1, { timestamp: 900 });
  assert.is(await readers.offsetAt(-3), 6);
  await readers.produce(1, { timestamp: 901 });
  assert.is(await readers.offsetAt(-3), 13);
});

test("a timestamp is found when the local log is drained (Redpanda 28642)", async () => {
  const readers = await withTimestamps();
  const { cluster } = readers;
  await cluster.alter({ "local.retention.ms": "1" });
  await cluster.until("it is drained", () => cluster.leader.log.sizeBytes === 0);
  assert.equal(await offsetsAt(readers, [125, -3, -4, -5, -6]), [3, 6, 12, 11, -1]);
});

test("a slow search times out, and does not keep the partition from moving", async () => {
  const settings = { "remote.list.offsets.request.timeout.ms": 2000 };
  const readers = await withTimestamps({ settings });
  readers.delayDownloads(20_000);
  let isQuiescent = false;
  readers.after(150, () => ({ isQuiescent } = readers.cluster.leader));
  for (const [timeoutMs, expectedMs] of [
    [300, 300],
    [0, 2000],
  ] as const) {
    assert.is(await readers.offsetAt(125, timeoutMs), "REQUEST_TIMED_OUT");
    assert.ok(Math.abs(readers.elapsedMs - expectedMs) < 50);
  }
  assert.ok(isQuiescent);
  assert.equal(await offsetsAt(readers, [-2, 901]), [0, -1]);
});

test("OffsetForLeaderEpoch knows an epoch that ends in the bucket", async () => {
  const { cluster } = await Readers.start({ records: 3 });
  await cluster.stop(1);
  await cluster.start(1);
  await cluster.leads(1);
  await cluster.produce(9);
  await cluster.tiered();
  const topics = [{ topic: TOPIC, partitions: [{ partition: 0, leaderEpoch: 0 }] }];
  const response = await cluster.send(1, OffsetForLeaderEpoch, { version: 4, body: { topics } });
  assert.is(response.topics[0]?.partitions[0]?.endOffset, 3n);
});

test("lag metrics send no request to the bucket", async () => {
  const { cluster } = await withTimestamps();
  const { clock } = cluster.world;
  const storage = cluster.storages.get(1);
  assert.ok(storage);
  const reader = new LogReader();
  reader.attach(new RemoteReader({ storage: storage.client, clock, config: () => configOf({}) }));
  const find = () => cluster.leader;
  const partitions = { reader, get: find, usable: find } as unknown as Partitions;
  const probes = reactorProbes(partitions, { clientTotals: async () => [] }, clock);
  const { topicId } = cluster.leader;
  const positions = [1, 11].map((offset) => ({ ...PARTITION, topicId, offset }));
  await cluster.pass(5000);
  const before = { ...cluster.bucket.requests };
  assert.equal(await cluster.run(probes.recordTimes(positions)), [110, 210]);
  const options = { bytesMax: 1 << 20, isTiered: () => true };
  const times = await cluster.run(fetchLocalRecordTimes(cluster.connect("c"), positions, options));
  assert.equal([...times.values()], [200, 210]);
  assert.equal({ ...cluster.bucket.requests }, before);
  cluster.bucket.faults = { isDown: true };
  storage.restart();
  assert.equal(await cluster.run(probes.recordTimes(positions)), [200, 210]);
});

test("commands read the time of a remote record, and omit it during an outage", async () => {
  const readers = await withTimestamps();
  const { cluster } = readers;
  const positions = [1, 11].map((offset) => ({ ...PARTITION, offset }));
  const read = async () => {
    const times = fetchRecordTimes(cluster.connect("command"), positions, 1 << 20);
    return [...((await cluster.within(times, 2000))?.values() ?? [])];
  };
  cluster.bucket.faults = { isDown: true };
  assert.equal(await read(), [210]);
  cluster.bucket.faults = {};
  await cluster.pass(10_000);
  assert.equal(await read(), [110, 210]);
});

test("the record browser pages through both tiers of a slow bucket", async () => {
  const readers = await Readers.start();
  const { cluster } = readers;
  readers.delayDownloads(700);
  const client = cluster.connect("console");
  const bounds = await cluster.run(readBounds(client, { topic: TOPIC, partitions: [0] }));
  for (const order of ["newest", "oldest"] as const) {
    const page = browse(client, {
      topic: TOPIC,
      bounds,
      spans: [[0, 0, 22]],
      order,
      limit: 50,
      select: async ({ offset }) => offset,
      budget: { bytes: 1 << 20, ms: 10_000 },
      signal: new AbortController().signal,
    });
    const expected = order === "oldest" ? range(0, 22) : range(0, 22).reverse();
    assert.equal((await cluster.run(page)).items, expected);
  }
});

test.run();
