// Online migration between the classic and the consumer protocol, and groups with both.

import { CONFIG_RESOURCE, configKey } from "@odradek/metadata";
import { errorName } from "@odradek/protocol/errors";
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from "@odradek/protocol/schemas/group/mod";
import { encodeVersioned } from "@odradek/protocol/schemas/versioned";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type Joining, TEST_GROUP as groupId, utf8 } from "../../testing/group_bench.ts";
import { ConsumerGroupBench, imageWith, owning } from "../../testing/groups/consumer_bench.ts";
import { compacted, kafkaReplayProblem, loadedFrom } from "../../testing/groups/kafka_replay.ts";
import type { GroupReplies } from "../commands.ts";
import { stateOf } from "../consumer/group.ts";
import { readAssignment } from "./embedded_protocol.ts";

const test = suite("group migration");

const ALL = [0, 1, 2, 3];
const POLICY = "group.consumer.migration.policy";

function assignmentOf(partitions: number[], userData: Uint8Array | null = null): Uint8Array {
  const assignedPartitions = [{ topic: "t", partitions }];
  return encodeVersioned(ConsumerProtocolAssignment, { assignedPartitions, userData }, 1);
}

/** A cooperative classic member of `t`. */
class Classic {
  readonly #bench: ConsumerGroupBench;
  readonly #joining: Joining;
  #call = 0;
  id = "";
  generation = -1;
  protocolName: string | null = null;
  owned: number[] = [];

  constructor(bench: ConsumerGroupBench, joining: Joining = {}) {
    this.#bench = bench;
    this.#joining = joining;
  }

  /** Returns the error; undefined: the response waits for other members. */
  join(): string | undefined {
    const command = this.#bench.joinCommand({ ...this.#joining, memberId: this.id });
    const subscription = {
      topics: ["t"],
      ownedPartitions: [{ topic: "t", partitions: this.owned }],
      generationId: this.generation,
    };
    const metadata = encodeVersioned(ConsumerProtocolSubscription, subscription, 2);
    const protocols = command.request.protocols.map(({ name }) => ({ name, metadata }));
    this.#call = this.#bench.ask({ ...command, request: { ...command.request, protocols } });
    this.#bench.pass(0);
    return this.joined() === "MEMBER_ID_REQUIRED" ? this.join() : this.joined();
  }

  joined(): string | undefined {
    const answer = this.#bench.answers.get(this.#call);
    const body = answer?.body as GroupReplies["joinGroup"] | undefined;
    this.id = body?.memberId ?? this.id;
    if (answer?.error !== "NONE") return answer?.error;
    this.generation = body?.generationId ?? -1;
    this.protocolName = body?.protocolName ?? null;
    return answer.error;
  }

  sync(assignments: Record<string, Uint8Array> = {}): string | undefined {
    const answer = this.#bench.answer(
      this.#bench.syncCommand({
        memberId: this.id,
        generationId: this.generation,
        protocolName: this.protocolName,
        assignments: Object.entries(assignments).map(([memberId, assignment]) => ({
          memberId,
          assignment,
        })),
      }),
    );
    if (answer?.error !== "NONE") return answer?.error;
    const assignment = readAssignment((answer.body as GroupReplies["syncGroup"]).assignment);
    this.owned = assignment?.assignedPartitions[0]?.partitions ?? [];
    return answer.error;
  }

  beat(): string | undefined {
    return this.#bench.answer(this.#bench.heartbeatCommand(this.id, this.generation))?.error;
  }

  rejoin(): void {
    assert.equal([this.join(), this.sync()], ["NONE", "NONE"]);
  }
}

/** The only member of a stable classic group. */
function classicGroup(bench: ConsumerGroupBench, joining: Joining = {}, given = assignmentOf(ALL)) {
  const member = new Classic(bench, joining);
  member.join();
  member.sync({ [member.id]: given });
  return member;
}

/** A stable group in which the classic member and `a` each have two partitions, at epoch 2. */
function mixedGroup(bench: ConsumerGroupBench, joining: Joining = {}): Classic {
  const member = classicGroup(bench, joining);
  assert.equal(bench.joinAs("a").assigned, []);
  assert.is(member.beat(), "REBALANCE_IN_PROGRESS");
  member.rejoin();
  assert.equal([member.generation, member.owned.length, bench.beat("a", 2).assigned], [1, 2, null]);
  assert.is(member.beat(), "REBALANCE_IN_PROGRESS");
  member.rejoin();
  assert.equal([member.beat(), bench.beat("a", 2).assigned?.length], ["NONE", 2]);
  assert.is(stateOf(bench.consumer), "Stable");
  return member;
}

test("a group migrates to the consumer protocol and back, with records in Kafka's order", () => {
  const bench = new ConsumerGroupBench();
  const member = mixedGroup(bench, { protocols: { range: "", other: "" } });
  assert.equal(bench.newRecords().slice(2, 8), [
    "-GroupMetadata",
    "MemberMetadata",
    "Metadata",
    "TargetAssignmentMember",
    "TargetAssignmentMetadata",
    "CurrentMemberAssignment",
  ]);
  assert.is(bench.commit(["t0"], { memberId: member.id, generation: 3 }), "ILLEGAL_GENERATION");
  assert.is(bench.commit(["t0"], { memberId: member.id, generation: 2 }), "NONE");
  bench.newRecords();
  bench.beat("a", -1);
  assert.equal(
    [...new Set(bench.newRecords())],
    [
      "-CurrentMemberAssignment",
      "-TargetAssignmentMember",
      "-TargetAssignmentMetadata",
      "-MemberMetadata",
      "-PartitionMetadata",
      "-Metadata",
      "GroupMetadata",
    ],
  );
  assert.is(bench.group.members.get(member.id)?.protocols.length, 2);
  assert.equal(
    [member.beat(), member.join(), member.generation],
    ["REBALANCE_IN_PROGRESS", "NONE", 3],
  );
  member.sync({ [member.id]: assignmentOf(ALL) });
  assert.equal([member.owned, bench.committed, bench.due.size], [ALL, ["t 0"], 1]);
  assert.is(kafkaReplayProblem(bench.log), undefined);
  for (let end = 0; end <= bench.log.length; end++) {
    const { groups, leftovers } = loadedFrom(compacted(bench.log, end, true));
    assert.equal([groups.get(groupId)?.type, leftovers.size], ["classic", 0]);
  }
});

test("the next coordinator completes the rebalance of a downgrade", () => {
  const bench = new ConsumerGroupBench();
  const member = mixedGroup(bench);
  bench.beat("a", -1);
  bench.restart();
  assert.equal([member.beat(), member.join()], ["REBALANCE_IN_PROGRESS", "NONE"]);
  assert.is(bench.group.leader, member.id);
});

test("a static member changes protocol in both directions without a rebalance", () => {
  const bench = new ConsumerGroupBench();
  classicGroup(bench, { instanceId: "one" });
  const { epoch, assigned } = bench.joinAs("a", { instanceId: "one" });
  assert.equal([epoch, assigned?.length, bench.memberIds], [1, 4, ["a"]]);
  bench.beat("a", -2, { instanceId: "one" });
  const member = new Classic(bench, { instanceId: "one" });
  member.rejoin();
  assert.equal([bench.group.state, member.generation, member.owned], ["Stable", 1, ALL]);
  assert.is(kafkaReplayProblem(bench.log), undefined);
});

test("a member rejoins if a downgrade changes its protocol before its SyncGroup", () => {
  const bench = new ConsumerGroupBench();
  const first = classicGroup(bench, { protocols: { other: "" } });
  bench.joinAs("a", { instanceId: "one" });
  const second = new Classic(bench, { instanceId: "one", protocols: { range: "", other: "" } });
  assert.equal([second.join(), second.protocolName], ["NONE", "range"]);
  assert.equal([bench.group.protocol, second.sync()], ["other", "REBALANCE_IN_PROGRESS"]);
  second.join();
  first.join();
  assert.equal([second.joined(), second.protocolName], ["NONE", "other"]);
  second.protocolName = "unknown";
  assert.is(second.sync(), "INCONSISTENT_GROUP_PROTOCOL");
});

test("a member rejoins if a downgrade and a new coordinator precede its SyncGroup", () => {
  const bench = new ConsumerGroupBench();
  classicGroup(bench, { protocols: { other: "" } });
  bench.joinAs("a", { instanceId: "one" });
  const second = new Classic(bench, { instanceId: "one", protocols: { range: "", other: "" } });
  assert.equal([second.join(), second.protocolName], ["NONE", "range"]);
  bench.restart();
  assert.is(second.sync(), "REBALANCE_IN_PROGRESS");
  assert.is.not(second.join(), "INCONSISTENT_GROUP_PROTOCOL");
});

test("a member rejoins if an upgrade changes its protocol before its SyncGroup", () => {
  const bench = new ConsumerGroupBench();
  const first = classicGroup(bench, { protocols: { other: "" } });
  const second = new Classic(bench, { protocols: { range: "", other: "" } });
  second.join();
  first.join();
  assert.equal([second.joined(), second.protocolName], ["NONE", "other"]);
  bench.joinAs("a");
  assert.is(second.sync(), "REBALANCE_IN_PROGRESS");
  second.rejoin();
  second.protocolName = "unknown";
  assert.is(second.sync(), "INCONSISTENT_GROUP_PROTOCOL");
});

test("an upgrade during a rebalance answers waiting members and keeps what they own", () => {
  const bench = new ConsumerGroupBench();
  const first = classicGroup(bench);
  const second = new Classic(bench);
  second.join();
  first.join();
  // A third member voids the generation in which the first had not synced yet.
  const third = new Classic(bench);
  assert.is(third.join(), undefined);
  bench.joinAs("a", { subscribedTopicNames: [] });
  assert.equal([third.joined(), bench.waiting], ["REBALANCE_IN_PROGRESS", []]);
  third.rejoin();
  assert.equal([third.owned, bench.consumer.members.get(third.id)?.state], [[], "unreleased"]);
  first.rejoin();
  first.rejoin();
  assert.is(third.beat(), "REBALANCE_IN_PROGRESS");
  third.rejoin();
  assert.ok(third.owned.length > 0);
  assert.is(kafkaReplayProblem(bench.log), undefined);
});

test("an upgrade resolves two claims to a partition by the later generation", () => {
  const bench = new ConsumerGroupBench({}, { initialRebalanceDelayMs: 3000 });
  const [stale, owner] = [new Classic(bench), new Classic(bench)];
  Object.assign(stale, { owned: [0, 1], generation: 4 }).join();
  Object.assign(owner, { owned: [1, 2], generation: 5 }).join();
  bench.joinAs("a", { subscribedTopicNames: [] });
  const heldBy = ({ id }: Classic) =>
    [...(bench.consumer.members.get(id)?.assigned.values() ?? [])].flatMap((set) => set.partitions);
  assert.equal([heldBy(stale), heldBy(owner)], [[0], [1, 2]]);
});

test("an upgrade before the first generation gives every member a positive epoch", () => {
  const bench = new ConsumerGroupBench({}, { initialRebalanceDelayMs: 3000 });
  const member = new Classic(bench);
  assert.is(member.join(), undefined);
  assert.is(bench.joinAs("a", { subscribedTopicNames: [] }).epoch, 2);
  member.rejoin();
  assert.equal([member.generation, member.owned], [2, ALL]);
});

test("that epoch is also positive while the first assignment is computed", () => {
  const bench = new ConsumerGroupBench({}, { initialRebalanceDelayMs: 3000 });
  bench.image = imageWith({ t: 10_000 });
  const member = new Classic(bench);
  member.join();
  const { epoch } = bench.joinAs("a");
  assert.is(stateOf(bench.consumer), "Assigning");
  assert.ok(epoch > 0, "a heartbeat with epoch 0 must be a complete join");
  while (bench.runEffect());
  assert.is(bench.beat("a", epoch).assigned?.length, 5000);
  assert.is(kafkaReplayProblem(bench.log), undefined);
});

test("a group that cannot be upgraded stays as it is", () => {
  const table: [Record<string, string>, Joining, Uint8Array][] = [
    [{ [POLICY]: "downgrade" }, {}, assignmentOf(ALL)],
    [{ [POLICY]: "DISABLED" }, {}, assignmentOf(ALL)],
    [{}, { protocolType: "connect" }, assignmentOf(ALL)],
    [{}, {}, assignmentOf(ALL, utf8("state"))],
    [{}, {}, utf8("x")],
  ];
  for (const [config, joining, assignment] of table) {
    const bench = new ConsumerGroupBench(config);
    const member = classicGroup(bench, joining, assignment);
    const { state } = bench;
    assert.equal([bench.joinAs("a").error, member.beat()], ["GROUP_ID_NOT_FOUND", "NONE"]);
    assert.is(bench.state, state);
  }
});

test("an empty group changes type under any policy, and keeps its offsets", () => {
  const bench = new ConsumerGroupBench({ [POLICY]: "disabled" });
  bench.commit(["t0"], {});
  bench.joinAs("a");
  assert.is(new Classic(bench).join(), "INCONSISTENT_GROUP_PROTOCOL");
  bench.beat("a", -1);
  const { id } = classicGroup(bench);
  bench.ask(bench.leaveCommand({ memberId: id }));
  assert.equal([bench.joinAs("a").epoch, bench.committed], [2, ["t 0"]]);
  assert.is(kafkaReplayProblem(bench.log), undefined);
});

for (const [reason, config, settings] of [
  ["the policy", { [POLICY]: "upgrade" }, {}],
  ["the size of its records", {}, { batchBytesMax: 100 }],
] as const) {
  test(`classic members keep rebalancing in a group that ${reason} keeps from downgrading`, () => {
    const bench = new ConsumerGroupBench(config, settings);
    const member = mixedGroup(bench);
    bench.beat("a", -1);
    assert.is(member.beat(), "REBALANCE_IN_PROGRESS");
    member.rejoin();
    assert.equal([member.owned, bench.memberIds], [ALL, [member.id]]);
    bench.image = imageWith({ t: 5 });
    assert.is(member.beat(), "REBALANCE_IN_PROGRESS");
  });
}

test("a classic member is removed if it does not rejoin or sync in time", () => {
  for (const isRejoining of [false, true]) {
    const bench = new ConsumerGroupBench();
    const member = classicGroup(bench);
    bench.joinAs("a");
    if (isRejoining) member.join();
    else member.beat();
    bench.pass(4999);
    if (!isRejoining) member.beat();
    bench.pass(1);
    assert.equal(bench.beat("a", 2, owning([])).assigned?.length, 4);
  }
});

test("LeaveGroup removes members of both protocols, and reports each one's error", () => {
  const bench = new ConsumerGroupBench();
  const member = mixedGroup(bench);
  bench.joinAs("b", { instanceId: "one" });
  const leaving = [
    { memberId: member.id },
    { memberId: "x" },
    { memberId: "x", instanceId: "one" },
    { instanceId: "one" },
  ];
  const body = bench.answer(bench.leaveCommand(...leaving))?.body as GroupReplies["leaveGroup"];
  assert.equal(
    body.members?.map(({ errorCode }) => errorName(errorCode)),
    ["NONE", "UNKNOWN_MEMBER_ID", "FENCED_INSTANCE_ID", "NONE"],
  );
  assert.equal(bench.memberIds, ["a"]);
});

test("an upgrade right after a downgrade leaves partitions with the members that hold them", () => {
  const bench = new ConsumerGroupBench();
  const owner = classicGroup(bench);
  bench.joinAs("a");
  const other = new Classic(bench);
  other.rejoin();
  assert.equal([owner.owned, other.owned], [ALL, []]);
  bench.beat("a", -1);
  assert.is(bench.group.state, "PreparingRebalance");
  assert.equal(bench.joinAs("b").assigned, []);
  other.rejoin();
  assert.equal(other.owned, []);
});

test("an upgrade withholds the partitions that a cooperative member has yet to revoke", () => {
  const bench = new ConsumerGroupBench();
  const member = classicGroup(bench);
  member.join();
  assert.is(member.sync({ [member.id]: assignmentOf([0, 1]) }), "NONE");
  assert.equal(bench.joinAs("a").assigned, []);
  assert.is(member.beat(), "REBALANCE_IN_PROGRESS");
  member.rejoin();
  assert.equal(
    [member.owned, bench.beat("a", 3).assigned],
    [
      [0, 1],
      ["t2", "t3"],
    ],
  );
  assert.is(kafkaReplayProblem(bench.log), undefined);
});

test("a downgrade follows the batch limit of the offsets topic, not the broker's", () => {
  for (const [batchBytesMax, ofTopic, type] of [
    [1_000_000, "100", "consumer"],
    [100, "1000000", "classic"],
  ] as const) {
    const bench = new ConsumerGroupBench({}, { batchBytesMax });
    const key = configKey(CONFIG_RESOURCE.topic, "__consumer_offsets");
    const configs = bench.image.configs.with(key, new Map([["max.message.bytes", ofTopic]]));
    bench.image = { ...bench.image, configs };
    mixedGroup(bench);
    bench.beat("a", -1);
    assert.is(bench.state.groups.get(groupId)?.type, type);
  }
});

test("a classic member gets its id before its subscription is parsed", () => {
  const bench = new ConsumerGroupBench();
  bench.joinAs("a");
  const join = (memberId: string) => bench.answer(bench.joinCommand({ memberId }))?.error;
  assert.equal([join(""), join("b")], ["MEMBER_ID_REQUIRED", "INCONSISTENT_GROUP_PROTOCOL"]);
  assert.is(bench.consumer.members.size, 1);
});

test.run();
