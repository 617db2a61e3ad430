// The APIs of online backup. They are this project's own, and ApiVersions does not list them.
// Clients send theirs to the backup coordinator: the live broker with the lowest id among those
// with `odradek.backup.enable`.

import {
  api,
  array,
  boolean,
  bytes,
  int8,
  int16,
  int32,
  string,
  struct,
  uuid,
} from "../../schema/mod.ts";
import {
  BACKED_UP_GROUP,
  BACKED_UP_PARTITION,
  HOLDERS,
  OBJECT_REF,
  POINT_SUMMARY,
  quantity,
} from "../../schemas/backup.ts";

const OUTCOME = {
  throttleTimeMs: int32.default(0),
  errorCode: int16.default(0),
  errorMessage: string.nullable().default(null),
};

/** The coordinator responds from memory, except once for an incomplete point. */
export const DescribeBackups = api({
  key: 30_107,
  name: "DescribeBackups",
  versions: [0, 0],
  flexibleSince: 0,
  request: {},
  response: {
    ...OUTCOME,
    /** 0: there is no schedule. */
    intervalMs: quantity.default(0),
    /** -1: points do not expire. */
    retentionMs: quantity.default(0),
    /** The id of the next point; 0 if the catalog cannot be read, so that `points` is unknown. */
    nextId: int32.default(0),
    /** Oldest first. */
    points: array(POINT_SUMMARY),
    /** The counts restart when another coordinator takes over. */
    running: struct({
      id: int32,
      startedMs: quantity,
      partitionCount: int32,
      completedPartitions: int32,
      uploadedBytes: quantity,
      /** Whether `problem` concerns this point, rather than a sweep. */
      isDelayed: boolean.default(false).tag(0),
    }).nullable(),
    /** A failure that is being retried. */
    problem: string.nullable().default(null),
    /** Whether the newest point is damaged, or may share objects with one that is. */
    needsFullPoint: boolean.default(false).tag(0),
    /** Present while an earlier, longer retention still applies. */
    grace: struct({ retentionMs: quantity, untilMs: quantity }).nullable().default(null).tag(1),
    /** The first few exceptions of the newest point, as sentences. */
    exceptions: array(string).tag(2),
  },
});

/** All changes are idempotent. */
export const AlterBackups = api({
  key: 30_108,
  name: "AlterBackups",
  versions: [0, 0],
  flexibleSince: 0,
  request: {
    /** A point begins only if this is the next id, and no other point is in progress. */
    pointId: int32,
    /** Whether the point is deleted or cancelled, rather than begun. */
    isDeletion: boolean.default(false),
    /** Whether the new point shares no objects with earlier ones. */
    isFull: boolean.default(false),
    /** 1 holds the point, and -1 releases it. The two flags are then ignored. */
    hold: int8.default(0).tag(0),
    /** As in the point's `holders`. */
    holder: string.default(HOLDERS.operator).tag(1),
  },
  response: OUTCOME,
});

/** `partition` counts through all topics of the point. Both numbers are 0 at first. */
const CURSOR = { partition: int32, offset: quantity };

/** Checks a point's objects for a few seconds. */
export const VerifyBackup = api({
  key: 30_109,
  name: "VerifyBackup",
  versions: [0, 0],
  flexibleSince: 0,
  request: {
    pointId: int32,
    from: struct(CURSOR),
    /** Whether all records are downloaded. Otherwise only indexes and sizes are checked. */
    isDeep: boolean,
  },
  response: {
    ...OUTCOME,
    segments: int32.default(0),
    bytes: quantity.default(0),
    problems: array(string),
    /** Null at the end of the point. */
    next: struct(CURSOR).nullable(),
  },
});

const POSITION = { stableOffset: quantity, highWatermark: quantity };

/** The steps of a point's cut through transactions: see packages/tiered/backup/README.md. */
export const CUT_STEPS = { none: 0, before: 1, cut: 2, after: 3 } as const;

/** The coordinator polls leaders with it. An upload stops if it is no longer polled. */
export const BackUpPartitions = api({
  key: 30_110,
  name: "BackUpPartitions",
  versions: [0, 0],
  flexibleSince: 0,
  request: {
    pointId: int32,
    /** Identifies one step of one coordinator, which must not get the results of an earlier one. */
    runId: uuid,
    partitions: array({
      topicId: uuid,
      partition: int32,
      leaderEpoch: int32,
      /** The partition's manifest in the previous point. */
      previous: struct(OBJECT_REF).nullable(),
      /** The rest of its state in that point. */
      previousLog: struct(BACKED_UP_PARTITION).nullable().default(null).tag(0),
      /** Whether the coordinator has found all objects of `previous` in a listing. */
      isPreviousListed: boolean.default(false).tag(1),
      /** One of `CUT_STEPS`. */
      step: int8.default(CUT_STEPS.none).tag(2),
      /** The partition's position before the cut; null if there is no cut. */
      beforeCut: struct(POSITION).nullable().default(null).tag(3),
    }),
  },
  response: {
    ...OUTCOME,
    /** The end offset of the metadata that the broker has received. */
    metadataOffset: quantity.default(0),
    /** In the order of the request. All that can be null is null while work is in progress. */
    partitions: array({
      problem: string.nullable().default(null),
      /** For `__transaction_state`: the committed transactions that still lack markers. */
      committing: array(string).nullable(),
      /** For `__consumer_offsets`. */
      groups: array(BACKED_UP_GROUP).nullable(),
      /** For other topics. */
      log: struct(BACKED_UP_PARTITION).nullable(),
      /** The bytes uploaded since the previous response. */
      uploadedBytes: quantity.default(0),
      /** A failure of the store, which the upload in progress is retrying. */
      delay: string.nullable().default(null).tag(0),
      /** Whether `problem` is one of the store, and so says nothing about the partition. */
      isStoreProblem: boolean.default(false).tag(1),
      /** With `committing`: the coordinator's clock, and its producers up to that time. */
      coordinator: struct({
        leaderEpoch: int32,
        timeMs: quantity,
        /** The wall clock minus the monotonic clock. */
        clockOriginMs: quantity,
        /** The time of the wall clock's last known step, or 0. */
        clockStepMs: quantity,
        producerIds: array(quantity),
      })
        .nullable()
        .default(null)
        .tag(2),
      /** For the steps `before` and `after`. */
      position: struct(POSITION).nullable().default(null).tag(3),
      /** For the step `after` of `__consumer_offsets`: what was committed since `beforeCut`. */
      transactionalOffsets: array({
        producerId: quantity,
        /** The timestamp of the commit marker. */
        timestamp: quantity,
        groupId: string,
        topic: string,
        partition: int32,
        offset: quantity,
        leaderEpoch: int32,
        metadata: string,
      }).tag(4),
      /** With `log`: whether records after the cut may have replaced others in compaction. */
      isCompactedPastCut: boolean.default(false).tag(5),
    }),
    /** Identifies the broker's own bucket for backups; empty if they use that of tiered storage. */
    storeId: string.default("").tag(0),
    /** An HMAC of `runId` with `odradek.backup.secret`. */
    secretProof: bytes.nullable().default(null).tag(1),
  },
});
