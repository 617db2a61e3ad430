// When a streams group computes its target assignment, and how it writes a large one.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { imageWith } from "../../../testing/groups/consumer_bench.ts";
import { StreamsBench } from "../../../testing/groups/streams_bench.ts";
import { countTasks } from "../tasks.ts";

const test = suite("streams targets");

const DELAY = { "group.streams.initial.rebalance.delay.ms": "3000" };

const targetSizes = ({ streams }: StreamsBench): Record<string, number> =>
  Object.fromEntries([...streams.targets].map(([id, target]) => [id, countTasks(target)]));

test("the initial delay is not prolonged, and a timer ends it", () => {
  const bench = new StreamsBench(DELAY);
  const { epoch, statuses } = bench.joinAs("a");
  assert.equal([epoch, statuses], [1, [5]]);
  bench.pass(2999);
  bench.joinAs("b");
  assert.is(bench.describe().groupState, "Assigning");
  bench.pass(1);
  assert.equal(targetSizes(bench), { a: 2, b: 2 });
});

test("the initial delay starts again after the group has become empty", () => {
  const bench = new StreamsBench(DELAY);
  bench.joinAs("a");
  bench.pass(2000);
  bench.leave("a");
  assert.is(bench.due.size, 0);
  bench.joinAs("b");
  bench.pass(2000);
  assert.equal(bench.beat("b").statuses, [5]);
});

test("after a restart of all instances, tasks return to the state that members report", () => {
  const bench = new StreamsBench(DELAY);
  const stateOf = (partitions: number[], offset: bigint) =>
    partitions.map((partition) => ({ subtopologyId: "s", partition, offset }));
  bench.joinAs("a", { taskOffsets: stateOf([1, 2], 9n) });
  bench.joinAs("b", { taskOffsets: stateOf([0, 3], 9n) });
  bench.pass(3000);
  assert.equal([bench.beat("a").tasks, bench.beat("b").tasks], ["1,2|", "0,3|"]);
});

test("assignments keep their interval, unless the clock was set back", () => {
  const bench = new StreamsBench({ "group.streams.assignment.interval.ms": "1000" });
  bench.joinAs("a");
  assert.equal(bench.joinAs("b").statuses, [5]);
  bench.pass(1000);
  assert.equal(bench.beat("b").statuses, []);
  bench.nowMs -= 5000;
  assert.equal(bench.joinAs("c").statuses, []);
});

function largeGroup(): StreamsBench {
  const bench = new StreamsBench(DELAY);
  bench.image = imageWith({ t: 6000, l: 6000 });
  bench.joinAs("a", { instanceId: "i" });
  bench.joinAs("b");
  bench.pass(3000);
  return bench;
}

test("a large assignment is computed in the background and written in parts", () => {
  const bench = largeGroup();
  assert.equal(bench.beat("b").statuses, [5]);
  bench.beat("a", { memberEpoch: -2, instanceId: "i" });
  bench.joinAs("c", { instanceId: "i", processId: "p-a" });
  bench.runEffect();
  assert.equal([targetSizes(bench), bench.streams.assignmentEpoch], [{ c: 3000 }, 1]);
  bench.runEffect();
  assert.equal([targetSizes(bench), bench.streams.assignmentEpoch], [{ b: 3000, c: 3000 }, 3]);
  assert.not(bench.runEffect());
});

test("a background assignment is dropped if the group has become empty", () => {
  const bench = largeGroup();
  bench.leave("a");
  bench.leave("b");
  bench.runEffect();
  assert.equal([targetSizes(bench), bench.streams.assignmentEpoch], [{}, 5]);
});

test("a new coordinator completes a half-written assignment", () => {
  const bench = largeGroup();
  bench.runEffect();
  bench.restart();
  bench.beat("b");
  while (bench.runEffect());
  assert.equal([targetSizes(bench), bench.streams.assignmentEpoch], [{ a: 3000, b: 3000 }, 3]);
});

test.run();
