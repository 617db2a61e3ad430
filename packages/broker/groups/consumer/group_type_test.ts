// Offsets of consumer groups: who may commit and fetch them, and when they are deleted.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TEST_GROUP as groupId } from "../../testing/group_bench.ts";
import { ConsumerGroupBench, owning } from "../../testing/groups/consumer_bench.ts";

const test = suite("consumer group offsets");

const transaction = { producerId: 1, producerEpoch: 0 };

/** Member `a` got `t` at epoch 2, and `u` at its current epoch 3. */
function grown(): ConsumerGroupBench {
  const bench = new ConsumerGroupBench();
  bench.joinAs("a");
  bench.beat("a", 2, { subscribedTopicNames: ["t", "u"] });
  return bench;
}

test("an overtaken epoch commits the partitions that the member had then (KAFKA-19779)", () => {
  const table = [
    [3, ["t0", "u0", "v0"], "NONE"],
    [2, ["t0"], "NONE"],
    [2, ["t0", "u0"], "STALE_MEMBER_EPOCH"],
    [2, ["v0"], "STALE_MEMBER_EPOCH"],
    [1, ["t0"], "STALE_MEMBER_EPOCH"],
    [4, ["t0"], "STALE_MEMBER_EPOCH"],
  ] as const;
  for (const [generation, partitions, error] of table) {
    for (const more of [{}, { transaction }]) {
      const bench = grown();
      bench.restart();
      assert.is(bench.commit(partitions, { memberId: "a", generation, ...more }), error);
      assert.is(bench.state.offsets.size, error === "NONE" ? 1 : 0);
    }
  }
});

test("an older epoch commits a partition until the member has released it", () => {
  const bench = grown();
  bench.beat("a", 3, { subscribedTopicNames: ["u"] });
  assert.is(bench.commit(["t0"], { memberId: "a", generation: 2 }), "NONE");
  bench.beat("a", 3, owning(["u0", "u1"]));
  assert.is(bench.commit(["t0"], { memberId: "a", generation: 3 }), "STALE_MEMBER_EPOCH");
});

test("a client that is not a member commits only to an empty group or in a transaction", () => {
  const bench = grown();
  assert.is(bench.commit(["t0"], {}), "UNKNOWN_MEMBER_ID");
  assert.is(bench.commit(["t0"], { transaction }), "NONE");
  const old = { memberId: "a", generation: 3, isClassicOnly: true };
  assert.is(bench.commit(["t0"], old), "UNSUPPORTED_VERSION");
  bench.beat("a", -1);
  assert.is(bench.commit(["t0"], {}), "NONE");
});

test("a member fetches offsets only at its current epoch", () => {
  const bench = grown();
  const fetch = { type: "fetchOffsets", groupId, topics: undefined, requireStable: true } as const;
  const members = [undefined, { id: "a", epoch: 3 }, { id: "a", epoch: 2 }, { id: "b", epoch: 3 }];
  assert.equal(
    members.map((member) => bench.answer({ ...fetch, member })?.error),
    ["NONE", "NONE", "STALE_MEMBER_EPOCH", "UNKNOWN_MEMBER_ID"],
  );
});

test("offsets expire unless their topic is subscribed, and the empty group follows them", () => {
  const bench = grown();
  bench.commit(["t0", "v0"], { memberId: "a", generation: 3 });
  bench.pass(bench.settings.retentionMs);
  bench.ask({ type: "expire", groupId });
  assert.equal(bench.committed, ["t 0"]);
  assert.is(bench.answer({ type: "deleteGroup", groupId })?.error, "NON_EMPTY_GROUP");
  bench.beat("a", -1);
  bench.newRecords();
  bench.state = bench.replayed();
  bench.pass(bench.settings.retentionMs - 1);
  bench.ask({ type: "expire", groupId });
  assert.equal(bench.committed, ["t 0"], "retention starts again when the group becomes empty");
  bench.pass(1);
  bench.ask({ type: "expire", groupId });
  assert.equal(bench.newRecords(), [
    "-OffsetCommit",
    "-TargetAssignmentMetadata",
    "-PartitionMetadata",
    "-Metadata",
  ]);
  assert.is(bench.replayed().groups.size, 0);
});

test.run();
