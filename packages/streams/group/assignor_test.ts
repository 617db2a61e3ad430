// Assignments over several generations of a group.

import { seededRandom } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type AssignableTask, assignTasks, type Holdings, type TaskRoles } from "./assignor.ts";

const test = suite("assignTasks");

function tasksOf(count: number): AssignableTask[] {
  return Array.from({ length: count }, (_, i) => ({
    id: `${i}`,
    subtopology: i >> 2,
    isStateful: i < 8,
  }));
}

function activeIn(roles: TaskRoles | Holdings = {}): string[] {
  return Object.keys(roles).filter((id) => roles[id] === "active");
}

/** Rebalances until no instance would rejoin. */
function settle(tasks: AssignableTask[], start: Holdings[], standbys: number): Holdings[] {
  let instances = start;
  for (let round = 0; round < 8; round++) {
    const roles = assignTasks(tasks, instances, standbys);
    const owned = roles.flatMap((own, i) => [
      ...new Set([...activeIn(own), ...activeIn(instances[i])]),
    ]);
    assert.is(new Set(owned).size, owned.length, "a task has two owners");
    instances = roles.map((own) =>
      Object.fromEntries(
        Object.keys(own).map((id) => [id, own[id] === "active" ? "active" : "warm"]),
      ),
    );
    const isComplete = roles.flatMap(activeIn).length === tasks.length;
    if (isComplete && !roles.flatMap(Object.values).includes("warmup")) return instances;
  }
  throw new Error(`No stable assignment from ${JSON.stringify(start)}`);
}

test("a task moves only after its new instance has warmed up", () => {
  const tasks = tasksOf(2);
  const both = { 0: "active", 1: "active" } as const;
  assert.equal(assignTasks(tasks, [both, {}], 0), [both, { 0: "warmup" }]);
  assert.equal(assignTasks(tasks, [both, { 0: "warm" }], 0), [{ 1: "active" }, { 0: "standby" }]);
});

test("tasks return to the instances that have them on disk", () => {
  const roles = assignTasks(tasksOf(2), [{ 1: "stored" }, { 0: "stored" }], 0);
  assert.equal(roles, [{ 1: "active" }, { 0: "active" }]);
});

test("any joins and exits end in a balanced, sticky assignment with standbys", () => {
  const { below } = seededRandom(1);
  for (let run = 0; run < 60; run++) {
    const [tasks, standbys] = [tasksOf(1 + below(12)), below(3)];
    let instances: Holdings[] = [{}];
    for (let change = 0; change < 8; change++) {
      if (instances.length > 1 && below(3) === 0) instances.splice(below(instances.length), 1);
      else instances.splice(below(instances.length), 0, {}, ...(below(3) === 0 ? [{}] : []));
      instances = settle(tasks, instances, standbys);
      const loads = instances.map((one) => activeIn(one).length);
      assert.ok(Math.max(...loads) - Math.min(...loads) <= 1);
      assert.is(
        instances.filter((one) => "0" in one).length,
        Math.min(instances.length, 1 + standbys),
      );
      assert.equal(settle(tasks, instances, standbys), instances);
    }
  }
});

test.run();
