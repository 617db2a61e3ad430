// The records that an older release left behind when it overwrote a consumer group.

import { ZERO_UUID } from "@odradek/base";
import { decodeGroupRecord, type GroupRecord } from "@odradek/protocol/schemas/group/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { heartbeatCommand, JOIN } from "../../testing/groups/consumer_bench.ts";
import { GroupBench, TEST_GROUP as groupId } from "../../testing/group_bench.ts";
import { applyGroupRecord } from "../apply.ts";
import { emptyClassicGroup } from "../classic/group.ts";
import { groupRecord, groupTombstone } from "../classic/records.ts";
import { newMember } from "../consumer/group.ts";
import { epochRecord, memberRecord, patternRecord } from "../consumer/records.ts";
import { encodeGroupRecord, offsetRecord } from "../records.ts";
import { NO_GROUPS } from "../state.ts";

const test = suite("leftover records");

const OFFSET = {
  topic: "t",
  topicId: ZERO_UUID,
  partition: 0,
  offset: 5n,
  leaderEpoch: -1,
  metadata: "",
};
const COMMITTED = offsetRecord(groupId, { ...OFFSET, committedMs: 0, expiresMs: -1n });
const ACTIVE = [
  memberRecord(groupId, newMember("m")),
  patternRecord(groupId, "t.*", { topics: [], metadataOffset: 0, resolvedMs: 0 }),
  epochRecord(groupId, 2, 0n),
  COMMITTED,
];
const ACTIVE_TOMBSTONES = [
  "-ConsumerGroupCurrentMemberAssignment",
  "-ConsumerGroupTargetAssignmentMember",
  "-ConsumerGroupTargetAssignmentMetadata",
  "-ConsumerGroupMemberMetadata",
  "-ConsumerGroupRegularExpression",
  "-ConsumerGroupPartitionMetadata",
  "-ConsumerGroupMetadata",
];

function loaded(records: readonly GroupRecord[]): GroupBench {
  const state = records.reduce(
    (before, one, offset) => applyGroupRecord(before, one, { offset, producerId: -1 }),
    NO_GROUPS,
  );
  return new GroupBench({}, state);
}

/** The types of the records as they are read back; tombstones begin with a minus. */
function written({ log }: GroupBench): string[] {
  return log
    .map((one) => decodeGroupRecord(encodeGroupRecord(one)))
    .map((one) => `${one?.value === null ? "-" : ""}${one?.type}`);
}

test("a new consumer group deletes the members that an older release left behind", () => {
  for (const last of [groupRecord(emptyClassicGroup(groupId, 0), 0), groupTombstone(groupId)]) {
    const bench = loaded([...ACTIVE, last]);
    assert.is(bench.answer(heartbeatCommand("a", 0, JOIN))?.error, "NONE");
    assert.equal(written(bench).slice(0, 8), ["-GroupMetadata", ...ACTIVE_TOMBSTONES]);
    assert.equal(
      [bench.state.groups.get(groupId)?.members.size, bench.state.leftovers.size],
      [1, 0],
    );
  }
});

test("a group that an older release overwrote keeps working, and its leftovers are deleted", () => {
  const bench = loaded([...ACTIVE, groupRecord(emptyClassicGroup(groupId, 0), 0)]);
  bench.stable({});
  assert.equal(written(bench), ["-GroupMetadata", ...ACTIVE_TOMBSTONES, "GroupMetadata"]);
  assert.equal([bench.group.state, bench.waiting], ["Stable", []]);
});

test.run();
