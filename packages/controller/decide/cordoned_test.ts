// Brokers whose log directories are all cordoned get no new replicas (KIP-1066).

import { brokerRecord, imageOf, uuidOf } from "@odradek/metadata/testing/image_of";
import { errorName } from "@odradek/protocol/errors";
import type { CreateTopicsRequest } from "@odradek/protocol/messages/create_topics";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { circumstances } from "../testing/circumstances.ts";
import { decideCreateTopics } from "../testing/decisions.ts";

const test = suite("cordoned brokers");

const directories = [uuidOf(71), uuidOf(72)];

function cordons(brokerId: number, count: number): MetadataRecordDraft {
  const brokerEpoch = BigInt(100 + brokerId);
  const cordonedLogDirs = directories.slice(0, count);
  return { type: "BrokerRegistrationChangeRecord", brokerId, brokerEpoch, cordonedLogDirs };
}

/** By broker, how many of its two directories are cordoned. */
function created(cordoned: readonly number[], more: object) {
  const image = imageOf([
    { type: "FeatureLevelRecord", name: "metadata.version", featureLevel: 30 },
    ...cordoned.map((_, i) => brokerRecord({ id: i + 1, directories })),
    ...cordoned.map((count, i) => cordons(i + 1, count)),
  ]);
  const topic = { name: "t", numPartitions: 4, replicationFactor: 1, assignments: [], configs: [] };
  const request = { topics: [{ ...topic, ...more }], timeoutMs: 0, validateOnly: false };
  const command = {
    request: request as unknown as CreateTopicsRequest,
    refused: new Map(),
  };
  const { records, reply } = decideCreateTopics(image, command, circumstances());
  const [told] = reply;
  const leaders = records.flatMap((one) => one.type === "PartitionRecord" ? [one.leader] : []);
  return { leaders, error: errorName(told?.errorCode ?? -1), why: told?.errorMessage };
}

test("decideCreateTopics passes over them, and not over those that have room", () => {
  assert.equal(created([2, 1], {}).leaders, [2, 2, 2, 2]);
});

test("decideCreateTopics says so where there is no other, and where one was chosen", () => {
  const none = created([2], {});
  assert.is(none.error, "INVALID_REPLICATION_FACTOR");
  assert.match(none.why ?? "", /fenced, or have all their log directories cordoned\.$/);
  const assignments = [{ partitionIndex: 0, brokerIds: [1] }];
  const chosen = created([2, 0], { numPartitions: -1, replicationFactor: -1, assignments });
  assert.is(chosen.error, "INVALID_REPLICA_ASSIGNMENT");
  assert.match(chosen.why ?? "", /includes broker 1, but all its log directories are cordoned/);
});

test.run();
