// A log that moves between threads behaves as one that stays.

import { Fault, seededRandom } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { PartitionLog } from "../log.ts";
import { markerBatch, textBatch } from "../testing/batches.ts";
import { SimulatedLog, SMALL_LOG } from "../testing/simulated_log.ts";
import { resumedState } from "./handover.ts";

const test = suite("log handover");

async function opened(seed = 1): Promise<[SimulatedLog, PartitionLog]> {
  const world = new SimulatedLog(seed);
  await world.format();
  return [world, await world.open()];
}

async function moved(world: SimulatedLog, log: PartitionLog): Promise<PartitionLog> {
  const { files, clock } = world;
  while (!log.isIdle) await world.settle(new Promise<void>((done) => clock.schedule(1, done)));
  const handover = structuredClone(log.handOver());
  await world.settle(log.abandon());
  const options = { config: log.config, lowerCheckpoints: undefined };
  return new PartitionLog(resumedState(handover, options, files), files, clock);
}

function transactional(log: PartitionLog, producerId: number, baseSequence: number) {
  const header = { producerId, producerEpoch: 0, baseSequence, isTransactional: true };
  return textBatch(["x".repeat(150)], { ...header, baseOffset: log.endOffset });
}

function marker(log: PartitionLog, producerId: number, isCommit: boolean) {
  return markerBatch({ baseOffset: log.endOffset, producerId, producerEpoch: 0, isCommit });
}

/** Writes the transactions of three producers, and moves the log after every `period` appends. */
async function filled(seed: number, period: number): Promise<[SimulatedLog, PartitionLog]> {
  const random = seededRandom(seed);
  let [world, log] = await opened(seed);
  const sequences = [0, 0, 0];
  for (let step = 1; step <= 60; step++) {
    const id = random.below(3);
    const isEnd = random.below(3) === 0;
    const sequence = sequences[id] as number;
    if (!isEnd) sequences[id] = sequence + 1;
    const batch = isEnd ? marker(log, id, random.below(2) === 0) : transactional(log, id, sequence);
    await world.append(log, [batch]);
    if (step % period === 0) log = await moved(world, log);
  }
  return [world, log];
}

const abortedIn = (log: PartitionLog) => log.segments.flatMap((one) => one.transactions.entries);

for (let seed = 1; seed <= 6; seed++) {
  test(`a log that moves writes the same files as one that stays (${seed})`, async () => {
    const [still, stayed] = await filled(seed, Number.POSITIVE_INFINITY);
    const [world, log] = await filled(seed, seed);
    assert.equal(log.producers.all(), stayed.producers.all());
    for (let highWatermark = 0; highWatermark <= log.endOffset; highWatermark++) {
      assert.is(
        log.firstUndecidedOffset(highWatermark),
        stayed.firstUndecidedOffset(highWatermark),
      );
    }
    await still.settle(stayed.close());
    await world.settle(log.close());
    assert.equal(await world.contents(), await still.contents());
  });

  test(`a sync covers what the previous thread wrote (${seed})`, async () => {
    const [world, log] = await filled(seed, 60);
    const aborted = abortedIn(log);
    await world.settle(log.flush());
    world.crash({ losesPower: true });
    const again = await world.open({ recoveryPoint: log.recoveryPoint });
    assert.is(again.endOffset, 60);
    assert.equal(abortedIn(again), aborted);
    assert.equal(again.epochs.entries, log.epochs.entries);
  });
}

test("a sync covers aborted transactions that the previous thread spilled", async () => {
  const world = new SimulatedLog();
  await world.format();
  const before = await world.open({ config: { ...SMALL_LOG, segmentBytes: 1 << 20 } });
  for (let i = 0; i < 128; i++) {
    before.append([transactional(before, 1, i)]);
    before.append([marker(before, 1, false)]);
  }
  const log = await moved(world, before);
  assert.equal(log.segments[0]?.transactions.handOver(), { unwritten: [], wasChanged: true });
});

test("a move neither syncs nor advances the recovery point", async () => {
  const [world, before] = await opened();
  before.append([transactional(before, 1, 0)]);
  const log = await moved(world, before);
  assert.equal([log.recoveryPoint, log.endOffset], [0, 1]);
});

test("a move keeps the guard against a batch that skips a rejected one", async () => {
  const [world, before] = await opened();
  before.producers.guard(transactional(before, 1, 0), { raisesEpoch: false, sinceMs: 0 });
  const log = await moved(world, before);
  assert.throws(() => log.producers.check(transactional(log, 1, 1)), /Out-of-order sequence 1/);
});

test("a log that was handed over rejects appends", async () => {
  const [world, log] = await opened();
  await moved(world, log);
  assert.throws(
    () => log.append([transactional(log, 1, 0)]),
    (error: unknown) => error instanceof Fault && /moved to another thread/.test(error.message),
  );
});

test("the next start looks for removed files that the previous thread had left", async () => {
  const [world, before] = await filled(1, 60);
  before.removeFirst(before.segments.slice(0, 1));
  const log = await moved(world, before);
  assert.is(log.logStartOffset, before.logStartOffset);
  assert.is(await world.settle(log.close()), undefined);
});

test.run();
