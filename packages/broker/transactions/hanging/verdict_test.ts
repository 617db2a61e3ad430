// What a leader does with an open transaction of epoch 5, by the coordinator's state.

import type { ProducerState } from "@odradek/log";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type CoordinatorView, decideHanging } from "./verdict.ts";

const test = suite("transactions/hanging/verdict");

const PLACE = { topic: "t", partition: 0 };
const BATCH = { firstSequence: 0, lastSequence: 0, firstOffset: 9, lastOffset: 9, timestamp: 1 };

function verdictOn(view: Partial<CoordinatorView> | undefined, batches = [BATCH]): string {
  const producer: ProducerState = {
    producerId: 7,
    epoch: 5,
    batches,
    coordinatorEpoch: 0,
    lastTimestamp: 1,
    transactionFirstOffset: 9,
  };
  const defaults = { transactionalId: "id", state: "Empty", epoch: 5, timeoutMs: 60_000 };
  const known = { ...defaults, partitions: [], hasAllPartitions: true, mayRaiseEpoch: true };
  const verdict = decideHanging({ ...PLACE, producer }, view && { ...known, ...view });
  if (verdict.kind !== "hanging") return verdict.kind;
  return `${verdict.outcome} in epoch ${verdict.markerEpoch} after ${verdict.delayMs}`;
}

const CASES: readonly [Partial<CoordinatorView> | undefined, string][] = [
  [undefined, "unknown in epoch 5 after 10000"],
  [{ state: "Ongoing", partitions: [PLACE] }, "live"],
  [{ state: "Ongoing", epoch: 6, partitions: [PLACE] }, "live"],
  [{ state: "Ongoing", hasAllPartitions: false }, "live"],
  [{ state: "Ongoing", epoch: 4, partitions: [PLACE] }, "unknown in epoch 5 after 10000"],
  [{ state: "Ongoing" }, "unknown in epoch 5 after 60000"],
  [{ state: "Ongoing", epoch: 6 }, "unknown in epoch 6 after 0"],
  [{ state: "PrepareCommit", epoch: 6 }, "pending"],
  [{ state: "PrepareAbort" }, "pending"],
  [{ state: "PrepareEpochFence" }, "pending"],
  [{ state: "CompleteCommit", epoch: 6 }, "committed in epoch 6 after 0"],
  [{ state: "CompleteAbort", epoch: 6 }, "aborted in epoch 6 after 0"],
  [{ state: "CompleteCommit", epoch: 6, mayRaiseEpoch: false }, "unknown in epoch 6 after 0"],
  [{ state: "CompleteCommit", epoch: 7 }, "unknown in epoch 6 after 0"],
  [{ state: "CompleteCommit" }, "unknown in epoch 5 after 60000"],
  [{ state: "Empty", epoch: 6 }, "unknown in epoch 6 after 0"],
];

for (const [view, expected] of CASES) {
  test(`decideHanging for ${JSON.stringify(view)}: ${expected}`, () => {
    assert.is(verdictOn(view), expected);
  });
}

test("decideHanging does not commit if the partition shows the old protocol", () => {
  const view = { state: "CompleteCommit", epoch: 6 };
  assert.match(verdictOn(view, [{ ...BATCH, firstSequence: 3 }]), "unknown");
  assert.match(verdictOn(view, [{ ...BATCH, firstOffset: 2 }, BATCH]), "unknown");
});

test.run();
