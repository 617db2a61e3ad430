// What OffsetCommit and TxnOffsetCommit have in common: each partition is judged for itself, then
// the group's coordinator keeps what is left.

import type { Uuid } from "@odradek/base";
import type { TopicImage } from "@odradek/metadata";
import type { RequestContext } from "@odradek/network";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import type { OffsetCommitRequest } from "@odradek/protocol/messages/offset_commit";
import { Refusal } from "@odradek/protocol/refusal";
import type { CommittedReply, OffsetToCommit } from "../groups/commands.ts";
import type { Services } from "./services.ts";
import { withPartition, resolveTopic, type TopicError } from "./topics.ts";

export type CommitTopic = OffsetCommitRequest["topics"][number];
type CommitPartition = CommitTopic["partitions"][number];

export interface CommitTopicAnswer {
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitions: readonly {
    readonly partitionIndex: number;
    readonly errorCode: number;
  }[];
}

export interface OffsetsToCommit {
  readonly topics: readonly CommitTopic[];
  /** Whether the request names topics by id. */
  readonly isById: boolean;
  /** Asks the group's coordinator. What it refuses, it refuses for all that is left. */
  keep(offsets: readonly OffsetToCommit[]): Promise<CommittedReply>;
}

/** A commit is one batch, which has at most 20,000 offsets at the default `message.max.bytes`. */
const OFFSETS_MAX = 100_000;

/** One partition of the request, and what becomes of it. */
interface Part {
  error: ErrorName | undefined;
  readonly offset: OffsetToCommit | undefined;
}

export async function commitOffsets(
  services: Pick<Services, "hooks" | "image">,
  context: RequestContext,
  { topics, isById, keep }: OffsetsToCommit,
): Promise<CommitTopicAnswer[]> {
  const parts: Part[] = [];
  for (const { name, topicId, partitions } of topics) {
    const access = { operation: "Read", name, id: isById ? topicId : undefined } as const;
    for (const one of partitions) {
      parts.push(prepared(resolveTopic(services, context, access), one));
    }
  }
  const left = parts.filter(({ offset }) => offset !== undefined);
  const offsets = left.map(({ offset }) => offset as OffsetToCommit);
  if (offsets.length > OFFSETS_MAX) {
    for (const part of left) part.error = "INVALID_COMMIT_OFFSET_SIZE";
  } else if (offsets.length > 0) {
    const outcomes = await outcomesOf(keep(offsets));
    left.forEach((part, i) => (part.error = outcomes(i)));
  }
  let next = 0;
  return commitAnswers(topics, () => parts[next++]?.error ?? "NONE");
}

/** `errorOf` is asked for each partition, in order. Topics without any are not told. */
export function commitAnswers(
  asked: readonly CommitTopic[],
  errorOf: () => ErrorName,
): CommitTopicAnswer[] {
  const topics = asked.filter(({ partitions }) => partitions.length > 0);
  return topics.map(({ name, topicId, partitions }) => ({
    name,
    topicId,
    partitions: partitions.map(({ partitionIndex }) => {
      return { partitionIndex, errorCode: errors[errorOf()].code };
    }),
  }));
}

async function outcomesOf(
  keeping: Promise<CommittedReply>,
): Promise<(i: number) => ErrorName | undefined> {
  try {
    const { errors: outcomes } = await keeping;
    return (i) => outcomes[i];
  } catch (error) {
    if (error instanceof Refusal) return () => error.error;
    throw error;
  }
}

function prepared(resolved: TopicImage | TopicError, partition: CommitPartition): Part {
  const topic = withPartition(resolved, partition.partitionIndex);
  if (typeof topic === "string") return { error: topic, offset: undefined };
  return { error: undefined, offset: offsetOf(topic, partition) };
}

function offsetOf(
  { id, name }: TopicImage,
  { partitionIndex, committedOffset, committedLeaderEpoch, committedMetadata }: CommitPartition,
): OffsetToCommit {
  return {
    topic: name,
    topicId: id,
    partition: partitionIndex,
    offset: committedOffset,
    leaderEpoch: committedLeaderEpoch,
    metadata: committedMetadata ?? "",
  };
}
