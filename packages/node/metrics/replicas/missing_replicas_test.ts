// Which replicas count as missing after a start, and until when.

import { type NodeId, nodeId, type Uuid } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import { imageOf, uuidOf } from "@odradek/metadata/testing/image_of";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { MissingReplicas } from "./missing_replicas.ts";

const test = suite("MissingReplicas");

const SELF = nodeId(1);
const TOPIC = uuidOf(7);

interface Draft {
  readonly replicas?: readonly number[];
  readonly isr?: readonly number[];
  readonly adding?: readonly number[];
  readonly leader?: number;
  readonly leaderEpoch?: number;
}

const ids = (all: readonly number[]): NodeId[] => all.map(nodeId);

/** A topic "t" with these partitions, of which node 1 misses those that say nothing else. */
function image(...partitions: readonly Draft[]): ClusterImage {
  return imageOf([
    { type: "TopicRecord", name: "t", topicId: TOPIC },
    ...partitions.map((draft, partitionId) => {
      const { replicas = [2, 1, 3], isr = [2, 3], adding = [] } = draft;
      const { leader = 2, leaderEpoch = 4 } = draft;
      return {
        type: "PartitionRecord",
        topicId: TOPIC,
        partitionId,
        replicas: ids(replicas),
        isr: ids(isr),
        removingReplicas: [],
        addingReplicas: ids(adding),
        leader: nodeId(leader),
        leaderEpoch,
        partitionEpoch: 0,
        directories: [],
      } as const;
    }),
  ]);
}

const counted: readonly (readonly [what: string, draft: Draft, count: number])[] = [
  ["out of sync", {}, 1],
  ["out of sync, and no broker leads", { leader: -1, isr: [3] }, 1],
  ["in sync", { isr: [2, 1, 3] }, 0],
  ["elsewhere", { replicas: [2, 3] }, 0],
  ["added by a reassignment", { adding: [1] }, 0],
];

for (const [what, draft, count] of counted) {
  test(`a replica counts at the start: ${what}`, () => {
    assert.is(new MissingReplicas(image(draft), SELF).total, count);
  });
}

const later: readonly (readonly [what: string, after: readonly Draft[], count: number])[] = [
  ["one is in sync", [{ isr: [2, 1] }, {}], 1],
  ["both are in sync", [{ isr: [2, 1] }, { isr: [1, 2] }], 0],
  ["one has moved away", [{ replicas: [2, 3] }, {}], 1],
  ["one is deleted", [{}], 1],
  ["a new one is out of sync", [{}, {}, {}], 2],
];

for (const [what, after, count] of later) {
  test(`of two missing replicas later: ${what}`, () => {
    const missing = new MissingReplicas(image({}, {}), SELF);
    missing.look(image(...after));
    assert.equal([missing.count, missing.total], [count, 2]);
  });
}

test("a replica that was in sync once counts no more when it falls behind again", () => {
  const missing = new MissingReplicas(image({}, {}), SELF);
  missing.look(image({ isr: [1, 2] }, {}));
  missing.look(image({}, {}));
  assert.equal([missing.count, missing.examples(5)], [1, ["t-1"]]);
});

/** Measures so often; the end of partition 0 moves by so much each time. */
function measure(missing: MissingReplicas, times: number, growth = 0): void {
  for (let i = 0; i < times; i++) {
    missing.measure((_: Uuid, partition) => (partition === 0 ? 100 + i * growth : 50));
  }
}

test("missing replicas are stuck when nothing of them has moved for a minute", () => {
  const missing = new MissingReplicas(image({}, {}), SELF);
  measure(missing, 100, 10);
  assert.not.ok(missing.areStuck, "one of them moves");
  measure(missing, 12);
  assert.not.ok(missing.areStuck, "its end has moved at first");
  measure(missing, 1);
  assert.ok(missing.areStuck);
  missing.look(image({ leader: 3, leaderEpoch: 5 }, {}));
  assert.not.ok(missing.areStuck, "it may catch up with another leader");
});

test.run();
