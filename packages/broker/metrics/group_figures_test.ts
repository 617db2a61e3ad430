// The inputs of the lag metrics and the group counts, for consumer, share and streams groups.

import { systemClock } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TEST_GROUP } from "../testing/group_bench.ts";
import { ConsumerGroupBench } from "../testing/groups/consumer_bench.ts";
import { ShareGroupBench } from "../testing/groups/share_bench.ts";
import { StreamsBench } from "../testing/groups/streams_bench.ts";
import { groupCounts, groupFigures } from "./group_figures.ts";

const test = suite("groupFigures");

const SERVICES = {
  clock: systemClock,
  shareState: { summary: () => Promise.reject(new Error("Only share groups have share state")) },
};

for (const [type, Bench] of [
  ["consumer", ConsumerGroupBench],
  ["streams", StreamsBench],
] as const) {
  test(`a ${type} group has its state, members, epoch and offsets`, async () => {
    const bench = new Bench();
    const { epoch: generation } = bench.joinAs("a");
    const by = { memberId: "a", generation };
    const error = bench instanceof StreamsBench ? bench.commit("t1", by) : bench.commit(["t1"], by);
    assert.is(error, "NONE");
    const { groups, topics, partitions, offsets } = await groupFigures([bench.state], SERVICES);
    assert.equal(groups, [{ id: TEST_GROUP, type, state: "Stable", memberCount: 1, generation }]);
    assert.equal([topics, [...partitions], [...offsets]], [["t"], [1], [1]]);
    assert.equal(await groupCounts([bench.state, bench.state], systemClock), [
      { type, state: "Stable", groupCount: 2, offsetCount: 2 },
    ]);
  });
}

test("a share group has the start offsets that are decided and available", async () => {
  const bench = new ShareGroupBench();
  bench.alter({ t0: -1, t1: 5, t2: 7 });
  await bench.settle();
  const { shareState } = bench;
  const done = { stateEpoch: 1, leaderEpoch: 0, startOffset: 5, deliveryCompleteCount: 3 };
  shareState.stored.set("t1", done);
  shareState.unavailable.add("t2");
  const figures = await groupFigures([bench.state], { clock: systemClock, shareState });
  const { groups, topics, partitions, offsets, doneCounts } = figures;
  assert.equal([groups[0]?.type, topics], ["share", ["t"]]);
  assert.equal([...partitions, ...offsets, ...doneCounts], [1, 5, 3]);
});

test.run();
