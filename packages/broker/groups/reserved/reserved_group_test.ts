// Groups that a Kafka coordinator wrote with the consumer, share or streams protocol.

import { ZERO_UUID } from "@odradek/base";
import { decodeGroupRecord, type GroupRecord } from "@odradek/protocol/schemas/group/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { GroupBench, TEST_GROUP as groupId } from "../../testing/group_bench.ts";
import { applyGroupRecord } from "../apply.ts";
import { emptyClassicGroup } from "../classic/group.ts";
import type { GroupCommand } from "../commands.ts";
import { groupRecord } from "../classic/records.ts";
import { encodeGroupRecord, offsetRecord } from "../records.ts";
import { NO_GROUPS } from "../state.ts";

const test = suite("reserved groups");

const OFFSET = {
  topic: "t",
  topicId: ZERO_UUID,
  partition: 0,
  offset: 5n,
  leaderEpoch: -1,
  metadata: "",
};
const COMMITTED = offsetRecord(groupId, { ...OFFSET, committedMs: 0, expiresMs: -1n });
const COMMIT = {
  type: "commitOffsets",
  groupId,
  memberId: "",
  instanceId: null,
  generation: -1,
  retentionMs: -1n,
  offsets: [OFFSET],
} as const;

function record(type: string, key: object = {}, value: object | null = {}): GroupRecord {
  return { type, key: { groupId, ...key }, value, version: 0 } as GroupRecord;
}

const MEMBER = { memberId: "m" };
const EMPTY = [record("ConsumerGroupMetadata"), COMMITTED];
const ACTIVE = [
  record("ConsumerGroupMemberMetadata", MEMBER),
  record("ConsumerGroupRegularExpression", { regularExpression: "t.*" }),
  ...EMPTY,
];
const SHARE = [record("ShareGroupMetadata")];
const STREAMS = [record("StreamsGroupTopology"), record("StreamsGroupMetadata"), COMMITTED];
const ACTIVE_TOMBSTONES = [
  "-ConsumerGroupCurrentMemberAssignment",
  "-ConsumerGroupTargetAssignmentMember",
  "-ConsumerGroupTargetAssignmentMetadata",
  "-ConsumerGroupMemberMetadata",
  "-ConsumerGroupRegularExpression",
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

test("expire leaves groups of other protocols and their offsets alone", () => {
  for (const records of [EMPTY, ACTIVE, STREAMS]) {
    const bench = loaded(records);
    bench.ask({ type: "expire", groupId });
    assert.equal([written(bench), bench.committed], [[], ["t 0"]]);
  }
});

test("classic requests cannot change a share group, a streams group or one with members", () => {
  const table = [
    [ACTIVE, "UNKNOWN_MEMBER_ID"],
    [SHARE, "GROUP_ID_NOT_FOUND"],
    [STREAMS, "GROUP_ID_NOT_FOUND"],
  ] as const;
  for (const [records, commitError] of table) {
    const bench = loaded(records);
    const commands: GroupCommand[] = [
      bench.joinCommand(),
      COMMIT,
      { ...COMMIT, transaction: { producerId: 1, producerEpoch: 0 } },
      { type: "deleteOffsets", groupId, topics: [{ topic: "t", partitions: [0] }] },
    ];
    assert.equal(
      commands.map((command) => bench.answer(command)?.error),
      ["INCONSISTENT_GROUP_PROTOCOL", commitError, commitError, "NON_EMPTY_GROUP"],
    );
    assert.equal(written(bench), []);
  }
});

test("an empty consumer group accepts commits, and becomes classic after its tombstones", () => {
  const left = record("ConsumerGroupMemberMetadata", MEMBER, null);
  const bench = loaded([record("ConsumerGroupMemberMetadata", MEMBER), ...EMPTY, left]);
  assert.is(bench.answer(COMMIT)?.error, "NONE");
  bench.stable({});
  assert.equal(written(bench), [
    "OffsetCommit",
    "-ConsumerGroupTargetAssignmentMetadata",
    "-ConsumerGroupMetadata",
    "GroupMetadata",
  ]);
  assert.equal([bench.group.state, bench.state.reserved.size], ["Stable", 0]);
});

test("deleteGroup deletes a whole group in Kafka's order, but never a share group", () => {
  const bench = loaded(ACTIVE);
  assert.is(bench.answer({ type: "deleteGroup", groupId })?.error, "NONE");
  assert.equal(written(bench), ["-OffsetCommit", ...ACTIVE_TOMBSTONES, "-GroupMetadata"]);
  assert.equal([bench.state.groups.size, bench.state.reserved.size], [0, 0]);
  const share = loaded(SHARE);
  assert.is(share.answer({ type: "deleteGroup", groupId })?.error, "NON_EMPTY_GROUP");
  assert.equal(written(share), []);
});

test("a group that an older release overwrote keeps working, and its leftovers are deleted", () => {
  const bench = loaded([...ACTIVE, groupRecord(emptyClassicGroup(groupId, 0), 0)]);
  bench.stable({});
  assert.equal(written(bench), ["-GroupMetadata", ...ACTIVE_TOMBSTONES, "GroupMetadata"]);
  assert.equal([bench.group.state, bench.waiting], ["Stable", []]);
});

test.run();
