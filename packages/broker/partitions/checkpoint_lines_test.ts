// Which log start offsets a checkpoint contains.

import { SimulatedLog } from "@odradek/log/testing/simulated_log";
import { Batch } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { checkpointLines } from "./checkpoint_lines.ts";

const test = suite("checkpointLines");

test("the log start offset stays in the checkpoint until its segments cannot return", async () => {
  const world = new SimulatedLog();
  world.disk.latencyMsMax = 1;
  await world.format();
  const log = await world.open();
  const batch = buildBatch([{ value: Uint8Array.of(1) }], { baseOffset: 0, leaderEpoch: 0 });
  await world.append(log, [new Batch(batch)]);
  await world.settle(log.roll());
  const partitions = [{ topic: "t", partition: 0, log, highWatermark: 1 }];
  const logStarts = async () => (await checkpointLines(partitions, world.clock)).logStarts;
  log.advanceStart(1);
  assert.is(await logStarts(), "t 0 1\n");
  log.removeFirst(log.segments.slice(0, 1));
  assert.is(await logStarts(), "t 0 1\n");
  await world.clock.runUntil(world.clock.monotonic() + 1000);
  assert.is(await logStarts(), "");
});

test.run();
