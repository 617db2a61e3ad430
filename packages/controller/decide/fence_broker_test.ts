// Fencings of several brokers, and those whose records span several batches.

import { nodeId } from "@odradek/base";
import { runSteps } from "@odradek/base/steps";
import { type ClusterImage, topicNamed } from "@odradek/metadata";
import { brokerRecord, imageOf, topicRecords } from "@odradek/metadata/testing/image_of";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { proposal } from "../proposals.ts";
import { circumstances } from "../testing/circumstances.ts";
import { leadsAnything } from "../testing/decisions.ts";
import { KEEPS_ELIGIBLE } from "../testing/eligible.ts";
import { BATCH_RECORDS_MAX } from "./decision.ts";
import { decideFenceBrokers, FENCED_AT_ONCE_MAX } from "./fence_broker.ts";

const test = suite("decideFenceBrokers");

const BROKERS = [1, 2, 3].map((id) => brokerRecord({ id, epoch: 1 }));

function applied(image: ClusterImage, records: readonly MetadataRecordDraft[]): ClusterImage {
  return runSteps(proposal({ image, unfinished: undefined }, records)).state.image;
}

function fence(image: ClusterImage, ids: number[]) {
  const keys = ids.map((id) => ({ id: nodeId(id), epoch: 1 }));
  return runSteps(decideFenceBrokers(image, keys, circumstances())).records;
}

for (const [length, ids] of [
  [BATCH_RECORDS_MAX + 1, [1]],
  [BATCH_RECORDS_MAX - 1, [1, 2]],
] as [number, number[]][]) {
  test(`the next controller completes a fencing of ${ids} that a failover has cut`, () => {
    const partitions = Array.from({ length }, () => ({ replicas: [1, 2, 3] }));
    const before = applied(imageOf(BROKERS), topicRecords("t", 1, partitions));
    const records = fence(before, ids);
    const cut = applied(before, records.slice(0, BATCH_RECORDS_MAX));
    const after = applied(cut, fence(cut, ids));
    for (const id of ids.map(nodeId)) {
      assert.not(leadsAnything(after, id), "the broker still leads");
      assert.ok(after.brokers.get(id)?.isFenced);
    }
    assert.is(records[BATCH_RECORDS_MAX]?.type, "BrokerRegistrationChangeRecord");
  });
}

test("brokers that are already fenced do not count for the limit of a decision", () => {
  const ids = Array.from({ length: FENCED_AT_ONCE_MAX + 3 }, (_, i) => i);
  const image = imageOf(ids.map((id) => brokerRecord({ id, epoch: 1 })));
  const first = fence(image, ids);
  assert.equal([first.length, fence(applied(image, first), ids).length], [FENCED_AT_ONCE_MAX, 3]);
});

function fencedTogether(features: readonly MetadataRecordDraft[]) {
  const partitions = [{ replicas: [1, 2, 3] }, { replicas: [1, 2], leader: 2 }];
  const image = imageOf([...features, ...BROKERS, ...topicRecords("t", 1, partitions)]);
  return topicNamed(applied(image, fence(image, [1, 2])), "t")?.partitions.map(
    ({ leader, isr, eligibleLeaderReplicas: elr }) => ({ leader, isr, elr }),
  );
}

test("in-sync replicas that are fenced together all stay eligible", () => {
  assert.equal(fencedTogether(KEEPS_ELIGIBLE), [
    { leader: 3, isr: [3], elr: [] },
    { leader: -1, isr: [], elr: [1, 2] },
  ]);
});

test("without eligible leader replicas, only the last leader stays in sync", () => {
  assert.equal(fencedTogether([])?.[1], { leader: -1, isr: [2], elr: [] });
});

test.run();
