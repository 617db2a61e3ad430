// Shows the log directories of a broker and the replicas in them; admin clients send it to each
// broker.

import {
  api,
  array,
  boolean,
  int16,
  int32,
  int64,
  type Request,
  type ResponseDraft,
  string,
} from "../schema/mod.ts";
import { RETENTION_TAG, retentionLimits, retentionPreview } from "./odradek/retention_preview.ts";
import { TIERING_TAG, tieringStatus } from "./odradek/tiering_status.ts";
import { logEnd, RECOVERY_TAG } from "./odradek/unclean_recovery.ts";

const logDir = {
  errorCode: int16,
  logDir: string,
  topics: array({
    name: string,
    partitions: array({
      partitionIndex: int32,
      /** In bytes. */
      partitionSize: int64,
      /** Of a current replica behind the high watermark, of a future one behind the current. */
      offsetLag: int64,
      /** On its way here from another directory of the broker. */
      isFutureKey: boolean,
      /** An extension of this project. Null unless it is requested and the replica is tiered. */
      tiering: tieringStatus.since(2).nullable().default(null).tag(TIERING_TAG).ignorable(),
      /** An extension of this project. Null unless it is requested and the replica is current. */
      logEnd: logEnd.since(2).nullable().default(null).tag(RECOVERY_TAG).ignorable(),
      /** An extension of this project. Null unless it is requested and needs no I/O. */
      retention: retentionPreview.since(2).nullable().default(null).tag(RETENTION_TAG).ignorable(),
    }),
  }),
  /** Of the volume (KIP-827); -1: not known. */
  totalBytes: int64.since(4).default(-1n).ignorable(),
  /** Of the volume; -1: not known. */
  usableBytes: int64.since(4).default(-1n).ignorable(),
  /** Takes no new replicas. */
  isCordoned: boolean.since(5).default(false).ignorable(),
};

export const DescribeLogDirs = api({
  key: 35,
  name: "DescribeLogDirs",
  versions: [1, 5],
  flexibleSince: 2,
  request: {
    /** null: all. */
    topics: array({
      topic: string,
      partitions: array(int32),
      /** An extension of this project. */
      retention: retentionLimits.since(2).nullable().default(null).tag(RETENTION_TAG).ignorable(),
    }).nullable(),
    /** An extension of this project. */
    includeTiering: boolean.since(2).default(false).tag(TIERING_TAG).ignorable(),
    /** An extension of this project. */
    includeLogEnds: boolean.since(2).default(false).tag(RECOVERY_TAG).ignorable(),
  },
  response: {
    throttleTimeMs: int32.default(0),
    /** Of the request. Other errors stand at their directories. */
    errorCode: int16.since(3).ignorable(),
    results: array(logDir),
    /** An extension of this project: the number of prefixes in the sweep ledger, if requested. */
    pendingDeletions: int32.since(2).default(0).tag(TIERING_TAG).ignorable(),
    /** An extension of this project: `log.retention.check.interval.ms`, with `retention`. */
    retentionCheckMs: int64.since(2).default(0n).tag(RETENTION_TAG).ignorable(),
  },
});
export type DescribeLogDirsRequest = Request<typeof DescribeLogDirs>;
export type DescribeLogDirsResponse = ResponseDraft<typeof DescribeLogDirs>;
