// Appends that are written on another thread: their order, and what can happen meanwhile.

import { Fault, sleep } from "@odradek/base";
import { Batch } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { takeFetched } from "../../replication/fetched.ts";
import { partitionImage } from "../../testing/images.ts";
import { ownedPartitions } from "../../testing/owned.ts";
import { ALPHA, ref, TOPICS } from "../../testing/partition_calls.ts";
import {
  appendTo,
  batchOf,
  openPartition,
  type PartitionWish,
  simulatedWorld,
  text,
  valuesIn,
} from "../../testing/world.ts";
import { BYTES_PER_ITERATION } from "../batches/validation_budget.ts";
import type { Replica } from "../replica.ts";
import { appendOwn } from "./append.ts";

const test = suite("partitions/writing/staging");

const LARGE = "x".repeat(40_000);
const FILE = `/data/t-0/${"0".repeat(20)}.log`;
const FOLLOWED = { replicas: [2, 1], leader: 2, leaderEpoch: 5 };

async function opened(options: PartitionWish = {}) {
  const world = simulatedWorld();
  world.disk.isWriteSlow = (length) => length > LARGE.length;
  const partition = await openPartition(world, options);
  const file = () => world.disk.find(FILE) as { size: number; unsynced: readonly unknown[] };
  const failureOf = (result: unknown): Promise<unknown> =>
    world.settle(Promise.resolve(result).catch((error: unknown) => error));
  return { world, partition, file, failureOf };
}

test("later appends wait for a large one, whose buffer may be reused at once", async () => {
  const { world, partition, file } = await opened();
  const values = [`${LARGE}0`, "small", `${LARGE}2`];
  const batches = values.map((value) => batchOf([value]));
  const results = batches.map(async (batch) => await appendTo(partition, batch, 1));
  for (const { bytes } of batches) bytes.fill(0xff);
  assert.is(partition.log.endOffset, 0);
  const offsets = (await world.settle(Promise.all(results))).map(({ baseOffset }) => baseOffset);
  assert.equal(offsets, [0, 1, 2]);
  assert.is(file().unsynced.length, 3, "each is written once");
  assert.equal(await valuesIn(world, partition.log), values);
});

test("a write that the disk delays holds up no other partition and no read", async () => {
  const { world, partition } = await opened();
  const other = await openPartition(world, { partition: 1 });
  await appendTo(partition, batchOf(["first"]), 1);
  const resume = world.disk.faults.hang(FILE, ["write"]);
  const result = appendTo(partition, batchOf([LARGE]), 1);
  assert.not.instance(appendTo(other, batchOf(["small"]), 1), Promise);
  await world.settle(sleep(world.clock, 1000));
  assert.equal(await valuesIn(world, partition.log), ["first"]);
  resume();
  assert.is((await world.settle(result)).baseOffset, 1);
});

test("a retry of a batch that is still being written is a duplicate", async () => {
  const { world, partition } = await opened();
  const producer = { producerId: 7, producerEpoch: 0, baseSequence: 0 };
  const results = [1, 2].map(async () => await appendTo(partition, batchOf([LARGE], producer), 1));
  const offsets = (await world.settle(Promise.all(results))).map(({ baseOffset }) => baseOffset);
  assert.equal([offsets, partition.log.endOffset], [[0, 0], 1]);
});

for (const isCoordinator of [false, true]) {
  const change = isCoordinator ? "a new epoch" : "a new leader";
  const whose = isCoordinator ? "a coordinator's" : "a client's";
  test(`${change} during the write removes ${whose} batch`, async () => {
    const { partition, file, failureOf } = await opened();
    const batch = batchOf([LARGE]);
    const result = isCoordinator
      ? appendOwn(partition, batch, { leaderEpoch: 0 })
      : appendTo(partition, batch, 1);
    partition.follow(partitionImage(isCoordinator ? { leaderEpoch: 5 } : FOLLOWED));
    const error = await failureOf(result);
    assert.is(error instanceof Refusal && error.error, "NOT_LEADER_OR_FOLLOWER");
    assert.equal([partition.log.endOffset, file().size], [0, 0]);
    assert.is(file().unsynced.length, 0, "a power loss cannot bring it back");
  });
}

const SLOW_STEPS = {
  "is written": { value: LARGE, settings: {} },
  "rolls the segment": { value: "small", settings: { "segment.ms": "1000" } },
};

for (const [step, { value, settings }] of Object.entries(SLOW_STEPS)) {
  test(`a producer keeps its order if the epoch changes while a batch ${step}`, async () => {
    const { world, partition } = await opened({ settings });
    await appendTo(partition, batchOf([{ value: null, timestamp: 1 }]), 1);
    const results = [value, "second"].map((one, baseSequence) => {
      const producer = { producerId: 7, producerEpoch: 0, baseSequence };
      const record = { value: text(one), timestamp: 5000 };
      return appendTo(partition, batchOf([record], producer), 1);
    });
    assert.is(partition.log.endOffset, 1);
    partition.follow(partitionImage({ leaderEpoch: 5 }));
    const offsets = (await world.settle(Promise.all(results))).map(({ baseOffset }) => baseOffset);
    assert.equal(offsets, [1, 2]);
    const read = { offset: 1, upTo: 2, bytesMax: 1, minOneBatch: true };
    const { lease } = await world.settle(partition.log.read(read));
    const stored = new Batch(lease?.bytes as Uint8Array);
    assert.equal([stored.leaderEpoch, stored.isCrcValid()], [5, true]);
  });
}

test("a full disk fails the append, and the next one gets its offset", async () => {
  const { world, partition, failureOf } = await opened();
  const result = appendTo(partition, batchOf([LARGE]), 1);
  world.disk.isFull = true;
  const error = await failureOf(result);
  assert.is(error instanceof Fault && error.kind, "disk full");
  world.disk.isFull = false;
  assert.is((await world.settle(appendTo(partition, batchOf([LARGE]), 1))).baseOffset, 0);
});

test("a follower syncs the removal of batches that did not all fit on the disk", async () => {
  const { world, partition, file, failureOf } = await opened({ image: FOLLOWED });
  const at = (baseOffset: number, value: string) => batchOf([value], { baseOffset }).bytes;
  const fetched = { highWatermark: 0, logStartOffset: 0, leaderEpoch: 5 };
  await takeFetched(partition, { ...fetched, fetchOffset: 0, records: at(0, "a") });
  const records = Buffer.concat([at(1, "b"), at(2, LARGE)]);
  const taken = takeFetched(partition, { ...fetched, fetchOffset: 1, records });
  world.disk.isFull = true;
  const error = await failureOf(taken);
  assert.is(error instanceof Fault && error.kind, "disk full");
  assert.equal([file().unsynced.length, partition.log.failure], [0, undefined]);
});

test("queued appends do not wait for the sync of the one before", async () => {
  const { world, partition } = await opened({ fsync: { kind: "always" } });
  const resume = world.disk.faults.hang("/data", ["sync"]);
  const results = [1, 2, 3].map(async () => await appendTo(partition, batchOf([LARGE]), 1));
  await world.settle(sleep(world.clock, 1000));
  assert.equal([partition.log.endOffset, partition.highWatermark], [3, 0]);
  resume();
  await world.settle(Promise.all([...results, partition.log.untilConfirmed()]));
  assert.is(partition.highWatermark, 3);
});

test("the large batches of one request are validated in several iterations", async () => {
  const world = simulatedWorld();
  const partitions: Replica[] = [];
  for (const partition of [0, 1, 2, 3]) partitions.push(await openPartition(world, { partition }));
  const value = "x".repeat(0.6 * BYTES_PER_ITERATION);
  const results = partitions.map(async (partition, i) => {
    const batch = batchOf([i === 3 ? "small" : value]);
    const result = appendTo(partition, batch, 1);
    batch.bytes.fill(0xff);
    return await result;
  });
  assert.equal(
    partitions.map(({ log }) => log.endOffset),
    [1, 0, 0, 1],
  );
  await world.settle(Promise.all(results));
  for (const { log } of partitions.slice(0, 3)) assert.equal(await valuesIn(world, log), [value]);
});

test("an append that is rejected after it has waited counts as failed", async () => {
  const owned = ownedPartitions();
  await owned.apply({ topics: TOPICS });
  owned.world.disk.isWriteSlow = () => true;
  const [valid, tooLarge] = [batchOf(["a"]).bytes, batchOf(["x".repeat(2_000_000)]).bytes];
  const results = [valid, tooLarge].map((batch) =>
    owned.service.append([{ ...ref(ALPHA), batch, acks: 1 }], { timeoutMs: 1000 }),
  );
  await owned.world.settle(Promise.all(results));
  const { bytesIn, bytesRejected, rejectedProduceRequests: rejected } = owned.find(ALPHA).traffic;
  assert.equal([bytesIn, bytesRejected, rejected], [valid.length, tooLarge.length, 1]);
  assert.is(owned.find(ALPHA).traffic.failedProduceRequests, 0);
});

for (const isElected of [false, true]) {
  test(`a follower ${isElected ? "that is elected drops" : "appends"} what it stages`, async () => {
    const { world, partition, file } = await opened({ image: FOLLOWED });
    const { bytes: records } = batchOf([LARGE], { leaderEpoch: 5 });
    const offsets = { fetchOffset: 0, highWatermark: 1, logStartOffset: 0 };
    const taken = takeFetched(partition, { ...offsets, leaderEpoch: 5, records });
    assert.is(partition.log.endOffset, 0);
    if (isElected)
      partition.follow(partitionImage({ replicas: [2, 1], leader: 1, leaderEpoch: 6 }));
    await world.settle(taken);
    assert.equal([partition.highWatermark, file().size], isElected ? [0, 0] : [1, records.length]);
    assert.is(file().unsynced.length, isElected ? 0 : 1);
  });
}

test.run();
