// Groups that a Kafka coordinator wrote with the share protocol, and the records that
// an older release left behind when it overwrote a consumer group.

import { ZERO_UUID } from "@odradek/base";
import { decodeGroupRecord, type GroupRecord } from "@odradek/protocol/schemas/group/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { heartbeatCommand, JOIN } from "../../testing/groups/consumer_bench.ts";
import { streamsRequest } from "../../testing/groups/streams_bench.ts";
import { GroupBench, TEST_GROUP as groupId } from "../../testing/group_bench.ts";
import { applyGroupRecord } from "../apply.ts";
import { emptyClassicGroup } from "../classic/group.ts";
import type { GroupCommand } from "../commands.ts";
import { groupRecord, groupTombstone } from "../classic/records.ts";
import { newMember } from "../consumer/group.ts";
import { epochRecord, memberRecord, patternRecord } from "../consumer/records.ts";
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

function record(type: string): GroupRecord {
  return { type, key: { groupId }, value: {}, version: 0 } as GroupRecord;
}

const ACTIVE = [
  memberRecord(groupId, newMember("m")),
  patternRecord(groupId, "t.*", { topics: [], metadataOffset: 0, resolvedMs: 0 }),
  epochRecord(groupId, 2, 0n),
  COMMITTED,
];
const SHARE = [record("ShareGroupMetadata"), COMMITTED];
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

test("expire leaves groups of other protocols and their offsets alone", () => {
  const bench = loaded(SHARE);
  bench.ask({ type: "expire", groupId });
  assert.equal([written(bench), bench.committed], [[], ["t 0"]]);
});

test("requests of other protocols cannot change or delete a share group", () => {
  const bench = loaded(SHARE);
  const client = { version: 1, clientId: "", clientHost: "" };
  const table: [GroupCommand, string][] = [
    [bench.joinCommand(), "INCONSISTENT_GROUP_PROTOCOL"],
    [heartbeatCommand("a", 0, JOIN), "GROUP_ID_NOT_FOUND"],
    [{ type: "streamsHeartbeat", request: streamsRequest({}), ...client }, "GROUP_ID_NOT_FOUND"],
    [COMMIT, "GROUP_ID_NOT_FOUND"],
    [{ ...COMMIT, transaction: { producerId: 1, producerEpoch: 0 } }, "GROUP_ID_NOT_FOUND"],
    [{ type: "deleteOffsets", groupId, topics: [] }, "NON_EMPTY_GROUP"],
    [{ type: "deleteGroup", groupId }, "NON_EMPTY_GROUP"],
  ];
  for (const [command, error] of table) assert.is(bench.answer(command)?.error, error);
  assert.equal(written(bench), []);
});

test("a new consumer group deletes the members that an older release left behind", () => {
  for (const last of [groupRecord(emptyClassicGroup(groupId, 0), 0), groupTombstone(groupId)]) {
    const bench = loaded([...ACTIVE, last]);
    assert.is(bench.answer(heartbeatCommand("a", 0, JOIN))?.error, "NONE");
    assert.equal(written(bench).slice(0, 8), ["-GroupMetadata", ...ACTIVE_TOMBSTONES]);
    assert.equal(
      [bench.state.groups.get(groupId)?.members.size, bench.state.reserved.size],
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
