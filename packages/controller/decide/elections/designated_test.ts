// The controller elects a designated replica only while the designation is up to date.

import { type Uuid, ZERO_UUID } from "@odradek/base";
import { type TopicImage, topicNamed } from "@odradek/metadata";
import { brokerRecord, imageOf, topicRecords } from "@odradek/metadata/testing/image_of";
import { errorName } from "@odradek/protocol/errors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { circumstances } from "../../testing/circumstances.ts";
import { decideElectLeaders } from "../../testing/decisions.ts";
import type { Designation } from "./designated.ts";

const test = suite("designated elections");

const image = imageOf([
  brokerRecord({ id: 1 }),
  brokerRecord({ id: 2 }),
  brokerRecord({ id: 3, isFenced: true }),
  ...topicRecords("t", 1, [
    { replicas: [3, 1, 2], isr: [3], leader: -1 },
    { replicas: [1, 2] },
    { replicas: [3, 1], isr: [3], leader: -1 },
  ]),
]);
const topic = topicNamed(image, "t") as TopicImage;

/** Returns the error, followed by the leader, ISR and replicas of each record. */
function decided(draft: Partial<Designation>, topicId: Uuid = topic.id): unknown[] {
  const leaderEpoch = topic.partitions[0]?.leaderEpoch ?? 0;
  const one = { partition: 0, leader: 2, leaderEpoch, considered: [1, 2], ...draft };
  const designations = { topicId, elections: [one] };
  const { records, reply } = decideElectLeaders(
    image,
    { type: "designated", topics: [{ topic: "t", partitions: [one.partition], designations }] },
    circumstances(),
  );
  return [
    errorName(reply[0]?.partitionResult[0]?.errorCode ?? -1),
    ...records.map((r) => r.type === "PartitionChangeRecord" && [r.leader, r.isr, r.replicas]),
  ];
}

test("the designated replica leads, and the assignment stays", () => {
  assert.equal(decided({}), ["NONE", [2, [2], undefined]]);
});

test("an outdated or invalid designation elects no replica", () => {
  assert.equal(decided({ partition: 1 }), ["ELECTION_NOT_NEEDED"]);
  assert.equal(decided({ leaderEpoch: 77 }), ["FENCED_LEADER_EPOCH"]);
  assert.equal(decided({}, ZERO_UUID), ["INCONSISTENT_TOPIC_ID"]);
  assert.equal(decided({ considered: [2] }), ["INVALID_REQUEST"]);
  for (const draft of [{ leader: 3 }, { leader: -1 }, { partition: 2 }]) {
    assert.equal(decided(draft), ["ELIGIBLE_LEADERS_NOT_AVAILABLE"]);
  }
});

test.run();
