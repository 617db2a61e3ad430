// Tests reads, searches and the cache through the calls of a reactor. Sizes are a thousandth of the
// defaults.

import { seededRandom, sleep } from "@odradek/base";
import { batchOfBytes } from "@odradek/log/testing/batches";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  BATCH_BYTES,
  batchAt,
  DELETE_DELAY_MS,
  flipBit,
  kindOf,
  PARTITION,
  QUERY,
  range,
  TestStore,
  UNLIMITED,
  valueIn,
} from "../testing/test_store.ts";

const tests = suite("RecordReader");
const test = TestStore.tests(tests);

const ABORTED = [
  { producerId: 1, firstOffset: 2, lastOffset: 4, lastStableOffset: 1 },
  { producerId: 2, firstOffset: 1, lastOffset: 30, lastStableOffset: 31 },
];

test("a read returns the whole batches that fit its limits", async (store) => {
  const leader = await store.broker().fill(1, 30);
  await leader.consume(0, 30);
  const random = seededRandom(1);
  for (const _ of range(0, 200)) {
    const [offset, bytesMax] = [random.below(30), random.below(1500)];
    const [upTo, minOneBatch] = [offset + random.below(15), random.below(2) === 0];
    const slice = await valueIn(leader.read(offset, { upTo, bytesMax, minOneBatch }));
    const fitting = Math.max(Number(minOneBatch), Math.floor(bytesMax / BATCH_BYTES));
    assert.is(slice.nextOffset, Math.min(30, upTo, offset + fitting));
    const expected = Buffer.concat(range(offset, slice.nextOffset).map((i) => batchAt(i).bytes));
    assert.ok(expected.equals(slice.lease?.bytes ?? new Uint8Array(0)));
    slice.lease?.release();
  }
});

test("a follower reloads the manifest for offsets that it lacks", async (store) => {
  const [leader, follower] = [await store.broker(0).fill(1, 5), store.broker(1)];
  assert.is(await kindOf(follower.read(5)), "missing");
  const epochs = [
    { epoch: 0, startOffset: 0 },
    { epoch: 3, startOffset: 9 },
  ];
  await leader.append(5, 9, { epochs });
  await leader.append(9, 12, { epochs, batches: [] });
  assert.equal(await follower.consume(0, 9), range(0, 9));
  const state = await valueIn(follower.client.rebuildState({ ...QUERY, offset: 6 }));
  const expected = { logStartOffset: 0, endOffset: 9, producerSnapshot: Uint8Array.of(9) };
  assert.equal(state, { ...expected, epochs: epochs.slice(0, 1), aborted: undefined });
});

test("segmentAt sends no request", async (store) => {
  const [leader, follower] = [await store.broker(0).fill(3, 5), store.broker(1)];
  const [query, before] = [{ ...QUERY, offset: 6 }, store.requestCount];
  assert.is(await kindOf(follower.client.segmentAt(query)), "timeout");
  assert.is((await valueIn(leader.client.segmentAt(query))).firstTimestamp, 50);
  assert.is(store.requestCount, before);
});

test("KAFKA-15388: reads cross the gaps of a once compacted topic", async (store) => {
  const leader = store.broker();
  await leader.append(0, 10, { batches: [batchAt(2)] });
  await leader.append(10, 20, { batches: [] });
  await leader.append(20, 30, { batches: [batchAt(25)] });
  assert.equal([await leader.consume(0, 30), await leader.consume(3, 22)], [[2, 25], []]);
});

test("KAFKA-17552: searches find timestamps in any remote segment", async (store) => {
  const [leader, { client }] = [await store.broker(0).fill(6, 5), store.broker(1)];
  const search = { ...QUERY, startOffset: 3, endOffset: 30, recordBytesMax: 1000 };
  const find = async (timestamp: number) =>
    (await valueIn(client.findByTimestamp({ ...search, timestamp })))?.offset;
  assert.equal([await find(0), await find(171), await find(291)], [3, 18, undefined]);
  const batches = [batchOfBytes(100, { baseOffset: 30, timestamp: 9000 })];
  await leader.append(30, 31, { batches });
  await leader.append(31, 40);
  const largest = await valueIn(client.findLargestTimestamp({ ...search, endOffset: 40 }));
  assert.equal(largest, { timestamp: 9000, offset: 30, leaderEpoch: 0 });
});

test("Aiven 404: a fetch that times out does not restart the download", async (store) => {
  await store.broker(0).fill(1, 10);
  store.bucket.faults.latencyMs = 3000;
  assert.equal(await store.broker(1).consume(0, 10, { waitMs: 500 }), range(0, 10));
  assert.is(store.bucket.requests.get, 3, "the manifest, the index and the records");
});

test("Aiven 696: aborted transactions are readable after interrupted reads", async (store) => {
  const leader = store.broker();
  await leader.append(0, 10, { aborted: ABORTED });
  store.bucket.faults = { latencyMs: 100, lostResponseRate: 1 };
  assert.is(await kindOf(leader.read(0, { waitMs: 10 })), "timeout");
  assert.is(await kindOf(leader.read(0)), "unavailable");
  store.bucket.faults = { corruptReadRate: 1 };
  assert.is(await kindOf(leader.read(0)), "unavailable");
  store.bucket.faults = {};
  const producers = async (offset: number, upTo: number) => {
    const { aborted } = await valueIn(leader.read(offset, { upTo, listsAborted: true }));
    return aborted?.map(({ producerId }) => producerId);
  };
  assert.equal(await Promise.all([producers(0, 1), producers(0, 3), producers(5, 9)]), [
    [],
    [2, 1],
    [2],
  ]);
});

test("a corrupt block is reported and never served, but its neighbours are", async (store) => {
  const leader = await store.broker().fill(1, 10);
  const object = store.bucket.objects.get(store.inspect().segments[0]?.key ?? "");
  // The base offset of a batch, which its own CRC does not cover.
  flipBit(object, 4 * BATCH_BYTES + 7);
  assert.equal(await Promise.all([leader.consume(0, 4), leader.consume(6, 10)]), [
    range(0, 4),
    range(6, 10),
  ]);
  assert.is(await kindOf(leader.read(5)), "corrupt");
  assert.match(store.warnings.join(), "offsets 4 to 5 fail their checksum");
  assert.ok(leader.metrics().corruptObjects > 0);
  flipBit(object, 4 * BATCH_BYTES + 7);
  assert.equal(await leader.consume(0, 10), range(0, 10));
});

test("a download that is damaged in transit is repeated, and is no corruption", async (store) => {
  await store.broker(0).fill(6, 5);
  store.bucket.faults.corruptReadRate = 0.4;
  const kinds = new Set<string>();
  for (const offset of range(0, 30)) kinds.add(await kindOf(store.broker(1).read(offset)));
  assert.equal([...kinds].sort(), ["ok", "unavailable"]);
  assert.match(store.warnings.join(), "Downloads of the same object differ");
});

test("a lost object is reported even if finding that out exceeds each deadline", async (store) => {
  const leader = await store.broker().fill(1, 10);
  store.bucket.objects.delete(store.inspect().segments[0]?.key ?? "");
  store.bucket.faults.latencyMs = 410;
  const kinds: string[] = [];
  for (const _ of range(0, 10)) kinds.push(await kindOf(leader.read(0, { waitMs: 500 })));
  assert.ok(kinds.includes("missing"), kinds.join());
});

test("a hung download is logged and counted, and its retries do not accumulate", async (store) => {
  const leader = await store.broker().fill(1, 10);
  const hang = Promise.withResolvers<void>();
  store.bucket.intercept = () => hang.promise;
  for (const _ of range(0, 100)) await leader.read(0, { waitMs: 500 });
  await sleep(store.clock, 1000);
  assert.match(store.warnings.join(), /orders-0: The read of offset 0 .* overdue/);
  const { fetchErrors } = leader.metrics().total;
  hang.reject(new Error("reset"));
  await sleep(store.clock, 1000);
  assert.equal([fetchErrors > 0, leader.metrics().total.fetchErrors], [true, fetchErrors + 1]);
  store.bucket.intercept = undefined;
  assert.equal(await leader.consume(0, 10), range(0, 10));
});

test("Redpanda 15422: a reader does not hang when its segment is removed", async (store) => {
  const [leader, follower] = [await store.broker(0).fill(3, 20), store.broker(1)];
  await follower.consume(0, 1, { isLookup: true });
  await leader.advanceStart(20);
  await sleep(store.clock, 2 * DELETE_DELAY_MS);
  assert.is(await kindOf(follower.read(15)), "deleted");
  store.bucket.objects.delete(store.inspect().segments[0]?.key ?? "");
  assert.is(await kindOf(follower.read(20)), "missing");
  assert.is(store.warnings.length, 1, "Only the lost object is logged");
  assert.match(store.warnings.join(), /for orders-0: .* run odradek tiered verify/);
  assert.equal(await follower.consume(40, 60), range(40, 60));
});

test("Redpanda 16465: stalled sockets keep their bytes, and block no reader", async (store) => {
  const leader = await store.broker(0, { cacheBytes: 8000 }).fill(1, 400);
  await leader.append(400, 401, { batches: [batchAt(400, 20_000)] });
  const held = await Promise.all(range(0, 100).map((i) => valueIn(leader.read(4 * i))));
  assert.equal(await leader.consume(0, 401), range(0, 401));
  await leader.client.forget(QUERY);
  assert.equal(await leader.consume(0, 401), range(0, 401));
  for (const [i, { lease }] of held.entries()) {
    assert.ok(lease && Buffer.from(batchAt(4 * i).bytes).equals(lease.bytes.slice(0, BATCH_BYTES)));
  }
});

test("Redpanda 11859: the cache and the metrics drop a deleted topic", async (store) => {
  const leader = await store.broker().fill(5, 20);
  store.bucket.faults.latencyMs = 10;
  await leader.consume(0, 50);
  await leader.read(90, { waitMs: 1 });
  assert.ok(leader.metrics().cacheBytes > 0);
  await leader.client.forget({ partition: PARTITION });
  await sleep(store.clock, 1000);
  const { cacheBytes, topics, total } = leader.metrics();
  assert.equal([cacheBytes, topics.size, total.fetchBytes], [0, 0, 50 * BATCH_BYTES]);
});

for (const cacheBytes of [128_000, 16_000]) {
  test(`AutoMQ 201: 200 readers share ${cacheBytes} bytes without thrashing`, async (store) => {
    const leader = await store.broker(0, { cacheBytes, partBytes: 1e6 }).fill(1, 2400);
    await leader.consume(0, 1, { isLookup: true, bytesMax: 1 });
    // The index does not shrink with the other sizes.
    const [indexBytes, { transferredBytes }] = [leader.metrics().cacheBytes, store.bucket];
    let peakBytes = 0;
    transferredBytes.get = 0;
    store.bucket.faults = { latencyMs: 50, jitterMs: 20 };
    store.bucket.intercept = () => {
      peakBytes = Math.max(peakBytes, leader.metrics().cacheBytes - indexBytes);
    };
    const reads = range(0, 200).map((i) => leader.consume(12 * i, 12 * i + 12, { waitMs: 500 }));
    assert.equal((await Promise.all(reads)).flat(), range(0, 2400));
    assert.ok(peakBytes <= cacheBytes, `${peakBytes} bytes were cached`);
    assert.ok(transferredBytes.get < 1.2 * 2400 * BATCH_BYTES, `${transferredBytes.get} bytes`);
    assert.ok(store.clock.monotonic() < 3000, `${store.clock.monotonic()} ms`);
  });
}

for (const segments of [2, 100]) {
  test(`read-ahead hides 50 ms of latency across ${segments} segments`, async (store) => {
    const tuning = { pageEntries: 32, blockBytes: 1000, partBytes: 1e6, cacheBytes: 256_000 };
    const leader = store.broker(0, tuning);
    const count = 500 / segments;
    for (const from of range(0, segments).map((i) => i * count)) {
      const batches = range(from, from + count).map((offset) => batchAt(offset, 1000));
      await leader.append(from, from + count, { batches });
    }
    store.bucket.faults.latencyMs = 50;
    for (const offset of range(0, 500)) {
      (await valueIn(leader.read(offset))).lease?.release();
      await sleep(store.clock, 2);
    }
    assert.ok(store.clock.monotonic() < 1000 / 0.7, `${store.clock.monotonic()} ms`);
    assert.ok(store.bucket.transferredBytes.get < 1.15 * 500_000);
  });
}

test("a consumer that rotates over many logs downloads each byte once", async (store) => {
  const tuning = { blockBytes: 1000, partBytes: 1e6, pageEntries: 32 };
  const leader = await store.broker(0, tuning).fill(30, 60);
  store.bucket.faults.latencyMs = 50;
  for (const step of range(0, 6)) {
    const reads = range(0, 30).map((i) => leader.read(60 * i + 10 * step, { upTo: 60 * i + 60 }));
    for (const { lease } of await Promise.all(reads.map(valueIn))) lease?.release();
  }
  assert.is(leader.metrics().total.fetchBytes, 1800 * BATCH_BYTES);
  assert.is(store.bucket.requests.get, 30 * 7, "one index and six blocks each");
});

test("the fetch quota rejects reads, but not lookups, until its debt is paid", async (store) => {
  const leader = await store.broker().fill(1, 30);
  leader.client.configure({ ...UNLIMITED, fetchBytesPerSecond: 500 });
  await leader.consume(0, 10);
  assert.is(await kindOf(leader.read(10)), "throttled");
  assert.is(await kindOf(leader.read(10, { isLookup: true })), "ok");
  await sleep(store.clock, 1000);
  assert.equal([await kindOf(leader.read(10)), store.warnings], ["ok", []]);
});

tests.run();
