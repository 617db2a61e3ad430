// Compaction ignores segments below the log start offset, which recovery does not check.

import { inlineJobs } from "@odradek/base/inline_jobs";
import { buildBatch } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { segmentFileName } from "../segments/parts.ts";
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
  const range = await world.settle(log.compactionRange(log.endOffset));
  assert.ok(range);
  const context = { jobs: inlineJobs(world.files), signal: new AbortController().signal };
  assert.ok(await world.settle(log.compact(range, context)));
  assert.is(log.compactedTo, 3);
});

test.run();
