// Commits and fetches the offsets of a group, for its members and for admin clients.

import { safeInteger, type TopicPartition, type Uuid, ZERO_UUID } from "@odradek/base";
import { errorCode } from "@odradek/protocol/errors";
import { OffsetCommit } from "@odradek/protocol/messages/offset_commit";
import { OffsetFetch } from "@odradek/protocol/messages/offset_fetch";
import { findIn } from "../cluster/answered.ts";
import { type BrokerRefused, noAnswer, refusalOf, throwIfRefused } from "../refused.ts";
import type { Coordinator } from "../cluster/coordinator.ts";
import { checkArray, wrongArgument } from "../settings.ts";

/** The last version that names topics by name instead of id. */
const BY_NAME_MAX = 9;
const BY_ID_VERSION = 10;
/** The first version for several groups at once (KIP-709). */
const GROUPS_SINCE = 8;
/** The first version that can refuse offsets that a transaction is about to change (KIP-447). */
const STABLE_SINCE = 7;

/** An offset of a group in one partition. */
export interface GroupOffset extends TopicPartition {
  /** The next offset to consume: that of the last processed record plus one. */
  readonly offset: number;
  /** Leader epoch of the last processed record (KIP-320). Default: -1, which means unknown. */
  readonly leaderEpoch?: number;
  /** A string to store with the offset. Default: empty. */
  readonly metadata?: string;
}

/** Throws Fault "configuration" for an invalid offset. A negative one would erase the commit. */
export function checkOffsets(offsets: readonly GroupOffset[]): void {
  checkArray("offsets", offsets);
  const isIndex = (value: number): boolean => Number.isSafeInteger(value) && value >= 0;
  for (const one of offsets) {
    if (typeof one?.topic === "string" && isIndex(one.partition) && isIndex(one.offset)) continue;
    throw wrongArgument("offset", one, "{ topic, partition, offset } with integers >= 0");
  }
}

/** The member that commits offsets. Without one, the group must be empty. */
export interface Committer {
  readonly memberId: string;
  readonly instanceId: string | null;
  /** The generation, or with the consumer protocol the member epoch. */
  readonly generation: number;
  /** The ids under which topics were assigned; only the consumer protocol has them. */
  readonly topicIds?: ReadonlyMap<string, Uuid>;
}

export const NOBODY: Committer = { memberId: "", instanceId: null, generation: -1 };

/**
 * Whether the offsets can be committed by topic id. By name, those of a deleted topic would be
 * stored for a new topic of the same name, whose first records the group would then skip.
 */
export function hasTopicIds(offsets: readonly GroupOffset[], { topicIds }: Committer): boolean {
  return topicIds !== undefined && offsets.every(({ topic }) => topicIds.has(topic));
}

/** The error of one partition in a commit response. A deleted topic needs no offset. */
export function commitRefusalOf(code: number): BrokerRefused | undefined {
  return code === errorCode("UNKNOWN_TOPIC_ID") ? undefined : refusalOf(code);
}

/** The topics of an OffsetCommit or TxnOffsetCommit request. */
export function offsetsByTopic(offsets: readonly GroupOffset[], { topicIds }: Committer = NOBODY) {
  return [...Map.groupBy(offsets, ({ topic }) => topic)].map(([name, some]) => ({
    name,
    topicId: topicIds?.get(name) ?? ZERO_UUID,
    partitions: some.map(({ partition, offset, leaderEpoch = -1, metadata = "" }) => ({
      partitionIndex: partition,
      committedOffset: BigInt(offset),
      committedLeaderEpoch: leaderEpoch,
      committedMetadata: metadata,
    })),
  }));
}

/** Commits offsets in one request. Throws BrokerRefused if the request as a whole is refused. */
export async function commitOffsets<O extends GroupOffset>(
  coordinator: Coordinator,
  offsets: readonly O[],
  committer: Committer = NOBODY,
): Promise<Map<O, true | BrokerRefused>> {
  const { memberId, instanceId, generation, topicIds } = committer;
  const versionMax = hasTopicIds(offsets, committer) ? BY_ID_VERSION : BY_NAME_MAX;
  const answer = await coordinator.ask(OffsetCommit, {
    groupId: coordinator.key,
    generationIdOrMemberEpoch: generation,
    memberId,
    ...(instanceId === null ? {} : { groupInstanceId: instanceId }),
    topics: offsetsByTopic(offsets, committer),
  }, { versionMax });
  const told = findIn(
    answer.topics.map(({ name, topicId, partitions: parts }) => ({ name, topicId, parts })),
    ({ partitionIndex }) => partitionIndex,
  );
  return new Map(offsets.map((one) => {
    const part = told(one, topicIds?.get(one.topic));
    return [one, part === undefined ? noAnswer() : commitRefusalOf(part.errorCode) ?? true];
  }));
}

/** A committed offset of a group. */
export type CommittedOffset = Required<GroupOffset>;

/**
 * The committed offsets of these partitions, by default of all, in one request. `requireStable`:
 * throws BrokerRefused UNSTABLE_OFFSET_COMMIT while a transaction is about to change one.
 */
export async function fetchOffsets(
  coordinator: Coordinator,
  partitions?: readonly TopicPartition[],
  { requireStable = false }: { readonly requireStable?: boolean } = {},
): Promise<CommittedOffset[]> {
  const { key: groupId } = coordinator;
  const topics = partitions &&
    [...Map.groupBy(partitions, ({ topic }) => topic)].map(([name, some]) => ({
      name,
      partitionIndexes: some.map(({ partition }) => partition),
    }));
  const answer = await coordinator.ask(OffsetFetch, (version) => ({
    ...(version < GROUPS_SINCE
      ? { groupId, topics: topics ?? null }
      : { groups: [{ groupId, topics: topics ?? null }] }),
    ...(version < STABLE_SINCE ? {} : { requireStable }),
  }), { versionMax: BY_NAME_MAX });
  const group = answer.groups[0] ?? answer;
  throwIfRefused(group.errorCode);
  return group.topics.flatMap(({ name, partitions: some }) =>
    some.flatMap((one): CommittedOffset[] => {
      throwIfRefused(one.errorCode);
      if (one.committedOffset < 0n) return [];
      return [{
        topic: name,
        partition: one.partitionIndex,
        offset: safeInteger(one.committedOffset),
        leaderEpoch: one.committedLeaderEpoch,
        metadata: one.metadata ?? "",
      }];
    })
  );
}
