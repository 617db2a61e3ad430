// The values of extension state, and their stored formats.

import { isUuid, type Uuid } from "@odradek/base";
import type { LinkSettings, MirrorUpdate } from "@odradek/protocol/messages/odradek/mirrors";
import { parseTopicPolicy } from "../configs/topic_policies.ts";
import {
  arrayOf,
  boolean,
  type ValueCodec,
  jsonCodec,
  listCodec,
  matching,
  number,
  objectOf,
  string,
  uuid,
} from "./codec.ts";

export interface MirrorLink {
  readonly name: string;
  readonly settings: LinkSettings;
  readonly isPaused: boolean;
  /** After a cutover of the whole link, it copies no new topics, ACLs or quotas. */
  readonly isClosed: boolean;
  /** Whether its source has mirrored this cluster before. */
  readonly isReversed?: boolean | undefined;
}

export interface Mirror {
  readonly link: string;
  /** Zero if the source has no topic ids. */
  readonly sourceTopicId: Uuid;
  /** The first local leader epoch. Every mirrored batch has a lower one. */
  readonly firstEpoch: number;
  readonly createdMs: number;
  /** Only if a switch made it a mirror in place: when it last had all of the source's records. */
  readonly completeMs?: number | undefined;
  /** `completeMs` does not apply to these partitions, which began again with a first copy. */
  readonly emptyPartitions?: readonly number[] | undefined;
  /** It is stored because retention at the source can erase the evidence. */
  readonly haltReason?: string | undefined;
  /** The copied configs that the source's topic has from its brokers. */
  readonly inheritedKeys?: readonly string[] | undefined;
  /** The configs that it inherited as the primary, and that the source has as its own. */
  readonly formerlyInheritedKeys?: readonly string[] | undefined;
}

/**
 * A topic that its link copies again only in a resync. Its id must not be reused after a deletion,
 * because a stopped broker would take its old replica for one of the new topic.
 */
export interface DetachedTopic {
  /** False: the topic was here before the link, as in a failback. */
  readonly isPromoted: boolean;
  readonly sourceTopicId: Uuid;
  /** The sum of the end offsets at the cutover; -1 if unknown. */
  readonly endOffsetSum: number;
  readonly cutoverMs?: number | undefined;
  /** Set if the topic was compacted at the cutover, or at any time since. */
  readonly wasCompacted?: boolean | undefined;
  /** The lowest `delete.retention.ms` that was replaced since the cutover. */
  readonly deleteRetentionMsMin?: number | undefined;
}

/** A group whose offsets its link cannot copy. */
export interface UncopiedGroup {
  /** Empty for groups that the link cannot name. */
  readonly groupId: string;
  readonly cause: string;
  readonly sinceMs: number;
}

/** Keeps the producers out of a topic that is about to become a mirror. */
export interface Fence {
  /** Random. It is part of the name of the topic in which a switch saves records. */
  readonly id: string;
  /** No replica leads before it is truncated to its offset. */
  readonly endOffsets: readonly (readonly [partition: number, endOffset: number])[];
}

/** It keeps a fence below the 32,767 bytes of a config value. */
export const TRUNCATIONS_MAX = 1000;

export type IdRange = readonly [first: number, end: number];

export type MirroredQuota = NonNullable<MirrorUpdate["quotas"]>[number];

export interface RetiredPrefix {
  readonly topicId: Uuid;
  readonly tieringId: string;
}

export const LINK_CODEC: ValueCodec<MirrorLink> = jsonCodec(
  objectOf<MirrorLink>({
    name: string,
    settings: objectOf<LinkSettings>({
      sourceClusterId: string,
      topicPattern: string,
      excludedTopicPattern: string,
      groupPattern: string,
      copiesAcls: boolean,
      copiesQuotas: boolean,
      followsLogStart: boolean,
      bytesPerSecond: number,
      replicationFactor: number,
      topicConfigs: arrayOf(objectOf({ name: string, value: string })),
      excludedGroupPattern: matching((value) => value === undefined || typeof value === "string"),
      startTimeMs: matching((value) => value === undefined || typeof value === "number"),
    }),
    isPaused: boolean,
    isClosed: boolean,
    isReversed: matching((value) => value === undefined || typeof value === "boolean"),
  }),
);

const OPTIONAL_KEYS = matching(
  (value) =>
    value === undefined || (Array.isArray(value) && value.every((key) => typeof key === "string")),
);

export const MIRROR_CODEC: ValueCodec<Mirror> = jsonCodec(
  objectOf<Mirror>({
    link: string,
    sourceTopicId: uuid,
    firstEpoch: matching(Number.isInteger),
    createdMs: number,
    completeMs: matching((value) => value === undefined || typeof value === "number"),
    emptyPartitions: matching(
      (value) => value === undefined || (Array.isArray(value) && value.every(Number.isInteger)),
    ),
    haltReason: matching((value) => value === undefined || typeof value === "string"),
    inheritedKeys: OPTIONAL_KEYS,
    formerlyInheritedKeys: OPTIONAL_KEYS,
  }),
);

export const DETACHED_TOPIC_CODEC: ValueCodec<DetachedTopic> = jsonCodec(
  objectOf<DetachedTopic>({
    isPromoted: boolean,
    sourceTopicId: uuid,
    endOffsetSum: number,
    cutoverMs: matching((value) => value === undefined || typeof value === "number"),
    wasCompacted: matching((value) => value === undefined || typeof value === "boolean"),
    deleteRetentionMsMin: matching((value) => value === undefined || typeof value === "number"),
  }),
);

export const UNCOPIED_GROUPS_CODEC: ValueCodec<readonly UncopiedGroup[]> = jsonCodec(
  arrayOf(objectOf<UncopiedGroup>({ groupId: string, cause: string, sinceMs: number })),
);

const QUOTA_JSON: ValueCodec<MirroredQuota> = jsonCodec(
  objectOf<MirroredQuota>({
    entity: arrayOf(
      objectOf({
        entityType: string,
        entityName: matching((value) => value === null || typeof value === "string"),
      }),
    ),
    key: string,
    value: matching((value) => value === null || typeof value === "number"),
  }),
);

/** A quota can be Infinity, which JSON stores as null. */
export const QUOTA_CODEC: ValueCodec<MirroredQuota> = {
  encode: QUOTA_JSON.encode,
  decode(text, version) {
    const decoded = QUOTA_JSON.decode(text, version);
    if (!decoded.ok) return decoded;
    return { ok: true, value: { ...decoded.value, value: decoded.value.value ?? Infinity } };
  },
};

const INTEGER_PAIRS = arrayOf(
  matching((one) => Array.isArray(one) && one.length === 2 && one.every(Number.isInteger)),
);

export const ID_RANGES_CODEC: ValueCodec<readonly IdRange[]> = jsonCodec(INTEGER_PAIRS);

export const FENCE_CODEC: ValueCodec<Fence> = jsonCodec(
  objectOf<Fence>({ id: string, endOffsets: INTEGER_PAIRS }),
);

export const PREFIXES_CODEC: ValueCodec<readonly RetiredPrefix[]> = listCodec<RetiredPrefix>(
  "TOPIC_ID/TIERING_ID",
  (entry) => {
    const [topicId = "", tieringId = "", ...rest] = entry.split("/");
    const isValid = isUuid(topicId) && isUuid(tieringId) && rest.length === 0;
    return isValid ? { topicId, tieringId } : undefined;
  },
  ({ topicId, tieringId }) => `${topicId}/${tieringId}`,
);

export const MOVES_CODEC: ValueCodec<readonly string[]> = listCodec(
  "TOPIC:PARTITION or RATE=BYTES",
  (entry) => (/^.+[:=]\d+$/.test(entry) ? entry : undefined),
);

export const BROKER_IDS_CODEC: ValueCodec<readonly number[]> = listCodec("a broker id", (entry) =>
  /^\d+$/.test(entry) ? Number(entry) : undefined,
);

/** A reference to a config provider is validated when a node resolves it. */
export const POLICIES_CODEC: ValueCodec<readonly string[]> = listCodec("a topic policy", (entry) =>
  entry.includes("${") || typeof parseTopicPolicy(entry) !== "string" ? entry : undefined,
);
