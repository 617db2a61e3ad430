// Requests about topics and their records.

import { ZERO_UUID } from "@odradek/base";
import { AlterConfigs } from "@odradek/protocol/messages/alter_configs";
import { CreatePartitions } from "@odradek/protocol/messages/create_partitions";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { DeleteRecords } from "@odradek/protocol/messages/delete_records";
import { DeleteTopics } from "@odradek/protocol/messages/delete_topics";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import { DescribeProducers } from "@odradek/protocol/messages/describe_producers";
import { DescribeTopicPartitions } from "@odradek/protocol/messages/describe_topic_partitions";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { IncrementalAlterConfigs } from "@odradek/protocol/messages/incremental_alter_configs";
import { ListOffsets } from "@odradek/protocol/messages/list_offsets";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { OffsetForLeaderEpoch } from "@odradek/protocol/messages/offset_for_leader_epoch";
import { Produce } from "@odradek/protocol/messages/produce";
import { buildBatch } from "@odradek/protocol/records/builder";
import { type AccessRow, both, broker, type Names, type Need, needs, timeoutMs } from "./row.ts";

const transactional = buildBatch([{ value: Uint8Array.of(1) }], {
  producerId: 1,
  producerEpoch: 0,
  baseSequence: 0,
  isTransactional: true,
});

function settingDeadLetterTopic({ group: resourceName, topic }: Names) {
  const name = "errors.deadletterqueue.topic.name";
  const configs = [{ name, value: ` ${topic}`, configOperation: 0 }];
  return { resources: [{ resourceType: 32, resourceName, configs }], validateOnly: true };
}

const DEAD_LETTERS = { variant: "to set a dead-letter topic", body: settingDeadLetterTopic };
const DEAD_LETTER_NEEDS: readonly Need[] = [
  needs("AlterConfigs Group"),
  { oneOf: ["Write Topic", "AlterConfigs Topic"], without: "TOPIC_AUTHORIZATION_FAILED" },
];

export const DATA: readonly AccessRow[] = [
  broker(Produce, 12, {
    body: ({ topic: name }) => ({
      acks: -1,
      timeoutMs,
      topicData: [{ name, partitionData: [{ index: 0, records: buildBatch([{ value: null }]) }] }],
    }),
    needs: [needs("Write Topic")],
  }),
  broker(Produce, 12, {
    variant: "transactional",
    body: ({ topic: name, transaction: transactionalId }) => ({
      acks: -1,
      timeoutMs,
      transactionalId,
      topicData: [{ name, partitionData: [{ index: 0, records: transactional }] }],
    }),
    needs: [needs("Write TransactionalId"), needs("Write Topic")],
  }),
  broker(Fetch, 12, {
    body: ({ topic }) => ({
      maxWaitMs: 0,
      minBytes: 0,
      topics: [{ topic, partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }] }],
      forgottenTopicsData: [],
    }),
    needs: [needs("Read Topic")],
  }),
  broker(Fetch, 12, {
    variant: "from a follower",
    body: ({ topic }) => ({
      replicaId: 99,
      maxWaitMs: 0,
      minBytes: 0,
      topics: [{ topic, partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }] }],
      forgottenTopicsData: [],
    }),
    needs: [{ oneOf: ["ClusterAction Cluster"], without: "TOPIC_AUTHORIZATION_FAILED" }],
  }),
  broker(ListOffsets, 9, {
    body: ({ topic: name }) => ({
      replicaId: -1,
      isolationLevel: 0,
      topics: [{ name, partitions: [{ partitionIndex: 0, timestamp: -1n }] }],
    }),
    needs: [needs("Describe Topic")],
  }),
  broker(ListOffsets, 9, {
    variant: "from a broker",
    body: ({ topic: name }) => ({
      replicaId: 2,
      isolationLevel: 0,
      topics: [{ name, partitions: [{ partitionIndex: 0, timestamp: -1n }] }],
    }),
    needs: [
      {
        oneOf: ["ClusterAction Cluster", "Describe Topic"],
        without: "TOPIC_AUTHORIZATION_FAILED",
      },
    ],
  }),
  broker(OffsetForLeaderEpoch, 4, {
    body: ({ topic }) => ({ topics: [{ topic, partitions: [{ partition: 0, leaderEpoch: 0 }] }] }),
    needs: [
      {
        oneOf: ["Describe Topic", "ClusterAction Cluster"],
        without: "TOPIC_AUTHORIZATION_FAILED",
      },
    ],
  }),
  broker(DeleteRecords, 2, {
    body: ({ topic: name }) => ({
      timeoutMs,
      topics: [{ name, partitions: [{ partitionIndex: 0, offset: 0n }] }],
    }),
    needs: [needs("Delete Topic")],
  }),
  broker(DescribeProducers, 0, {
    body: ({ topic: name }) => ({ topics: [{ name, partitionIndexes: [0] }] }),
    needs: [needs("Read Topic")],
  }),
];

export const TOPICS: readonly AccessRow[] = [
  broker(Metadata, 12, {
    body: ({ topic: name }) => ({
      topics: [{ name, topicId: ZERO_UUID }],
      allowAutoTopicCreation: false,
      includeTopicAuthorizedOperations: true,
    }),
    needs: [needs("Describe Topic")],
  }),
  broker(Metadata, 12, {
    body: () => ({ topics: null, includeTopicAuthorizedOperations: false }),
    needs: [{ oneOf: ["Describe Topic"], without: "nothing" }],
  }),
  broker(DescribeTopicPartitions, 0, {
    body: ({ topic: name }) => ({ topics: [{ name }] }),
    needs: [needs("Describe Topic")],
  }),
  ...both(CreateTopics, 7, {
    body: ({ topic: name }) => ({
      topics: [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
      validateOnly: true,
    }),
    needs: [{ oneOf: ["Create Cluster", "Create Topic"], without: "TOPIC_AUTHORIZATION_FAILED" }],
  }),
  ...both(CreatePartitions, 3, {
    body: ({ topic: name }) => ({
      timeoutMs,
      validateOnly: true,
      topics: [{ name, count: 3, assignments: null }],
    }),
    needs: [needs("Alter Topic")],
  }),
  ...both(DescribeConfigs, 4, {
    variant: "for a topic",
    body: ({ topic: resourceName }) => ({
      resources: [{ resourceType: 2, resourceName, configurationKeys: null }],
    }),
    needs: [needs("DescribeConfigs Topic")],
  }),
  ...both(DescribeConfigs, 4, {
    variant: "for a group",
    body: ({ group: resourceName }) => ({
      resources: [{ resourceType: 32, resourceName, configurationKeys: null }],
    }),
    needs: [needs("DescribeConfigs Group")],
  }),
  ...both(DescribeConfigs, 4, {
    variant: "for a broker",
    body: () => ({ resources: [{ resourceType: 4, resourceName: "1", configurationKeys: null }] }),
    needs: [needs("DescribeConfigs Cluster")],
  }),
  ...both(AlterConfigs, 2, {
    variant: "for a topic",
    body: ({ topic: resourceName }) => ({
      resources: [{ resourceType: 2, resourceName, configs: [] }],
      validateOnly: true,
    }),
    needs: [needs("AlterConfigs Topic")],
  }),
  ...both(IncrementalAlterConfigs, 1, {
    variant: "for a group",
    body: ({ group: resourceName }) => ({
      resources: [{ resourceType: 32, resourceName, configs: [] }],
      validateOnly: true,
    }),
    needs: [needs("AlterConfigs Group")],
  }),
  ...both(IncrementalAlterConfigs, 1, { ...DEAD_LETTERS, needs: DEAD_LETTER_NEEDS }),
  ...both(AlterConfigs, 2, { ...DEAD_LETTERS, needs: DEAD_LETTER_NEEDS }),
  ...both(IncrementalAlterConfigs, 1, {
    variant: "for a broker",
    body: () => ({
      resources: [{ resourceType: 8, resourceName: "1", configs: [] }],
      validateOnly: true,
    }),
    needs: [needs("AlterConfigs Cluster")],
  }),
  // Last of the topics, since the topic is gone where it is allowed.
  ...both(DeleteTopics, 6, {
    body: ({ topic: name }) => ({ timeoutMs, topics: [{ name, topicId: ZERO_UUID }] }),
    needs: [{ oneOf: ["Delete Topic", "Delete Cluster"], without: "TOPIC_AUTHORIZATION_FAILED" }],
  }),
];
