// DescribeProducers: what partitions remember of idempotent producers (KIP-664).

import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { lastSequence, type ProducerState } from "@odradek/log";
import { problemOfTopicName } from "@odradek/metadata";
import { errors } from "@odradek/protocol/errors";
import {
  DescribeProducers,
  type DescribeProducersRequest,
  type DescribeProducersResponse,
} from "@odradek/protocol/messages/describe_producers";
import { codeOf, isRefused } from "../calls/refused.ts";
import { RepeatLimit } from "../calls/long_lists.ts";
import { callPartitions, perTopic } from "./per_partition.ts";
import type { Services } from "./services.ts";
import { withPartition, resolveTopic } from "./topics.ts";

type DescribeProducersServices = Pick<Services, "clock" | "image" | "partitions" | "hooks">;

export function describeProducersEndpoint(services: DescribeProducersServices): Endpoint {
  return endpoint(DescribeProducers, {
    handle: (request, context) => handleDescribeProducers(services, request, context),
    refuse: ({ topics }, { code: errorCode }) => ({
      topics: topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({
          partitionIndex,
          errorCode,
          activeProducers: [],
        })),
      })),
    }),
  });
}

async function handleDescribeProducers(
  services: DescribeProducersServices,
  request: DescribeProducersRequest,
  context: RequestContext,
): Promise<DescribeProducersResponse> {
  const requested = withoutRepeats(request.topics);
  const items = requested.flatMap(({ name, partitionIndexes }) =>
    partitionIndexes.map((partition) => ({ name, partition }))
  );
  const outcomes = await callPartitions(services.clock, items, {
    resolve: ({ name, partition }) => {
      const resolved = resolveTopic(services, context, { operation: "Read", name });
      if (resolved === "TOPIC_AUTHORIZATION_FAILED") return resolved;
      if (problemOfTopicName(name) !== undefined) return "INVALID_TOPIC_EXCEPTION";
      const topic = withPartition(resolved, partition);
      if (typeof topic === "string") return topic;
      return { topicId: topic.id, partition };
    },
    perform: (calls) => services.partitions.producers(calls),
  });
  const answers = items.map(({ partition: partitionIndex }, i) => {
    const outcome = outcomes[i];
    if (outcome === undefined || isRefused(outcome)) {
      const errorCode = outcome === undefined ? errors.UNKNOWN_SERVER_ERROR.code : codeOf(outcome);
      return { partitionIndex, errorCode, activeProducers: [] };
    }
    const activeProducers = outcome.producers.map(activeProducer);
    return { partitionIndex, errorCode: errors.NONE.code, activeProducers };
  });
  const topics = perTopic(requested, (topic) => topic.partitionIndexes.length, answers);
  return { topics: topics.map(([{ name }, own]) => ({ name, partitions: own })) };
}

/** A partition can have many producers, so it is described once. Throws Refusal. */
function withoutRepeats(topics: DescribeProducersRequest["topics"]): typeof topics {
  const repeats = new RepeatLimit();
  return topics.map((topic) => {
    const { name, partitionIndexes: all } = topic;
    const partitionIndexes = all.filter((partition) => !repeats.add(name, partition));
    return partitionIndexes.length === all.length ? topic : { name, partitionIndexes };
  });
}

function activeProducer(state: ProducerState) {
  return {
    producerId: BigInt(state.producerId),
    producerEpoch: state.epoch,
    lastSequence: lastSequence(state),
    lastTimestamp: BigInt(state.lastTimestamp),
    coordinatorEpoch: state.coordinatorEpoch,
    currentTxnStartOffset: BigInt(state.transactionFirstOffset),
  };
}
