// Small batches that unpack to much: they are looked at piece by piece, and nothing else is
// different.

import { NodeBounds } from "@odradek/network";
import type { ErrorName } from "@odradek/protocol/errors";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import { CODECS } from "@odradek/protocol/records/compression";
import { readRecords } from "@odradek/protocol/records/record";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { partitionImage } from "../../testing/images.ts";
import { refusalOf, refusalOfAsync } from "../../testing/refusals.ts";
import {
  appendTo,
  batchOf,
  openPartition,
  simulatedWorld,
  text,
  type TopicSettings,
  type World,
} from "../../testing/world.ts";
import { ConversionMemory } from "./conversion_memory.ts";

const test = suite("partitions/batches/large_batches");

const MEGABYTE = 1 << 20;
const ROOM = { "max.message.bytes": `${4 * MEGABYTE}` };

/** Six of a megabyte, that compress well. */
const records = Array.from({ length: 6 }, (_, i) => ({
  key: text("k"),
  value: new Uint8Array(MEGABYTE).fill(i),
  timestamp: 1_000_000 + i,
}));

async function bench(settings: TopicSettings = {}) {
  const world = simulatedWorld();
  const partition = await openPartition(world, { settings: { ...ROOM, ...settings } });
  const read = async () => {
    const { log } = partition;
    const range = { offset: 0, upTo: log.endOffset, bytesMax: 100 * MEGABYTE, minOneBatch: true };
    const { lease } = await world.settle(Promise.resolve(log.read(range)));
    return [...readBatches(lease?.bytes.slice() ?? new Uint8Array(0))];
  };
  return { world, partition, read };
}

/** Threads that unpack know nothing of simulated time. */
async function settle<T>({ clock }: World, work: Promise<T> | T): Promise<T> {
  let isDone = false;
  const done = (): void => void (isDone = true);
  const result = Promise.resolve(work);
  result.then(done, done);
  while (!isDone) {
    await clock.runUntil(clock.monotonic() + 1);
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
  return await result;
}

for (const [codec, name] of CODECS.entries()) {
  if (codec === 0) continue;

  test(`a large batch is appended before what comes after it (${name})`, async () => {
    const { world, partition, read } = await bench();
    const large = appendTo(partition, batchOf(records, { codec }), 1);
    const small = appendTo(partition, batchOf(["next"]), 1);
    const appended = await settle(world, Promise.all([large, small]));
    assert.equal(
      appended.map(({ baseOffset }) => baseOffset),
      [0, 6],
    );
    const [stored] = await read();
    assert.equal([stored?.codec, stored?.maxTimestamp], [codec, 1_000_005]);
    assert.ok(stored?.isCrcValid());
  });

  test(`a large batch is stored in the topic's codec (${name})`, async () => {
    const { world, partition, read } = await bench({ "compression.type": name });
    await settle(world, appendTo(partition, batchOf(records, { codec: codec === 4 ? 1 : 4 }), 1));
    const [stored] = await read();
    assert.is(stored?.codec, codec);
    const values = [...readRecords(stored as Batch)].map(({ value }) => value as Uint8Array);
    assert.ok(values.every((value, i) => Buffer.compare(value, records[i]?.value ?? value) === 0));
    assert.is(values.length, records.length);
  });
}

const REFUSED: readonly [what: string, settings: TopicSettings, error: ErrorName][] = [
  ["a record that is too large", { "max.decompressed.message.bytes": "1000000" }, "INVALID_RECORD"],
  ["what it is uncompressed", { "compression.type": "uncompressed" }, "MESSAGE_TOO_LARGE"],
  ["times that are too old", { "message.timestamp.before.max.ms": "1" }, "INVALID_TIMESTAMP"],
];
for (const [what, settings, error] of REFUSED) {
  test(`a large batch is refused for ${what}`, async () => {
    const { world, partition } = await bench(settings);
    const appended = appendTo(partition, batchOf(records, { codec: 4 }), 1);
    assert.is(await refusalOfAsync(() => settle(world, appended)), error);
    assert.is(partition.log.endOffset, 0);
  });
}

test("a small batch is refused for a record that is too large, if it is compressed", async () => {
  const { world, partition } = await bench({ "max.decompressed.message.bytes": "100" });
  const draft = [{ value: new Uint8Array(100) }];
  const append = (codec: number) => appendTo(partition, batchOf(draft, { codec }), 1);
  assert.is(
    refusalOf(() => append(1)),
    "INVALID_RECORD",
  );
  assert.is((await settle(world, append(0))).baseOffset, 0);
});

test("a large batch is given up when another broker comes to lead", async () => {
  const { world, partition } = await bench();
  const appended = appendTo(partition, batchOf(records, { codec: 4 }), 1);
  partition.follow(partitionImage({ leader: 2, replicas: [1, 2], leaderEpoch: 99 }));
  assert.is(await refusalOfAsync(() => settle(world, appended)), "NOT_LEADER_OR_FOLLOWER");
});

test("a large batch is not overtaken in the next epoch of its leader", async () => {
  const { world, partition } = await bench();
  const batches = [batchOf(records, { codec: 4 }), batchOf(["small"])];
  const results = Promise.all(batches.map((batch) => appendTo(partition, batch, 1)));
  partition.follow(partitionImage({ leaderEpoch: 99 }));
  const offsets = (await settle(world, results)).map(({ baseOffset }) => baseOffset);
  assert.equal(offsets, [0, records.length]);
});

for (const { name, type, isFull, holder } of [
  { name: "a validated batch", type: "producer", isFull: false, holder: "no pool" },
  { name: "a recompressed batch", type: "gzip", isFull: false, holder: "produce" },
  { name: "a batch that exceeds produce", type: "gzip", isFull: true, holder: "compression" },
]) {
  test(`${name} holds memory of ${holder} while the disk delays its write`, async () => {
    const world = simulatedWorld();
    const node = NodeBounds.of({ requestBytesMax: 64 * MEGABYTE, connectionsMax: 1 });
    const { produce, compression } = node.pools;
    const othersBytes = isFull ? produce.bytesMax : 0;
    produce.charge(othersBytes);
    const holders = (): string[] => [
      ...(produce.usedBytes > othersBytes ? ["produce"] : []),
      ...(compression.usedBytes > 0 ? ["compression"] : []),
    ];
    const partition = await openPartition(world, {
      settings: { ...ROOM, "compression.type": type },
      conversionMemory: new ConversionMemory(node, world.clock),
    });
    const resume = world.disk.faults.hang(`/data/t-0/${"0".repeat(20)}.log`, ["write"]);
    const writing = Promise.withResolvers<void>();
    world.disk.isWriteSlow = () => {
      writing.resolve();
      return true;
    };
    const appending = appendTo(partition, batchOf(records, { codec: CODECS.indexOf("zstd") }), 1);
    await settle(world, writing.promise);
    assert.is(holders().join() || "no pool", holder);
    resume();
    assert.is((await settle(world, appending)).baseOffset, 0);
    assert.equal(holders(), []);
  });
}

test.run();
