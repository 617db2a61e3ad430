// How a share group initializes, alters and deletes its state, with failures between the steps.

import { deltaOf } from "@odradek/metadata";
import { errorName } from "@odradek/protocol/errors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TEST_GROUP as groupId } from "../../../testing/group_bench.ts";
import { imageWith, topicIdOf } from "../../../testing/groups/consumer_bench.ts";
import { ShareGroupBench } from "../../../testing/groups/share_bench.ts";
import { groupsFold } from "../../fold.ts";
import type { ShareReplies } from "../commands.ts";

const test = suite("share group state");

const DELETE = { type: "deleteGroup", groupId } as const;
const UNDECIDED = "u0@-1 u1@-1";

/** An empty group with state for topic `u`, at epoch 3. */
async function idle(topics = "u"): Promise<ShareGroupBench> {
  const bench = new ShareGroupBench();
  bench.joinAs("a", topics);
  await bench.settle();
  bench.beat("a", -1);
  return bench;
}

function epochOf({ shareState }: ShareGroupBench, name: string): number | undefined {
  return shareState.stored.get(name)?.stateEpoch;
}

/** The error of a call, or those of its topics or partitions; undefined: it is waiting. */
function errorsOf(bench: ShareGroupBench, call: number): string | undefined {
  const answer = bench.answers.get(call);
  const body = answer?.body as ShareReplies["alterShareOffsets" | "deleteShareOffsets"] | undefined;
  if (answer?.error !== "NONE" || body?.responses === undefined) return answer?.error;
  return body.responses
    .flatMap((topic): readonly { errorCode: number }[] =>
      "partitions" in topic ? topic.partitions : [topic],
    )
    .map(({ errorCode }) => errorName(errorCode))
    .join();
}

function deleteOffsets(bench: ShareGroupBench, topics: string): number {
  return bench.ask({ type: "deleteShareOffsets", groupId, topicNames: [...topics] });
}

async function changeVersion({ shareState }: ShareGroupBench, stateEpoch: number): Promise<void> {
  const key = { groupId, topicId: topicIdOf("u"), partition: 0 };
  await shareState.initialize({ ...key, stateEpoch, startOffset: 5, expectedVersion: -1 });
}

test("a new topic starts undecided, and partitions added to it at offset 0", async () => {
  const bench = new ShareGroupBench();
  bench.joinAs("a", "uv");
  await bench.settle();
  assert.equal([bench.shareState.offsets, epochOf(bench, "u0")], [UNDECIDED, 2]);
  bench.image = imageWith({ u: 3, v: 1 });
  assert.is(bench.beat("a").assigned, "u0,u1");
  await bench.settle();
  assert.is(bench.shareState.offsets, `${UNDECIDED} u2@0 v0@-1`);
  assert.is(bench.beat("a").assigned, "u0,u1,u2,v0");
});

test("a failure is retried with backoff, a higher epoch and the same start offset", async () => {
  const bench = new ShareGroupBench();
  bench.shareState.unavailable.add("u1");
  bench.joinAs("a", "ut");
  await bench.settle();
  assert.equal([bench.listed, bench.beat("a").assigned], ["u0,u1|t0,t1,t2,t3|", "t0,t1,t2,t3"]);
  const backoffs: number[] = [];
  while (backoffs.length < 11) {
    const backoffMs = (bench.due.get(`share state ${groupId}`)?.atMs ?? 0) - bench.nowMs;
    backoffs.push(backoffMs);
    bench.beat("a", undefined, { subscribedTopicNames: ["t", "u", `x${backoffs.length}`] });
    assert.equal(bench.effects, []);
    const epoch = epochOf(bench, "u0") ?? 0;
    if (backoffs.length === 11) bench.shareState.unavailable.clear();
    bench.pass(backoffMs);
    await bench.settle();
    assert.ok((epochOf(bench, "u0") ?? 0) > epoch);
  }
  assert.equal([backoffs[0], backoffs[1], backoffs.at(-1)], [100, 200, 30_000]);
  assert.ok(bench.shareState.offsets.endsWith(UNDECIDED));
  assert.is(bench.beat("a").assigned, "t0,t1,t2,t3,u0,u1");
});

test("the next coordinator completes an initialization, and fences the previous one", async () => {
  const bench = new ShareGroupBench();
  bench.joinAs("a", "u");
  const [late] = bench.effects;
  const logged = bench.log.length;
  bench.restart();
  assert.is(bench.log.length, logged, "loading must not depend on a write");
  bench.pass(0);
  await bench.settle();
  assert.equal([bench.listed, epochOf(bench, "u0")], ["|u0,u1|", 3]);
  const progress = { stateEpoch: 3, leaderEpoch: 0, startOffset: 9, deliveryCompleteCount: 0 };
  bench.shareState.stored.set("u0", progress);
  bench.effects.push(late as NonNullable<typeof late>);
  await bench.settle();
  assert.equal([bench.shareState.offsets, bench.beat("a").assigned], ["u0@9 u1@-1", "u0,u1"]);
});

test("state that an earlier group with the id has left behind is replaced", async () => {
  const stale = { stateEpoch: 70, leaderEpoch: 0, startOffset: 9, deliveryCompleteCount: 0 };
  const [joined, altered] = [new ShareGroupBench(), new ShareGroupBench()];
  for (const { shareState } of [joined, altered]) shareState.stored.set("u0", stale);
  joined.joinAs("a", "u");
  await joined.settle();
  joined.pass(100);
  await joined.settle();
  assert.equal([joined.shareState.offsets, joined.beat("a").assigned], [UNDECIDED, "u0,u1"]);
  const call = altered.alter({ u0: 1 });
  await altered.settle();
  assert.equal([errorsOf(altered, call), altered.shareState.offsets], ["NONE", "u0@1"]);
});

test("a deleted topic leaves the list and the assignment", async () => {
  const bench = await idle("tu");
  bench.joinAs("a", "tu");
  const before = bench.image;
  bench.image = imageWith({ u: 2 });
  for (const one of groupsFold.changed(bench.state, deltaOf(before, bench.image))) bench.ask(one);
  assert.equal([bench.listed, bench.beat("a").assigned], ["|u0,u1|", "u0,u1"]);
});

test("a topic that was deleted unnoticed, or during its initialization, is forgotten", async () => {
  const bench = await idle();
  bench.joinAs("a", "t");
  bench.image = imageWith({});
  bench.ask({ type: "expire", groupId });
  await bench.settle();
  assert.is(bench.listed, "||");
});

test("altering offsets creates the group, and does not check the offsets", async () => {
  const bench = new ShareGroupBench();
  assert.is(errorsOf(bench, bench.alter({ x0: 1 })), "UNKNOWN_TOPIC_OR_PARTITION");
  assert.is(bench.state.groups.size, 0);
  const call = bench.alter({ u1: 1e12, u2: 0, "u-1": 0 });
  assert.is(errorsOf(bench, call), undefined);
  await bench.settle();
  assert.is(errorsOf(bench, call), "NONE,UNKNOWN_TOPIC_OR_PARTITION,UNKNOWN_TOPIC_OR_PARTITION");
  bench.restart();
  assert.equal([bench.listed, bench.share.epoch, epochOf(bench, "u1")], ["|u1|", 1, 1]);
  bench.joinAs("a", "u");
  await bench.settle();
  assert.is(bench.shareState.offsets, "u0@0 u1@1000000000000");
});

test("each reset has a higher state epoch, also after the coordinator has moved", async () => {
  const bench = await idle();
  const epochs = [];
  for (const isMoved of [false, false, true]) {
    if (isMoved) bench.restart();
    bench.alter({ u0: 5 });
    await bench.settle();
    epochs.push(epochOf(bench, "u0"));
  }
  assert.equal([epochs, bench.share.epoch, bench.share.assignmentEpoch], [[3, 4, 5], 5, 5]);
});

test("a failed or interrupted reset keeps the partition's old state", async () => {
  const bench = await idle();
  bench.shareState.unavailable.add("u1");
  const call = bench.alter({ u0: 5, u1: 5 });
  await bench.settle();
  assert.equal(
    [errorsOf(bench, call), bench.listed],
    ["NONE,COORDINATOR_NOT_AVAILABLE", "|u0,u1|"],
  );
  bench.alter({ u0: 6 });
  bench.restart();
  bench.pass(0);
  assert.equal([bench.joinAs("a", "u").assigned, bench.effects], ["u0,u1", []]);
  assert.is(bench.shareState.offsets, "u0@5 u1@-1");
});

test("a member that joins during a reset gets the partition only after it", async () => {
  const bench = await idle();
  bench.alter({ u0: 5 });
  assert.is(bench.joinAs("a", "u").assigned, "u1");
  await bench.settle();
  assert.is(bench.beat("a").assigned, "u0,u1");
});

test("a group with members cannot be altered or deleted", async () => {
  const bench = new ShareGroupBench();
  assert.is(errorsOf(bench, deleteOffsets(bench, "u")), "GROUP_ID_NOT_FOUND");
  bench.joinAs("a", "u");
  for (const _ of ["initializing", "initialized"]) {
    const calls = [bench.alter({ u0: 1 }), deleteOffsets(bench, "u"), bench.ask(DELETE)];
    for (const call of calls) assert.is(errorsOf(bench, call), "NON_EMPTY_GROUP");
    await bench.settle();
  }
});

test("a topic is listed as deleting until its state is gone", async () => {
  const bench = await idle();
  bench.shareState.unavailable.add("u1");
  const call = deleteOffsets(bench, "tu");
  assert.is(bench.listed, "||u");
  await bench.settle();
  assert.is(errorsOf(bench, call), "UNKNOWN_TOPIC_OR_PARTITION,COORDINATOR_NOT_AVAILABLE");
  bench.shareState.unavailable.clear();
  bench.restart();
  bench.pass(0);
  await bench.settle();
  assert.equal([bench.listed, bench.shareState.offsets], ["||", ""]);
  assert.is(errorsOf(bench, deleteOffsets(bench, "u")), "UNKNOWN_TOPIC_OR_PARTITION");
});

test("DeleteGroups deletes the state first, then the records in Kafka's order", async () => {
  const bench = await idle();
  bench.shareState.unavailable.add("u1");
  const failed = bench.ask(DELETE);
  await bench.settle();
  assert.equal([errorsOf(bench, failed), bench.listed], ["COORDINATOR_NOT_AVAILABLE", "||u"]);
  bench.shareState.unavailable.clear();
  const call = bench.ask(DELETE);
  await bench.settle();
  bench.pass(1000);
  assert.equal([errorsOf(bench, call), bench.shareState.offsets], ["NONE", ""]);
  assert.equal(
    bench.log.slice(-3).map(({ type, value }) => `${type} ${value}`),
    ["TargetAssignmentMetadata", "StatePartitionMetadata", "Metadata"].map(
      (suffix) => `ShareGroup${suffix} null`,
    ),
  );
  assert.is(bench.replayed().groups.size, 0);
});

test("a late deletion keeps the state of a new group with the same id and epoch", async () => {
  for (const delayedRound of [1, 2]) {
    const bench = await idle();
    bench.ask(DELETE);
    if (delayedRound === 2) await bench.runEffect();
    const late = bench.effects.splice(0);
    assert.is(late.length, 1);
    bench.restart();
    const call = bench.ask(DELETE);
    await bench.settle();
    assert.equal([errorsOf(bench, call), bench.shareState.offsets], ["NONE", ""]);
    bench.joinAs("a", "u");
    await bench.settle();
    bench.effects.push(...late);
    await bench.settle();
    assert.equal([bench.shareState.offsets, epochOf(bench, "u0")], [UNDECIDED, 2]);
  }
});

test("a deletion writes a record between reading versions and deleting them", async () => {
  const bench = await idle();
  const call = bench.ask(DELETE);
  for (const stateEpoch of [8, 9]) {
    const logged = bench.log.length;
    await bench.runEffect();
    assert.equal([bench.log.length, errorsOf(bench, call)], [logged + 1, undefined]);
    // A new snapshot changes the version, which costs another round.
    await changeVersion(bench, stateEpoch);
  }
  await bench.settle();
  assert.equal([errorsOf(bench, call), bench.shareState.offsets], ["NONE", ""]);
});

test("a late reset keeps the state of a new group with a lower epoch", async () => {
  for (const delayedRound of [1, 2]) {
    const bench = await idle();
    bench.alter({ u0: 900 });
    if (delayedRound === 2) await bench.runEffect();
    const late = bench.effects.splice(0);
    assert.is(late.length, 1);
    bench.restart();
    bench.ask(DELETE);
    await bench.settle();
    bench.joinAs("a", "u");
    await bench.settle();
    bench.effects.push(...late);
    await bench.settle();
    assert.equal([bench.shareState.offsets, epochOf(bench, "u0")], [UNDECIDED, 2]);
  }
});

test("a deletion fails if the state changes in every round, and is retried later", async () => {
  const bench = await idle();
  const call = bench.ask(DELETE);
  for (let round = 0; round < 5; round++) {
    await changeVersion(bench, 8);
    await bench.runEffect();
  }
  assert.equal([errorsOf(bench, call), bench.listed], ["COORDINATOR_NOT_AVAILABLE", "||u"]);
  bench.pass(100);
  await bench.settle();
  assert.equal([bench.listed, bench.shareState.offsets], ["||", ""]);
});

test("a member that joins during a deletion keeps the group and gets new state", async () => {
  const bench = await idle();
  const call = bench.ask(DELETE);
  assert.is(bench.joinAs("a", "u").assigned, "");
  await bench.settle();
  assert.equal([errorsOf(bench, call), bench.shareState.offsets], ["NON_EMPTY_GROUP", UNDECIDED]);
  assert.is(bench.beat("a").assigned, "u0,u1");
});

test("admin requests wait for the running operation, and run in order", async () => {
  const bench = new ShareGroupBench();
  bench.joinAs("a", "u");
  bench.beat("a", -1);
  const calls = [bench.ask(DELETE), bench.ask(DELETE), bench.alter({ t0: 3 })];
  assert.is(bench.effects.length, 1);
  await bench.settle();
  assert.equal(
    calls.map((call) => errorsOf(bench, call)),
    ["NONE", "GROUP_ID_NOT_FOUND", "NONE"],
  );
  assert.equal([bench.shareState.offsets, bench.listed], ["t0@3", "|t0|"]);
});

test("the queue of admin requests is limited in length and time", async () => {
  const bench = await idle();
  bench.alter({ u0: 1 });
  const calls = Array.from({ length: 101 }, () => bench.ask(DELETE));
  assert.is(bench.waiting.length, 101);
  bench.pass(30_001);
  await bench.settle();
  for (const call of calls) assert.is(errorsOf(bench, call), "COORDINATOR_NOT_AVAILABLE");
  assert.is(bench.shareState.offsets, "u0@1 u1@-1");
});

test.run();
