// OffsetForLeaderEpoch: where an epoch ended, for clients that look for what was truncated
// (KIP-320).

import { CLUSTER, type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import {
  OffsetForLeaderEpoch,
  type OffsetForLeaderEpochRequest,
  type OffsetForLeaderEpochResponse,
} from "@odradek/protocol/messages/offset_for_leader_epoch";
import { codeOf, isRefused } from "../calls/refused.ts";
import { callPartitions, perTopic } from "./per_partition.ts";
import type { Services } from "./services.ts";
import { PREAUTHORIZED, withPartition, resolveTopic } from "./topics.ts";

type OffsetForLeaderEpochServices = Pick<Services, "clock" | "image" | "partitions" | "hooks">;

export function offsetForLeaderEpochEndpoint(services: OffsetForLeaderEpochServices): Endpoint {
  return endpoint(OffsetForLeaderEpoch, {
    handle: (request, context) => handleOffsetForLeaderEpoch(services, request, context),
    refuse: ({ topics }, { code: errorCode }) => ({
      topics: topics.map(({ topic, partitions }) => ({
        topic,
        partitions: partitions.map(({ partition }) => ({ partition, errorCode })),
      })),
    }),
  });
}

async function handleOffsetForLeaderEpoch(
  services: OffsetForLeaderEpochServices,
  request: OffsetForLeaderEpochRequest,
  context: RequestContext,
): Promise<OffsetForLeaderEpochResponse> {
  const { partitions, hooks } = services;
  const items = request.topics.flatMap(({ topic, partitions: asked }) =>
    asked.map((one) => ({ topic, ...one }))
  );
  const operation = hooks.allows(context, "ClusterAction", CLUSTER) ? PREAUTHORIZED : "Describe";
  const outcomes = await callPartitions(services.clock, items, {
    resolve: (item) => {
      const resolved = resolveTopic(services, context, { operation, name: item.topic });
      const topic = withPartition(resolved, item.partition);
      if (typeof topic === "string") return topic;
      return {
        topicId: topic.id,
        partition: item.partition,
        leaderEpoch: item.currentLeaderEpoch,
        epoch: item.leaderEpoch,
      };
    },
    perform: (calls) => partitions.epochEnds(calls),
  });
  const answers = items.map(({ partition }, i) => {
    const outcome = outcomes[i];
    if (outcome === undefined || isRefused(outcome)) {
      const errorCode = outcome === undefined ? errors.UNKNOWN_SERVER_ERROR.code : codeOf(outcome);
      return { partition, errorCode };
    }
    return {
      partition,
      errorCode: errors.NONE.code,
      leaderEpoch: outcome.epoch,
      endOffset: BigInt(outcome.endOffset),
    };
  });
  const topics = perTopic(request.topics, (topic) => topic.partitions.length, answers);
  return { topics: topics.map(([{ topic }, own]) => ({ topic, partitions: own })) };
}
