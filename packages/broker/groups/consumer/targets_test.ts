// Assignments that are too large for one decision.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ConsumerGroupBench, imageWith } from "../../testing/groups/consumer_bench.ts";
import { stateOf } from "./group.ts";

const test = suite("consumer group targets");

const MEMBERS = 300;
const PARTITIONS = 900;

/** Static members have joined, and the assignment for the last of them has just begun. */
function assigning(): ConsumerGroupBench {
  const bench = new ConsumerGroupBench({ "group.consumer.assignment.interval.ms": "1000" });
  bench.image = imageWith({ t: PARTITIONS });
  for (let i = 0; i < MEMBERS; i++) bench.joinAs(`m${i}`, { instanceId: `i${i}` });
  while (bench.runEffect());
  bench.pass(1000);
  assert.is(bench.joinAs("last").reply?.heartbeatIntervalMs, 500);
  assert.equal([stateOf(bench.consumer), bench.effects.length], ["Assigning", 1]);
  return bench;
}

function assertComplete(bench: ConsumerGroupBench): void {
  const { targets, members, epoch, assignmentEpoch } = bench.consumer;
  const all = [...targets.values()].flatMap((target) => [...target.values()].flat());
  assert.equal([all.length, new Set(all).size], [PARTITIONS, PARTITIONS]);
  assert.equal([targets.size, assignmentEpoch], [members.size, epoch]);
}

test("a large assignment is written in several decisions, with its epoch last", () => {
  const bench = assigning();
  bench.newRecords();
  const decisions: string[][] = [];
  while (bench.runEffect()) decisions.push(bench.newRecords());
  assert.ok(decisions.length > 2);
  assert.is(decisions.flat().indexOf("TargetAssignmentMetadata"), decisions.flat().length - 1);
  assertComplete(bench);
  assert.is(bench.joinAs("last").reply?.heartbeatIntervalMs, 5000);
});

test("a static member that is replaced meanwhile gets the new target of its instance", () => {
  const bench = assigning();
  bench.beat("m0", -2, { instanceId: "i0" });
  bench.joinAs("new", { instanceId: "i0" });
  while (bench.runEffect());
  assertComplete(bench);
});

for (const [name, interrupt] of [
  ["a member leaves", (bench: ConsumerGroupBench) => bench.beat("m7", -1)],
  ["the coordinator fails", (bench: ConsumerGroupBench) => bench.restart()],
] as const) {
  test(`the assignment is computed again if ${name} while it is written`, () => {
    const bench = assigning();
    bench.runEffect();
    interrupt(bench);
    while (bench.runEffect());
    assert.is(stateOf(bench.consumer), "Assigning");
    bench.pass(1000);
    bench.joinAs("last");
    while (bench.runEffect());
    assertComplete(bench);
  });
}

test("the result for a group that has become empty is dropped", () => {
  const bench = assigning();
  for (const id of bench.memberIds) bench.beat(id, -1);
  bench.newRecords();
  while (bench.runEffect());
  assert.equal(bench.newRecords(), []);
});

test("100 members of 1,000 partitions get their assignment without a further heartbeat", () => {
  const bench = new ConsumerGroupBench({ "group.consumer.assignment.interval.ms": "1000" });
  bench.image = imageWith({ t: 1000 });
  for (let i = 0; i < 100; i++) bench.joinAs(`m${i}`);
  bench.pass(1000);
  assert.is(bench.beat("m0", 2).assigned?.length, 10);
});

test.run();
