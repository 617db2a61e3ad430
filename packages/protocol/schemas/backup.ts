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
  /** The length of the point's `exceptions`. A point with any is incomplete. */
  exceptionCount: int32.default(0).tag(2),
  /** Whether retention and deletion must spare it. Only in the catalog. */
  isHeld: boolean.default(false).tag(3),
  /** When a broker last found all its records intact; 0 if none has. Only in the catalog. */
  verifiedMs: quantity.default(0).tag(4),
  /** Why it is held: `HOLDERS`, and the topics that restores are replacing. Only in the catalog. */
  holders: array(string).tag(5),
  /** The topics that were paused for their replacement, and of which it has all records. */
  savedTopicIds: array(uuid).tag(6),
};

/** The holders of a point other than restores. They are not valid topic names. */
export const HOLDERS = { operator: ":operator", repair: ":repair" } as const;

/** A `BatchFingerprint`. */
const LAST_BATCH = {
  crc: quantity,
  nextOffset: quantity,
  leaderEpoch: int32,
  maxTimestamp: quantity,
  identity: string.nullable(),
  isCleaned: boolean,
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
  /** The proof of its history. Without it, as from 0.4.0, the next point does not continue it. */
  lastBatch: struct(LAST_BATCH).nullable().default(null).tag(0),
  /** It shares no object with the points below this id. */
  firstPointId: int32.default(0).tag(1),
  /** Why it ends before the high watermark; null if it does not. */
  problem: string.nullable().default(null).tag(2),
  /** The largest timestamps of its first batch and of all batches; -1 if unknown. */
  firstTimestamp: quantity.default(-1).tag(3),
  maxTimestamp: quantity.default(-1).tag(4),
  /** Whether it has the records of an earlier point, which its leader has not confirmed. */
  isUnconfirmed: boolean.default(false).tag(5),
  /**
   * Its high watermarks before and after the point's `transactionCut`. Commit markers below the
   * first are restored, and those from the second on become aborts. Null: all are restored.
   */
  cutRange: struct({ startOffset: quantity, endOffset: quantity }).nullable().default(null).tag(6),
};

/**
 * A partition whose records, group offsets or transaction states a point lacks, at least in part.
 */
const POINT_EXCEPTION = { topic: string, partition: int32, problem: string };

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
    exceptions: array(POINT_EXCEPTION).tag(0),
    /** The topics that `odradek.backup.exclude.topics` matched. */
    excludedTopics: array(string).tag(1),
    /**
     * Within a `cutRange`, a commit marker is restored unless it is later than the time of its
     * producer's coordinator. Null if a broker of 0.5.0 or earlier took part in the point.
     */
    transactionCut: struct({
      coordinators: array({ timeMs: quantity, producerIds: array(quantity) }),
    })
      .nullable()
      .default(null)
      .tag(2),
  },
});

const CATALOG_ENTRY = {
  ...POINT_SUMMARY,
  object: struct(OBJECT_REF),
  /**
   * The id of its predecessor when its objects were last swept: 0 for none, -1 if they never were.
   */
  sweptAfterId: int32.default(-1).tag(100),
};

/** The value of `retentionMs` in a catalog that has not recorded one. */
export const UNKNOWN_RETENTION = -2;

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
    /** The finished points, oldest first. */
    points: array(CATALOG_ENTRY),
    /** The points with lower ids were found by a repair, and may include deleted ones. */
    rebuiltBelowId: int32.default(0).tag(0),
    /** The points with lower ids may share the objects of a damaged one. None is continued. */
    suspectBelowId: int32.default(0).tag(1),
    /** If it is not empty, the damage is limited to these partitions, and others are continued. */
    suspects: array({ topicId: uuid, partition: int32 }).tag(2),
    /** The retention that applies. */
    retentionMs: quantity.default(UNKNOWN_RETENTION).tag(3),
    /** A shorter retention that applies after its grace period. */
    shorterRetention: struct({ ms: quantity, sinceMs: quantity }).nullable().default(null).tag(4),
    /** A recent position of the background verification. */
    verification: struct({ pointId: int32, partition: int32, offset: quantity })
      .nullable()
      .default(null)
      .tag(5),
  },
});

export type ObjectRef = Decoded<typeof OBJECT_REF>;
export type PointSummary = Decoded<typeof POINT_SUMMARY>;
export type BackedUpPartition = Decoded<typeof BACKED_UP_PARTITION>;
export type PointException = Decoded<typeof POINT_EXCEPTION>;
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

export function exceptionText({ topic, partition, problem }: PointException): string {
  return `Partition ${topic}-${partition}: ${problem}`;
}
