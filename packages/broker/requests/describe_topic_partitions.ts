// DescribeTopicPartitions: topics page by page (KIP-966).

import { ZERO_UUID } from "@odradek/base";
import { compareStrings, sortSteps, type Steps } from "@odradek/base/steps";
import {
  type ClusterImage,
  type PartitionImage,
  problemOfTopicName,
  type TopicImage,
} from "@odradek/metadata";
import {
  type Endpoint,
  endpoint,
  operationBits,
  type RequestContext,
  TOPIC_OPERATIONS,
} from "@odradek/network";
import { runSliced } from "@odradek/network/answers/sliced_work";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import {
  DescribeTopicPartitions,
  type DescribeTopicPartitionsRequest,
  type DescribeTopicPartitionsResponse,
} from "@odradek/protocol/messages/describe_topic_partitions";
import { Refusal } from "@odradek/protocol/refusal";
import { isAlive, offlineReplicas } from "./nodes.ts";
import type { Services } from "./services.ts";
import { sortedTopicNames } from "./topic_listing.ts";
import { isInternalTopic, PREAUTHORIZED, resolveTopic } from "./topics.ts";

type DescribeTopicPartitionsServices = Pick<Services, "image" | "hooks" | "config" | "clock">;
type TopicAnswer = DescribeTopicPartitionsResponse["topics"][number];
type PartitionAnswer = TopicAnswer["partitions"][number];

export function describeTopicPartitionsEndpoint(
  services: DescribeTopicPartitionsServices,
): Endpoint {
  return endpoint(DescribeTopicPartitions, {
    handle: (request, context) =>
      runSliced(services.clock, describePage(services, request, context), context),
    refuse: ({ topics }, { error }) => ({
      topics: topics.map(({ name }) => unknownTopic(name, error)),
    }),
  });
}

function* describePage(
  services: DescribeTopicPartitionsServices,
  request: DescribeTopicPartitionsRequest,
  context: RequestContext,
): Steps<DescribeTopicPartitionsResponse> {
  const { hooks, config } = services;
  const image = services.image();
  const names = yield* namesOf(image, request);
  const isAll = request.topics.length === 0;
  const operation = isAll ? PREAUTHORIZED : "Describe";
  const pageMax = config.value("max.request.partition.size.limit");
  let room = Math.max(1, Math.min(pageMax, request.responsePartitionLimit));
  const topics: TopicAnswer[] = [];
  const source = { hooks, image: () => image };
  for (const name of names) {
    yield;
    // A listing omits topics without logging a denial.
    if (isAll && !hooks.allows(context, "Describe", { type: "Topic", name })) continue;
    const topic = resolveTopic(source, context, { operation, name });
    if (topic === "TOPIC_AUTHORIZATION_FAILED") {
      topics.push(hiddenTopic(name));
      continue;
    }
    if (typeof topic === "string") {
      const topicAuthorizedOperations = operationsOn(services, name, context);
      topics.push({ ...unknownTopic(name, errorOfMissing(name)), topicAuthorizedOperations });
      continue;
    }
    if (room === 0) return { topics, nextCursor: { topicName: name, partitionIndex: 0 } };
    const start = request.cursor?.topicName === name ? request.cursor.partitionIndex : 0;
    const page = topic.partitions.slice(start, start + room);
    topics.push(topicAnswer(services, topic, { page, image, context }));
    room -= page.length;
    const next = start + page.length;
    if (next < topic.partitions.length) {
      return { topics, nextCursor: { topicName: name, partitionIndex: next } };
    }
  }
  return { topics, nextCursor: null };
}

/** From the cursor on, in order, each once. */
function* namesOf(
  image: ClusterImage,
  { topics, cursor }: DescribeTopicPartitionsRequest,
): Steps<readonly string[]> {
  const isAll = topics.length === 0;
  const all = isAll
    ? yield* sortedTopicNames(image)
    : yield* sortSteps([...new Set(topics.map(({ name }) => name))], compareStrings);
  const from = cursor?.topicName ?? "";
  const names = all.slice(countBelow(all, from));
  if (cursor !== null && !isAll && names[0] !== from) {
    throw new Refusal(
      "INVALID_REQUEST",
      `The cursor's topic ${from} is not among the requested topics`,
    );
  }
  if (cursor !== null && cursor.partitionIndex < 0) {
    throw new Refusal("INVALID_REQUEST", "The cursor's partition is negative");
  }
  return names;
}

function countBelow(sorted: readonly string[], name: string): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] as string) < name) low = middle + 1;
    else high = middle;
  }
  return low;
}

function operationsOn(
  { hooks }: DescribeTopicPartitionsServices,
  name: string,
  context: RequestContext,
): number {
  return operationBits(TOPIC_OPERATIONS, (operation) =>
    hooks.allows(context, operation, { type: "Topic", name }),
  );
}

function topicAnswer(
  services: DescribeTopicPartitionsServices,
  topic: TopicImage,
  {
    page,
    image,
    context,
  }: {
    readonly page: readonly PartitionImage[];
    readonly image: ClusterImage;
    readonly context: RequestContext;
  },
): TopicAnswer {
  return {
    errorCode: errors.NONE.code,
    name: topic.name,
    topicId: topic.id,
    isInternal: isInternalTopic(topic.name),
    partitions: page.map((partition) => partitionAnswer(partition, image, context)),
    topicAuthorizedOperations: operationsOn(services, topic.name, context),
  };
}

function partitionAnswer(
  partition: PartitionImage,
  image: ClusterImage,
  { connection }: RequestContext,
): PartitionAnswer {
  const hasLeader = isAlive(image, partition.leader);
  return {
    errorCode: errors.NONE.code,
    partitionIndex: partition.partition,
    leaderId: hasLeader ? partition.leader : -1,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes: [...partition.replicas],
    isrNodes: [...partition.isr],
    eligibleLeaderReplicas: [...partition.eligibleLeaderReplicas],
    lastKnownElr: [...partition.lastKnownElr],
    offlineReplicas: offlineReplicas(partition, image, connection),
  };
}

function errorOfMissing(name: string): ErrorName {
  return problemOfTopicName(name) === undefined
    ? "UNKNOWN_TOPIC_OR_PARTITION"
    : "INVALID_TOPIC_EXCEPTION";
}

/** The answer does not say whether the topic exists. */
function hiddenTopic(name: string): TopicAnswer {
  return { ...unknownTopic(name, "TOPIC_AUTHORIZATION_FAILED"), isInternal: false };
}

function unknownTopic(name: string, error: ErrorName): TopicAnswer {
  return {
    errorCode: errors[error].code,
    name,
    topicId: ZERO_UUID,
    isInternal: isInternalTopic(name),
    partitions: [],
  };
}
