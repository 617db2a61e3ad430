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
import { withPartition, resolveTopic } from "./topics.ts";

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

export async function commitOffsets(
  services: Pick<Services, "hooks" | "image">,
  context: RequestContext,
  { topics, isById, keep }: OffsetsToCommit,
): Promise<CommitTopicAnswer[]> {
  /** For each partition of the request; undefined if it is among `offsets`. */
  const rejections: (ErrorName | undefined)[] = [];
  const offsets: OffsetToCommit[] = [];
  for (const { name, topicId, partitions } of topics) {
    if (partitions.length === 0) continue;
    const access = { operation: "Read", name, id: isById ? topicId : undefined } as const;
    const resolved = resolveTopic(services, context, access);
    for (const one of partitions) {
      const topic = withPartition(resolved, one.partitionIndex);
      rejections.push(typeof topic === "string" ? topic : undefined);
      if (typeof topic !== "string") offsets.push(offsetOf(topic, one));
    }
  }
  let stored: CommittedReply["errors"] = [];
  let failure: ErrorName | undefined;
  if (offsets.length > OFFSETS_MAX) failure = "INVALID_COMMIT_OFFSET_SIZE";
  else if (offsets.length > 0) {
    try {
      stored = (await keep(offsets)).errors;
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      failure = error.error;
    }
  }
  let next = 0;
  let nextStored = 0;
  return commitAnswers(
    topics,
    () => rejections[next++] ?? failure ?? stored[nextStored++] ?? "NONE",
  );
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
