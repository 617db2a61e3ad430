// Which replicas clients are told to be offline.

import { seededRandom } from "@odradek/base";
import { allowAll } from "@odradek/network";
import { configOf } from "@odradek/metadata/configs/mod";
import { errorName } from "@odradek/protocol/errors";
import { DescribeTopicPartitions } from "@odradek/protocol/messages/describe_topic_partitions";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { clusterImage, testUuid } from "../testing/images.ts";
import { answerOf } from "../testing/requests.ts";
import { describeTopicPartitionsEndpoint } from "./describe_topic_partitions.ts";
import { metadataEndpoint } from "./metadata.ts";

const test = suite("offline replicas");

const [DISK, FAILED] = [testUuid(901), testUuid(902)];
const INSIDE = { INSIDE: { host: "b4", port: 1 } };
const IMAGE = clusterImage({
  brokers: [
    { id: 1, directories: [DISK] },
    { id: 2, directories: [DISK] },
    { id: 3, directories: [DISK], isFenced: true },
    { id: 4, directories: [DISK], endpoints: INSIDE },
  ],
  topics: [{
    name: "t",
    id: testUuid(1),
    partitions: [{ replicas: [1, 2, 3, 4, 5], directories: [DISK, FAILED, DISK, DISK, DISK] }],
  }],
});
const SERVICES = {
  image: () => IMAGE,
  hooks: allowAll,
  config: configOf({}),
  random: seededRandom(1),
} as never;
const connection = { listener: "PLAINTEXT" };

test("Metadata tells of failed disks, and of brokers without the client's listener", async () => {
  const body = { topics: [{ name: "t" }], allowAutoTopicCreation: false };
  const endpoint = metadataEndpoint(SERVICES);
  const { topics } = await answerOf(Metadata, endpoint, { version: 12, body, connection });
  assert.equal(topics[0]?.partitions[0]?.offlineReplicas, [2, 3, 4, 5]);
});

test("DescribeTopicPartitions tells the same", async () => {
  const body = { topics: [{ name: "t" }], responsePartitionLimit: 10, cursor: null };
  const endpoint = describeTopicPartitionsEndpoint(SERVICES);
  const asked = { version: 0, body, connection };
  const { topics } = await answerOf(DescribeTopicPartitions, endpoint, asked);
  assert.equal(topics[0]?.partitions[0]?.offlineReplicas, [2, 3, 4, 5]);
});

test("Metadata omits an unreachable leader, and in version 0 unreachable replicas", async () => {
  const all = [1, 2, 3, 4, 5];
  for (const [version, listener, error, leader, replicas] of [
    [0, "PLAINTEXT", "REPLICA_NOT_AVAILABLE", 1, [1, 2]],
    [1, "PLAINTEXT", "NONE", 1, all],
    [5, "INSIDE", "LEADER_NOT_AVAILABLE", -1, all],
    [6, "INSIDE", "LISTENER_NOT_FOUND", -1, all],
  ] as const) {
    const request = { version, body: { topics: [{ name: "t" }] }, connection: { listener } };
    const { topics } = await answerOf(Metadata, metadataEndpoint(SERVICES), request);
    const { errorCode = 0, leaderId, replicaNodes, isrNodes } = topics[0]?.partitions[0] ?? {};
    assert.equal(
      [errorName(errorCode), leaderId, replicaNodes, isrNodes],
      [error, leader, replicas, replicas],
    );
  }
});

test.run();
