// What admin clients are told of a topic's partitions.

import { systemClock } from "@odradek/base";
import { configOf } from "@odradek/metadata/configs/mod";
import { allowAll } from "@odradek/network";
import { DescribeTopicPartitions } from "@odradek/protocol/messages/describe_topic_partitions";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { clusterImage, testUuid } from "../testing/images.ts";
import { answerOf } from "../testing/requests.ts";
import { describeTopicPartitionsEndpoint } from "./describe_topic_partitions.ts";

const test = suite("DescribeTopicPartitions");

test("DescribeTopicPartitions has no error for a partition that nobody leads", async () => {
  const partitions = [{ replicas: [1], leader: -1, isr: [], lastKnownElr: [1] }];
  const image = clusterImage({ topics: [{ name: "t", id: testUuid(1), partitions }] });
  const services = { image: () => image, hooks: allowAll, config: configOf({}) };
  const endpoint = describeTopicPartitionsEndpoint({ ...services, clock: systemClock });
  const body = { topics: [{ name: "t" }], responsePartitionLimit: 10, cursor: null };
  const answer = await answerOf(DescribeTopicPartitions, endpoint, { version: 0, body });
  const partition = answer.topics[0]?.partitions[0];
  assert.equal([partition?.errorCode, partition?.leaderId], [0, -1]);
  assert.equal(partition?.lastKnownElr, [1]);
});

test.run();
