// ListOffsets: offsets by time, and the ends of logs.

import { int64Of, safeInteger, saturatedInt64 } from "@odradek/base";
import type { TopicImage } from "@odradek/metadata";
import { CLUSTER, type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { type ErrorName, errorCode, errors } from "@odradek/protocol/errors";
import {
  ListOffsets,
  type ListOffsetsRequest,
  type ListOffsetsResponse,
} from "@odradek/protocol/messages/list_offsets";
import { nextTurn, SLICE_ENTRIES } from "../calls/long_lists.ts";
import { type CallOutcome, codeOf } from "../calls/refused.ts";
import {
  addLookup,
  type FoundOffsets,
  foundAt,
  type SharedFields,
  lookupCount,
  newLookups,
} from "../partitions/offset_lookups.ts";
import type { OffsetAtTime } from "../replica/reading/offsets.ts";
import { hasRepeats } from "./per_partition.ts";
import type { Services } from "./services.ts";
import { PREAUTHORIZED, resolveTopic, type TopicError, withPartition } from "./topics.ts";

type ListOffsetsServices = Pick<Services, "clock" | "image" | "partitions" | "hooks">;
type RequestedPartition = ListOffsetsRequest["topics"][number]["partitions"][number];
type PartitionResult = ListOffsetsResponse["topics"][number]["partitions"][number];

/** All mentions of a topic in a request. */
interface RequestedTopic {
  readonly name: string;
  /** The first mention of each partition. */
  readonly partitions: readonly RequestedPartition[];
  readonly repeated: ReadonlySet<number> | undefined;
  /** Set when the lookups of the topic begin. */
  resolved: TopicImage | TopicError;
}

/** The results of the lookups that were made in one turn. */
interface Slice {
  readonly count: number;
  readonly found: FoundOffsets;
}

const READ_COMMITTED = 1;
/** The first version whose response has the leader epoch of the offset. */
const EPOCH_SINCE = 4;
const LATEST = -1;
const EARLIEST = -2;
/** The work of a lookup of the latest or earliest offset, as a part of that of a search. */
const END_WORK = 1 / 8;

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
  const { replicaId, timeoutMs } = request;
  const { version } = context;
  const isReadCommitted = request.isolationLevel === READ_COMMITTED;
  const topics = requestedTopics(request);
  const options = { replicaId, isReadCommitted, version, timeoutMs };
  const slices = await lookUp(services, topics, { options, context });
  let [slice, row] = [0, 0];
  const resultOf = (topic: RequestedTopic, index: number): PartitionResult => {
    const error = errorOf(topic, index);
    if (error !== undefined) return failed(index, errorCode(error));
    if (row === slices[slice]?.count) [slice, row] = [slice + 1, 0];
    return partitionResult(index, foundAt((slices[slice] as Slice).found, row++), version);
  };
  return {
    topics: topics.map((topic) => ({
      name: topic.name,
      partitions: topic.partitions.map(({ partitionIndex }) => resultOf(topic, partitionIndex)),
    })),
  };
}

/** Looks up the partitions without an error, in their order. No slice is empty. */
async function lookUp(
  services: ListOffsetsServices,
  topics: readonly RequestedTopic[],
  { options, context }: { readonly options: SharedFields; readonly context: RequestContext },
): Promise<Slice[]> {
  const { partitions, hooks, clock } = services;
  // A follower that may fetch all records may also ask where they begin and end.
  const isFollower = options.replicaId >= 0 && hooks.allows(context, "ClusterAction", CLUSTER);
  const operation = isFollower ? PREAUTHORIZED : "Describe";
  const slices: Promise<Slice>[] = [];
  let lookups = newLookups(options);
  let work = 0;
  // A slice does not wait for the one before it, so that all share the request's timeout.
  const endSlice = (): void => {
    const count = lookupCount(lookups);
    if (count === 0) return;
    const slice = partitions.offsets(lookups).then((found) => ({ count, found }));
    // `Promise.all` reports the error, but only in a later turn.
    slice.catch(() => undefined);
    slices.push(slice);
    lookups = newLookups(options);
  };
  for (const topic of topics) {
    if (topic.partitions.length === 0) continue;
    topic.resolved = resolveTopic(services, context, { operation, name: topic.name });
    work += 1;
    for (const one of topic.partitions) {
      const { partitionIndex: partition, currentLeaderEpoch: leaderEpoch } = one;
      const timestamp = timestampOf(one.timestamp);
      if (errorOf(topic, partition) === undefined) {
        const topicId = (topic.resolved as TopicImage).id;
        addLookup(lookups, { topicId, partition, timestamp, leaderEpoch });
      }
      work += timestamp === LATEST || timestamp === EARLIEST ? END_WORK : 1;
      if (work < SLICE_ENTRIES) continue;
      work = 0;
      endSlice();
      await nextTurn(clock);
    }
  }
  endSlice();
  return await Promise.all(slices);
}

/** The error of a partition that is not looked up. */
function errorOf({ resolved, repeated }: RequestedTopic, partition: number): ErrorName | undefined {
  if (repeated?.has(partition) && resolved !== "TOPIC_AUTHORIZATION_FAILED") {
    return "INVALID_REQUEST";
  }
  const topic = withPartition(resolved, partition);
  return typeof topic === "string" ? topic : undefined;
}

/** It is rounded above 2^53, as the timestamps of records are. */
function timestampOf(timestamp: bigint): number {
  const safe = safeInteger(timestamp);
  return safe < Number.MAX_SAFE_INTEGER ? safe : Number(timestamp);
}

function requestedTopics({ topics }: ListOffsetsRequest): RequestedTopic[] {
  const requested: RequestedTopic[] = [];
  const resolved = "UNKNOWN_TOPIC_OR_PARTITION";
  for (const [name, mentions] of Map.groupBy(topics, (topic) => topic.name)) {
    const only = mentions.length === 1 ? mentions[0]?.partitions : undefined;
    const all = only ?? mentions.flatMap(({ partitions }) => partitions);
    if (!hasRepeats(all, ({ partitionIndex }) => partitionIndex)) {
      requested.push({ name, partitions: all, repeated: undefined, resolved });
      continue;
    }
    const [seen, repeated] = [new Set<number>(), new Set<number>()];
    const partitions = all.filter(({ partitionIndex }) => {
      (seen.has(partitionIndex) ? repeated : seen).add(partitionIndex);
      return !repeated.has(partitionIndex);
    });
    requested.push({ name, partitions, repeated, resolved });
  }
  return requested;
}

function partitionResult(
  partitionIndex: number,
  outcome: CallOutcome<OffsetAtTime>,
  version: number,
): PartitionResult {
  if ("refused" in outcome) return failed(partitionIndex, codeOf(outcome));
  const { timestamp, offset, leaderEpoch } = outcome;
  return {
    partitionIndex,
    errorCode: errors.NONE.code,
    timestamp: timestamp === -1 ? undefined : saturatedInt64(timestamp),
    offset: int64Of(offset),
    leaderEpoch: version >= EPOCH_SINCE ? leaderEpoch : undefined,
  };
}

function failed(partitionIndex: number, code: number): PartitionResult {
  return { partitionIndex, errorCode: code };
}
