// The APIs of mirroring. They are this project's own, and ApiVersions does not list them. None
// carries records, or the credentials of a source.

import { ZERO_UUID } from "@odradek/base";
import {
  api,
  array,
  boolean,
  float64,
  int16,
  int32,
  int8,
  type Request,
  type Response,
  string,
  struct,
  uuid,
} from "../../schema/mod.ts";
import { aclPlan } from "./mirror_sync.ts";

/** An offset, id, size or duration. It is exact below 2^53. */
const quantity = float64;

export const OUTCOME = {
  throttleTimeMs: int32.default(0),
  errorCode: int16.default(0),
  errorMessage: string.nullable().default(null),
};

const CONFIGS = array({ name: string, value: string });

export const SETTINGS = {
  /** Empty before the first contact with the source. */
  sourceClusterId: string,
  /** Patterns in RE2's syntax, which match whole names. */
  topicPattern: string,
  excludedTopicPattern: string,
  groupPattern: string,
  copiesAcls: boolean,
  copiesQuotas: boolean,
  followsLogStart: boolean,
  /** For each broker; 0: no limit. */
  bytesPerSecond: quantity,
  /** -1: the default of this cluster. */
  replicationFactor: int16,
  /** They override the source's. */
  topicConfigs: CONFIGS,
  excludedGroupPattern: string.default("").tag(0),
  /** A new, uncompacted partition is copied from this timestamp; -1: from its log start. */
  startTimeMs: quantity.default(-1).tag(1),
};

export const SOURCE_TOPIC = {
  name: string,
  /** Zero if the source has no topic ids. */
  topicId: uuid,
  partitionCount: int32,
  /** The highest of its partitions. */
  leaderEpoch: int32,
  /** The configs that its mirror must have. */
  configs: CONFIGS,
  /** The keys of `configs` that it has from its brokers. Null from release 0.5.0. */
  inherited: struct({ keys: array(string) })
    .nullable()
    .default(null)
    .tag(0),
};

/** `topic` is empty if the problem concerns the whole link. */
const PROBLEMS = array({ topic: string, message: string, isWarning: boolean });

const PARTITIONS = array({
  topic: string,
  topicId: uuid,
  partition: int32,
  leaderEpoch: int32,
  /** A `MirrorState`. */
  state: string,
  problem: string.nullable(),
  /** The offsets and `lagMs` are -1 if unknown. */
  startOffset: quantity,
  highWatermark: quantity,
  sourceStartOffset: quantity,
  sourceEndOffset: quantity,
  /** The mirror has committed everything that the source had this long ago. */
  lagMs: quantity,
  /** The leader epoch of the last committed batch. */
  lastEpoch: int32,
  openTransactions: int32,
  /** Some of the mirrored producer ids that this cluster has issued too. */
  sharedProducerIds: array(quantity),
  /** The partition is not known to have ever been complete. `lagMs` is then the mirror's age. */
  isFirstCopy: boolean.default(false).tag(0),
  /** The source's high watermark `lagMs` ago; -1 if unknown. */
  completeOffset: quantity.default(-1).tag(1),
  /** An `OldRecordsVerdict`; empty if the source has no older records. */
  oldRecords: string.default("").tag(2),
});

/**
 * Why a source has records below a mirror's start. `expired`: only segment boundaries differ, or
 * this cluster deleted them as the primary. `omitted`: by the link's settings. `unproven`: their
 * timestamps have expired, but the source may count retention from arrival. `kept`: none of these.
 */
export type OldRecordsVerdict = "unchecked" | "expired" | "omitted" | "unproven" | "kept";

export const MIRROR_STATES = ["halted", "unknown", "retrying", "paused", "mirroring"] as const;
export type MirrorState = (typeof MIRROR_STATES)[number];

/** Any broker responds for the whole cluster, without a request to a source. */
export const DescribeMirrors = api({
  key: 30_120,
  name: "DescribeMirrors",
  versions: [0, 0],
  flexibleSince: 0,
  request: {},
  response: {
    ...OUTCOME,
    links: array({
      name: string,
      settings: struct(SETTINGS),
      isPaused: boolean,
      isClosed: boolean,
      problems: PROBLEMS,
      partitions: PARTITIONS,
      promotedTopics: array(string),
    }),
  },
});

/** Between brokers: the mirrored partitions that one leads, and the problems that it has. */
export const PollMirror = api({
  key: 30_121,
  name: "PollMirror",
  versions: [0, 0],
  flexibleSince: 0,
  request: { link: string },
  response: { ...OUTCOME, problems: PROBLEMS, partitions: PARTITIONS },
});

/** Reads from the source what a link with these settings would copy. */
export const CheckMirror = api({
  key: 30_122,
  name: "CheckMirror",
  versions: [0, 0],
  flexibleSince: 0,
  request: { link: string, settings: struct(SETTINGS) },
  response: {
    ...OUTCOME,
    sourceClusterId: string.default(""),
    topics: array(SOURCE_TOPIC),
    problems: PROBLEMS,
    /** An estimate for one replica of the topics that are not mirrored yet; -1 if unknown. */
    bytesToCopy: quantity.default(-1).tag(0),
    /** In the responding broker's log directories, without their reserve; -1 if unknown. */
    freeBytes: quantity.default(-1).tag(1),
    /** The replication factor that new mirrors get; -1 if unknown. */
    replicationFactor: int16.default(-1).tag(2),
    /**
     * The existing mirrors that would follow the source, whether selected or not. `configs` is
     * empty if they are unknown. `startOffsets` are the source's, by partition, and are read only
     * with `followsLogStart`; -1 if unknown. Null without a source.
     */
    mirrors: array({ name: string, configs: CONFIGS, startOffsets: array(quantity) })
      .nullable()
      .default(null)
      .tag(3),
    /** Null unless the link copies ACLs. */
    acls: aclPlan.nullable().default(null).tag(20),
    /** Null if this cluster keeps the mirrors as closed as the source's ACLs do. */
    exposure: struct({
      hasAuthorizer: boolean,
      /** The protected topics that `allow.everyone.if.no.acl.found` would open. */
      openTopics: array(string),
      /** The topics that a principal may read here, although the source denies that. */
      undeniedTopics: array(string),
    })
      .nullable()
      .default(null)
      .tag(21),
  },
});

/** Makes a broker copy its share of the metadata now, and report what prevents a promotion. */
export const FlushMirror = api({
  key: 30_123,
  name: "FlushMirror",
  versions: [0, 0],
  flexibleSince: 0,
  request: {
    link: string,
    /** Unless 0, a group offset that has changed within this time is a problem. */
    quietMs: int32.default(0),
  },
  response: { ...OUTCOME, problems: PROBLEMS },
});

/** Makes the leader of a partition compare one slice of its log with the source's. */
export const VerifyMirror = api({
  key: 30_124,
  name: "VerifyMirror",
  versions: [0, 0],
  flexibleSince: 0,
  request: { link: string, topicId: uuid, partition: int32, offset: quantity },
  response: {
    ...OUTCOME,
    nextOffset: quantity.default(-1),
    highWatermark: quantity.default(-1),
    equalRecords: quantity.default(0),
    /** Records of a compacted topic that only one side still has. */
    compactedRecords: quantity.default(0),
    /** Local offsets that the source no longer retains. */
    skippedOffsets: quantity.default(0),
    /** Offsets of the source before the local log start, or after its high watermark. */
    uncopiedOffsets: quantity.default(0),
    /** Describes the difference at `nextOffset`. */
    difference: string.nullable().default(null),
  },
});

export type MirrorAction = "create" | "pause" | "resume" | "close" | "delete" | "detach" | "resync";

/** The `endOffsetSum` of a resync that discards a topic without a comparison. */
export const FORCED_RESYNC = -2;

/** An administrator's change of a link. Every action is idempotent. */
export const AlterMirror = api({
  key: 30_125,
  name: "AlterMirror",
  versions: [0, 0],
  flexibleSince: 0,
  request: {
    link: string,
    /** A `MirrorAction`. */
    action: string,
    /** For "create". */
    settings: struct(SETTINGS).nullable(),
    /** The local topic that "detach" makes writable, or that "resync" deletes. */
    topicId: uuid.default(ZERO_UUID),
    /** Unless empty, "detach" and "resync" require these epochs, by partition. */
    leaderEpochs: array(int32),
    /** For "detach": the sum of the end offsets; -1 if unknown. See `FORCED_RESYNC`. */
    endOffsetSum: quantity.default(-1),
    /** For "resync". */
    source: struct(SOURCE_TOPIC).nullable(),
    /** For "detach": the topic defaults on which all brokers agree. A controller lacks them. */
    defaults: CONFIGS.tag(0),
  },
  response: OUTCOME,
});

/** From a broker to the controller: one finding at the source. The other fields are null. */
export const UpdateMirror = api({
  key: 30_126,
  name: "UpdateMirror",
  versions: [0, 0],
  flexibleSince: 0,
  request: {
    link: string,
    sourceClusterId: string,
    topic: struct(SOURCE_TOPIC).nullable(),
    halt: struct({ topicId: uuid, reason: string }).nullable(),
    /** A mirrored producer, from whose range this cluster must no longer issue ids. */
    producer: struct({ id: quantity }).nullable(),
    /** Always null. This and `revokesOnly` are part of the encoding that 0.5.0 uses. */
    acls: array({
      resourceType: int8,
      resourceName: string,
      resourcePatternType: int8,
      principal: string,
      host: string,
      operation: int8,
      permissionType: int8,
    }).nullable(),
    revokesOnly: boolean.default(false),
    quotas: array({
      entity: array({ entityType: string, entityName: string.nullable() }),
      key: string,
      value: float64,
    }).nullable(),
  },
  response: OUTCOME,
});

/** A response without its error fields. */
export type MirrorResult<Api> = Omit<Response<Api>, keyof typeof OUTCOME>;
export type LinkStatus = Response<typeof DescribeMirrors>["links"][number];
type LaterSetting = "excludedGroupPattern" | "startTimeMs";
/** A link that 0.4.0 has stored lacks the later settings. */
export type LinkSettings = Omit<LinkStatus["settings"], LaterSetting> &
  Partial<Pick<LinkStatus["settings"], LaterSetting>>;
export type MirrorProblem = LinkStatus["problems"][number];
export type MirrorPartitionStatus = LinkStatus["partitions"][number];
export type SourceTopic = Response<typeof CheckMirror>["topics"][number];
export type MirrorUpdate = Request<typeof UpdateMirror>;
