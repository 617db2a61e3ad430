// Fetch requests below the local start offset.
// Runs in test:full, for about 6 s.

import { Consumer, Producer } from "@odradek/client";
import { textBatch } from "@odradek/log/testing/batches";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BATCH_BYTES, PARTITION, TOPIC, valueAt } from "../tiered_cluster.ts";
import { Readers, range } from "./readers.ts";

const test = suite("remote fetches");

// The seed decides whether reactors use rings or messages.
for (const [reactors, seed] of [
  [1, 1],
  [3, 1],
  [3, 2],
  [3, 3],
] as const) {
  test(`a session reads both tiers: ${reactors} reactors, seed ${seed}`, async () => {
    const readers = await Readers.start({ reactors, seed, partitions: 10, records: 12 });
    readers.cluster.bucket.faults = { latencyMs: 20, jitterMs: 100, errorRate: 0.1 };
    const positions = range(0, 10).map(() => 0);
    let sessionId = 0;
    for (let sessionEpoch = 0; positions.some((offset) => offset < 12); sessionEpoch++) {
      assert.ok(sessionEpoch < 200, "Every partition makes progress");
      const limits = { partitionMaxBytes: 2 * BATCH_BYTES, maxBytes: 7 * BATCH_BYTES };
      const response = await readers.fetch(positions, { sessionId, sessionEpoch, ...limits });
      ({ sessionId } = response);
      assert.ok(response.results.flat().length <= 7);
      for (const [i, { partitionIndex, logStartOffset }] of response.partitions.entries()) {
        const [from = 0, offsets = []] = [positions[partitionIndex], response.results[i]];
        assert.equal([logStartOffset, offsets], [0n, range(from, from + offsets.length)]);
        positions[partitionIndex] = from + offsets.length;
      }
      await readers.cluster.pass(300);
    }
  });
}

test("a response has the rest of a segment for each partition, within its limits", async () => {
  const readers = await Readers.start({ partitions: 3 });
  const positions = [2, 20, 8];
  for (const [options, expected] of [
    [
      {},
      [
        [2, 3, 4],
        [20, 21],
        [8, 9],
      ],
    ],
    [
      { version: 4 },
      [
        [2, 3, 4],
        [20, 21],
        [8, 9],
      ],
    ],
    [
      { minBytes: 1 << 20, maxWaitMs: 10_000 },
      [
        [2, 3, 4],
        [20, 21],
        [8, 9],
      ],
    ],
    [{ partitionMaxBytes: BATCH_BYTES }, [[2], [20], [8]]],
    [{ partitionMaxBytes: 1 }, [[2], [], []]],
    [{ maxBytes: 0 }, [[2], [], []]],
    [{ maxBytes: 2 * BATCH_BYTES }, [[2, 3], [], []]],
  ] as const) {
    const { results, elapsedMs } = await readers.fetch(positions, options);
    assert.equal(results, expected, JSON.stringify(options));
    assert.ok(elapsedMs < 50);
  }
  await readers.cluster.pass(200);
  assert.is(readers.cluster.leader.bytesOut, 14 * BATCH_BYTES);
});

test("consumers read from followers, and only followers get error 109", async () => {
  const readers = await Readers.start({ brokers: 3 });
  await readers.cluster.tiered();
  await readers.cluster.deleteRecords(1);
  assert.equal((await readers.fetch([3], { broker: 2 })).results, [[3, 4]]);
  assert.equal((await readers.fetch([0])).results, ["OFFSET_OUT_OF_RANGE"]);
  assert.equal((await readers.fetch([0], { replicaId: 2 })).results, ["OFFSET_OUT_OF_RANGE"]);
  const { results, partitions } = await readers.fetch([3], { replicaId: 2 });
  assert.equal(results, ["OFFSET_MOVED_TO_TIERED_STORAGE"]);
  assert.equal([partitions[0]?.logStartOffset, partitions[0]?.highWatermark], [1n, 22n]);
});

test("a failing bucket gives empty responses after remote.fetch.max.wait.ms", async () => {
  const readers = await Readers.start({ settings: { "remote.fetch.max.wait.ms": 300 } });
  const { cluster } = readers;
  cluster.bucket.faults = { isDown: true };
  for (const maxWaitMs of [0, 10_000, 0]) {
    const { results, elapsedMs } = await readers.fetch([0], { maxWaitMs, minBytes: 0 });
    assert.equal(results, [[]]);
    assert.ok(elapsedMs >= 300 && elapsedMs < 350, `${elapsedMs} ms`);
  }
  readers.after(5000, () => (cluster.bucket.faults = {}));
  await cluster.expectRecords(0, 22);
});

test("a slow download holds back neither other partitions nor a move", async () => {
  const readers = await Readers.start({ partitions: 2 });
  const { cluster } = readers;
  readers.delayDownloads(20_000, /\/0\/.*\.log$/);
  const local = await readers.fetch([0, 20]);
  const remote = await readers.fetch([0, 3]);
  assert.equal([...local.results, ...remote.results], [[], [20, 21], [], [3, 4]]);
  assert.ok(local.elapsedMs + remote.elapsedMs < 100, "Only the first request waits");
  const producer = new Producer(cluster.connect("producer"));
  let isQuiescent = false;
  readers.after(100, () => {
    ({ isQuiescent } = cluster.leader);
    void producer.send({ topic: TOPIC, partition: 1, value: "new" });
  });
  const woken = await readers.fetch([5, 22]);
  assert.equal([woken.results, woken.elapsedMs < 400, isQuiescent], [[[], [22]], true, true]);
});

test("a timed-out fetch does not restart the download (Aiven 404)", async () => {
  const readers = await Readers.start();
  const downloads = readers.delayDownloads(1400);
  const results = [];
  for (let i = 0; i < 3; i++) results.push(...(await readers.fetch([3])).results);
  assert.equal(results, [[], [], [3, 4]]);
  assert.is(new Set(downloads).size, downloads.length);
});

test("over the fetch quota, only the remote partition is empty", async () => {
  const settings = { "remote.log.manager.fetch.max.bytes.per.second": 1000 };
  const readers = await Readers.start({ partitions: 2, settings });
  let remoteBytes = 0;
  for (const endMs = readers.nowMs + 20_000; readers.nowMs < endMs;) {
    const { results, partitions, elapsedMs } = await readers.fetch([0, 20]);
    assert.equal([partitions[0]?.errorCode, results[1], elapsedMs < 50], [0, [20, 21], true]);
    remoteBytes += partitions[0]?.records?.length ?? 0;
    await readers.cluster.pass(200);
  }
  assert.ok(remoteBytes >= 15_000 && remoteBytes <= 25_000, `${remoteBytes} bytes`);
});

test("a lost object is an error that resets no consumer", async () => {
  const readers = await Readers.start();
  const { objects } = readers.cluster.bucket;
  for (const key of objects.keys()) if (key.endsWith(".log")) objects.delete(key);
  const { results, elapsedMs } = await readers.fetch([0]);
  assert.equal([results, elapsedMs >= 500], [["UNKNOWN_SERVER_ERROR"], true]);
  assert.equal((await readers.fetch([20])).results, [[20, 21]]);
});

test("a damaged object is an error until it is restored or its records are deleted", async () => {
  const readers = await Readers.start();
  const { cluster } = readers;
  for (const suffix of [".log", ".index"]) {
    for (const how of ["corrupt", "truncated", "lost"] as const) {
      const restore = readers.damage(5, how, suffix);
      cluster.storages.get(1)?.restart();
      const error = how === "lost" ? "UNKNOWN_SERVER_ERROR" : "CORRUPT_MESSAGE";
      const results = [];
      for (const offset of [4, 5, 14]) results.push(...(await readers.fetch([offset])).results);
      assert.equal(results, [[4], error, [14]], `${how} ${suffix}`);
      restore();
      assert.equal((await readers.fetch([5])).results, [range(5, 10)]);
    }
  }
  readers.damage(5, "corrupt", ".index");
  cluster.storages.get(1)?.restart();
  assert.is(await cluster.deleteRecords(10), "NONE");
  await cluster.expectRecords(10, 22);
});

test("a segment that is deleted locally during a cold read comes from the bucket", async () => {
  const readers = await Readers.start({ records: 0, configs: { "local.retention.bytes": "-2" } });
  const { cluster } = readers;
  await readers.produce(12);
  const { log } = cluster.leader;
  log.read = async () => {
    const set = { "local.retention.bytes": "1" };
    await cluster.admin.alterConfigs([{ type: "topic", name: TOPIC, set }]);
    await new Promise<void>((resolve) => readers.after(2000, resolve));
    throw new Refusal("OFFSET_OUT_OF_RANGE");
  };
  assert.equal((await readers.fetch([3])).results, [[3, 4]]);
});

test("a reader whose segment is removed does not hang (Redpanda 15422)", async () => {
  const readers = await Readers.start();
  const { cluster } = readers;
  readers.delayDownloads(3000);
  assert.equal((await readers.fetch([3])).results, [[]]);
  await cluster.deleteRecords(7);
  assert.equal((await readers.fetch([3])).results, ["OFFSET_OUT_OF_RANGE"]);
  readers.after(1000, () => cluster.storages.get(1)?.restart());
  await cluster.expectRecords(7, 22);
});

test("gaps at the ends of remote segments are skipped (KAFKA-15388)", async () => {
  const readers = await Readers.start({ records: 0 });
  const { cluster } = readers;
  const { log } = cluster.leader;
  // Compaction leaves such segments, whose last record is far below the next base offset.
  for (const baseOffset of [0, 10, 20]) {
    await cluster.run(log.roll(baseOffset));
    log.append([textBatch([valueAt(baseOffset)], { baseOffset, timestamp: 1000 })]);
    await cluster.produce(1, { timestamp: 1000 });
  }
  await readers.tiered();
  assert.equal((await readers.fetch([2])).results, [[10, 11]]);
  assert.equal((await readers.fetch([12])).results, [[20, 21]]);
  assert.equal(await cluster.consume(), [0, 1, 10, 11, 20, 21].map(valueAt));
});

test("a rebuilt leader hides aborted records where the tiers meet (Redpanda 7819)", async () => {
  const readers = await Readers.start({ brokers: 3, records: 0 });
  const { cluster } = readers;
  const first = await readers.transact([
    ["commit", 3],
    ["abort", 7],
    ["commit", 2],
    ["abort", 9],
  ]);
  await cluster.tiered();
  await cluster.wipe(2);
  await cluster.elect(2);
  const { localStartOffset, endOffset } = cluster.leader.log;
  assert.ok(localStartOffset > 15 && localStartOffset < endOffset - 1, "The abort spans the seam");
  await cluster.append(textBatch(["end"]).bytes);
  const read = async (offset: number): Promise<string[]> => {
    const consumer = new Consumer(cluster.connect("reader"), { isolationLevel: "read_committed" });
    const values: string[] = [];
    for await (const { value } of consumer.consume({ ...PARTITION, offset })) {
      values.push(new TextDecoder().decode(value ?? undefined));
      if (values.at(-1) === "end") break;
    }
    return values;
  };
  assert.equal(await cluster.run(read(0)), [...first, "end"]);
  for (const offset of [localStartOffset - 1, localStartOffset]) {
    assert.equal(await cluster.run(read(offset)), ["end"]);
  }
});

test.run();
