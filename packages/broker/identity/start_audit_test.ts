// A follower replicates as soon as its log is open, while the start still opens other logs.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Replica } from "../replica/replica.ts";
import { checkpointed, PAIR, started, TOPIC, writtenWorld } from "../testing/guard_bench.ts";
import { clusterImage, testTopic } from "../testing/images.ts";
import type { World } from "../testing/world.ts";
import type { ReplicaGuard } from "./replica_guard.ts";

const test = suite("StartAudit");

type Change = (replica: Replica, guard: ReplicaGuard) => Promise<void>;

/** Starts an eligible follower, and calls `change` between its opening and the audit. */
async function startFollower(world: World, highWatermark: number, change: Change) {
  const found = { ...checkpointed(highWatermark), hasAllWrites: highWatermark > 0 };
  const { guard, owned, lines } = started(world, found);
  const topics = [testTopic({ ...PAIR, leader: 2, isr: [2], eligibleLeaderReplicas: [1] })];
  const image = clusterImage({ topics, brokers: [{ id: 1 }, { id: 2 }], level: 25 });
  await world.settle(
    guard.apply(image, async () => {
      await owned.partitions.apply(image);
      await change(owned.find(TOPIC), guard);
    }),
  );
  const { replicasStartedIncomplete, withheldReplicas } = guard.totals();
  return { logged: lines.join("\n"), counts: [replicasStartedIncomplete, withheldReplicas] };
}

/** Brings the log to offset 20. The partition is idle, so no later response has it. */
function fetching(leaderEnd: number): Change {
  return (replica, guard) => {
    if (guard.fetched(replica, false)) guard.leaderEndsAt(replica, leaderEnd);
    return replica.log.truncateFully(20);
  };
}

test("a log that a rebuild from tiered storage empties is not reported as lost", async () => {
  const outcome = await startFollower(await writtenWorld(), 1, ({ log }) => log.truncateFully(0));
  assert.equal(outcome, { logged: "", counts: [0, 0] });
});

for (const [leaderEnd, withheld] of [
  [20, 0],
  [21, 1],
] as const) {
  const fate = withheld === 0 ? "released if it has caught up" : "withheld while it is behind";

  test(`a shortened log is reported, and ${fate}`, async () => {
    const world = await writtenWorld();
    const { logged, counts } = await startFollower(world, 9, fetching(leaderEnd));
    assert.match(logged, "t-0 starts shortened: its log ends at offset 1, below high watermark 9");
    assert.equal(counts, [1, withheld]);
  });

  test(`a log without a topic id is reported, and ${fate}`, async () => {
    const world = await writtenWorld();
    await world.settle(world.context.files.remove("/data/t-0/partition.metadata"));
    const { logged, counts } = await startFollower(world, 0, fetching(leaderEnd));
    assert.match(logged, "t-0 starts empty: its records were set aside");
    assert.equal(counts, [1, withheld]);
  });
}

test("an empty log of an empty partition needs no ListOffsets request", async () => {
  const world = await writtenWorld();
  await world.settle(world.context.files.remove("/data/t-0/partition.metadata"));
  const { counts } = await startFollower(world, 0, async (replica, guard) => {
    assert.not(guard.fetched(replica, true));
  });
  assert.equal(counts, [1, 0]);
});

test.run();
