// Properties that all partition assignors have, and examples of each.

import type { Uuid } from "@odradek/base";
import { runInline, runSteps, sortSteps } from "@odradek/base/steps";
import { topicNamed } from "@odradek/metadata";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { clusterImage, testUuid } from "../../testing/images.ts";
import type { TopicAssignment, ServerAssignor, AssignorInput, AssignorMember } from "./assignor.ts";
import { ASSIGNORS, assignorName } from "./mod.ts";
import { assignRackAware } from "./rack_aware.ts";
import { assignRange } from "./range.ts";
import { assignUniform } from "./uniform.ts";

const test = suite("partition assignors");
const RUNS = { seed: 848, numRuns: 100 };
const RACKS = ["a", "b", "c", null];
const brokers = RACKS.map((rack, id) => ({ id, rack }));

type Targets = ReadonlyMap<string, TopicAssignment>;

/** Topics `t0`, `t1`, … from the replicas of each of their partitions. */
function imageOf(topics: readonly (readonly (readonly number[])[])[]): AssignorInput["image"] {
  const drafts = topics.map((partitions, i) => ({
    name: `t${i}`,
    id: testUuid(i + 1),
    partitions: partitions.map((replicas) => ({ replicas })),
  }));
  return clusterImage({ brokers, topics: drafts });
}

const plainTopic = (count: number): number[][] => Array.from({ length: count }, () => [0]);

function member(id: string, fields: Partial<AssignorMember> = {}): AssignorMember {
  const topics = new Set(["t0"]);
  return { id, instanceId: null, rackId: null, topics, target: new Map(), ...fields };
}

function withTargets(input: AssignorInput, targets: Targets): AssignorInput {
  const members = input.members.map((one) => ({
    ...one,
    target: targets.get(one.id) ?? new Map(),
  }));
  return { ...input, members };
}

const partitionsOf = (assignment: TopicAssignment | undefined): [Uuid, number][] =>
  [...(assignment ?? [])].flatMap(([id, list]) => list.map((p): [Uuid, number] => [id, p]));

const listsOf = (targets: Targets): Record<string, (readonly number[])[]> =>
  Object.fromEntries([...targets].map(([id, target]) => [id, [...target.values()]]));

function movedCount({ members }: AssignorInput, targets: Targets): number {
  return members.flatMap(({ id, target }) =>
    partitionsOf(target).filter(([topic, p]) => !targets.get(id)?.get(topic)?.includes(p)),
  ).length;
}

/** Groups whose targets may name missing topics, missing partitions and each other's partitions. */
function groups(isHomogeneous: boolean): fc.Arbitrary<AssignorInput> {
  const names = ["t0", "t1", "t2", "t3"];
  const replicas = fc.subarray([0, 1, 2, 3], { minLength: 1, maxLength: 2 });
  const topics = fc.array(fc.array(replicas, { minLength: 1, maxLength: 9 }), { maxLength: 4 });
  const partitions = fc.subarray([0, 1, 2, 3, 4, 5, 6, 7], { minLength: 1 });
  const fields = fc.record({
    isStatic: fc.boolean(),
    rackId: fc.constantFrom(...RACKS, "elsewhere"),
    topics: isHomogeneous ? fc.constant(names) : fc.shuffledSubarray(names),
    target: fc.array(fc.tuple(fc.integer({ min: 1, max: 5 }).map(testUuid), partitions)),
  });
  return fc.tuple(topics, fc.array(fields, { maxLength: 7 })).map(([layout, all]) => ({
    image: imageOf(layout),
    members: all.map(({ isStatic, rackId, topics, target }, i) => ({
      id: `m${i}`,
      instanceId: isStatic ? `i${9 - i}` : null,
      rackId,
      topics: new Set(topics),
      target: new Map(target),
    })),
  }));
}

const anyGroup = fc.oneof(groups(true), groups(false));

for (const [name, assign] of ASSIGNORS) {
  test(`${name} gives each subscribed partition to exactly one subscriber`, async () => {
    const property = fc.property(anyGroup, (input) => {
      const targets = runSteps(assign(input));
      const subscribed = new Set(input.members.flatMap(({ topics }) => [...topics]));
      const expected = [...subscribed].flatMap((topic) =>
        (topicNamed(input.image, topic)?.partitions ?? []).map((p) => `${topic}-${p.partition}`),
      );
      const actual = input.members.flatMap(({ id, topics }) =>
        partitionsOf(targets.get(id)).map(([topicId, partition]) => {
          const topic = input.image.topics.get(topicId)?.name ?? "";
          assert.ok(topics.has(topic));
          return `${topic}-${partition}`;
        }),
      );
      assert.equal(actual.sort(), expected.sort());
      assert.is(targets.size, input.members.length);
    });
    await fc.assert(property, RUNS);
  });

  test(`${name} ignores member order and returns its own result unchanged`, async () => {
    const property = fc.property(anyGroup, (input) => {
      const targets = runSteps(assign(input));
      const reversed = runSteps(assign({ ...input, members: input.members.toReversed() }));
      assert.equal(listsOf(reversed), listsOf(targets));
      const again = runSteps(assign(withTargets(input, targets)));
      for (const [id, target] of targets) assert.is(again.get(id), target);
    });
    await fc.assert(property, RUNS);
  });

  test(`${name} runs a small group inline and a large one in short steps`, () => {
    const groupOf = (members: number, partitions: number): AssignorInput => ({
      image: imageOf([Array.from({ length: partitions }, (_, i) => [i % 3])]),
      members: Array.from({ length: members }, (_, i) =>
        member(`m${i}`, { rackId: RACKS[i % 2] ?? null }),
      ),
    });
    assert.ok(runInline(assign(groupOf(10, 100))));
    assert.is(runInline(assign(groupOf(500, 20_000))), undefined);
    assert.ok(longestStep(assign, groupOf(500, 4000)) <= 2000);
  });
}

/** The most reads of members and partitions between two yields. */
function longestStep(assign: ServerAssignor, { members, image }: AssignorInput): number {
  let reads = 0;
  const counted = <T extends object>(value: T): T =>
    new Proxy(value, {
      get(target, key): unknown {
        reads++;
        return Reflect.get(target, key);
      },
    });
  let { topics } = image;
  for (const topic of image.topics.values()) {
    topics = topics.with(topic.id, { ...topic, partitions: topic.partitions.map(counted) });
  }
  let longest = 0;
  const steps = assign({ members: members.map(counted), image: { ...image, topics } });
  for (let isDone = false; !isDone; reads = 0) {
    isDone = steps.next().done === true;
    longest = Math.max(longest, reads);
  }
  return longest;
}

for (const assign of [assignUniform, assignRackAware]) {
  test(`${assign.name} leaves no partition that a member with two fewer could take`, async () => {
    const property = fc.property(anyGroup, (input) => {
      const targets = runSteps(assign(input));
      const load = (id: string): number => partitionsOf(targets.get(id)).length;
      for (const [id, target] of targets) {
        for (const topicId of target.keys()) {
          const topic = input.image.topics.get(topicId)?.name ?? "";
          const subscribers = input.members.filter(({ topics }) => topics.has(topic));
          assert.ok(subscribers.every((other) => load(other.id) >= load(id) - 1));
        }
      }
    });
    await fc.assert(property, RUNS);
  });
}

test("uniform moves only what a new member needs, and nothing else when one leaves", async () => {
  const property = fc.property(groups(true), (input) => {
    const stable = withTargets(input, runSteps(assignUniform(input)));
    const [first, ...others] = stable.members;
    if (first === undefined) return;
    const fewer = { ...stable, members: others };
    assert.is(movedCount(fewer, runSteps(assignUniform(fewer))), 0);
    const more = {
      ...stable,
      members: [member("new", { topics: first.topics }), first, ...others],
    };
    const total = stable.members.flatMap(({ target }) => partitionsOf(target)).length;
    const moved = movedCount(more, runSteps(assignUniform(more)));
    assert.is(moved, Math.floor(total / more.members.length));
  });
  await fc.assert(property, RUNS);
});

test("uniform lets a member keep its lowest partitions of each topic", () => {
  const topics = new Set(["t0", "t1"]);
  const target = new Map([1, 2].map((i) => [testUuid(i), [0, 1, 2, 3]]));
  const members = [member("a", { topics, target }), member("b", { topics })];
  const targets = runSteps(assignUniform({ image: imageOf([4, 4].map(plainTopic)), members }));
  assert.equal(listsOf(targets).a?.join(" "), "0,1 0,1");
  assert.equal(listsOf(targets).b?.join(" "), "2,3 2,3");
});

test("range co-partitions topics, with static members first by instance id", () => {
  const topics = new Set(["t0", "t1"]);
  const members = [
    member("a", { topics }),
    member("b", { topics, instanceId: "2" }),
    member("c", { topics, instanceId: "1" }),
  ];
  const lists = listsOf(runSteps(assignRange({ image: imageOf([7, 7].map(plainTopic)), members })));
  const ranges = ["c", "b", "a"].map((id) => lists[id]?.join(" "));
  assert.equal(ranges, ["0,1,2 0,1,2", "3,4 3,4", "5,6 5,6"]);
});

test("rack-aware has as many local partitions as the members' counts allow", async () => {
  const property = fc.property(groups(true), (input) => {
    const targets = runSteps(assignRackAware(input));
    const slots = input.members.flatMap(({ id, rackId }) =>
      partitionsOf(targets.get(id)).map(([topicId, partition]) => {
        const replicas = input.image.topics.get(topicId)?.partitions[partition]?.replicas ?? [];
        return { rackId, racks: replicas.flatMap((replica) => RACKS[replica] ?? []) };
      }),
    );
    const isLocal = ({ racks, rackId }: (typeof slots)[number]) => racks.includes(rackId ?? "");
    // By König's theorem, the largest matching equals the smallest cut over all sets of racks.
    const cuts = ["", "a", "b", "c", "ab", "ac", "bc", "abc"].map(
      (cut) =>
        slots.filter(({ rackId }) => rackId !== null && cut.includes(rackId)).length +
        slots.filter(({ racks }) => racks.some((rack) => !cut.includes(rack))).length,
    );
    assert.is(slots.filter(isLocal).length, Math.min(...cuts));
  });
  await fc.assert(property, RUNS);
});

test("rack-aware equals uniform when no member has a rack", async () => {
  const property = fc.property(anyGroup, ({ image, members }) => {
    const input = { image, members: members.map((one) => ({ ...one, rackId: null })) };
    assert.equal(
      listsOf(runSteps(assignRackAware(input))),
      listsOf(runSteps(assignUniform(input))),
    );
  });
  await fc.assert(property, RUNS);
});

test("rack-aware gives a new member local partitions and moves no others", () => {
  const image = imageOf([[[0, 1], [0], [0], [0, 1], [0], [0]]]);
  const members = [
    member("x", { rackId: "a", target: new Map([[testUuid(1), [0, 1, 2]]]) }),
    member("y", { rackId: "a", target: new Map([[testUuid(1), [3, 4, 5]]]) }),
    member("z", { rackId: "b" }),
  ];
  const targets = runSteps(assignRackAware({ image, members }));
  assert.equal(listsOf(targets), { x: [[1, 2]], y: [[4, 5]], z: [[0, 3]] });
});

test("assignorName accepts Kafka's class names", () => {
  assert.is(assignorName("org.apache.kafka.coordinator.group.assignor.RangeAssignor"), "range");
  assert.is(assignorName("rack-aware"), "rack-aware");
  assert.is(assignorName("com.example.Assignor"), undefined);
});

test("sortSteps sorts like a stable sort", async () => {
  const compare = (a: number, b: number): number => (a % 16) - (b % 16);
  const property = fc.property(fc.array(fc.nat(), { maxLength: 300, size: "max" }), (items) => {
    assert.equal(runSteps(sortSteps(items, compare)), items.toSorted(compare));
  });
  await fc.assert(property, { ...RUNS, numRuns: 30 });
});

test.run();
