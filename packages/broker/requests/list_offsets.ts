// ListOffsets: offsets by time, and the ends of logs.

import { safeInteger } from "@odradek/base";
import { CLUSTER, type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import {
  ListOffsets,
  type ListOffsetsRequest,
  type ListOffsetsResponse,
} from "@odradek/protocol/messages/list_offsets";
import { Refusal } from "@odradek/protocol/refusal";
import type { OffsetAtTime } from "../partitions/offsets.ts";
import { codeOf, type CallOutcome, isRefused } from "../partitions/refused.ts";
import { askPartitions } from "./per_partition.ts";
import type { Services } from "./services.ts";
import { PREAUTHORIZED, requirePartition, resolveTopic } from "./topics.ts";

type ListOffsetsServices = Pick<Services, "image" | "partitions" | "hooks">;
type PartitionAnswer = ListOffsetsResponse["topics"][number]["partitions"][number];

const READ_COMMITTED = 1;

export function listOffsetsEndpoint(services: ListOffsetsServices): Endpoint {
  return endpoint(ListOffsets, {
    handle: (request, context) => handleListOffsets(services, request, context),
    refuse: ({ topics }, { code }) => ({
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex }) => failed(partitionIndex, code)),
      })),
    }),
  });
}

async function handleListOffsets(
  services: ListOffsetsServices,
  request: ListOffsetsRequest,
  context: RequestContext,
): Promise<ListOffsetsResponse> {
  const { partitions, hooks } = services;
  const all = request.topics.flatMap(({ name, partitions: asked }) =>
    asked.map((one) => ({ name, ...one }))
  );
  const mentions = Map.groupBy(all, ({ name, partitionIndex }) => `${name} ${partitionIndex}`);
  const items = [...mentions.values()].flatMap((same) => same.slice(0, 1));
  const isReadCommitted = request.isolationLevel === READ_COMMITTED;
  // A follower that may fetch all records may also ask where they begin and end.
  const isFollower = request.replicaId >= 0 && hooks.allows(context, "ClusterAction", CLUSTER);
  const operation = isFollower ? PREAUTHORIZED : "Describe";
  const outcomes = await askPartitions(items, (item) => {
    const resolved = resolveTopic(services, context, { operation, name: item.name });
    if (resolved === "TOPIC_AUTHORIZATION_FAILED") throw new Refusal(resolved);
    const isRepeated = mentions.get(`${item.name} ${item.partitionIndex}`)?.length !== 1;
    if (isRepeated) throw new Refusal("INVALID_REQUEST");
    const topic = requirePartition(resolved, item.partitionIndex);
    return {
      topicId: topic.id,
      partition: item.partitionIndex,
      timestamp: safeInteger(item.timestamp),
      leaderEpoch: item.currentLeaderEpoch,
      replicaId: request.replicaId,
      isReadCommitted,
      version: context.version,
    };
  }, (calls) => partitions.offsets(calls));
  const answers = items.map(({ partitionIndex }, i) =>
    partitionAnswer(partitionIndex, outcomes[i] as CallOutcome<OffsetAtTime>, context.version)
  );
  const names = [...new Set(request.topics.map(({ name }) => name))];
  const byName = Map.groupBy(answers, (_, i) => items[i]?.name);
  return { topics: names.map((name) => ({ name, partitions: byName.get(name) ?? [] })) };
}

/** From here on the answer tells the epoch of the offset. */
const EPOCH_SINCE = 4;

function partitionAnswer(
  partitionIndex: number,
  outcome: CallOutcome<OffsetAtTime>,
  version: number,
): PartitionAnswer {
  if (isRefused(outcome)) return failed(partitionIndex, codeOf(outcome));
  const { timestamp, offset, leaderEpoch } = outcome;
  return {
    partitionIndex,
    errorCode: errors.NONE.code,
    timestamp: BigInt(timestamp),
    offset: BigInt(offset),
    ...(version >= EPOCH_SINCE ? { leaderEpoch } : {}),
  };
}

function failed(partitionIndex: number, errorCode: number): PartitionAnswer {
  return { partitionIndex, errorCode };
}
