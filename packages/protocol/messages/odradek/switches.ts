// The APIs with which a tool reverses a link. They are this project's own, and ApiVersions does not
// list them. Offsets and times are float64, which is exact below 2^53.

import { ZERO_UUID } from "@odradek/base";
import {
  api,
  array,
  boolean,
  float64,
  int32,
  type Response,
  string,
  struct,
  uuid,
} from "../../schema/mod.ts";
import { type MirrorResult, OUTCOME, SETTINGS, SOURCE_TOPIC } from "./mirrors.ts";

/** The controller responds, so the result includes every completed step of a switch. */
export const DescribeSwitch = api({
  key: 30_150,
  name: "DescribeSwitch",
  versions: [0, 0],
  flexibleSince: 0,
  request: { link: string },
  response: {
    ...OUTCOME,
    /** Why topics cannot be fenced; null if they can. */
    problem: string.nullable().default(null),
    topics: array({
      name: string,
      topicId: uuid,
      leaderEpochs: array(int32),
      replicationFactor: int32,
      /** The link that mirrors it. */
      mirrorLink: string.nullable(),
      fenceId: string.nullable(),
      /** Whether the requested link has promoted it. */
      isPromoted: boolean,
      /** When that was; -1 if unknown. */
      cutoverMs: float64,
      /** Whether it was compacted then, or at any time since; false if unknown. */
      wasCompacted: boolean,
      /** The lowest `delete.retention.ms` that was replaced since then; Infinity if none was. */
      deleteRetentionMsMin: float64,
      /** The sum of its end offsets then; -1 if unknown, or once the switch is finished. */
      endOffsetSum: float64,
    }),
  },
});

export type SwitchAction =
  /** Rejects the producers of a topic. */
  | "fence"
  | "unfence"
  /** At the new primary: makes a promotion of the topic fail if it is in flight. */
  | "cancel"
  /** Creates or reopens the link to the new primary. */
  | "link"
  /** Truncates partitions of a fenced topic. */
  | "truncate"
  /** Turns a fenced topic into a mirror, with its records. */
  | "demote"
  /** Replaces a fenced or absent topic with an empty mirror. */
  | "replace"
  /** At the new primary: stops watching the source, which now mirrors this cluster. */
  | "finish";

/** One step of a switch. */
export const AlterSwitch = api({
  key: 30_151,
  name: "AlterSwitch",
  versions: [0, 0],
  flexibleSince: 0,
  request: {
    link: string,
    /** A `SwitchAction`. */
    action: string,
    topic: string.default(""),
    topicId: uuid.default(ZERO_UUID),
    /** By partition, the epochs in which the logs were compared with the source's. */
    leaderEpochs: array(int32),
    /** For "truncate". For "demote": the partitions that are empty, unlike the source's. */
    truncations: array({ partition: int32, endOffset: float64 }),
    /** For "link". */
    settings: struct(SETTINGS).nullable(),
    /** For "link": the source's topics whose ids this cluster has used. */
    usedTopics: array({ name: string, topicId: uuid }),
    /** For "demote" and "replace". */
    source: struct(SOURCE_TOPIC).nullable(),
    /** For "demote": when the source was promoted; -1 if unknown. */
    cutoverMs: float64.default(-1),
  },
  response: OUTCOME,
});

/** Makes the leader of a partition find the offset from which its log diverges from a source's. */
export const CompareMirror = api({
  key: 30_152,
  name: "CompareMirror",
  versions: [0, 0],
  flexibleSince: 0,
  request: {
    /** It must be configured, but need not exist. Empty: only the local log is described. */
    link: string,
    sourceClusterId: string,
    topicId: uuid,
    partition: int32,
  },
  response: {
    ...OUTCOME,
    leaderEpoch: int32.default(-1),
    startOffset: float64.default(-1),
    endOffset: float64.default(-1),
    /** The end of the records in tiered storage. */
    uploadedEndOffset: float64.default(0),
    /** Whether the topic is fenced, no marker can follow, and the ISR has exactly this log. */
    isSettled: boolean.default(false),
    /** Whether the topic is compacted, or a replica may have records from a time when it was. */
    isCompacted: boolean.default(false),
    /** The source's fields are -1 if it lacks the partition. */
    sourceEpoch: int32.default(-1),
    sourceStartOffset: float64.default(-1),
    sourceEndOffset: float64.default(-1),
    isSourceMirror: boolean.default(false),
    isSourceFenced: boolean.default(false),
    /** The cluster from which the source mirrors the topic; empty if none, or unknown. */
    upstreamClusterId: string.default(""),
    /** The source lacks this log's records from here on. */
    divergingOffset: float64.default(-1),
    /** Whether both logs have the same batch before that offset. */
    isProven: boolean.default(false),
    /** Whether the leader epochs show the divergence, so that every replica can find it. */
    isShownByEpochs: boolean.default(false),
  },
});

export type SwitchTopic = Response<typeof DescribeSwitch>["topics"][number];
export type LogComparison = MirrorResult<typeof CompareMirror>;
