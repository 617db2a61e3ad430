// DescribeShareGroupOffsets: the start offsets of share groups, and their lag (KIP-1226).

import { type Uuid, ZERO_UUID } from "@odradek/base";
import type { TopicImage } from "@odradek/metadata";
import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import {
  DescribeShareGroupOffsets,
  type DescribeShareGroupOffsetsRequest,
  type DescribeShareGroupOffsetsResponse,
} from "@odradek/protocol/messages/describe_share_group_offsets";
import { Refusal } from "@odradek/protocol/refusal";
import { errorFields } from "../groups/share/state/admin.ts";
import { type CallOutcome, isRefused, type Refused } from "../calls/refused.ts";
import type { StateSummary } from "../coordinators/share_state.ts";
import { type EndOffset, type EndOffsetServices, endOffsets } from "./end_offsets.ts";
import { authorizeGroup, type GroupServices } from "./group_requests.ts";
import { mapInSlices, RepeatLimit } from "../calls/long_lists.ts";
import { checkProtocolEnabled } from "./member_requests.ts";
import { perTopic } from "./per_partition.ts";
import type { Services } from "./services.ts";
import { resolveTopic } from "./topics.ts";

type DescribeServices = GroupServices &
  EndOffsetServices &
  Pick<Services, "clock" | "config" | "image" | "shares" | "shareState">;
type RequestedGroup = DescribeShareGroupOffsetsRequest["groups"][number];
type GroupOffsets = DescribeShareGroupOffsetsResponse["groups"][number];
type TopicOffsets = GroupOffsets["topics"][number];
type PartitionOffsets = TopicOffsets["partitions"][number];

interface WantedTopic {
  readonly topic: TopicImage;
  readonly partitions: readonly number[];
}

const UNKNOWN = -1;
const NO_STATE: StateSummary = {
  stateEpoch: 0,
  leaderEpoch: 0,
  startOffset: UNKNOWN,
  deliveryCompleteCount: UNKNOWN,
};

export function describeShareGroupOffsetsEndpoint(services: DescribeServices): Endpoint {
  return endpoint(DescribeShareGroupOffsets, {
    handle: async (request, context) => {
      checkProtocolEnabled(services, "share");
      const { includeLocks } = request;
      const groups = await mapInSlices(services.clock, distinct(request.groups), (group) =>
        describe(services, context, { ...group, includeLocks }).catch((error: unknown) => {
          if (error instanceof Refusal) return rejected(group.groupId, error);
          throw error;
        }),
      );
      return { groups };
    },
    refuse: ({ groups }, refusal) => ({
      groups: groups.map(({ groupId }) => rejected(groupId, refusal)),
    }),
  });
}

/** Describes all topics of a group once, so that a small request cannot multiply them. */
function distinct(groups: readonly RequestedGroup[]): RequestedGroup[] {
  const whole = new Set<string>();
  return groups.filter(({ groupId, topics }) => {
    if (topics !== null) return true;
    const isFirst = !whole.has(groupId);
    whole.add(groupId);
    return isFirst;
  });
}

function rejected(groupId: string, { code, detail }: Refusal): GroupOffsets {
  return { groupId, topics: [], errorCode: code, errorMessage: detail ?? null };
}

/** With named topics, the group's coordinator is not involved. Rejects with Refusal. */
async function describe(
  services: DescribeServices,
  context: RequestContext,
  { groupId, topics: named, includeLocks }: RequestedGroup & { readonly includeLocks: boolean },
): Promise<GroupOffsets> {
  authorizeGroup(services, context, { operation: "Describe", groupId });
  const wanted = named === null ? await initializedTopics(services, context, groupId) : [];
  const unknown: TopicOffsets[] = [];
  const denied: TopicOffsets[] = [];
  const repeats = new RepeatLimit();
  for (const { topicName, partitions } of named ?? []) {
    const topic = resolveTopic(services, context, { operation: "Describe", name: topicName });
    if (typeof topic !== "string") {
      for (const partition of new Set(partitions)) repeats.add(topicName, partition);
      wanted.push({ topic, partitions });
      continue;
    }
    const failure = topic === "TOPIC_AUTHORIZATION_FAILED" ? { refused: topic } : undefined;
    (failure === undefined ? unknown : denied).push({
      topicName,
      topicId: ZERO_UUID,
      partitions: partitions.map((partition) => withoutOffsets(partition, failure)),
    });
  }
  let found = await offsetsOf(services, { groupId, includeLocks }, wanted);
  if (includeLocks)
    found = await mapInSlices(services.clock, found, (one) => withLocks(services, groupId, one));
  return { groupId, topics: [...found, ...unknown, ...denied], ...errorFields(undefined) };
}

/** Without the topics that the caller may not describe. */
async function initializedTopics(
  { groups, hooks, image }: DescribeServices,
  context: RequestContext,
  groupId: string,
): Promise<WantedTopic[]> {
  const { topics } = await groups.query(groupId, { type: "initializedSharePartitions", groupId });
  const isVisible = (topicId: Uuid): TopicImage | undefined => {
    const topic = image().topics.get(topicId);
    const resource = { type: "Topic", name: topic?.name ?? "" } as const;
    return topic !== undefined && hooks.allows(context, "Describe", resource) ? topic : undefined;
  };
  return topics.flatMap(({ topicId, partitions }) => {
    const topic = isVisible(topicId);
    return topic === undefined ? [] : [{ topic, partitions }];
  });
}

async function offsetsOf(
  services: DescribeServices,
  { groupId, includeLocks }: { readonly groupId: string; readonly includeLocks: boolean },
  wanted: readonly WantedTopic[],
): Promise<TopicOffsets[]> {
  // Later slices do not wait for the retries of an outage again.
  let outage: Refused | undefined;
  const summarize = async (topic: TopicImage, partition: number) => {
    const summary: CallOutcome<StateSummary> =
      topic.partitions[partition] === undefined
        ? NO_STATE
        : (outage ??
          (await services.shareState.summary({ groupId, topicId: topic.id, partition })));
    if (isRefused(summary) && summary.refused === "COORDINATOR_NOT_AVAILABLE") outage = summary;
    return { topic, partition, summary };
  };
  const lists = wanted.map(({ topic, partitions }) =>
    Array.from(new Set(partitions), (partition) => ({ topic, partition })),
  );
  const summaries = await mapInSlices(services.clock, lists.flat(), ({ topic, partition }) =>
    summarize(topic, partition),
  );
  const byTopic = perTopic(lists, ({ length }) => length, summaries).map(([, own]) => own);
  // The end offsets are read second, so that the lag of an active group is not negative.
  const ends = await endOffsets(
    services,
    summaries.filter(({ summary }) => hasLag(summary)),
  );
  return wanted.map(({ topic }, i) => ({
    topicName: topic.name,
    topicId: topic.id,
    partitions: (byTopic[i] ?? []).map((one) => ({
      ...offsets(one.partition, one.summary, ends.get(one)),
      ...(includeLocks && { finishedOffsets: finishedOffsetsOf(one.summary) }),
    })),
  }));
}

async function withLocks(
  { shares }: DescribeServices,
  groupId: string,
  topic: TopicOffsets,
): Promise<TopicOffsets> {
  const { topicId } = topic;
  const calls = topic.partitions.map(({ partitionIndex: partition }) => ({ topicId, partition }));
  const outcomes = calls.length === 0 ? [] : await shares.locks(calls, { groupId });
  const partitions = topic.partitions.map((one, i) => {
    const locks = outcomes[i];
    if (locks === undefined || isRefused(locks)) return one;
    const { acquiredRecords, firstWaitingOffset } = locks;
    return { ...one, acquiredRecords, firstWaitingOffset: BigInt(firstWaitingOffset) };
  });
  return { ...topic, partitions };
}

function finishedOffsetsOf(summary: CallOutcome<StateSummary>): bigint {
  if (isRefused(summary)) return -1n;
  return BigInt(Math.max(0, summary.startOffset) + Math.max(0, summary.deliveryCompleteCount));
}

function hasLag(summary: CallOutcome<StateSummary>): boolean {
  if (isRefused(summary)) return false;
  return summary.startOffset !== UNKNOWN && summary.deliveryCompleteCount !== UNKNOWN;
}

function offsets(
  partitionIndex: number,
  summary: CallOutcome<StateSummary>,
  end: EndOffset | undefined,
): PartitionOffsets {
  // Kafka hides all errors of the share coordinator, so an outage looks like an empty group.
  if (isRefused(summary)) {
    const isOutage = summary.refused === "COORDINATOR_NOT_AVAILABLE";
    return withoutOffsets(partitionIndex, isOutage ? summary : undefined);
  }
  if (end !== undefined && isRefused(end)) return withoutOffsets(partitionIndex, end);
  const { startOffset, leaderEpoch, deliveryCompleteCount } = summary;
  const lag = end === undefined ? UNKNOWN : end.offset - startOffset - deliveryCompleteCount;
  const numbers = { startOffset: BigInt(startOffset), leaderEpoch, lag: BigInt(lag) };
  return { partitionIndex, ...numbers, ...errorFields(undefined) };
}

function withoutOffsets(partitionIndex: number, failure: Refused | undefined): PartitionOffsets {
  return { partitionIndex, startOffset: -1n, leaderEpoch: 0, lag: -1n, ...errorFields(failure) };
}
