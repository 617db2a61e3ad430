// Where responses wait for a sync, consumers cannot read a record before it is synced.

import { nodeId } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  appendTo,
  batchOf,
  openPartition,
  type PartitionWish,
  simulatedWorld,
  wellCluster,
} from "../../testing/world.ts";
import { fetchedBy } from "../isr/followers.ts";
import { endTransactions } from "./markers.ts";

const test = suite("the high watermark and syncs");

const SYNCED: readonly PartitionWish[] = [
  { fsync: { kind: "always" } },
  { settings: { "flush.messages": "1" } },
];

for (const options of SYNCED) {
  const name = JSON.stringify(options);

  test(`with ${name} the high watermark rises with the sync`, async () => {
    const world = simulatedWorld();
    const partition = await openPartition(world, options);
    for (let i = 0; i < 3; i++) void appendTo(partition, batchOf(["value"]), 1);
    assert.equal([partition.log.endOffset, partition.highWatermark], [3, 0]);
    await world.settle(partition.log.untilConfirmed());
    assert.is(partition.highWatermark, 3);
  });

  test(`with ${name} the last stable offset waits for the sync of a marker`, async () => {
    const world = simulatedWorld();
    const partition = await openPartition(world, options);
    const producer = { producerId: 7, producerEpoch: 0, baseSequence: 0, isTransactional: true };
    await world.settle(appendTo(partition, batchOf(["value"], producer), 1));
    const marker = { producerId: 7, epoch: 1, coordinatorEpoch: 0, raisesEpoch: true };
    void endTransactions(partition, [{ ...marker, isCommit: true }]);
    assert.equal([partition.log.endOffset, partition.lastStableOffset], [2, 0]);
    await world.settle(partition.log.untilConfirmed());
    assert.is(partition.lastStableOffset, 2);
  });

  test(`with ${name} a fetch does not commit what the leader has not synced`, async () => {
    const world = simulatedWorld();
    const image = { replicas: [1, 2], isr: [1, 2] };
    const partition = await openPartition(world, { ...options, image, cluster: wellCluster() });
    void appendTo(partition, batchOf(["value"]), 1);
    fetchedBy(partition, nodeId(2), {
      offset: 1,
      startOffset: 0,
      brokerEpoch: 1,
      leaderEpoch: 0,
    });
    assert.is(partition.highWatermark, 0);
    await world.settle(partition.log.untilConfirmed());
    assert.is(partition.highWatermark, 1);
  });
}

test("appends below flush.messages are readable at once", async () => {
  const partition = await openPartition(simulatedWorld(), { settings: { "flush.messages": "3" } });
  void appendTo(partition, batchOf(["a", "b"]), 1);
  assert.is(partition.highWatermark, 2);
  void appendTo(partition, batchOf(["c"]), 1);
  assert.is(partition.highWatermark, 2);
});

test("the high watermark rises without an append after flush.messages is lowered", async () => {
  const world = simulatedWorld();
  const image = { replicas: [1, 2], isr: [1, 2] };
  const partition = await openPartition(world, { image, cluster: wellCluster() });
  void appendTo(partition, batchOf(["value"]), 1);
  partition.log.configure({ ...partition.log.config, flushMessages: 1 });
  fetchedBy(partition, nodeId(2), { offset: 1, startOffset: 0, brokerEpoch: 1, leaderEpoch: 0 });
  await world.clock.runUntil(world.clock.monotonic() + 100);
  assert.equal([partition.log.recoveryPoint, partition.highWatermark], [1, 1]);
});

test.run();
