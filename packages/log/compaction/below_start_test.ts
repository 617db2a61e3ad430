// Compaction ignores segments below the log start offset, which recovery does not check.

import { Batch, readBatches } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { segmentFileName } from "../segments/parts.ts";
import { markerBatch } from "../testing/batches.ts";
import { SimulatedLog, SMALL_COMPACTION, SMALL_LOG } from "../testing/simulated_log.ts";

const test = suite("compaction/below_start");

test("PartitionLog.compact succeeds although a segment below the log start is torn", async () => {
  const world = new SimulatedLog();
  await world.format();
  await world.settle(world.files.makeDirectory(world.directory));
  for (const baseOffset of [0, 1, 2, 3]) {
    const record = { key: Uint8Array.of(1), value: Uint8Array.of(baseOffset), timestamp: 1000 };
    const bytes = buildBatch([record], { baseOffset, leaderEpoch: 0 });
    const name = segmentFileName(baseOffset, "log");
    await world.put(name, baseOffset === 0 ? bytes.subarray(0, 30) : bytes);
  }
  const config = { ...SMALL_LOG, compaction: SMALL_COMPACTION };
  const log = await world.open({ config, logStartOffset: 1 });
  assert.ok(await world.settle(log.compact(log.endOffset, world.taskContext)));
  assert.is(log.compactedTo, 3);
});

test("PartitionLog.compact keeps a producer's commit after an abort below the start", async () => {
  const world = new SimulatedLog();
  await world.format();
  const config = { ...SMALL_LOG, compaction: SMALL_COMPACTION };
  const before = await world.open({ config });
  const producer = { producerId: 7, producerEpoch: 0, leaderEpoch: 0, timestamp: 1000 };
  for (const [i, isCommit] of [false, true].entries()) {
    const header = { ...producer, baseOffset: 2 * i, baseSequence: i, isTransactional: true };
    before.append([new Batch(buildBatch([{ key: Uint8Array.of(i), value: null }], header))]);
    before.append([markerBatch({ ...producer, baseOffset: 2 * i + 1, isCommit })]);
    await world.settle(before.roll());
  }
  await world.settle(before.close());
  const log = await world.open({ config, wasClean: true, logStartOffset: 2 });
  assert.ok(await world.settle(log.compact(log.endOffset, world.taskContext)));
  const [first] = readBatches(await world.read(log, 2));
  assert.equal([first?.baseOffset, first?.recordCount], [2, 1]);
});

test.run();
