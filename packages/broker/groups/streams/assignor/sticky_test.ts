// Properties and examples of the sticky task assignor.

import { runInline, runSteps } from "@odradek/base/steps";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { NO_TASKS, parseTaskLists, type Tasks, type TaskSet, taskIdsOf } from "../tasks.ts";
import { assignTasks, type TaskAssignorInput, type TaskAssignorMember } from "./sticky.ts";

const test = suite("sticky task assignor");
const RUNS = { seed: 1071, numRuns: 100 };

const namesOf = (set: TaskSet | undefined): string[] =>
  taskIdsOf(set ?? new Map()).flatMap((ids) => ids.partitions.map((p) => ids.subtopologyId + p));

/** Tasks from names such as `s0`. */
function tasksOf(active: readonly string[], standby: readonly string[] = []): Tasks {
  const ids = (name: string) => ({ subtopologyId: name.charAt(0), partitions: [Number(name[1])] });
  return parseTaskLists({
    activeTasks: active.map(ids),
    standbyTasks: standby.map(ids),
    warmupTasks: [],
  });
}

function member(id: string, target = NO_TASKS, processId = id): TaskAssignorMember {
  return { id, processId, target, taskOffsets: [] };
}

const someTasks = fc.subarray(["s0", "s1", "s2", "s5", "t0", "t3", "u1", "x0"]);
const inputs: fc.Arbitrary<TaskAssignorInput> = fc.record({
  subtopologies: fc
    .array(fc.tuple(fc.integer({ min: 1, max: 6 }), fc.boolean()), { maxLength: 3 })
    .map((all) =>
      all.map(([taskCount, isStateful], i) => ({ id: "stu".charAt(i), taskCount, isStateful })),
    ),
  members: fc
    .array(fc.tuple(someTasks, someTasks, fc.nat(3)), { minLength: 1, maxLength: 6 })
    .map((all) => all.map(([a, s, process], i) => member(`m${i}`, tasksOf(a, s), `p${process}`))),
  standbyReplicas: fc.nat(2),
});

function withTargets(input: TaskAssignorInput): TaskAssignorInput {
  const targets = runSteps(assignTasks(input));
  const members = input.members.map((one) => ({ ...one, target: targets.get(one.id) ?? NO_TASKS }));
  return { ...input, members };
}

test("each task runs once, and has its standbys in other processes", async () => {
  const property = fc.property(inputs, (input) => {
    const { members, subtopologies, standbyReplicas } = withTargets(input);
    const processes = new Set(members.map(({ processId }) => processId)).size;
    const holders = (role: keyof Tasks, task: string): string[] =>
      members.flatMap((one) => (namesOf(one.target[role]).includes(task) ? one.processId : []));
    let total = 0;
    for (const { id, taskCount, isStateful } of subtopologies) {
      const standbys = isStateful ? Math.min(standbyReplicas, processes - 1) : 0;
      for (let partition = 0; partition < taskCount; partition++) {
        const [active, standby] = [
          holders("active", id + partition),
          holders("standby", id + partition),
        ];
        assert.equal([active.length, standby.length], [1, standbys]);
        assert.is(new Set([...active, ...standby]).size, 1 + standbys);
      }
      total += taskCount * (1 + standbys);
    }
    const all = members.flatMap(({ target }) => [target.active, target.standby].flatMap(namesOf));
    assert.is(all.length, total);
  });
  await fc.assert(property, RUNS);
});

test("active tasks are balanced, whatever the order of the members", async () => {
  const property = fc.property(inputs, (input) => {
    const { members } = withTargets(input);
    const counts = members.map(({ target }) => namesOf(target.active).length);
    assert.ok(Math.max(...counts) - Math.min(...counts) <= 1);
    const reversed = withTargets({ ...input, members: input.members.toReversed() });
    assert.equal(reversed.members.toReversed(), members);
  });
  await fc.assert(property, RUNS);
});

test("a member loses active tasks only to make way for a new member", async () => {
  const property = fc.property(inputs, (input) => {
    const stable = withTargets(input);
    const lostCount = (members: readonly TaskAssignorMember[]): number => {
      const targets = runSteps(assignTasks({ ...input, members }));
      return members.flatMap(({ id, target }) =>
        namesOf(target.active).filter((task) => !namesOf(targets.get(id)?.active).includes(task)),
      ).length;
    };
    const total = input.subtopologies.reduce((sum, { taskCount }) => sum + taskCount, 0);
    assert.is(lostCount(stable.members), 0);
    assert.is(lostCount(stable.members.slice(1)), 0);
    const share = Math.floor(total / (stable.members.length + 1));
    assert.is(lostCount([...stable.members, member("new")]), share);
  });
  await fc.assert(property, RUNS);
});

function assigned(taskCount: number, standbyReplicas: number, members: TaskAssignorMember[]) {
  const subtopologies = [{ id: "s", taskCount, isStateful: true }];
  return withTargets({ members, subtopologies, standbyReplicas }).members.map(
    ({ target }) => `${namesOf(target.active)}|${namesOf(target.standby)}`,
  );
}

test("an orphaned task goes to its standby, else to the member with the most state", () => {
  const reporting = (id: string, offset: bigint): TaskAssignorMember => ({
    ...member(id),
    taskOffsets: [{ subtopologyId: "s", partition: 0, offset }],
  });
  const [behind, ahead] = [reporting("a", 5n), reporting("b", 9n)];
  assert.equal(assigned(1, 0, [behind, ahead]), ["|", "s0|"]);
  assert.equal(assigned(1, 0, [behind, ahead, member("c", tasksOf([], ["s0"]))]), [
    "|",
    "|",
    "s0|",
  ]);
});

test("a standby finds its former holder although the first candidate has the task", () => {
  const holder = (id: string): TaskAssignorMember => member(id, tasksOf([], ["s0"]));
  assert.equal(assigned(1, 1, [holder("a"), member("b"), holder("c")]), ["s0|", "|", "|s0"]);
});

test("scaling out spreads stateful and standby tasks over members and processes", () => {
  const scaled = (sizes: readonly number[], processes: string, standbyReplicas: number) => {
    const subtopologies = sizes.map((taskCount, i) => {
      return { id: "stuvwxyz".charAt(i), taskCount, isStateful: i < sizes.length / 2 };
    });
    let members: readonly TaskAssignorMember[] = [];
    for (const process of processes) {
      members = [...members, member(`m${members.length}`, NO_TASKS, process)];
      members = withTargets({ members, subtopologies, standbyReplicas }).members;
    }
    return (role: keyof Tasks, kind: RegExp): number[] =>
      members.map(({ target }) => namesOf(target[role]).filter((one) => kind.test(one)).length);
  };
  assert.equal(scaled(new Array(8).fill(1), "abcd", 0)("active", /[s-v]/), [1, 1, 1, 1]);
  assert.equal(scaled([4, 4], "aaaabbbb", 0)("active", /s/).slice(4).sort(), [0, 0, 1, 1]);
  assert.equal(scaled([24, 4], "aabb", 2)("standby", /s/), [6, 6, 6, 6]);
  assert.equal(scaled([8, 64, 4, 4], "abcd", 1)("standby", /s/), [2, 2, 2, 2]);
});

test("a small group is assigned inline and a large one is not", () => {
  const groupOf = (memberCount: number, taskCount: number): TaskAssignorInput => ({
    members: Array.from({ length: memberCount }, (_, i) => member(`m${i}`)),
    subtopologies: [{ id: "s", taskCount, isStateful: true }],
    standbyReplicas: 1,
  });
  assert.ok(runInline(assignTasks(groupOf(10, 100))));
  assert.is(runInline(assignTasks(groupOf(100, 2000))), undefined);
});

test.run();
