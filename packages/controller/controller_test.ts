// How a new leader of the quorum becomes the active controller.

import { topicRecords, uuidOf } from "@odradek/metadata/testing/image_of";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { openParts } from "./quorum_parts.ts";
import { ReplicaWorld } from "./testing/replica_world.ts";

const test = suite("controller");

test("Controller retries a claim that is rejected while its epoch lasts", async () => {
  const world = new ReplicaWorld([]);
  await world.format();
  // After a restart the first claims have no records, so they only confirm the leadership.
  await world.settle((await world.settle(world.start())).replica.stop());
  const { quorum, controller } = await world.settle(openParts(world.parts().options, []));
  const whenCurrent = quorum.whenCurrent.bind(quorum);
  let rejections = 0;
  quorum.whenCurrent = (endOffset) =>
    ++rejections <= 2 ? Promise.reject(new Refusal("NOT_CONTROLLER")) : whenCurrent(endOffset);
  await world.settle(quorum.start());
  await world.clock.runUntil(world.clock.monotonic() + 1000);
  assert.ok(rejections > 2, `${rejections} attempts`);
  assert.ok(controller.isActive);
  assert.is(world.failure, undefined);
});

test("Controller logs the unclean elections of any decision, in one line per batch", async () => {
  const world = new ReplicaWorld([]);
  await world.format();
  const {
    replica: { controller },
    warnings,
  } = await world.settle(world.start());
  const decide = (records: MetadataRecordDraft[]) =>
    world.settle(controller.decide(() => ({ records, reply: undefined })));
  const change = {
    type: "PartitionChangeRecord" as const,
    topicId: uuidOf(1),
    leader: 2,
    isr: [2],
  };
  const unclean = (partitionId: number) => ({ ...change, partitionId, leaderRecoveryState: 1 });
  await decide(topicRecords("t", 1, new Array(105).fill({ replicas: [1, 2] })));
  await decide([{ ...change, partitionId: 0 }]);
  assert.equal(warnings, []);
  await decide([unclean(1), { ...change, partitionId: 2 }]);
  assert.equal(warnings, ["Unclean leader election, which may lose records: t-1 (leader 2)"]);
  await decide(Array.from({ length: 102 }, (_, i) => unclean(3 + i)));
  assert.match(`${warnings[1]}`, /: t-3 \(leader 2\), .*, t-102 \(leader 2\), and 2 more$/);
  assert.is(controller.uncleanElections, 103);

  // The partition is still recovering, so these records do not change its recovery state.
  await decide([{ type: change.type, topicId: change.topicId, partitionId: 1, leader: -1 }]);
  await decide([{ ...change, partitionId: 1 }]);
  assert.is(controller.uncleanElections, 103);
  await decide([{ ...change, partitionId: 1, leader: 1, isr: [1] }]);
  assert.equal(warnings.slice(2), [
    "Unclean leader election, which may lose records: t-1 (leader 1)",
  ]);
  assert.is(controller.uncleanElections, 104);
});

test.run();
