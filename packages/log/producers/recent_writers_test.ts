// A producer of records with old timestamps keeps its state while it may still retry.

import { sleep } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { PartitionLog } from "../log.ts";
import { textBatch } from "../testing/batches.ts";
import { SimulatedLog } from "../testing/simulated_log.ts";

const test = suite("producers/recent_writers");

const IDLE_MS = 40_000;

async function backfill() {
  const world = new SimulatedLog();
  await world.format();
  const log = await world.open();
  const write = async (producerId: number): Promise<void> => {
    const producer = { producerId, producerEpoch: 0, baseSequence: 0 };
    await world.append(log, [textBatch(["old"], { baseOffset: log.endOffset, ...producer })]);
    assert.ok(world.clock.now() - (log.producers.get(producerId)?.lastTimestamp ?? 0) > IDLE_MS);
  };
  return { world, log, write };
}

const idsOf = (log: PartitionLog) => log.producers.all().map(({ producerId }) => producerId);

test("a state expires only some time after its last append", async () => {
  const { world, log, write } = await backfill();
  const checkAfter = async (ms: number): Promise<number[]> => {
    await world.settle(sleep(world.clock, ms));
    log.expireProducers(IDLE_MS);
    return idsOf(log);
  };
  await write(1);
  assert.equal(await checkAfter(0), [1]);
  await write(2);
  assert.equal(await checkAfter(9000), [1, 2]);
  assert.equal(await checkAfter(2000), [2]);
  assert.equal(await checkAfter(11_000), []);
});

test("the first check exempts only a hundred, so moves cannot prevent expiry", async () => {
  const { log, write } = await backfill();
  for (let id = 1; id <= 130; id++) await write(id);
  log.expireProducers(IDLE_MS);
  assert.is(log.producers.count, 100);
});

for (const wasClean of [true, false]) {
  test(`a retry is a duplicate after a ${wasClean ? "clean shutdown" : "crash"}`, async () => {
    const { world, log, write } = await backfill();
    for (let id = 1; id <= 130; id++) await write(id);
    if (wasClean) await world.settle(log.close());
    else world.crash({ losesPower: false });
    const config = { ...log.config, producerIdleMsMax: IDLE_MS };
    const reopened = await world.open({ wasClean, config });
    const retry = textBatch(["old"], { producerId: 31, producerEpoch: 0, baseSequence: 0 });
    assert.is(reopened.producers.check(retry)?.firstOffset, 30);
    assert.is(reopened.producerCount, 100);
    reopened.expireProducers(IDLE_MS);
    await world.settle(sleep(world.clock, IDLE_MS / 4));
    reopened.expireProducers(IDLE_MS);
    assert.is(reopened.producerCount, 0);
  });
}

test.run();
