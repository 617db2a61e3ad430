// A reactor serves the end of another one's partition exactly as the owner would.

import { type Random, seededRandom, sleep } from "@odradek/base";
import { TailRing } from "@odradek/log/reading/tail";
import { readBatches } from "@odradek/protocol/records/batch";
import { isLater } from "@odradek/base/async/pending";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type {
  FetchAnswer,
  FetchCall,
  FetchLimits,
  PartitionService,
} from "../../partitions/service.ts";
import type { Replica } from "../../replica/replica.ts";
import { appendOwn } from "../../replica/writing/append.ts";
import { deleteRecordsBefore } from "../../replica/writing/removal.ts";
import { fakePartitions } from "../../testing/fake_partitions.ts";
import { partitionImage, testUuid } from "../../testing/images.ts";
import { ownedPartitions } from "../../testing/owned.ts";
import { appendTo, batchOf, markerOf } from "../../testing/world.ts";
import { RingPolling } from "../ring/polling.ts";
import { ringBuffer } from "../ring/ring.ts";
import { RingLink } from "../ring/ring_link.ts";
import type { RingMessage } from "../ring/sender.ts";
import { AtomicWords } from "../ring/shared_words.ts";
import { waitLocally } from "./local_wait.ts";

const test = suite("reactors/tails/remote_tails");

const TOPIC = testUuid(1);
const COMMITTED: FetchLimits = { replicaId: -1, isReadCommitted: true, bytesMax: 1 << 20 };
const ALL = { ...COMMITTED, isReadCommitted: false };

/** The owner of two partitions, and another reactor. Their wakeups take a millisecond. */
class Two {
  readonly owner = ownedPartitions();
  readonly world = this.owner.world;
  readonly near: RingLink;
  readonly far: RingLink;

  constructor(ringBytes: number) {
    const { clock } = this.world;
    const ring = (buffer = ringBuffer(ringBytes)) => ({ buffer, words: new AtomicWords(buffer) });
    const [there, back] = [ring(), ring()];
    const side = (other: () => RingLink) => ({
      post: (message: RingMessage) => void clock.schedule(1, () => other().receive(message)),
      polling: new RingPolling({ soon: (task) => void clock.schedule(1, task) }),
      windows: { view: () => new Uint8Array(), end: () => undefined },
      tails: { clock, memory: new TailRing() },
      take: () => undefined,
    });
    this.near = new RingLink({ ...side(() => this.far), outgoing: there, incoming: back });
    this.far = new RingLink({ ...side(() => this.near), outgoing: back, incoming: there });
    const metadata = { endOffset: 0, until: () => undefined };
    this.near.serve({ metadata, partitions: fakePartitions() });
    this.far.serve({ metadata, partitions: this.owner.service });
  }

  /** The other reactor has subscribed to partition 0, which has one record. */
  static async open(ringBytes = 1 << 18): Promise<Two> {
    const two = new Two(ringBytes);
    await two.owner.apply({ topics: [{ name: "orders", id: TOPIC, partitions: [{}, {}] }] });
    await two.append(1);
    await two.fetch(call(1));
    return two;
  }

  get partition(): Replica {
    return this.owner.find(TOPIC);
  }

  async append(count: number, value = "value"): Promise<void> {
    for (let i = 0; i < count; i++) {
      const appended = appendTo(this.partition, batchOf([`${value} ${i}`]), 1);
      if (isLater(appended)) await this.world.settle(appended);
    }
  }

  async atOwner(one: FetchCall, terms = ALL) {
    return plain(
      (await this.world.settle(this.owner.service.fetch([one], terms)))[0] as FetchAnswer,
    );
  }

  /** Fetches on the other reactor, as the handler does. */
  async fetch(one: FetchCall, terms = ALL) {
    const { partitions } = this.near;
    await this.world.settle(partitions.catchUp?.());
    const read = partitions.fetch([one], terms);
    const [result] = await this.world.settle(read);
    return { isLocal: !(read instanceof Promise), result: plain(result as FetchAnswer) };
  }

  /** Also checks the result. */
  async isLocal(one: FetchCall, terms = ALL): Promise<boolean> {
    const { isLocal, result } = await this.fetch(one, terms);
    assert.equal(result, await this.atOwner(one, terms));
    return isLocal;
  }

  /** Returns the simulated duration of a wait without a call to the owner. */
  async wait(one: FetchCall, timeoutMs: number, meanwhile: () => unknown): Promise<number> {
    const { clock } = this.world;
    const { signal } = new AbortController();
    const terms = { ...ALL, bytesMin: 1, bytesFound: [0], timeoutMs, signal };
    const serviceOf = () => this.near.partitions as PartitionService;
    const startMs = clock.monotonic();
    const waiting = waitLocally([one], terms, { own: this.owner.service, serviceOf });
    assert.ok(waiting);
    await meanwhile();
    await this.world.settle(waiting);
    return clock.monotonic() - startMs;
  }

  async pass(ms: number): Promise<void> {
    for (let i = 0; i < 20; i++) await this.world.settle(sleep(this.world.clock, ms / 20));
  }
}

function call(fetchOffset: number, more: Partial<FetchCall> = {}): FetchCall {
  const rest = { leaderEpoch: -1, lastFetchedEpoch: -1, bytesMax: 1 << 20 };
  return { topicId: TOPIC, partition: 0, fetchOffset, ...rest, ...more };
}

/** The owner knows the last offset of what it gives only roughly: it may name more transactions. */
function plain({ lease, aborted, nearer, ...rest }: FetchAnswer) {
  const bytes = lease?.bytes ?? new Uint8Array(0);
  const end = [...readBatches(bytes)].at(-1)?.nextOffset ?? 0;
  const overlapping = aborted?.filter(({ firstOffset }) => firstOffset < end);
  const hex = Buffer.from(bytes).toString("hex");
  lease?.release();
  return { detail: undefined, ...rest, nearer, aborted: overlapping, hex };
}

test("a consumer at the end gets each acknowledged record without a call", async () => {
  const two = await Two.open();
  for (let offset = 1; offset < 100; offset += 2) {
    await two.append(2);
    assert.ok(await two.isLocal(call(offset)));
    assert.ok(await two.isLocal(call(offset + 2)));
  }
});

test("a batch that was too large to send is not skipped", async () => {
  const two = await Two.open();
  await two.append(1);
  await two.append(1, "x".repeat(40_000));
  assert.not.ok(await two.isLocal(call(1)));
  await two.append(1);
  assert.not.ok(await two.isLocal(call(1)));
  assert.not.ok(await two.isLocal(call(2)));
  assert.ok(await two.isLocal(call(3)));
});

test("a fetch sees the appends whose updates wait for a full ring", async () => {
  for (const [count, size] of [
    [10, 20],
    [2, 2000],
    [1000, 20],
  ] as const) {
    const two = await Two.open(1024);
    await two.append(count, "x".repeat(size));
    assert.is((await two.fetch(call(1))).result.highWatermark, 1 + count);
  }
});

test("a fetch does not wait for a reactor whose ring is full", async () => {
  const two = await Two.open(1024);
  await two.append(50);
  assert.is(two.near.partitions.catchUp?.(), undefined);
});

test("a consumer with a backlog does not subscribe", async () => {
  const two = await Two.open();
  const other = two.owner.find(TOPIC, 1);
  await two.world.settle(appendTo(other, batchOf(["behind"]), 1));
  const calls = [call(0), call(0, { partition: 1 })];
  await two.world.settle(two.near.partitions.fetch(calls, { ...ALL, bytesMax: 1 }));
  assert.is(other.waiters.size, 0);
});

test("deleted records and records that compaction may have removed are not served", async () => {
  const two = await Two.open();
  await two.append(9);
  deleteRecordsBefore(two.partition, 3);
  assert.not.ok(await two.isLocal(call(2)));
  assert.ok(await two.isLocal(call(3)));
  await two.world.settle(two.partition.log.roll());
  await two.pass(2000);
  assert.not.ok(await two.isLocal(call(3)));
  await two.append(1);
  assert.not.ok(await two.isLocal(call(3)));
});

test("the owner is asked for followers, racks, other epochs and offsets out of range", async () => {
  const two = await Two.open();
  assert.ok(await two.isLocal(call(1)));
  assert.not.ok(await two.isLocal(call(1), { ...ALL, replicaId: 2 }));
  assert.not.ok(await two.isLocal(call(1), { ...ALL, rack: "a" }));
  assert.not.ok(await two.isLocal(call(1, { leaderEpoch: 9 })));
  assert.not.ok(await two.isLocal(call(1, { lastFetchedEpoch: 0 })));
  assert.not.ok(await two.isLocal(call(2)));
  two.partition.follow(partitionImage({ leaderEpoch: 7 }));
  assert.not.ok(await two.isLocal(call(1)));
});

test("a fetch asks only for the partitions without a subscription", async () => {
  const two = await Two.open();
  const before = two.partition.traffic.fetchRequests;
  const read = two.near.partitions.fetch([call(0, { partition: 1 }), call(1)], ALL);
  const results = (await two.world.settle(read)) as FetchAnswer[];
  assert.equal(
    results.map(({ highWatermark }) => highWatermark),
    [0, 1],
  );
  assert.is(two.partition.traffic.fetchRequests - before, 1);
});

test("a wait ends with new records, a new leader epoch, a move and a stopped reactor", async () => {
  const changes: ((two: Two) => unknown)[] = [
    (two) => two.append(1),
    (two) => two.partition.follow(partitionImage({ leaderEpoch: 7 })),
    (two) => two.partition.leave(),
    (two) => two.near.end(),
  ];
  for (const change of changes) {
    const two = await Two.open();
    assert.ok((await two.wait(call(1), 500, () => change(two))) < 10, `${change}`);
  }
});

test("a subscription lasts while a fetch waits, and ends when it is unused", async () => {
  const two = await Two.open();
  assert.is(Math.round(await two.wait(call(1), 900_000, () => two.pass(890_000))), 900_000);
  assert.is(two.partition.waiters.size, 1);
  await two.pass(900_000);
  assert.is(two.partition.waiters.size, 0);
  assert.not.ok(await two.isLocal(call(1)));
  assert.ok(await two.isLocal(call(1)));
  await two.append(70);
  await two.pass(10);
  assert.is(two.partition.waiters.size, 0);
});

test("the owner counts the reads and the sent bytes of each partition", async () => {
  const two = await Two.open();
  const { traffic } = two.partition;
  await two.append(3);
  const before = traffic.fetchRequests;
  for (const offset of [1, 2, 4]) await two.fetch(call(offset));
  two.near.partitions.countSent?.(call(1), 70, false);
  two.near.partitions.countSent?.(call(2), 30, false);
  two.near.partitions.countSent?.(call(0, { partition: 1 }), 5, false);
  two.near.partitions.countSent?.(call(1), 9, true);
  await two.pass(1000);
  assert.is(traffic.fetchRequests - before, 3);
  assert.equal([two.partition.bytesOut, two.owner.find(TOPIC, 1).bytesOut], [100, 5]);
  assert.equal([traffic.bytesOut, traffic.replicationBytesOut], [105, 9]);
});

/** Does one thing to the partition that changes what readers get. */
async function change(two: Two, random: Random, open: Set<number>): Promise<void> {
  const { partition, world } = two;
  const producerId = random.below(3);
  const producer = { producerId, producerEpoch: 0, isTransactional: true };
  switch (random.below(6)) {
    case 0: {
      if (!open.delete(producerId)) return;
      const marker = markerOf(producerId, random.below(2) === 0 ? "commit" : "abort");
      return void (await world.settle(
        appendOwn(partition, marker, { leaderEpoch: partition.leaderEpoch }),
      ));
    }
    case 1: {
      if (open.has(producerId)) return;
      open.add(producerId);
      const known = partition.log.producers.all().find((one) => one.producerId === producerId);
      const baseSequence = (known?.batches.at(-1)?.lastSequence ?? -1) + 1;
      const batch = batchOf(["in a transaction"], { ...producer, baseSequence });
      return void (await world.settle(appendTo(partition, batch, 1)));
    }
    case 2: {
      const {
        log: { logStartOffset: startOffset },
        highWatermark,
      } = partition;
      if (random.below(5) > 0) return;
      return void deleteRecordsBefore(
        partition,
        startOffset + random.below(highWatermark - startOffset + 1),
      );
    }
    case 3: {
      if (random.below(5) > 0) return;
      const epoch = partition.leaderEpoch + 1;
      return partition.follow(partitionImage({ leaderEpoch: epoch }));
    }
    default:
      return await two.append(1 + random.below(10));
  }
}

test("every result equals the owner's, with transactions, deletions and new epochs", async () => {
  let here = 0;
  for (let seed = 1; seed <= 30; seed++) {
    const random = seededRandom(seed);
    const two = await Two.open(seed % 3 === 0 ? 1024 : undefined);
    const open = new Set<number>();
    for (let step = 0; step < 150; step++) {
      if (random.below(3) === 0) await change(two, random, open);
      const {
        log: { logStartOffset: startOffset },
        highWatermark,
      } = two.partition;
      const offset = Math.max(startOffset - 1, highWatermark - random.below(12));
      const one = call(offset, { bytesMax: random.below(1500) });
      if (await two.isLocal(one, random.below(2) === 0 ? ALL : COMMITTED)) here++;
    }
  }
  assert.ok(here > 1500, `${here} answers`);
});

test.run();
