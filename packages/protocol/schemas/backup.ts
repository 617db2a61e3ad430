// The stored form of backups: see packages/tiered/backup/README.md. The backup APIs share these
// structures. A new field must be tagged, so that older releases still read the objects.

import {
  array,
  boolean,
  bytes,
  type Decoded,
  float64,
  int32,
  type MessageOf,
  schema,
  string,
  struct,
  uuid,
} from "../schema/mod.ts";

/** An offset, size or Unix time in ms. Like the numbers in manifests, it is exact below 2^53. */
export const quantity = float64;

export const OBJECT_REF = { name: string, sizeBytes: int32 };

export const POINT_SUMMARY = {
  id: int32,
  /** The point has every record that was committed before this time. */
  startedMs: quantity,
  completedMs: quantity,
  topicCount: int32,
  partitionCount: int32,
  /** The number of partitions with `missedOffsets`. */
  shortenedPartitions: int32,
  /** The size of all record batches, including those shared with earlier points. */
  sizeBytes: quantity,
  /** The part of `sizeBytes` that was uploaded for this point. */
  uploadedBytes: quantity,
  /** The length of the point's `skippedTopics`. */
  skippedTopicCount: int32.default(0).tag(0),
  /** Whether a broker's verification has found a missing or corrupt object. Only in the catalog. */
  isDamaged: boolean.default(false).tag(1),
};

export const BACKED_UP_PARTITION = {
  leaderEpoch: int32,
  startOffset: quantity,
  /** How far retention or DeleteRecords raised `startOffset` after the point began. */
  missedOffsets: quantity,
  /** The high watermark at the time of the upload. */
  endOffset: quantity,
  sizeBytes: quantity,
  uploadedBytes: quantity,
  /** Null if the two offsets are equal. */
  manifest: struct(OBJECT_REF).nullable(),
  /** For plans only: it lacks transactions whose markers were written but not yet committed. */
  openTransactions: array({ producerId: quantity, firstOffset: quantity }),
};

const BACKED_UP_TOPIC = {
  name: string,
  topicId: uuid,
  /** The values that the topic took from broker configs, for the keys that decide what it keeps. */
  inheritedConfigs: array({ name: string, value: string }),
  partitions: array(BACKED_UP_PARTITION),
};

export const BACKED_UP_GROUP = {
  groupId: string,
  /** As in ListGroups: classic, consumer, share or streams. */
  type: string,
  protocolType: string,
  /** Committed offsets; for a share group, start offsets with epoch -1 and empty metadata. */
  offsets: array({
    topic: string,
    partition: int32,
    offset: quantity,
    leaderEpoch: int32,
    metadata: string,
    /** The ranges beyond the offset that a share group has acknowledged or archived. */
    finished: array({ firstOffset: quantity, lastOffset: quantity }),
  }),
};

export const BackupPointSchema = schema({
  name: "BackupPoint",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    clusterId: string,
    summary: struct(POINT_SUMMARY),
    topics: array(BACKED_UP_TOPIC),
    /** The topics that were deleted before their upload, or were still being restored. */
    skippedTopics: array(string),
    groups: array(BACKED_UP_GROUP),
    /** The metadata records without secrets, each preceded by its size as an int32. */
    metadata: bytes,
    /** The other metadata records, encrypted. */
    sealedSecrets: bytes,
  },
});

const CATALOG_ENTRY = { ...POINT_SUMMARY, object: struct(OBJECT_REF) };

const PENDING_POINT = {
  id: int32,
  startedMs: quantity,
  /** The newest complete point when this one began; null for a full backup. */
  previous: struct(OBJECT_REF).nullable(),
};

export const BackupCatalogSchema = schema({
  name: "BackupCatalog",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    nextId: int32,
    /** When the latest point began, even if it was cancelled or deleted. */
    lastStartedMs: quantity,
    /** Some directory and topic ids at that time. They tell clusters with the same id apart. */
    lineage: array(uuid),
    pending: struct(PENDING_POINT).nullable(),
    /** The complete points, oldest first. */
    points: array(CATALOG_ENTRY),
    /** The points with lower ids were found by a repair, and may include deleted ones. */
    rebuiltBelowId: int32.default(0).tag(0),
    /** The points with lower ids may share the objects of a damaged one. None is continued. */
    suspectBelowId: int32.default(0).tag(1),
  },
});

export type ObjectRef = Decoded<typeof OBJECT_REF>;
export type PointSummary = Decoded<typeof POINT_SUMMARY>;
export type BackedUpPartition = Decoded<typeof BACKED_UP_PARTITION>;
export type BackedUpTopic = Decoded<typeof BACKED_UP_TOPIC>;
export type BackedUpGroup = Decoded<typeof BACKED_UP_GROUP>;
export type BackupPoint = MessageOf<typeof BackupPointSchema>;
export type CatalogEntry = Decoded<typeof CATALOG_ENTRY>;
export type PendingPoint = Decoded<typeof PENDING_POINT>;
export type BackupCatalog = MessageOf<typeof BackupCatalogSchema>;

/** Whether the newest point is damaged, or may share objects with one that is. */
export function needsFullPoint({ points, suspectBelowId }: BackupCatalog): boolean {
  return (points.at(-1)?.id ?? Infinity) < suspectBelowId;
}
