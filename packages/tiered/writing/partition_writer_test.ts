// Tests uploads, retention and sweeps through the calls of a reactor.

import { seededRandom, sleep } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Quota } from "../quota.ts";
import {
  BATCH_BYTES,
  batchAt,
  DELETE_DELAY_MS,
  flipBit,
  kindOf,
  localSegment,
  PARTITION,
  QUERY,
  range,
  TestStore,
  UNLIMITED,
  valueIn,
} from "../testing/test_store.ts";
import { UploadProgress } from "./upload_progress.ts";
import { Uploader } from "./uploader.ts";

const tests = suite("PartitionWriter");
const test = TestStore.tests(tests);

const batchesOf = (from: number, to: number) => range(from, to).map((offset) => batchAt(offset));

async function assertSwept(store: TestStore): Promise<void> {
  await sleep(store.clock, 5 * DELETE_DELAY_MS);
  const { unreferencedKeys, missingKeys } = store.inspect();
  assert.equal([...unreferencedKeys, ...missingKeys, ...store.bucket.unfinishedUploads], []);
}

test("the object has the bytes of the segment, in one part or many", async (store) => {
  const leader = store.broker();
  for (const [from, to] of [
    [0, 3],
    [3, 259],
    [259, 300],
  ] as const) {
    await leader.append(from, to);
    const stored = store.bucket.objects.get(store.inspect().segments.at(-1)?.key ?? "");
    assert.ok(stored && Buffer.concat(batchesOf(from, to).map((one) => one.bytes)).equals(stored));
  }
  await assertSwept(store);
});

test("KAFKA-20732: a new leader uploads and counts no offset twice", async (store) => {
  await store.broker(0).fill(1, 10);
  const leader = store.broker(1);
  const state = await leader.append(5, 15, { startOffset: 10 });
  assert.equal([state.startOffset, state.sizeBytes], [0, 15 * BATCH_BYTES]);
  assert.equal(await leader.consume(0, 15), range(0, 15));
  for (const from of [14, 16]) assert.is(await kindOf(leader.upload(from, 20)), "conflict");
});

test("a flipped bit anywhere in a segment fails its upload", async (store) => {
  const leader = store.broker();
  await leader.lead();
  for (const at of range(0, 3 * BATCH_BYTES).filter((one) => one % BATCH_BYTES < 24)) {
    const batches = batchesOf(1, 4);
    flipBit(batches[Math.floor(at / BATCH_BYTES)]?.bytes, at % BATCH_BYTES);
    assert.is(await kindOf(leader.upload(1, 4, { batches })), "source corrupt", `byte ${at}`);
  }
  for (const changed of [{ path: "/renamed" }, { sizeBytes: 1 }]) {
    assert.is(await kindOf(leader.upload(1, 4, changed)), "source unreadable");
  }
  await assertSwept(store);
});

test("damage below the log start does not block an upload", async (store) => {
  const batches = batchesOf(0, 4);
  flipBit(batches[0]?.bytes, 80);
  assert.is((await store.broker().append(0, 4, { batches, startOffset: 2 })).startOffset, 2);
});

test("retention drops whole segments, whose objects outlive the delay", async (store) => {
  const leader = await store.broker().fill(12, 2);
  const start = (now: number, retainedBytes: number) => {
    const request = { ...leader.leadership, now, retentionMs: 0, retainedBytes };
    return valueIn(leader.client.retentionStart(request));
  };
  assert.equal([await start(70, Infinity), await start(71, Infinity)], [6, 8]);
  assert.equal([await start(0, 401), await start(0, 400), await start(0, -1)], [18, 20, 24]);
  const { segments } = store.inspect();
  assert.is((await leader.advanceStart(7)).segmentCount, 9);
  assert.is((await leader.advanceStart(3)).startOffset, 7);
  await sleep(store.clock, DELETE_DELAY_MS - 1);
  assert.ok(segments.every(({ key }) => store.bucket.objects.has(key)));
  assert.is(leader.metrics().total.deleteLagSegments, 3);
  await assertSwept(store);
  const { deleteLagBytes, deleteRequests } = leader.metrics().total;
  assert.equal([deleteLagBytes, deleteRequests], [0, 3]);
  assert.equal(await leader.consume(7, 24), range(7, 24));
});

test("the log start can pass into an upload, which sweeps spare", async (store) => {
  const leader = await store.broker().fill(1, 5);
  const upload = await valueIn(leader.upload(5, 10));
  assert.is((await leader.advanceStart(7)).endOffset, 7);
  await sleep(store.clock, 2 * DELETE_DELAY_MS);
  const state = await valueIn(leader.client.publish({ ...leader.leadership, ...upload }));
  assert.equal([state.startOffset, state.epochs], [7, [{ epoch: 0, startOffset: 7 }]]);
  await assertSwept(store);
});

test("an idle partition sends no request", async (store) => {
  const leader = await store.broker().fill(9, 1);
  await leader.advanceStart(2);
  await assertSwept(store);
  const before = store.requestCount;
  await leader.lead();
  const limits = { now: 0, retentionMs: 0, retainedBytes: 1e9 };
  await leader.client.retentionStart({ ...leader.leadership, ...limits });
  await leader.advanceStart(2);
  await sleep(store.clock, 86_400_000);
  assert.is(store.requestCount, before);
});

for (const [fate, length] of [
  ["resumed", 29],
  ["replaced", 2],
] as const) {
  test(`KAFKA-17062: an upload that is ${fate} leaves no late PUT behind`, async (store) => {
    const leader = await store.broker().fill(1, 1);
    for (const failing of range(0, 7)) {
      const from = 1 + failing * length;
      let puts = 0;
      store.bucket.intercept = ({ kind }) => {
        store.bucket.faults = { latePutRate: Number(kind === "put" && puts++ >= failing) };
      };
      assert.is(await kindOf(leader.upload(from, from + 29)), "unavailable");
      [store.bucket.intercept, store.bucket.faults] = [undefined, {}];
      await leader.append(from, from + length);
      await assertSwept(store);
    }
    assert.equal(await leader.consume(0, 1 + 7 * length), range(0, 1 + 7 * length));
    assert.is(leader.metrics().total.copyErrors, 7);
  });
}

for (const [kind, suffix] of [
  ["put", ".log"],
  ["any", ""],
] as const) {
  test(`failed requests (${kind}) leave at most twice the segment's size`, async (store) => {
    const { bucket } = store;
    const leader = await store.broker().fill(1, 1);
    const random = seededRandom(1);
    const storedBytes = (): number =>
      [...bucket.objects.values(), ...bucket.unfinishedUploads.values().flatMap((one) => one.parts)]
        .map((bytes) => bytes?.length ?? 0)
        .reduce((sum, length) => sum + length, 0);
    const limit = storedBytes() + 2 * 59 * batchAt(1).bytes.length;
    bucket.intercept = (request) => {
      const isChosen = request.kind === kind && request.key.endsWith(suffix);
      const isFailing = kind === "any" ? random.below(2) === 0 : isChosen && random.below(4) > 0;
      const isLast = request.kind === "delete" || request.key.endsWith(".index");
      bucket.faults = { lostResponseRate: Number(isFailing || isLast) };
    };
    for (const _ of range(0, 200)) {
      assert.is(await kindOf(leader.upload(1, 60)), "unavailable");
      await sleep(store.clock, 1000);
      assert.ok(storedBytes() <= limit, `${storedBytes()} bytes are stored`);
    }
    [bucket.intercept, bucket.faults] = [undefined, {}];
    // If the response to an abort was lost, one more attempt fails.
    await leader.append(1, 60).catch(() => leader.append(1, 60));
    await assertSwept(store);
    assert.equal(await leader.consume(0, 60), range(0, 60));
  });
}

test("a term that a rollback has repeated is not used again", async (store) => {
  (await store.broker().fill(4, 1)).close();
  const leader = store.broker();
  await leader.lead().catch(() => leader.lead());
  await leader.append(4, 5);
  assert.is((await store.broker(1).lead()).endOffset, 5);
});

test("an upload succeeds in a bucket that rejects deletions", async (store) => {
  const leader = store.broker();
  store.bucket.intercept = ({ kind }) => {
    store.bucket.faults = { isDown: kind === "delete" };
  };
  await leader.append(0, 60);
  assert.is(leader.metrics().total.copyErrors, 0);
  assert.equal(await leader.consume(0, 60), range(0, 60));
});

test("KAFKA-17428: a failed deletion is retried", async (store) => {
  const leader = await store.broker().fill(6, 1);
  await leader.advanceStart(4);
  await sleep(store.clock, 1);
  store.bucket.faults.isDown = true;
  await sleep(store.clock, 10 * DELETE_DELAY_MS);
  assert.ok(leader.metrics().total.deleteErrors > 0);
  store.bucket.faults.isDown = false;
  await assertSwept(store);
});

test("Redpanda 9072: a change of leader leaves no orphans", async (store) => {
  const crashed = await store.broker(0).fill(6, 1);
  await crashed.advanceStart(3);
  store.bucket.intercept = ({ client }) => {
    if (client === "0" && store.bucket.unfinishedUploads.size > 0) crashed.close();
  };
  await crashed.upload(6, 50);
  assert.is(store.bucket.unfinishedUploads.size, 1);
  const resigned = store.broker(1);
  await resigned.lead();
  await store.broker(2).lead();
  await assertSwept(store);
  await valueIn(resigned.upload(6, 9));
  await resigned.client.resign(resigned.leadership);
  await assertSwept(store);
});

test("AutoMQ 2938: failed uploads leak no buffer, descriptor or slot", async (store) => {
  const { clock, bucket } = store;
  const buffers = new Set<ArrayBufferLike>();
  let openFiles = 0;
  const uploader = new Uploader({
    quota: new Quota(clock),
    tuning: { blockBytes: 250, partBytes: 1024, concurrentUploads: 4 },
    openSource: async () => {
      openFiles++;
      const read = async (target: Uint8Array): Promise<number> => {
        buffers.add(target.buffer);
        target.set(batchAt(0).bytes);
        return BATCH_BYTES;
      };
      return { size: async () => BATCH_BYTES, read, close: async () => void openFiles-- };
    },
  });
  bucket.faults = { isDown: true, latencyMs: 10 };
  const { signal } = new AbortController();
  const target = { objects: bucket.connect(), prefix: "", name: "", signal };
  const segment = localSegment("/0", 0, 1);
  await Promise.allSettled(
    range(0, 50).map(() => uploader.upload(segment, { ...target, progress: new UploadProgress() })),
  );
  assert.equal([bucket.requests.put, buffers.size, openFiles], [50, 4, 0]);
});

test("the copy quota paces an upload, and a new limit applies to it", async (store) => {
  const leader = store.broker();
  leader.client.configure({ ...UNLIMITED, copyBytesPerSecond: 1000 });
  leader.restart();
  await leader.append(0, 100);
  assert.is(Math.round(store.clock.monotonic() / 1000), 9);
  leader.client.configure({ ...UNLIMITED, copyBytesPerSecond: 1 });
  store.clock.schedule(5000, () => leader.client.configure(UNLIMITED));
  await leader.append(100, 200);
  assert.ok(store.clock.monotonic() < 16_000);
});

test("a second upload cancels the first", async (store) => {
  const leader = await store.broker().fill(1, 1);
  store.bucket.faults.latencyMs = 10;
  const first = kindOf(leader.upload(1, 100));
  await sleep(store.clock, 30);
  await leader.append(1, 100);
  assert.is(await first, "conflict");
  await assertSwept(store);
});

test("a read-only broker reads, but neither fences nor deletes", async (store) => {
  await store.broker(0).fill(2, 5);
  await assertSwept(store);
  const [copy, before] = [store.broker(1), { ...store.bucket.requests }];
  copy.client.configure({ ...UNLIMITED, readOnlyReason: "It is a copy" });
  copy.restart();
  assert.is(await kindOf(copy.client.lead(copy.leadership)), "read only");
  assert.is(await kindOf(copy.client.sweepPrefix(PARTITION)), "read only");
  assert.equal(await copy.consume(0, 10), range(0, 10));
  const { requests } = store.bucket;
  assert.equal([requests.put, requests.delete], [before.put, before.delete]);
});

test("sweepPrefix deletes one tiering id, and no id selects more", async (store) => {
  const { client } = await store.broker().fill(5, 1);
  for (const tieringId of ["", "..", "tier", "tiering/0"]) {
    assert.is(await valueIn(client.sweepPrefix({ ...PARTITION, tieringId })), 0);
  }
  await valueIn(client.sweepPrefix(PARTITION));
  assert.is(store.bucket.objects.size, 0);
  assert.is((await valueIn(client.describe(QUERY))).segmentCount, 0);
});

tests.run();
