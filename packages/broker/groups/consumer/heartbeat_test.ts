// ConsumerGroupHeartbeat on the state machine: epochs, reconciliation, static members and timers.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TEST_GROUP as groupId } from "../../testing/group_bench.ts";
import {
  ConsumerGroupBench,
  type HeartbeatOutcome,
  imageWith,
  owning,
} from "../../testing/groups/consumer_bench.ts";
import { describeConsumerGroup } from "./describe.ts";
import { stateOf } from "./group.ts";

const test = suite("consumer group heartbeats");

const ALL = ["t0", "t1", "t2", "t3"];
const STATIC = { instanceId: "one" };
const SESSION_MS = 45_000;

function brief({ error, epoch, assigned }: HeartbeatOutcome): unknown {
  return error === "NONE" ? [epoch, assigned] : error;
}

/** Member `a` has epoch 2 and was told to revoke half of `t` for `b`, which has epoch 3. */
function revoking(): { bench: ConsumerGroupBench; kept: string[]; moved: string[] } {
  const bench = new ConsumerGroupBench();
  bench.joinAs("a");
  assert.equal(brief(bench.joinAs("b")), [3, []]);
  const { epoch, assigned } = bench.beat("a", 2);
  assert.equal([epoch, assigned?.length], [2, 2]);
  const kept = assigned ?? [];
  return { bench, kept, moved: ALL.filter((one) => !kept.includes(one)) };
}

test("the first member gets epoch 2, and a steady heartbeat changes nothing", () => {
  const bench = new ConsumerGroupBench();
  assert.equal(brief(bench.joinAs("a")), [2, ALL]);
  assert.equal(bench.newRecords(), [
    "MemberMetadata",
    "Metadata",
    "TargetAssignmentMember",
    "TargetAssignmentMetadata",
    "CurrentMemberAssignment",
  ]);
  const { state } = bench;
  assert.equal(brief(bench.beat("a", 2)), [2, null]);
  assert.is(bench.state, state);
});

test("a partition moves only after its owner has reported it as released", () => {
  const { bench, kept, moved } = revoking();
  assert.equal(brief(bench.beat("a", 2)), [2, null]);
  assert.equal(brief(bench.beat("a", 2, owning(ALL))), [2, null]);
  assert.equal(brief(bench.beat("b", 3)), [3, null]);
  assert.equal(brief(bench.beat("a", 2, owning(kept))), [3, null]);
  assert.is(stateOf(bench.consumer), "Reconciling");
  assert.equal(brief(bench.beat("b", 3)), [3, moved]);
  assert.is(stateOf(bench.consumer), "Stable");
});

test("the previous epoch is accepted only with partitions that are still assigned", () => {
  const { bench, kept } = revoking();
  bench.beat("a", 2, owning(kept));
  assert.is(brief(bench.beat("a", 2)), "FENCED_MEMBER_EPOCH");
  assert.is(brief(bench.beat("a", 2, owning(ALL))), "FENCED_MEMBER_EPOCH");
  assert.is(brief(bench.beat("a", 1, owning(kept))), "FENCED_MEMBER_EPOCH");
  assert.is(brief(bench.beat("a", 4, owning(kept))), "FENCED_MEMBER_EPOCH");
  assert.equal(brief(bench.beat("a", 2, owning(kept))), [3, null]);
});

test("a fenced member rejoins with its id and epoch 0 (KAFKA-19233)", () => {
  const { bench, kept } = revoking();
  assert.equal(brief(bench.joinAs("a")), [3, kept]);
});

test("a stable group is described as stable after loading (KAFKA-19661)", () => {
  const bench = new ConsumerGroupBench();
  bench.joinAs("a");
  bench.restart();
  const query = { type: "describeConsumerGroup", groupId, assignors: ["uniform"] } as const;
  assert.is(describeConsumerGroup(bench.state, query).groupState, "Stable");
  assert.equal(brief(bench.beat("a", 2)), [2, null]);
});

for (const isRestarted of [false, true]) {
  test(`a member that does not revoke in time is removed (restart: ${isRestarted})`, () => {
    const { bench } = revoking();
    if (isRestarted) bench.restart();
    bench.pass(4999);
    bench.beat("a", 2, owning(ALL));
    bench.pass(1);
    assert.is(brief(bench.beat("a", 2)), "UNKNOWN_MEMBER_ID");
    assert.equal(brief(bench.beat("b", 3)), [4, ALL]);
  });
}

test("a member that has revoked stays until its session expires", () => {
  const { bench, kept } = revoking();
  bench.beat("a", 2, owning(kept));
  bench.pass(SESSION_MS - 1);
  bench.beat("a", 3);
  bench.pass(1);
  assert.equal(bench.memberIds, ["a"]);
  bench.newRecords();
  bench.pass(SESSION_MS);
  assert.equal(bench.newRecords(), [
    "-CurrentMemberAssignment",
    "-TargetAssignmentMember",
    "-MemberMetadata",
    "Metadata",
    "TargetAssignmentMetadata",
  ]);
  const { epoch, assignmentEpoch, holders, topicCounts } = bench.consumer;
  assert.equal([epoch, assignmentEpoch, holders.size, topicCounts.size], [5, 5, 0, 0]);
  assert.is(bench.due.size, 0);
});

test("group configs override the broker's, within its range", () => {
  const bench = new ConsumerGroupBench();
  bench.setGroupConfig({
    "consumer.heartbeat.interval.ms": "7000",
    "consumer.session.timeout.ms": "999999",
  });
  assert.is(bench.joinAs("a").reply?.heartbeatIntervalMs, 7000);
  bench.pass(59_999);
  assert.equal(bench.memberIds, ["a"]);
  bench.pass(1);
  assert.equal(bench.memberIds, []);
});

test("assignments wait for their interval, but not after the clock was set back", () => {
  const bench = new ConsumerGroupBench({ "group.consumer.assignment.interval.ms": "1000" });
  bench.joinAs("a");
  bench.pass(999);
  assert.equal(brief(bench.joinAs("b", { subscribedTopicNames: ["u"] })), [2, []]);
  assert.is(stateOf(bench.consumer), "Assigning");
  bench.pass(1);
  assert.equal(brief(bench.beat("b", 2)), [3, ["u0", "u1"]]);
  bench.nowMs -= 60_000;
  assert.is(bench.joinAs("c").epoch, 4);
});

test("an unsubscribed topic is revoked before the next assignment", () => {
  const bench = new ConsumerGroupBench({ "group.consumer.assignment.interval.ms": "1000" });
  bench.joinAs("a", { subscribedTopicNames: ["t", "u"] });
  assert.equal(brief(bench.beat("a", 2, { subscribedTopicNames: ["u"] })), [2, ["u0", "u1"]]);
  assert.is(bench.consumer.members.get("a")?.state, "unrevoked");
});

test("only changes of subscribed topics raise the epoch", () => {
  const bench = new ConsumerGroupBench();
  bench.joinAs("a");
  bench.image = imageWith({ t: 4, u: 9 });
  assert.equal(brief(bench.beat("a", 2, { rackId: "r" })), [2, null]);
  bench.image = imageWith({ t: 5 });
  assert.equal(brief(bench.beat("a", 2)), [3, [...ALL, "t4"]]);
  bench.image = imageWith({});
  assert.equal(brief(bench.beat("a", 3)), [3, []]);
  assert.equal(brief(bench.beat("a", 3, owning([]))), [4, null]);
});

test("the preferred assignor raises the epoch, and so does a rack if it is rack-aware", () => {
  const bench = new ConsumerGroupBench({ "group.consumer.assignors": "uniform,rack-aware" });
  bench.joinAs("a");
  assert.is(bench.beat("a", 2, { serverAssignor: "uniform" }).epoch, 2);
  assert.is(bench.beat("a", 2, { serverAssignor: "rack-aware" }).epoch, 3);
  assert.is(bench.beat("a", 3, { rackId: "r" }).epoch, 4);
});

test("a static member returns under a new id without a rebalance, even to a full group", () => {
  const bench = new ConsumerGroupBench({ "group.consumer.max.size": "1" });
  bench.joinAs("a", STATIC);
  assert.is(brief(bench.joinAs("b")), "GROUP_MAX_SIZE_REACHED");
  assert.is(brief(bench.joinAs("b", STATIC)), "UNRELEASED_INSTANCE_ID");
  assert.equal(brief(bench.beat("a", -2, STATIC)), [-2, null]);
  bench.pass(SESSION_MS - 1);
  assert.equal(brief(bench.joinAs("b", STATIC)), [2, ALL]);
  assert.is(brief(bench.beat("a", 2, STATIC)), "FENCED_INSTANCE_ID");
  bench.pass(SESSION_MS - 1);
  assert.equal([bench.memberIds, bench.consumer.epoch], [["b"], 2]);
});

test("a restarted static member has only the settings of its own join", () => {
  const bench = new ConsumerGroupBench();
  const settings = (id: string): unknown[] => {
    const { rackId, assignor, pattern, topics } = bench.consumer.members.get(id) ?? {};
    return [rackId, assignor, pattern, topics?.size];
  };
  bench.joinAs("a", { ...STATIC, rackId: "r", serverAssignor: "range", subscribedTopicRegex: "x" });
  bench.beat("a", -2, STATIC);
  bench.joinAs("b", STATIC);
  assert.equal(settings("b"), [null, null, "", 1]);
  bench.beat("b", -2, STATIC);
  const byPattern = { ...STATIC, subscribedTopicNames: null, subscribedTopicRegex: "y" };
  assert.equal(bench.joinAs("c", byPattern).assigned, []);
  assert.equal(settings("c"), [null, null, "y", 0]);
});

test("a static member repeats its join after a lost response", () => {
  const bench = new ConsumerGroupBench();
  bench.joinAs("a", STATIC);
  assert.equal(brief(bench.joinAs("a", STATIC)), [2, ALL]);
});

test("a static member that leaves while revoking frees those partitions and keeps the rest", () => {
  const bench = new ConsumerGroupBench();
  bench.joinAs("a", STATIC);
  bench.joinAs("b");
  const kept = bench.beat("a", 2, STATIC).assigned;
  bench.beat("a", -2, STATIC);
  assert.is(bench.beat("b", 3).assigned?.length, 2);
  bench.pass(10_000);
  assert.equal(brief(bench.joinAs("c", STATIC)), [3, kept]);
});

test("partitions are reassigned when a member takes over another one's instance id", () => {
  const bench = new ConsumerGroupBench();
  bench.joinAs("a", STATIC);
  bench.joinAs("b");
  bench.beat("a", 2, { ...STATIC, ...owning([]) });
  bench.beat("b", 3);
  bench.beat("a", -2, STATIC);
  assert.equal(brief(bench.joinAs("b", STATIC)), [4, ALL]);
});

test("a rejected heartbeat does not create the group", () => {
  const bench = new ConsumerGroupBench();
  for (const epoch of [1, -1]) assert.is(brief(bench.beat("a", epoch)), "GROUP_ID_NOT_FOUND");
  assert.equal([bench.state.groups.size, bench.log], [0, []]);
});

test.run();
