// A producer of records with old timestamps keeps its state while it may still retry.

import { sleep } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { PartitionLog } from "../log.ts";
import { resumedState } from "../opening/handover.ts";
import { textBatch } from "../testing/batches.ts";
import { SimulatedLog, SMALL_LOG } from "../testing/simulated_log.ts";

const test = suite("producers/recent_writers");

const IDLE_MS = 40_000;

async function backfill() {
  const world = new SimulatedLog();
  await world.format();
  const log = await world.open({ config: { ...SMALL_LOG, segmentBytes: 1 << 20 } });
  const write = async (producerId: number): Promise<void> => {
    const producer = { producerId, producerEpoch: 0, baseSequence: 0 };
    await world.append(log, [textBatch(["old"], { baseOffset: log.endOffset, ...producer })]);
    assert.ok(world.clock.now() - (log.producers.get(producerId)?.lastTimestamp ?? 0) > IDLE_MS);
  };
  const writeAll = async (first: number, last: number): Promise<void> => {
    for (let id = first; id <= last; id++) await write(id);
  };
  const checkAfter = async (ms: number, checked = log): Promise<number[]> => {
    await world.settle(sleep(world.clock, ms));
    checked.expireProducers(IDLE_MS);
    await world.settle(sleep(world.clock, 100));
    return idsOf(checked);
  };
  const restart = async (wasClean: boolean): Promise<PartitionLog> => {
    if (wasClean) await world.settle(log.close());
    else world.crash({ losesPower: false });
    return await world.open({ wasClean, config: { ...log.config, producerIdleMsMax: IDLE_MS } });
  };
  return { world, log, write, writeAll, checkAfter, restart };
}

const idsOf = (log: PartitionLog) => log.producers.all().map(({ producerId }) => producerId);

test("a state expires only some time after its last append", async () => {
  const { write, checkAfter } = await backfill();
  await write(1);
  assert.equal(await checkAfter(0), [1]);
  await write(2);
  assert.equal(await checkAfter(9000), [1, 2]);
  assert.equal(await checkAfter(2000), [2]);
  assert.equal(await checkAfter(11_000), []);
});

const retryOf = (producerId: number) =>
  textBatch(["old"], { producerId, producerEpoch: 0, baseSequence: 0 });

test("moves between reactors neither shorten nor extend the exemption", async () => {
  const { world, log, writeAll, checkAfter } = await backfill();
  await writeAll(1, 130);
  let moved = log;
  const counts = [];
  for (let move = 0; move < 4; move++) {
    await world.settle(sleep(world.clock, 4000));
    const handover = structuredClone(moved.handOver());
    await world.settle(moved.abandon());
    const options = { config: log.config, lowerCheckpoints: undefined };
    moved = new PartitionLog(
      resumedState(handover, options, world.files),
      world.files,
      world.clock,
    );
    counts.push((await checkAfter(0, moved)).length);
  }
  assert.equal(counts, [130, 130, 130, 0]);
});

for (const wasClean of [true, false]) {
  test(`a retry is a duplicate after a ${wasClean ? "clean shutdown" : "crash"}`, async () => {
    const { writeAll, checkAfter, restart } = await backfill();
    await writeAll(1, 130);
    const reopened = await restart(wasClean);
    assert.is((await checkAfter(0, reopened)).length, 130);
    assert.is(reopened.producers.check(retryOf(1))?.firstOffset, 0);
    assert.equal(await checkAfter(IDLE_MS / 4, reopened), []);
  });
}

/** A log of one segment, whose first 130 producers have expired. */
async function expired() {
  const made = await backfill();
  await made.writeAll(1, 130);
  await made.checkAfter(0);
  assert.equal(await made.checkAfter(IDLE_MS / 4), []);
  return made;
}

test("recovery does not bring back the states that had expired", async () => {
  const { writeAll, restart } = await expired();
  await writeAll(131, 260);
  const reopened = await restart(false);
  assert.is(reopened.producerCount, 130);
  assert.is(reopened.producers.check(retryOf(131))?.firstOffset, 130);
});

for (const hasCrashed of [true, false]) {
  test(`offsets are recent after a truncation${hasCrashed ? " and a crash" : ""}`, async () => {
    const { world, log, writeAll, checkAfter, restart } = await expired();
    await world.settle(log.truncateTo(10));
    await writeAll(201, 330);
    const checked = hasCrashed ? await restart(false) : log;
    assert.is((await checkAfter(0, checked)).length, 130);
    assert.is(checked.producers.check(retryOf(201))?.firstOffset, 10);
  });
}

test.run();
