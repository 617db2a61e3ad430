// A follower and its leader, without the network between them: whatever the follower had before, in
// the end both have the same.

import { Fault } from "@odradek/base";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { readBatches } from "@odradek/protocol/records/batch";
import { buildMessages } from "@odradek/protocol/testing/messages";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type Fetched as Answer, fetchFrom } from "../replica/reading/fetch.ts";
import type { Replica } from "../replica/replica.ts";
import { truncateFully } from "../replica/writing/copy.ts";
import { deleteRecordsBefore } from "../replica/writing/removal.ts";
import { partitionImage } from "../testing/images.ts";
import {
  appendTo,
  batchOf,
  openPartition,
  simulatedWorld,
  text,
  valuesIn,
  type World,
} from "../testing/world.ts";
import { cutDiverging, takeFetched } from "./fetched.ts";
import { reportedStartOffset } from "./leader_offsets.ts";

const test = suite("replication/fetched");

const EPOCH = 500;
const LED = partitionImage({ replicas: [1, 2], leaderEpoch: EPOCH });
const FOLLOWED = partitionImage({ replicas: [2, 1], leader: 2, leaderEpoch: EPOCH });

interface Side {
  readonly world: World;
  readonly partition: Replica;
}

/** Batches of so many records, each in an epoch that this replica led. */
async function written(batches: readonly [epoch: number, count: number][]): Promise<Side> {
  const world = simulatedWorld();
  const settings = { "internal.segment.bytes": "600" };
  const partition = await openPartition(world, { image: null, settings });
  for (const [leaderEpoch, count] of batches) {
    partition.follow(partitionImage({ leaderEpoch }));
    const values = Array.from({ length: count }, (_, i) => `${leaderEpoch} ${i}`);
    await world.settle(appendTo(partition, batchOf(values), 1));
  }
  return { world, partition };
}

async function leaderOf(batches: readonly [number, number][]): Promise<Side> {
  const leader = await written(batches);
  leader.partition.follow(LED);
  return leader;
}

async function followerOf(batches: readonly [number, number][]): Promise<Side> {
  const follower = await written(batches);
  follower.partition.follow(FOLLOWED);
  return follower;
}

function ask({ partition }: Side, follower: Side, bytesMax: number): Answer {
  const { log } = follower.partition;
  const { endOffset: fetchOffset, logStartOffset: startOffset } = log;
  const lastFetchedEpoch = fetchOffset > startOffset ? log.epochs.epochAt(fetchOffset - 1) : -1;
  const wish = { fetchOffset, leaderEpoch: EPOCH, lastFetchedEpoch, bytesMax };
  const terms = { replicaId: 2, isReadCommitted: false, bytesLeft: 1 << 20, minOneBatch: true };
  return fetchFrom(partition, wish, terms) as Answer;
}

/** One fetch and what follows from it. Whether the follower had everything when it asked. */
async function fetchOnce(
  leader: Side,
  follower: Side,
  bytesMax = 1 << 20,
): Promise<boolean> {
  const { partition, world } = follower;
  const { endOffset: fetchOffset } = partition.log;
  const answer = ask(leader, follower, bytesMax);
  const { diverging, highWatermark, logStartOffset, lease } = answer;
  if (diverging !== undefined) {
    await world.settle(cutDiverging(partition, EPOCH, diverging));
    return false;
  }
  const records = lease?.bytes.slice() ?? new Uint8Array(0);
  lease?.release();
  const fetched = { fetchOffset, leaderEpoch: EPOCH, records, highWatermark, logStartOffset };
  await world.settle(takeFetched(partition, fetched));
  return fetchOffset === leader.partition.log.endOffset;
}

async function fetchAll(leader: Side, follower: Side, bytesMax?: number): Promise<void> {
  for (let i = 0; i < 200; i++) if (await fetchOnce(leader, follower, bytesMax)) return;
  throw new Error("They do not come together");
}

test("takeFetched appends what the leader has, and learns what is committed", async () => {
  const leader = await leaderOf([[1, 3]]);
  const follower = await followerOf([]);
  await leader.world.settle(appendTo(leader.partition, batchOf(["a", "b"]), 1));
  await fetchOnce(leader, follower);
  const { partition } = follower;
  assert.is(partition.log.endOffset, 5);
  // What the follower has, the leader only learns from the next fetch.
  assert.is(partition.highWatermark, 3);
  await fetchOnce(leader, follower);
  assert.is(partition.highWatermark, 5);
  assert.is(leader.partition.highWatermark, 5);
  assert.equal(partition.log.epochs.entries, [
    { epoch: 1, startOffset: 0 },
    { epoch: EPOCH, startOffset: 3 },
  ]);
});

test("takeFetched makes the log start where the leader's does", async () => {
  const leader = await leaderOf([[1, 3], [2, 3]]);
  const follower = await followerOf([]);
  await fetchAll(leader, follower);
  deleteRecordsBefore(leader.partition, 4);
  await fetchOnce(leader, follower);
  assert.is(follower.partition.log.logStartOffset, 4);
});

/** A follower of `__share_group_state-0`, and responses with one record each. */
async function shareStateFollower() {
  const leader = await leaderOf([[1, 1], [1, 1], [1, 1]]);
  const world = simulatedWorld();
  const partition = await openPartition(world, { topic: "__share_group_state", image: null });
  partition.follow(FOLLOWED);
  const take = async (logStartOffset: number): Promise<void> => {
    const { lease } = ask(leader, { world, partition }, 1);
    const records = lease?.bytes.slice() ?? new Uint8Array(0);
    lease?.release();
    const offsets = { fetchOffset: partition.log.endOffset, highWatermark: 3, logStartOffset };
    await world.settle(takeFetched(partition, { ...offsets, leaderEpoch: EPOCH, records }));
    await world.clock.runUntil(world.clock.monotonic() + 1000);
  };
  return { world, partition, take };
}

test("a follower of the share state keeps the snapshots that replace pruned ones", async () => {
  const { world, partition, take } = await shareStateFollower();
  for (const logStartOffset of [0, 0, 0, 2]) await take(logStartOffset);
  assert.is(partition.log.logStartOffset, 2);
  world.disk.losePower();
  const [files, clock] = [world.disk.mount(), world.clock];
  const context = { files, clock, jobs: inlineJobs(files, clock) };
  const reopened = await openPartition({ ...world, context }, { topic: partition.topic });
  assert.is(reopened.log.endOffset, 3);
});

test("a follower of the share state keeps fetching while it syncs", async () => {
  const { partition, take } = await shareStateFollower();
  for (const logStartOffset of [0, 0, 0]) await take(logStartOffset);
  const offsets = { fetchOffset: 3, highWatermark: 3, logStartOffset: 2 };
  const records = new Uint8Array(0);
  assert.is(takeFetched(partition, { ...offsets, leaderEpoch: EPOCH, records }), undefined);
  assert.equal([partition.log.logStartOffset, reportedStartOffset(partition.log)], [0, 2]);
});

test("a follower of the share state prunes only when it has caught up", async () => {
  const { partition, take } = await shareStateFollower();
  const seen: number[][] = [];
  for (const logStartOffset of [0, 1, 1]) {
    await take(logStartOffset);
    seen.push([partition.log.logStartOffset, partition.highWatermark]);
  }
  assert.equal(seen, [[0, 1], [0, 2], [1, 3]]);
});

test("takeFetched begins an empty log within a batch, if the leader's begins there", async () => {
  const leader = await leaderOf([[1, 3], [2, 3]]);
  const other = await followerOf([]);
  await fetchAll(leader, other);
  deleteRecordsBefore(leader.partition, 4);
  const follower = await followerOf([]);
  await follower.world.settle(truncateFully(follower.partition, 4, EPOCH));
  await fetchAll(leader, follower);
  assert.is(follower.partition.log.logStartOffset, 4);
  assert.equal(await valuesIn(follower.world, follower.partition.log), ["2 1", "2 2"]);
});

test("takeFetched takes messages of older formats, also from within one", async () => {
  const leader = await leaderOf([]);
  const values = ["a", "b", "c", "d"];
  const wrapped = (baseOffset: number) => {
    const drafts = values.map((value) => ({ value: text(`${value}${baseOffset}`) }));
    return [...readBatches(buildMessages(drafts, { magic: 1, codec: 1, baseOffset }))];
  };
  for (const baseOffset of [0, 4]) leader.partition.log.append(wrapped(baseOffset));
  await leader.world.settle(appendTo(leader.partition, batchOf(["new"]), 1));
  await fetchAll(leader, await followerOf([]));
  deleteRecordsBefore(leader.partition, 2);
  const follower = await followerOf([]);
  await follower.world.settle(truncateFully(follower.partition, 2, EPOCH));
  await fetchAll(leader, follower, 150);
  const { log } = follower.partition;
  assert.equal([log.logStartOffset, log.endOffset], [2, 9]);
  const own = await valuesIn(follower.world, log);
  assert.equal(own, ["c0", "d0", "a4", "b4", "c4", "d4", "new"]);
});

test("takeFetched takes nothing that is damaged, or does not follow", async () => {
  const leader = await leaderOf([[1, 3], [2, 3]]);
  const given = ask(leader, await followerOf([]), 1 << 20).lease?.bytes.slice() as Uint8Array;
  const damaged = given.slice();
  damaged[damaged.length - 1] = (damaged.at(-1) ?? 0) ^ 1;
  const table: [name: string, records: Uint8Array, leaderEpoch: number][] = [
    ["a wrong CRC", damaged, EPOCH],
    ["a batch twice", new Uint8Array([...given, ...given]), EPOCH],
  ];
  for (const [name, records, leaderEpoch] of table) {
    const { partition, world } = await followerOf([]);
    const fetched = { fetchOffset: 0, leaderEpoch, records, highWatermark: 6, logStartOffset: 0 };
    const take = async (): Promise<void> => await takeFetched(partition, fetched);
    const failed = await world.settle(take().catch((error: unknown) => error));
    assert.instance(failed, Fault, name);
    assert.is(partition.log.endOffset, 0, name);
  }
});

test("takeFetched leaves out a batch that is cut off, and what came for another time", async () => {
  const leader = await leaderOf([[1, 3], [2, 3]]);
  const records = ask(leader, await followerOf([]), 1 << 20).lease?.bytes.slice() as Uint8Array;
  const take = async (follower: Side, more: object): Promise<number> => {
    const { partition, world } = follower;
    const fetched = { fetchOffset: 0, leaderEpoch: EPOCH, highWatermark: 0, logStartOffset: 0 };
    await world.settle(takeFetched(partition, { ...fetched, records, ...more }));
    return partition.log.endOffset;
  };
  const cut = records.subarray(0, records.length - 1);
  assert.is(await take(await followerOf([]), { records: cut }), 3);
  assert.is(await take(await followerOf([]), { leaderEpoch: EPOCH - 1, records: cut }), 0);
  assert.is(await take(await leaderOf([]), {}), 0, "it leads by now");
});

test("takeFetched gives up nothing after a leadership in which nothing was written", async () => {
  const leader = await leaderOf([[1, 2], [1, 2]]);
  const follower = await written([[1, 2]]);
  follower.partition.follow(partitionImage({ leaderEpoch: 3 }));
  follower.partition.follow(FOLLOWED);
  const { log } = follower.partition;
  await fetchOnce(leader, follower);
  assert.is(log.endOffset, 4);
  // It has said so by the fetch that follows: from now on that may be committed.
  assert.ok(await fetchOnce(leader, follower));
  assert.is(log.endOffset, 4);
  assert.equal(log.epochs.entries, [{ epoch: 1, startOffset: 0 }]);
});

test("cutDiverging does nothing where this broker has come to lead", async () => {
  const { partition, world } = await leaderOf([[1, 3]]);
  await world.settle(cutDiverging(partition, EPOCH, { epoch: 0, endOffset: 0 }));
  assert.is(partition.log.endOffset, 3);
});

test("a replica that is elected during a truncation leads only after it", async () => {
  const { partition, world } = await followerOf([
    [1, 2],
    [2, 1],
  ]);
  const { log } = partition;
  world.disk.faults.evictPages();
  const resume = world.disk.faults.hang(log.directory, ["read", "write"]);
  const cut = cutDiverging(partition, EPOCH, { epoch: 1, endOffset: 2 });
  await world.clock.runUntil(world.clock.monotonic() + 100);
  partition.follow(partitionImage({ leaderEpoch: EPOCH + 1 }));
  assert.equal([partition.role, partition.highWatermark <= 2], ["elected", true]);
  resume();
  await world.settle(cut);
  assert.equal([partition.role, partition.highWatermark, log.endOffset], ["leader", 2, 2]);
  assert.equal(log.epochs.entries.at(-1), { epoch: EPOCH + 1, startOffset: 2 });
});

test("a replica that is elected while it restarts within a batch leads afterwards", async () => {
  const { partition, world } = await followerOf([]);
  await world.settle(truncateFully(partition, 2, EPOCH));
  const { bytes: records } = batchOf(["a", "b", "c", "d"], { leaderEpoch: 1 });
  const offsets = { fetchOffset: 2, highWatermark: 4, logStartOffset: 2 };
  const taken = takeFetched(partition, { ...offsets, leaderEpoch: EPOCH, records });
  partition.follow(partitionImage({ leaderEpoch: EPOCH + 1 }));
  await world.settle(taken);
  assert.is((await world.settle(appendTo(partition, batchOf(["new"]), 1))).baseOffset, 0);
  assert.is(partition.highWatermark, 1);
  assert.equal(partition.log.epochs.entries, [{ epoch: EPOCH + 1, startOffset: 0 }]);
});

test("a replica that is elected while it rolls for a gap continues at its log end", async () => {
  const { partition, world } = await followerOf([[1, 2]]);
  const { log } = partition;
  const { bytes: records } = batchOf(["far"], { baseOffset: 2 ** 32, leaderEpoch: 1 });
  const offsets = { fetchOffset: 2, highWatermark: 2, logStartOffset: 0 };
  const taken = takeFetched(partition, { ...offsets, leaderEpoch: EPOCH, records });
  partition.follow(partitionImage({ leaderEpoch: EPOCH + 1 }));
  await world.settle(taken);
  await world.settle(appendTo(partition, batchOf(["new"]), 1));
  assert.equal(
    log.segments.map(({ baseOffset }) => baseOffset),
    [0, 2],
  );
  assert.equal(await valuesIn(world, log), ["1 0", "1 1", "new"]);
});

test("a sync without free space fails the disk, also after a truncation", async () => {
  for (const step of ["truncateTo", "syncActiveSegment"] as const) {
    const { partition, world } = await followerOf([[1, 1], [2, 1]]);
    const { log } = partition;
    for (const one of log.segments) one.sync = () => Promise.reject(new Fault("disk full", "full"));
    await world.settle(log[step](1).catch(() => undefined));
    assert.is(log.failure instanceof Fault && log.failure.kind, "disk");
  }
});

/** Steps by which epochs grow, and records of each. */
const history = fc.array(
  fc.tuple(fc.integer({ min: 0, max: 4 }), fc.integer({ min: 1, max: 4 })),
  { maxLength: 8 },
);

/** Odd epochs are one replica's, even ones the other's: what both have, they have in common. */
function batchesOf(steps: readonly [number, number][], first: number): [number, number][] {
  let epoch = first;
  return steps.map(([step, count]) => [epoch += 2 * step, count]);
}

test("takeFetched and cutDiverging make logs the same, wherever they parted", async () => {
  await fc.assert(
    fc.asyncProperty(history, history, history, async (common, theirs, ours) => {
      const begin = batchesOf(common, 0);
      const parted = (begin.at(-1)?.[0] ?? 0) + 2;
      const [led, followed] = [batchesOf(theirs, parted), batchesOf(ours, parted + 1)];
      const leader = await leaderOf([...begin, ...led]);
      const follower = await followerOf([...begin, ...followed]);
      await fetchAll(leader, follower, 150);
      const [a, b] = [leader, follower].map(({ partition }) => partition.log);
      assert.equal(
        await valuesIn(follower.world, follower.partition.log),
        await valuesIn(leader.world, leader.partition.log),
      );
      // An epoch in which nothing was written is the leader's alone.
      assert.equal(b?.epochs.entries, a?.epochs.entries.filter(({ epoch }) => epoch < EPOCH));
      assert.is(leader.partition.highWatermark, leader.partition.log.endOffset);
    }),
    { numRuns: 60 },
  );
});

test("only a follower that is in sync and caught up has a current high watermark", async () => {
  const { partition } = await followerOf([[1, 3]]);
  const state = () => [partition.followerLag, partition.isHighWatermarkCurrent];
  assert.equal(state(), [undefined, false]);
  partition.followLeader(EPOCH, { highWatermark: 3, logStartOffset: 0 });
  assert.equal(state(), [0, true]);
  partition.follow({ ...FOLLOWED, isr: [FOLLOWED.leader] });
  assert.equal(state(), [0, false]);
  partition.followLeader(EPOCH, { highWatermark: 10, logStartOffset: 0 });
  assert.equal(state(), [7, false]);
  partition.follow(partitionImage({ replicas: [2, 1], leader: 2, leaderEpoch: EPOCH + 1 }));
  assert.equal(state(), [undefined, false]);
});

test.run();
