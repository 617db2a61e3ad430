// The membership of share groups: epochs, assignments, errors, and their place among other groups.

import { ZERO_UUID } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TEST_GROUP as groupId } from "../../testing/group_bench.ts";
import { heartbeatCommand, imageWith, JOIN } from "../../testing/groups/consumer_bench.ts";
import { compacted, loadedFrom } from "../../testing/groups/kafka_replay.ts";
import { ShareGroupBench } from "../../testing/groups/share_bench.ts";
import { streamsRequest } from "../../testing/groups/streams_bench.ts";
import type { GroupCommand } from "../commands.ts";
import { answerGroups } from "../decide.ts";
import { type GroupsState, withGroup } from "../state.ts";
import { describeShareGroup, requireShareGroup } from "./describe.ts";

const test = suite("share group membership");

const ALL = "t0,t1,t2,t3";
const COMMIT = {
  type: "commitOffsets",
  groupId,
  memberId: "",
  instanceId: null,
  generation: -1,
  retentionMs: -1n,
  offsets: [
    { topic: "t", topicId: ZERO_UUID, partition: 0, offset: 5n, leaderEpoch: -1, metadata: "" },
  ],
} as const;

/** A group in which member `a` has all partitions of `t`, at epoch 3. */
async function stable(config: Record<string, string> = {}): Promise<ShareGroupBench> {
  const bench = new ShareGroupBench(config);
  bench.joinAs("a");
  await bench.settle();
  bench.pass(1000);
  bench.beat("a");
  return bench;
}

test("the first member gets epoch 2 without partitions, then epoch 3 with them", async () => {
  const bench = new ShareGroupBench();
  assert.equal(bench.joinAs("a"), { error: "NONE", epoch: 2, assigned: "", intervalMs: 5000 });
  assert.equal([bench.beat("a").epoch, bench.listed], [2, `${ALL}||`]);
  await bench.settle();
  assert.is(bench.listed, `|${ALL}|`);
  assert.equal(bench.beat("a"), { error: "NONE", epoch: 3, assigned: ALL, intervalMs: 5000 });
});

test("the assignment is sent for epoch 0, with topic names, and when it changed", async () => {
  const bench = await stable();
  const logged = bench.log.length;
  assert.is(bench.beat("a").assigned, null);
  assert.is(bench.beat("a", 3, { subscribedTopicNames: ["t"] }).assigned, ALL);
  assert.equal([bench.joinAs("a").assigned, bench.log.length], [ALL, logged]);
  // Nothing is revoked first.
  assert.is(bench.joinAs("b").assigned, "t0,t1");
  assert.equal([bench.beat("a").assigned, bench.beat("a").assigned], ["t2,t3", null]);
});

test("only epoch 0, the current and the previous epoch are accepted", async () => {
  const bench = await stable();
  const errors = [1, 2, 3, 4].map((epoch) => bench.beat("a", epoch).error);
  assert.equal(errors, ["FENCED_MEMBER_EPOCH", "NONE", "NONE", "FENCED_MEMBER_EPOCH"]);
});

test("unknown groups and members, and a full group, are rejected", async () => {
  const unknown = [1, -1].map((epoch) => new ShareGroupBench().beat("a", epoch).error);
  assert.equal(unknown, ["GROUP_ID_NOT_FOUND", "GROUP_ID_NOT_FOUND"]);
  const bench = await stable({ "group.share.max.size": "2" });
  assert.is(bench.beat("z", 3).error, "UNKNOWN_MEMBER_ID");
  assert.is(bench.beat("z", -1).error, "UNKNOWN_MEMBER_ID");
  const errors = ["b", "c", "b"].map((id) => bench.joinAs(id).error);
  assert.equal(errors, ["NONE", "GROUP_MAX_SIZE_REACHED", "NONE"]);
});

test("the last member leaves an empty group, which never expires", async () => {
  const bench = await stable();
  assert.equal(bench.beat("a", -1), { error: "NONE", epoch: -1, assigned: null, intervalMs: 0 });
  bench.pass(1e9);
  bench.ask({ type: "expire", groupId });
  const { groupState, groupEpoch, assignmentEpoch } = describeShareGroup(bench.state, groupId);
  assert.equal([groupState, groupEpoch, assignmentEpoch, bench.due.size], ["Empty", 4, 4, 0]);
  assert.equal([bench.joinAs("b").assigned, bench.effects], [ALL, []]);
});

test("a session expires, also after the coordinator has moved", async () => {
  const bench = await stable();
  bench.joinAs("b");
  bench.restart();
  bench.pass(44_999);
  bench.beat("a");
  bench.pass(1);
  assert.equal([bench.beat("b", 4).error, bench.beat("a").assigned], ["UNKNOWN_MEMBER_ID", ALL]);
});

test("group configs may precede the group, and apply at once", () => {
  const bench = new ShareGroupBench();
  bench.setGroupConfig({ "share.heartbeat.interval.ms": "7000" });
  assert.is(bench.joinAs("a").intervalMs, 7000);
  bench.setGroupConfig({ "share.session.timeout.ms": "60000" });
  assert.is(bench.beat("a").intervalMs, 5000);
  bench.pass(59_999);
  assert.is(bench.share.members.size, 1);
});

test("the rebalance interval shortens the wait for the first partitions", async () => {
  const bench = new ShareGroupBench({ "odradek.group.rebalance.heartbeat.interval.ms": "200" });
  assert.is(bench.joinAs("a").intervalMs, 200);
  await bench.settle();
  bench.beat("a");
  bench.pass(5000);
  assert.is(bench.beat("a").intervalMs, 5000);
});

test("within the assignment interval, a member only loses the topics that it drops", async () => {
  const bench = await stable({ "group.share.assignment.interval.ms": "1000" });
  assert.equal([bench.joinAs("b").epoch, bench.share.epoch], [3, 4]);
  const changed = bench.beat("a", 3, { subscribedTopicNames: ["u"] });
  assert.equal([changed.epoch, changed.assigned], [3, ""]);
  await bench.settle();
  bench.pass(1000);
  assert.equal([bench.beat("a").assigned, bench.beat("b").assigned], ["u0,u1", ALL]);
  assert.is(bench.share.epoch, 5);
});

test("a large group is assigned in the background, and catches up with changes", async () => {
  const bench = new ShareGroupBench();
  bench.image = imageWith({ t: 12_000 });
  for (const id of "abc") bench.joinAs(id);
  await bench.settle();
  assert.equal([bench.beat("a").assigned, bench.beat("a").intervalMs], [null, 500]);
  await bench.runEffect();
  assert.ok(bench.share.assignmentEpoch < bench.share.epoch, "written by several decisions");
  bench.beat("c", -1);
  await bench.settle();
  bench.beat("a");
  await bench.settle();
  const counts = [..."ab"].map((id) => bench.joinAs(id).assigned?.split(",").length);
  assert.equal([counts, bench.share.targets.size], [[6000, 6000], 2]);
});

test("requests of other protocols cannot change or replace a share group", async () => {
  const bench = await stable();
  bench.beat("a", -1);
  const logged = bench.log.length;
  const client = { version: 1, clientId: "", clientHost: "" };
  const table: [GroupCommand, string][] = [
    [bench.joinCommand(), "INCONSISTENT_GROUP_PROTOCOL"],
    [heartbeatCommand("a", 0, JOIN), "GROUP_ID_NOT_FOUND"],
    [{ type: "streamsHeartbeat", request: streamsRequest({}), ...client }, "GROUP_ID_NOT_FOUND"],
    [COMMIT, "GROUP_ID_NOT_FOUND"],
    [{ ...COMMIT, transaction: { producerId: 1, producerEpoch: 0 } }, "GROUP_ID_NOT_FOUND"],
    [{ type: "deleteOffsets", groupId, topics: [] }, "GROUP_ID_NOT_FOUND"],
  ];
  for (const [command, error] of table) assert.is(bench.answer(command)?.error, error);
  assert.is(bench.log.length, logged);
  const fetch = { type: "fetchOffsets", groupId, topics: undefined, requireStable: false } as const;
  assert.equal(answerGroups(bench.state, fetch), { topics: [] });
  const query = { type: "describeConsumerGroup", groupId, assignors: ["uniform"] } as const;
  assert.throws(() => answerGroups(bench.state, query), /is not a consumer group/);
  assert.equal(answerGroups(bench.state, { type: "listGroups", states: [], types: ["share"] }), {
    groups: [{ groupId, protocolType: "share", groupState: "Empty", groupType: "share" }],
  });
});

test("a share group does not replace another group, even an empty one", () => {
  const bench = new ShareGroupBench();
  bench.ask(COMMIT);
  assert.is(bench.joinAs("a").error, "GROUP_ID_NOT_FOUND");
  assert.is(bench.answers.get(bench.alter({ t0: 1 }))?.error, "GROUP_ID_NOT_FOUND");
  assert.throws(() => describeShareGroup(bench.state, groupId), /is not a share group/);
});

test("a log gives the same group wherever its compaction has ended", async () => {
  const bench = await stable();
  bench.joinAs("b", "tu");
  await bench.settle();
  bench.joinAs("c");
  bench.beat("a", -1);
  for (const id of "bc") bench.beat(id, undefined, { rackId: "r" });
  const stored = (state: GroupsState) => {
    const { statePartitions, targets, topicCounts } = requireShareGroup(state, groupId);
    const maps = [targets, topicCounts].map((map) => new Map<string, unknown>(map));
    return [describeShareGroup(state, groupId), statePartitions, maps];
  };
  for (let end = 0; end <= bench.log.length; end++) {
    for (const dropsTombstones of [false, true]) {
      assert.equal(
        stored(loadedFrom(compacted(bench.log, end, dropsTombstones))),
        stored(bench.state),
      );
    }
  }
});

test("epochs restart before they overflow, and the state stays usable", async () => {
  const bench = await stable();
  bench.state = withGroup(bench.state, { ...bench.share, epoch: 2 ** 31 - 1000 });
  bench.joinAs("b", "u");
  await bench.settle();
  bench.ask({ type: "expire", groupId });
  assert.equal([bench.beat("a", 3).error, bench.due.size], ["UNKNOWN_MEMBER_ID", 0]);
  const reset = bench.alter({ u0: 7 });
  await bench.settle();
  assert.is(bench.answers.get(reset)?.error, "NONE");
  assert.is(bench.shareState.stored.get("u0")?.startOffset, 7);
  const stateEpoch = bench.shareState.stored.get("u0")?.stateEpoch ?? 0;
  bench.alter({ u0: 7 });
  await bench.settle();
  assert.is(bench.shareState.stored.get("u0")?.stateEpoch, stateEpoch + 1);
  const { epoch, assigned } = bench.joinAs("b", "u");
  assert.equal([epoch < 5, assigned], [true, "u0,u1"]);
});

test.run();
