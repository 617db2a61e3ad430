// The inputs of the lag metrics and the group counts, for consumer groups and streams groups.

import { systemClock } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TEST_GROUP } from "../testing/group_bench.ts";
import { ConsumerGroupBench } from "../testing/groups/consumer_bench.ts";
import { StreamsBench } from "../testing/groups/streams_bench.ts";
import { groupFigures } from "./group_figures.ts";

const test = suite("groupFigures");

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
    const { groups, topics, partitions, offsets } = await groupFigures([bench.state], systemClock);
    assert.equal(groups, [{ id: TEST_GROUP, type, state: "Stable", memberCount: 1, generation }]);
    assert.equal([topics, [...partitions], [...offsets]], [["t"], [1], [1]]);
  });
}

test.run();
