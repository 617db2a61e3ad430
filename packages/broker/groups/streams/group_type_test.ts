// Streams groups in the operations common to all group types: commits, deletion, listing, loading.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TEST_GROUP } from "../../testing/group_bench.ts";
import { heartbeatCommand, imageWith, JOIN } from "../../testing/groups/consumer_bench.ts";
import { holding, StreamsBench, topologyOf } from "../../testing/groups/streams_bench.ts";
import { listGroups } from "../decide/list_groups.ts";

const test = suite("streams group type");

const typesOf = ({ log }: StreamsBench, from: number): string[] =>
  log
    .slice(from)
    .map(({ type, value }) => `${value ? "" : "-"}${type.replace("StreamsGroup", "")}`);

test("a commit with an epoch that has just been overtaken passes for tasks held since", () => {
  const bench = new StreamsBench();
  bench.joinPair();
  const commits: [partition: string, memberId: string, epoch: number, error: string][] = [
    ["t3", "a", 3, "NONE"],
    ["t0", "a", 2, "NONE"],
    ["t0", "a", 1, "STALE_MEMBER_EPOCH"],
    ["t0", "a", 4, "STALE_MEMBER_EPOCH"],
    ["t3", "a", 2, "STALE_MEMBER_EPOCH"],
    ["t3", "b", 2, "STALE_MEMBER_EPOCH"],
    ["l0", "a", 2, "STALE_MEMBER_EPOCH"],
    ["t0", "z", 3, "UNKNOWN_MEMBER_ID"],
    ["t0", "", -1, "UNKNOWN_MEMBER_ID"],
  ];
  for (const [partition, memberId, generation, error] of commits) {
    const label = `${partition} ${memberId} ${generation}`;
    assert.is(bench.commit(partition, { memberId, generation }), error, label);
  }
  const old = { memberId: "a", generation: 3, isClassicOnly: true };
  assert.is(bench.commit("t0", old), "UNSUPPORTED_VERSION");
  assert.is(bench.commit("t0", { transaction: { producerId: 1, producerEpoch: 0 } }), "NONE");
});

test("offsets of inputs are protected from deletion and expiry until the group is empty", () => {
  const bench = new StreamsBench();
  bench.joinAs("a");
  for (const partition of ["t0", "l0"]) bench.commit(partition, { memberId: "a", generation: 2 });
  const topics = [{ topic: "t", partitions: [0] }];
  const { body } = bench.answer({ type: "deleteOffsets", groupId: TEST_GROUP, topics }) ?? {};
  assert.equal(body, { errors: ["GROUP_SUBSCRIBED_TO_TOPIC"] });
  bench.pass(2000);
  bench.ask({ type: "expire", groupId: TEST_GROUP });
  assert.equal(bench.committed, ["t 0"]);
  bench.leave("a");
  bench.ask({ type: "expire", groupId: TEST_GROUP });
  assert.equal(bench.committed, ["t 0"], "retention starts again when the group becomes empty");
  bench.pass(2000);
  bench.ask({ type: "expire", groupId: TEST_GROUP });
  assert.is(bench.state.groups.size, 0);
});

test("only deleting the group makes way for another topology", () => {
  const bench = new StreamsBench();
  const topology = topologyOf({ x: { sourceTopics: ["t"] } });
  const deletion = { type: "deleteGroup", groupId: TEST_GROUP } as const;
  bench.joinAs("a");
  assert.is(bench.answer(deletion)?.error, "NON_EMPTY_GROUP");
  bench.leave("a");
  assert.is(bench.joinAs("a", { topology }).error, "INVALID_REQUEST");
  const end = bench.log.length;
  bench.ask(deletion);
  assert.equal(typesOf(bench, end), ["-TargetAssignmentMetadata", "-Metadata", "-Topology"]);
  assert.is(bench.joinAs("a", { topology }).epoch, 2);
});

test("only an empty group changes between classic and streams, and its offsets stay", () => {
  const bench = new StreamsBench();
  bench.commit("t0", {});
  const [memberId = ""] = bench.stable({});
  assert.is(bench.joinAs("a").error, "GROUP_ID_NOT_FOUND");
  bench.ask(bench.leaveCommand({ memberId }));
  let end = bench.log.length;
  assert.is(bench.joinAs("a").tasks, "0,1,2,3|");
  assert.equal(typesOf(bench, end).slice(0, 2), ["-GroupMetadata", "MemberMetadata"]);
  assert.is(bench.answer(bench.joinCommand())?.error, "INCONSISTENT_GROUP_PROTOCOL");
  bench.leave("a");
  end = bench.log.length;
  bench.stable({});
  assert.equal(typesOf(bench, end).slice(0, 3), [
    "-TargetAssignmentMetadata",
    "-Metadata",
    "-Topology",
  ]);
  assert.equal(bench.committed, ["t 0"]);
});

test("an empty consumer group is not replaced", () => {
  const bench = new StreamsBench();
  bench.ask(heartbeatCommand("c", 0, JOIN));
  bench.ask(heartbeatCommand("c", -1));
  assert.is(bench.joinAs("a").error, "GROUP_ID_NOT_FOUND");
});

test("ListGroups finds a group that is not ready by either spelling", () => {
  const bench = new StreamsBench();
  bench.image = imageWith({});
  bench.joinAs("a");
  const listed = { groupId: "g", protocolType: "streams", groupState: "NotReady" };
  for (const state of ["not_ready", "notready"]) {
    const { groups } = listGroups(bench.state, { type: "listGroups", states: [state], types: [] });
    assert.equal(groups, [{ ...listed, groupType: "streams" }]);
  }
});

test("a stable group is described alike by a coordinator that has just loaded it", () => {
  const bench = new StreamsBench();
  bench.joinPair();
  const before = bench.describe();
  bench.restart();
  assert.is(before.groupState, "Stable");
  assert.equal(bench.describe(), before);
  const end = bench.log.length;
  assert.is(bench.beat("a", holding([0, 1])).epoch, 3);
  assert.is(bench.log.length, end);
});

test("a new coordinator removes members that miss their session or rebalance timeout", () => {
  const bench = new StreamsBench();
  bench.joinAs("a");
  bench.joinAs("b");
  bench.beat("a");
  bench.restart();
  bench.pass(30_000);
  assert.equal(
    [...bench.streams.members.values()].map(({ id }) => id),
    ["b"],
  );
  bench.pass(15_000);
  assert.is(bench.describe().groupState, "Empty");
});

test.run();
