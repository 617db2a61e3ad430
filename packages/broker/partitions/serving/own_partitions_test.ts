// Calls that are answered at once, each with an outcome of its own.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { offsetsAt } from "../../testing/fake_partitions.ts";
import {
  ALPHA,
  BETA,
  fillTopics,
  GAMMA,
  MOVED,
  NOBODY,
  openTopics,
  ref,
  refused,
} from "../../testing/partition_calls.ts";
import { batchOf } from "../../testing/world.ts";

const test = suite("partitions/serving/own_partitions");

test("OwnPartitions.offsets, epochEnds and deleteRecords answer each call for itself", async () => {
  const {
    owned: { service, world },
  } = await fillTopics();
  const calls = [ref(ALPHA), { ...ref(ALPHA), leaderEpoch: 5 }, ref(NOBODY)];
  const offsets = await world.settle(offsetsAt(service, calls));
  assert.equal(offsets[0], { timestamp: -1, offset: 2, leaderEpoch: 0 });
  assert.is(refused(offsets[1]).refused, "UNKNOWN_LEADER_EPOCH");
  assert.is(refused(offsets[2]).refused, "UNKNOWN_TOPIC_OR_PARTITION");
  const ends = service.epochEnds([
    { ...ref(ALPHA), leaderEpoch: -1, epoch: 0 },
    { ...ref(NOBODY), leaderEpoch: -1, epoch: 0 },
  ]);
  assert.equal(ends[0], { epoch: 0, endOffset: 2 });
  assert.is(refused(ends[1]).refused, "UNKNOWN_TOPIC_OR_PARTITION");
  const deleted = await service.deleteRecords(
    [
      { ...ref(ALPHA), offset: 1 },
      { ...ref(BETA), offset: 3 },
      { ...ref(GAMMA), offset: -1 },
    ],
    { timeoutMs: 1 },
  );
  assert.equal(deleted[0], { lowWatermark: 1, isLate: false });
  assert.is(refused(deleted[1]).refused, "OFFSET_OUT_OF_RANGE");
  assert.equal(deleted[2], { lowWatermark: 2, isLate: false });
});

test("OwnPartitions.producers tells of idempotent producers, leader or not", async () => {
  const owned = await openTopics();
  const { bytes } = batchOf(["a", "b"], { producerId: 7, producerEpoch: 2, baseSequence: 5 });
  await owned.service.append([{ ...ref(ALPHA), batch: bytes, acks: 1 }], { timeoutMs: 1 });
  const outcomes = owned.service.producers([ref(ALPHA), ref(BETA), ref(NOBODY)]);
  const [first, second] = outcomes as readonly { producers: readonly { producerId: number }[] }[];
  assert.equal(
    first?.producers.map(({ producerId }) => producerId),
    [7],
  );
  assert.equal(second?.producers, []);
  assert.is(refused(outcomes[2]).refused, "UNKNOWN_TOPIC_OR_PARTITION");
  await owned.apply({ topics: [{ name: "alpha", id: ALPHA, partitions: [MOVED] }] });
  const [moved] = owned.service.producers([ref(ALPHA)]);
  assert.equal(moved, outcomes[0]);
});

test.run();
