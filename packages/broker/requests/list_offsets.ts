// ListOffsets: offsets by time, and the ends of logs.

import { int64Of, saturatedInt64 } from "@odradek/base";
import { CLUSTER, type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import {
  ListOffsets,
  type ListOffsetsRequest,
  type ListOffsetsResponse,
} from "@odradek/protocol/messages/list_offsets";
import type { OffsetAtTime } from "../replica/reading/offsets.ts";
import { codeOf, type CallOutcome, isRefused } from "../calls/refused.ts";
import { callPartitions, hasRepeats, perTopic } from "./per_partition.ts";
import type { Services } from "./services.ts";
import { PREAUTHORIZED, withPartition, resolveTopic } from "./topics.ts";

type ListOffsetsServices = Pick<Services, "clock" | "image" | "partitions" | "hooks">;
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
  const byName = distinctPartitions(request);
  const items: RequestedPartition[] = [];
  for (const own of byName.values()) for (const item of own) items.push(item);
  const isReadCommitted = request.isolationLevel === READ_COMMITTED;
  // A follower that may fetch all records may also ask where they begin and end.
  const isFollower = request.replicaId >= 0 && hooks.allows(context, "ClusterAction", CLUSTER);
  const operation = isFollower ? PREAUTHORIZED : "Describe";
  // The partitions of a topic are adjacent, so it is resolved and authorized once.
  let lastName: string | undefined;
  let resolved: ReturnType<typeof resolveTopic>;
  const outcomes = await callPartitions(services.clock, items, {
    isDistinct: true,
    resolve: (item) => {
      const { name } = item;
      if (name !== lastName) resolved = resolveTopic(services, context, { operation, name });
      lastName = name;
      if (resolved === "TOPIC_AUTHORIZATION_FAILED") return resolved;
      if (item.isRepeated) return "INVALID_REQUEST";
      const topic = withPartition(resolved, item.partitionIndex);
      if (typeof topic === "string") return topic;
      return {
        topicId: topic.id,
        partition: item.partitionIndex,
        // It is rounded above 2^53, as the timestamps of records are.
        timestamp: Number(item.timestamp),
        leaderEpoch: item.currentLeaderEpoch,
        replicaId: request.replicaId,
        isReadCommitted,
        version: context.version,
        timeoutMs: request.timeoutMs,
      };
    },
    perform: (calls) => partitions.offsets(calls),
  });
  const answers = items.map(({ partitionIndex }, i) =>
    partitionAnswer(partitionIndex, outcomes[i] as CallOutcome<OffsetAtTime>, context.version)
  );
  const topics = perTopic([...byName], ([, own]) => own.length, answers);
  return { topics: topics.map(([[name], own]) => ({ name, partitions: own })) };
}

type RequestedPartition = ListOffsetsRequest["topics"][number]["partitions"][number] & {
  readonly name: string;
  isRepeated: boolean;
};

/** The first mention of each partition, by topic. */
function distinctPartitions({ topics }: ListOffsetsRequest): Map<string, RequestedPartition[]> {
  const byName = new Map<string, RequestedPartition[]>();
  for (const { name, partitions } of topics) {
    const items = partitions.map(({ partitionIndex, timestamp, currentLeaderEpoch }) => {
      return { name, partitionIndex, timestamp, currentLeaderEpoch, isRepeated: false };
    });
    const known = byName.get(name);
    if (known === undefined) byName.set(name, items);
    else for (const item of items) known.push(item);
  }
  for (const [name, items] of byName) {
    if (!hasRepeats(items, ({ partitionIndex }) => partitionIndex)) continue;
    const firsts = new Map<number, RequestedPartition>();
    for (const item of items) {
      const first = firsts.get(item.partitionIndex);
      if (first === undefined) firsts.set(item.partitionIndex, item);
      else first.isRepeated = true;
    }
    byName.set(name, [...firsts.values()]);
  }
  return byName;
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
    timestamp: timestamp === -1 ? undefined : saturatedInt64(timestamp),
    offset: int64Of(offset),
    leaderEpoch: version >= EPOCH_SINCE ? leaderEpoch : undefined,
  };
}

function failed(partitionIndex: number, errorCode: number): PartitionAnswer {
  return { partitionIndex, errorCode };
}
