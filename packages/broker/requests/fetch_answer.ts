// Builds the response to a fetch from the results of its reads.

import { int64Of } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import type { FetchResponse } from "@odradek/protocol/messages/fetch";
import { codeOf, isReadRefused, type Refused } from "../calls/refused.ts";
import type { FetchAnswer } from "../partitions/service.ts";
import type { FetchPart } from "./fetch_reading.ts";
import type { IncomingFetch } from "./fetch_request.ts";
import { nodeEndpoints } from "./nodes.ts";

type TopicAnswer = FetchResponse["responses"][number];
type PartitionAnswer = TopicAnswer["partitions"][number];

/** The first version whose errors name the current leader (KIP-951). */
const LEADERS_SINCE = 16;
const LEADERSHIP = new Set<ErrorName>(["NOT_LEADER_OR_FOLLOWER", "FENCED_LEADER_EPOCH"]);
const NO_ERROR = errors.NONE.code;
const NO_RECORDS = new Uint8Array(0);

/** The request keeps the leases of the records until the response is sent. */
export function fetchAnswer(
  fetch: IncomingFetch,
  parts: readonly FetchPart[],
  sessionId: number,
): FetchResponse {
  const { services, context, usesIds, limits } = fetch;
  const responses: TopicAnswer[] = [];
  const leaders: number[] = [];
  let last: (TopicAnswer & { partitions: PartitionAnswer[] }) | undefined;
  for (const part of parts) {
    const { asked, call, outcome } = part;
    const { topic, topicId, partition } = asked;
    let answer: PartitionAnswer;
    if (isReadRefused(outcome)) {
      answer = refusedPartition(fetch, part, outcome);
      if (answer.currentLeader?.leaderId !== undefined) leaders.push(answer.currentLeader.leaderId);
    } else {
      answer = readPartition(partition, outcome, limits.isReadCommitted);
      if (outcome.lease !== undefined) context.hold(outcome.lease);
      if (outcome.sizeBytes > 0 && call !== undefined) {
        services.partitions.countSent?.(call, outcome.sizeBytes, limits.replicaId >= 0);
      }
    }
    // Only adjacent partitions share an entry, because clients rely on their order.
    if (last !== undefined && (usesIds ? last.topicId === topicId : last.topic === topic)) {
      last.partitions.push(answer);
    } else responses.push((last = { topic, topicId, partitions: [answer] }));
  }
  // Followers know the addresses of all brokers.
  const hasLeaders = leaders.length > 0 && limits.replicaId < 0;
  return {
    errorCode: NO_ERROR,
    sessionId,
    responses,
    nodeEndpoints: hasLeaders
      ? nodeEndpoints(leaders, services.image(), context.connection)
      : undefined,
  };
}

function readPartition(index: number, read: FetchAnswer, listsAborted: boolean): PartitionAnswer {
  const { diverging } = read;
  return {
    partitionIndex: index,
    errorCode: NO_ERROR,
    highWatermark: int64Of(read.highWatermark),
    lastStableOffset: int64Of(read.lastStableOffset),
    logStartOffset: int64Of(read.logStartOffset),
    divergingEpoch: diverging && { epoch: diverging.epoch, endOffset: BigInt(diverging.endOffset) },
    abortedTransactions: listsAborted ? abortedIn(read) : null,
    preferredReadReplica: read.nearer,
    records: read.lease?.bytes ?? NO_RECORDS,
  };
}

function abortedIn({ aborted = [] }: FetchAnswer) {
  return aborted.map(({ producerId, firstOffset }) => ({
    producerId: BigInt(producerId),
    firstOffset: BigInt(firstOffset),
  }));
}

/** The records are empty instead of null, for old clients. */
function refusedPartition(
  { services, context }: IncomingFetch,
  part: FetchPart,
  refused: Refused,
): PartitionAnswer {
  const isUnknown = part.call === undefined && refused.refused !== "INCONSISTENT_TOPIC_ID";
  const namesLeader = context.version >= LEADERS_SINCE && LEADERSHIP.has(refused.refused);
  return {
    partitionIndex: part.asked.partition,
    errorCode: codeOf(refused),
    highWatermark: BigInt(refused.highWatermark ?? -1),
    logStartOffset: BigInt(refused.logStartOffset ?? -1),
    currentLeader: namesLeader ? currentLeader(part, services.image()) : undefined,
    abortedTransactions: isUnknown ? [] : null,
    records: NO_RECORDS,
  };
}

function currentLeader({ call }: FetchPart, image: ClusterImage) {
  const partition = call && image.topics.get(call.topicId)?.partitions[call.partition];
  return partition && { leaderId: partition.leader, leaderEpoch: partition.leaderEpoch };
}
