// OffsetFetch: what groups have committed. One group up to version 7, any number since.

import { sleep, type Uuid, ZERO_UUID } from "@odradek/base";
import { topicNamed } from "@odradek/metadata";
import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import {
  OffsetFetch,
  type OffsetFetchRequest,
  type OffsetFetchResponse,
} from "@odradek/protocol/messages/offset_fetch";
import { Refusal } from "@odradek/protocol/refusal";
import type { LeadershipServices } from "../cluster/controller_session.ts";
import { OFFSETS_TOPIC } from "../cluster/internal_topics/definitions.ts";
import { confirmCoordinator } from "../coordinators/leadership.ts";
import { placeOf } from "../coordinators/route.ts";
import type { FetchedReply, FetchOffsetsCommand } from "../groups/commands.ts";
import { authorizeGroup, type GroupServices } from "./group_requests.ts";
import { describeInSlices, RepeatLimit } from "../calls/long_lists.ts";
import { resolveTopic } from "./topics.ts";

type OffsetFetchServices = GroupServices & LeadershipServices;
type GroupAnswer = NonNullable<OffsetFetchResponse["groups"]>[number];
type TopicAnswer = GroupAnswer["topics"][number];

const SEVERAL_SINCE = 8;
/** The last version that aiokafka sends. Version 1 has no field for the group's error at all. */
const AIOKAFKA_VERSION = 3;
/** librdkafka sends this version since 2.4, the first release that handles STALE_MEMBER_EPOCH. */
const MEMBER_EPOCH_SINCE = 9;
/** librdkafka repeats a request that got NOT_COORDINATOR without a backoff of its own. */
const NOT_COORDINATOR_DELAY_MS = 100;
/** From here on a request names topics by id (KIP-516). */
const BY_ID_SINCE = 10;

/** As all versions ask for one group. */
interface GroupOffsetsRequest {
  readonly groupId: string;
  /** Undefined: all. */
  readonly topics: readonly AskedTopic[] | undefined;
  readonly requireStable: boolean;
  readonly member?: FetchOffsetsCommand["member"];
}

interface AskedTopic {
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitionIndexes: readonly number[];
}

export function offsetFetchEndpoint(services: OffsetFetchServices): Endpoint {
  return endpoint(OffsetFetch, {
    handle: (request, context) => handleOffsetFetch(services, request, context),
    refuse: (request, { error }, version) => {
      const groups = askedGroups(request, version).map((group) => refused(group, error, version));
      return responseOf(groups, version);
    },
  });
}

async function handleOffsetFetch(
  services: OffsetFetchServices,
  request: OffsetFetchRequest,
  context: RequestContext,
): Promise<OffsetFetchResponse> {
  const { version } = context;
  const asked = askedGroups(request, version);
  limitRepeats(asked);
  const groups = await describeInSlices(services.clock, asked, {
    keyOf: ({ groupId }) => groupId,
    describe: (group) => fetchGroup(services, context, group),
  });
  if (version >= MEMBER_EPOCH_SINCE && groups.some(isRepeatedAtOnce)) {
    await sleep(services.clock, NOT_COORDINATOR_DELAY_MS);
  }
  return responseOf(groups, version);
}

function isRepeatedAtOnce({ errorCode, topics }: GroupAnswer): boolean {
  return errorCode === errors.NOT_COORDINATOR.code && topics.length > 0;
}

/** Each repetition of a partition would return its metadata again. Throws Refusal. */
function limitRepeats(groups: readonly GroupOffsetsRequest[]): void {
  const repeats = new RepeatLimit();
  for (const { topics = [] } of groups) {
    repeats.forgetEntries();
    for (const { name, topicId, partitionIndexes } of topics) {
      for (const partition of partitionIndexes) repeats.add(name || topicId, partition);
    }
  }
}

function responseOf(groups: readonly GroupAnswer[], version: number): OffsetFetchResponse {
  if (version >= SEVERAL_SINCE) return { groups };
  const { topics, errorCode = errors.NONE.code } = groups[0] as GroupAnswer;
  return { topics: topics.map(({ name = "", partitions }) => ({ name, partitions })), errorCode };
}

function askedGroups(request: OffsetFetchRequest, version: number): GroupOffsetsRequest[] {
  const { requireStable } = request;
  if (version >= SEVERAL_SINCE) {
    return request.groups.map(({ groupId, topics, memberId, memberEpoch }) => ({
      groupId,
      member:
        memberId === null && memberEpoch < 0 ? undefined : { id: memberId, epoch: memberEpoch },
      topics: topics ?? undefined,
      requireStable,
    }));
  }
  const topics = request.topics?.map(({ name, partitionIndexes }) => ({
    name,
    topicId: ZERO_UUID,
    partitionIndexes,
  }));
  return [{ groupId: request.groupId, topics, requireStable }];
}

async function fetchGroup(
  services: OffsetFetchServices,
  context: RequestContext,
  asked: GroupOffsetsRequest,
): Promise<GroupAnswer> {
  const { groupId, topics, requireStable, member } = asked;
  try {
    authorizeGroup(services, context, { operation: "Describe", groupId });
    const parts = topics?.map((topic) => resolve(services, context, topic));
    const command = {
      type: "fetchOffsets",
      groupId,
      topics: parts?.flatMap(({ wanted }) => (wanted === undefined ? [] : [wanted])),
      requireStable,
      member,
    } as const;
    const { groups } = services;
    const fetching = requireStable ? groups.ask(groupId, command) : groups.query(groupId, command);
    const fetched = await fetching.catch((error: unknown) => {
      throw retriable(services, groupId, error);
    });
    if (requireStable) await confirmCoordinator(services, OFFSETS_TOPIC.name, groupId);
    if (parts === undefined) return found(groupId, everything(services, context, fetched));
    // As in Kafka, the topics with an error come last.
    const failures = parts.flatMap(({ failed, topic }) =>
      failed ? failedTopic(topic, failed) : [],
    );
    return found(groupId, [...fetched.topics.map(topicAnswer), ...failures]);
  } catch (error) {
    if (error instanceof Refusal) return refused(asked, error.error, context.version);
    throw error;
  }
}

/**
 * librdkafka passes NOT_COORDINATOR to the application, and before 2.4 does not retry it. It is
 * therefore returned only if the coordinator is on another broker, not while it changes reactors.
 * Java consumers before 3.9 do not know COORDINATOR_NOT_AVAILABLE here (KAFKA-17507).
 */
function retriable(
  { image, nodeId }: OffsetFetchServices,
  groupId: string,
  error: unknown,
): unknown {
  if (!(error instanceof Refusal)) return error;
  if (error.error !== "NOT_COORDINATOR" && error.error !== "COORDINATOR_NOT_AVAILABLE")
    return error;
  const isHere = placeOf(image(), OFFSETS_TOPIC.name, groupId)?.partition.leader === nodeId;
  return new Refusal(isHere ? "COORDINATOR_LOAD_IN_PROGRESS" : "NOT_COORDINATOR");
}

/** The topic as the group coordinator knows it, or the error for its partitions. */
function resolve(services: OffsetFetchServices, context: RequestContext, topic: AskedTopic) {
  const { name, partitionIndexes: partitions } = topic;
  const id = context.version >= BY_ID_SINCE ? topic.topicId : undefined;
  const resolved = resolveTopic(services, context, { operation: "Describe", name, id });
  // A group may have offsets for a name that no topic has.
  const known = resolved === "UNKNOWN_TOPIC_OR_PARTITION" ? { name, id: ZERO_UUID } : resolved;
  if (typeof known === "string") return { topic, wanted: undefined, failed: known };
  return { topic, wanted: { topic: known.name, topicId: known.id, partitions }, failed: undefined };
}

/** Omits topics that the client may not describe, and offsets of a recreated topic. */
function everything(
  { image, hooks }: OffsetFetchServices,
  context: RequestContext,
  { topics }: FetchedReply,
): TopicAnswer[] {
  return topics.flatMap((one) => {
    const { topic: name, topicId } = one;
    if (!hooks.allows(context, "Describe", { type: "Topic", name })) return [];
    const id = topicNamed(image(), name)?.id;
    if (id === undefined) return context.version >= BY_ID_SINCE ? [] : [topicAnswer(one)];
    if (topicId !== ZERO_UUID && topicId !== id) return [];
    return [topicAnswer({ ...one, topicId: id })];
  });
}

function topicAnswer({ topic, topicId, partitions }: FetchedReply["topics"][number]): TopicAnswer {
  return {
    name: topic,
    topicId,
    partitions: partitions.map(({ partition, offset, leaderEpoch, metadata, error }) => ({
      partitionIndex: partition,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch,
      metadata,
      errorCode: errors[error].code,
    })),
  };
}

function failedTopic({ name, topicId, partitionIndexes }: AskedTopic, error: ErrorName) {
  return {
    name,
    topicId,
    partitions: partitionIndexes.map((partitionIndex) => ({
      partitionIndex,
      committedOffset: -1n,
      committedLeaderEpoch: -1,
      metadata: "",
      errorCode: errors[error].code,
    })),
  };
}

function found(groupId: string, topics: readonly TopicAnswer[]): GroupAnswer {
  return { groupId, topics, errorCode: errors.NONE.code };
}

function refused(request: GroupOffsetsRequest, error: ErrorName, version: number): GroupAnswer {
  const { groupId, topics = [] } = request;
  const repeated = partitionError(error, version);
  const listed = repeated === undefined ? [] : topics.map((topic) => failedTopic(topic, repeated));
  return { groupId, topics: listed, errorCode: errors[error].code };
}

/**
 * The error of each requested partition if the group has one; undefined lists none, as Kafka does.
 *
 * - aiokafka ignores the group's error, and resets the offset of a partition that is not listed.
 * - librdkafka never retries NOT_COORDINATOR, and other errors only while its assignment is
 *   unchanged. It then never fetches the partitions. Only STALE_MEMBER_EPOCH makes it query them
 *   again; with UNSTABLE_OFFSET_COMMIT it would reset their offsets.
 * - sarama, which sends at most version 8, reads the group's error only if the partition is not
 *   listed, and fails on STALE_MEMBER_EPOCH.
 * - Java, franz-go and kafka-python act on the group's error.
 */
function partitionError(error: ErrorName, version: number): ErrorName | undefined {
  if (version <= AIOKAFKA_VERSION) return error;
  const isRetriable = error === "NOT_COORDINATOR" || error === "COORDINATOR_LOAD_IN_PROGRESS";
  return isRetriable && version >= MEMBER_EPOCH_SINCE ? "STALE_MEMBER_EPOCH" : undefined;
}
