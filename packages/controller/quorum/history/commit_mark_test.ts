// What a metadata log without a mark proves to be committed.

import { SimulatedLog } from "@odradek/log/testing/simulated_log";
import type { Logger } from "@odradek/network";
import { readBatches } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CommitMark } from "./commit_mark.ts";

const test = suite("CommitMark");

/** The log starts at a snapshot of epoch 3 that ends at offset 10, and has a batch per epoch. */
async function provenAfterSnapshot(epochs: readonly number[]): Promise<number> {
  const world = new SimulatedLog();
  await world.format();
  const log = await world.open();
  await world.settle(log.truncateFully(10));
  log.assignEpoch(3, 10);
  for (const leaderEpoch of epochs) {
    const header = { baseOffset: log.endOffset, leaderEpoch, timestamp: 0 };
    log.append([...readBatches(buildBatch([{ value: new Uint8Array(1) }], header))]);
  }
  const context = { log, files: world.files, clock: world.clock, logger: {} as Logger };
  return (await world.settle(CommitMark.open(context))).endOffset;
}

test("CommitMark does not take the first record after a snapshot for committed", async () => {
  assert.is(await provenAfterSnapshot([3]), 0);
  assert.is(await provenAfterSnapshot([3, 4, 4]), 12);
});

test.run();
