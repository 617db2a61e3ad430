// A follower replicates as soon as its log is open, while the start still opens other logs.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Replica } from "../replica/replica.ts";
import { checkpointed, PAIR, started, TOPIC, writtenWorld } from "../testing/guard_bench.ts";
import { clusterImage, testTopic } from "../testing/images.ts";
import type { World } from "../testing/world.ts";

const test = suite("StartAudit");

interface Start {
  readonly change: (replica: Replica) => Promise<void>;
  readonly leaderEnd?: number;
}

/**
 * Starts an eligible follower, and calls `change` while other logs are still being opened. Its
 * leader's log ends at `leaderEnd`.
 */
async function startFollower(
  world: World,
  highWatermark: number,
  { change, leaderEnd = 0 }: Start,
) {
  const found = { ...checkpointed(highWatermark), wasClean: highWatermark > 0 };
  const { guard, owned, lines } = started(world, found);
  const topics = [testTopic({ ...PAIR, leader: 2, isr: [2], eligibleLeaderReplicas: [1] })];
  const image = clusterImage({ topics, brokers: [{ id: 1 }, { id: 2 }], level: 25 });
  await world.settle(
    guard.apply(image, async () => {
      await owned.partitions.apply(image);
      await change(owned.find(TOPIC));
    }),
  );
  if (guard.foundIncomplete(owned.find(TOPIC))) {
    assert.is(guard.totals().withheldReplicas, 1);
    assert.ok(guard.needsLeaderEnd(owned.find(TOPIC)));
    guard.leaderEndsAt(owned.find(TOPIC), leaderEnd);
    await world.settle(guard.apply(image, async () => undefined));
  }
  const { replicasStartedIncomplete, withheldReplicas } = guard.totals();
  return { logged: lines.join("\n"), counts: [replicasStartedIncomplete, withheldReplicas] };
}

/** Brings the log to offset 20 during the start. */
function fetching(leaderEnd: number): Start {
  return { change: ({ log }) => log.truncateFully(20), leaderEnd };
}

test("a log that a rebuild from tiered storage empties is not reported as lost", async () => {
  const change = ({ log }: Replica) => log.truncateFully(0);
  const outcome = await startFollower(await writtenWorld(), 1, { change });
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

test.run();
