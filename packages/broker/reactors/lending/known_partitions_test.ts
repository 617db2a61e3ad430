// What one reactor answers for another: always what the owner would answer now.

import { type Random, seededRandom } from "@odradek/base";
import { readBatches } from "@odradek/protocol/records/batch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type Fetched, fetchFrom } from "../../replica/reading/fetch.ts";
import { Lending } from "../../partitions/serving/lending.ts";
import type { FetchAnswer, FetchCall, ReadElsewhere } from "../../partitions/service.ts";
import type { Replica } from "../../replica/replica.ts";
import { appendOwn } from "../../replica/writing/append.ts";
import { deleteRecordsBefore } from "../../replica/writing/removal.ts";
import { partitionImage } from "../../testing/images.ts";
import {
  appendTo,
  batchOf,
  markerOf,
  openPartition,
  simulatedWorld,
  type World,
} from "../../testing/world.ts";
import { AtomicWords } from "../ring/shared_words.ts";
import { EndsReader, EndsWriter, endsMemory } from "./ends_board.ts";
import { KnownPartitions } from "./known_partitions.ts";

const test = suite("reactors/lending/known_partitions");

const COMMITTED = { replicaId: -1, isReadCommitted: true, bytesMax: 1 << 20 };
const ALL = { ...COMMITTED, isReadCommitted: false };

/** The owner of a partition, and another reactor that fetches from it. */
class Two {
  readonly world: World;
  readonly partition: Replica;
  readonly known: KnownPartitions;
  readonly counted: ReadElsewhere[] = [];
  readonly #lending: Lending;
  asked = 0;

  constructor(world: World, partition: Replica, rows = 4) {
    const memory = endsMemory(rows);
    this.world = world;
    this.partition = partition;
    this.#lending = new Lending(new EndsWriter(new AtomicWords(memory), rows));
    this.known = new KnownPartitions({
      board: EndsReader.over(memory),
      clock: world.clock,
      count: (read) => void this.counted.push({ ...read }),
    });
  }

  static async open(rows?: number): Promise<Two> {
    const world = simulatedWorld();
    return new Two(world, await openPartition(world), rows);
  }

  call(fetchOffset: number, more: Partial<FetchCall> = {}): FetchCall {
    const { topicId, partition } = this.partition;
    const rest = { leaderEpoch: -1, lastFetchedEpoch: -1, bytesMax: 100 };
    return { topicId, partition, fetchOffset, ...rest, ...more };
  }

  async append(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      await this.world.settle(appendTo(this.partition, batchOf([`value ${i}`]), 1));
    }
  }

  async atOwner(call: FetchCall, terms = ALL): Promise<FetchAnswer> {
    const limits = { ...terms, bytesLeft: terms.bytesMax, minOneBatch: true };
    return await this.world.settle<Fetched>(fetchFrom(this.partition, call, limits));
  }

  /** Undefined: the owner has to be asked. */
  here(call: FetchCall, terms = ALL): FetchAnswer | undefined {
    return this.known.answer([call], terms)?.[0];
  }

  async fetch(call: FetchCall, terms = ALL): Promise<FetchAnswer> {
    const known = this.here(call, terms);
    if (known !== undefined) return known;
    this.asked++;
    const answer = await this.atOwner(call, terms);
    const lent = this.#lending.lend(this.partition, { call, terms, answer });
    const borrowed = lent && this.known.learn(call, { lent, answer });
    return borrowed === undefined ? answer : { ...answer, lease: borrowed.first(answer.sizeBytes) };
  }
}

/** The owner knows the last offset of what it gives only roughly: it may name more transactions. */
function plain({ lease, aborted, nearer, ...rest }: FetchAnswer) {
  const bytes = lease?.bytes ?? new Uint8Array(0);
  const end = [...readBatches(bytes)].at(-1)?.nextOffset ?? 0;
  const overlapping = aborted?.filter(({ firstOffset }) => firstOffset < end);
  return { ...rest, nearer, aborted: overlapping, bytes: Buffer.from(bytes).toString("hex") };
}

test("a reader asks once for many batches", async () => {
  const two = await Two.open();
  await two.append(50);
  for (let offset = 0; offset < 50; offset++) {
    const answer = await two.fetch(two.call(offset, { bytesMax: 1 }));
    assert.equal(plain(answer), plain(await two.atOwner(two.call(offset, { bytesMax: 1 }))));
    answer.lease?.release();
  }
  assert.is(two.asked, 1);
});

test("a reader learns of new records without asking, and asks for them", async () => {
  const two = await Two.open();
  await two.append(1);
  await two.fetch(two.call(1));
  assert.is(two.here(two.call(1))?.highWatermark, 1);
  await two.append(2);
  assert.is(two.here(two.call(3))?.highWatermark, 3);
  assert.is(two.here(two.call(1)), undefined);
});

test("the owner is asked once it has another leader epoch, or has deleted records", async () => {
  const two = await Two.open();
  await two.append(9);
  await two.fetch(two.call(0, { bytesMax: 1 }));
  assert.ok(two.here(two.call(1, { bytesMax: 1 })));
  deleteRecordsBefore(two.partition, 3);
  assert.is(two.here(two.call(1, { bytesMax: 1 })), undefined);
  await two.fetch(two.call(4, { bytesMax: 1 }));
  assert.is(two.here(two.call(5, { bytesMax: 1 }))?.logStartOffset, 3);
  two.partition.follow(partitionImage({ leaderEpoch: 7 }));
  assert.is(two.here(two.call(5, { bytesMax: 1 })), undefined);
});

test("the owner is asked for followers, racks and clients that know other epochs", async () => {
  const two = await Two.open();
  await two.append(1);
  await two.fetch(two.call(1));
  assert.ok(two.here(two.call(1)));
  assert.is(two.known.answer([two.call(1)], { ...ALL, replicaId: 2 }), undefined);
  assert.is(two.known.answer([two.call(1)], { ...ALL, rack: "a" }), undefined);
  assert.is(two.here(two.call(1, { leaderEpoch: 9 })), undefined);
  assert.is(two.here(two.call(1, { lastFetchedEpoch: 0 })), undefined);
  assert.is(two.here(two.call(2)), undefined);
});

test("the owner is always asked when it has no row left", async () => {
  const two = await Two.open(0);
  await two.append(1);
  await two.fetch(two.call(1));
  assert.is(two.here(two.call(1)), undefined);
});

test("the owner hears how much was read from each partition", async () => {
  const two = await Two.open();
  await two.append(3);
  const calls = [0, 7].map((partition) => two.call(0, { bytesMax: 1, partition }));
  for (const call of calls) await two.fetch(call);
  const sizes = calls.map((call) => two.here({ ...call, fetchOffset: 1 })?.sizeBytes);
  await two.world.settle(new Promise<void>((done) => void two.world.clock.schedule(200, done)));
  const counted = two.counted.map(({ partition, bytes }) => [partition, bytes]);
  assert.equal(counted, [
    [0, sizes[0]],
    [7, sizes[1]],
  ]);
});

test("the owner hears how much was read", async () => {
  const two = await Two.open();
  await two.append(3);
  await two.fetch(two.call(0, { bytesMax: 1 }));
  const answers = [1, 2, 3].map((offset) => two.here(two.call(offset, { bytesMax: 1 })));
  await two.world.settle(new Promise<void>((done) => void two.world.clock.schedule(200, done)));
  const bytes = answers.reduce((sum, answer) => sum + (answer as FetchAnswer).sizeBytes, 0);
  const { topicId, partition } = two.partition;
  assert.equal(two.counted, [
    { topicId, partition, requests: 2, bytes },
    { topicId, partition, requests: 1, bytes: 0 },
  ]);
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

test("what is answered here is what the owner answers", async () => {
  let here = 0;
  for (let seed = 1; seed <= 30; seed++) {
    const random = seededRandom(seed);
    const two = await Two.open();
    const open = new Set<number>();
    for (let step = 0; step < 150; step++) {
      if (random.below(3) === 0) await change(two, random, open);
      const {
        log: { logStartOffset: startOffset },
        highWatermark,
      } = two.partition;
      const offset = startOffset + random.below(highWatermark - startOffset + 1);
      const call = two.call(offset, { bytesMax: random.below(400) });
      const terms = random.below(2) === 0 ? ALL : COMMITTED;
      const known = two.here(call, terms);
      if (known === undefined) (await two.fetch(call, terms)).lease?.release();
      else {
        here++;
        assert.equal(plain(known), plain(await two.atOwner(call, terms)), `seed ${seed}`);
        known.lease?.release();
      }
    }
  }
  assert.ok(here > 500, `${here} answers`);
});

test.run();
