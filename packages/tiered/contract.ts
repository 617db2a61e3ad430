// The calls from reactors to the storage thread. This module has only types, so importing it loads
// nothing. Arguments and results can be cloned, and end offsets are exclusive.

import type { Lease, WallTime } from "@odradek/base";
import type { AbortedTransaction, EpochEntry, TimestampedOffset } from "@odradek/log";
import type { BatchFingerprint } from "@odradek/log/history/fingerprint";
import type { BackupCall } from "./backup/contract.ts";

/** One period in which a topic is tiered. It determines a prefix in the bucket. */
export interface RemoteTopic {
  readonly topicId: string;
  readonly tieringId: string;
}

export interface RemotePartition extends RemoteTopic {
  /** The topic's name, for metrics and log lines only. */
  readonly topic: string;
  readonly partition: number;
}

export type FailureKind =
  /** The store or the storage thread has failed. A write may still have taken effect. */
  | "unavailable"
  /** `waitMs` has passed. Downloads continue, so a retry gets further. */
  | "timeout"
  /** The broker is over its fetch quota. */
  | "throttled"
  /** The manifest does not have the offset, or an object that it names does not exist. */
  | "missing"
  /** A read is below the remote log, whose start has risen. */
  | "deleted"
  /** An object fails its checksum, or has an unknown format. */
  | "corrupt"
  /** A record is larger than `recordBytesMax`, or cannot be decoded. */
  | "invalid record"
  /** This leadership has no confirmed writer, as after a restart of the thread: call `lead`. */
  | "not leading"
  /** The bucket has a higher term. This leadership can never write again. */
  | "fenced"
  /** The segment does not continue the manifest, or its upload was discarded. */
  | "conflict"
  /** The local segment cannot be opened or read, or its size has changed. */
  | "source unreadable"
  /** The local segment has a batch with a wrong CRC, offset or epoch. */
  | "source corrupt"
  /** This node runs on a copied log directory, and must not write to the store. */
  | "read only";

export interface StorageFailure {
  readonly ok: false;
  readonly kind: FailureKind;
  readonly message: string;
  /** With "fenced": the leader epoch of the higher term. */
  readonly leaderEpoch?: number | undefined;
}

/** No call rejects. The storage thread logs and counts failures of the store and of sources. */
export type StorageOutcome<Value> = { readonly ok: true; readonly value: Value } | StorageFailure;

/** A summary of a manifest. Without a manifest, all numbers are 0 and `maxTimestamp` is -1. */
export interface RemoteLogState {
  /** The log start offset. It may lie within the first segment. */
  readonly startOffset: number;
  /** The first offset that is not uploaded. Equals `startOffset` if there is no segment. */
  readonly endOffset: number;
  readonly sizeBytes: number;
  readonly segmentCount: number;
  readonly maxTimestamp: number;
  /** The leader epochs of [startOffset, endOffset). */
  readonly epochs: readonly EpochEntry[];
  /** Absent if the manifest does not record it. */
  readonly lastBatch?: BatchFingerprint | undefined;
  /** Present once a leader has served a log that contradicts these records. */
  readonly haltReason?: string | undefined;
}

/** Identifies a writer. Any reactor may use it, so it survives a move between reactors. */
export interface RemoteLeadership {
  readonly partition: RemotePartition;
  readonly leaderEpoch: number;
  readonly brokerEpoch: number;
}

export interface LeadRequest extends RemoteLeadership {
  /** A manifest that ends below it may be outdated, and permits no sweep. Default: 0. */
  readonly localStartOffset?: number | undefined;
  /**
   * Nothing is written while the manifest ends below it. The objects may still be on their way to
   * this bucket, and a manifest of a higher term would hide them. Default: 0.
   */
  readonly requiredEndOffset?: number | undefined;
  /** Present if the leader may have lost records: only segments can show an outdated manifest. */
  readonly recovering?: LocalLogEnd | undefined;
}

export interface LocalLogEnd {
  readonly endOffset: number;
  readonly epochs: readonly EpochEntry[];
}

export interface LeadResult extends RemoteLogState {
  /** Present while records are unreadable, once a read, verification or sweep has noticed it. */
  readonly readError?: string;
  /** Set if there is no writer, because of `requiredEndOffset`. */
  readonly isUnconfirmed?: true;
}

export interface UploadRequest extends RemoteLeadership {
  /** A closed, synced `.log` file. It is opened once, so it may be renamed during the upload. */
  readonly path: string;
  /** The size of the whole file. */
  readonly sizeBytes: number;
  /**
   * The manifest's end offset; if it has no segment, any offset from there on. Batches that end
   * before it are skipped.
   */
  readonly startOffset: number;
  /** The base offset of the next local segment. */
  readonly endOffset: number;
  /** The time by which the segment expires if no batch has a timestamp. */
  readonly modifiedMs: number;
  /** The log's leader epochs. Those outside the range are ignored. */
  readonly epochs: readonly EpochEntry[];
  /** All aborted transactions that overlap the range, including those that end after it. */
  readonly aborted: readonly AbortedTransaction[];
  /** The content of the `.snapshot` file at `endOffset`. */
  readonly producerSnapshot: Uint8Array;
}

export interface RetentionRequest extends RemoteLeadership, WallTime {
  /** Segments whose largest timestamp is older than this have expired. Infinity: no limit. */
  readonly retentionMs: number;
  /** `retention.bytes` minus the bytes not yet uploaded, so possibly negative; or Infinity. */
  readonly retainedBytes: number;
}

/** A query that any replica may send, from any reactor, without `lead`. */
export interface RemoteQuery {
  readonly partition: RemotePartition;
  /** The call fails with "timeout" after this time. */
  readonly waitMs: number;
}

export interface RemoteReadRequest extends RemoteQuery {
  readonly offset: number;
  /** Only batches that begin below this offset are returned. */
  readonly upTo: number;
  readonly bytesMax: number;
  /** Whether the first batch is returned even if it is larger than `bytesMax`. */
  readonly minOneBatch: boolean;
  readonly listsAborted?: boolean | undefined;
  /** For repairs, dead letters and probes: no read-ahead and no fetch quota. */
  readonly isLookup?: boolean | undefined;
}

export interface RemoteSlice {
  /**
   * Whole, verified batches of one segment, possibly fewer than would fit. They are in shared
   * memory, which the caller may read but not change, and must release.
   */
  readonly lease: Lease | undefined;
  readonly sizeBytes: number;
  /**
   * The offset at which to continue. Without batches, it is above the requested offset only if
   * compaction left a gap that reaches `upTo` or the end of the remote log.
   */
  readonly nextOffset: number;
  /** Sorted by first offset. Only present if there are bytes and `listsAborted` was set. */
  readonly aborted?: readonly AbortedTransaction[] | undefined;
}

export interface RemoteSearch extends RemoteQuery {
  /** The log start offset. Records below it are ignored. */
  readonly startOffset: number;
  /** The local start offset, which the manifest must reach. Records beyond it may be found too. */
  readonly endOffset: number;
  readonly recordBytesMax: number;
}

/** The state with which an empty log continues after a remote segment. */
export interface RebuildState {
  readonly logStartOffset: number;
  /** The end of the segment, which becomes the local start offset. */
  readonly endOffset: number;
  /** The leader epochs of [logStartOffset, endOffset). */
  readonly epochs: readonly EpochEntry[];
  readonly producerSnapshot: Uint8Array;
  /** With `listsAborted`: the transactions that are open at `endOffset`, and were aborted later. */
  readonly aborted?: readonly AbortedTransaction[] | undefined;
}

export interface RemoteSegmentSummary {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly sizeBytes: number;
  /** The largest timestamp of the first batch. */
  readonly firstTimestamp: number;
  readonly maxTimestamp: number;
}

/** The settings that can change while the node runs. They apply to the whole node. */
export interface StorageLimits {
  readonly copyBytesPerSecond: number;
  readonly fetchBytesPerSecond: number;
  /** If set, nothing is written or deleted, and such calls fail with this message. */
  readonly readOnlyReason?: string | undefined;
}

export interface RemoteVerifyRequest {
  readonly partition: RemotePartition;
  /** 0, or `nextOffset` of the previous result. */
  readonly fromOffset: number;
  /** Whether all records are downloaded and checked. Otherwise only indexes and sizes are. */
  readonly isDeep: boolean;
}

export interface VerifyResult {
  readonly segments: number;
  readonly bytes: number;
  readonly problems: readonly string[];
  /** The end of the newest manifest; 0 without one, and -1 if it is corrupt. */
  readonly endOffset: number;
  /** -1 at the end of the remote log. */
  readonly nextOffset: number;
}

export interface TieredStorage {
  /** Takes effect before later calls, and survives a restart of the thread. */
  configure(limits: StorageLimits): void;

  /**
   * Fences earlier writers and returns the confirmed state. If this leadership already has a
   * writer, it waits for no request to the store. Call it again after any failed write.
   */
  lead(request: LeadRequest): Promise<StorageOutcome<LeadResult>>;
  /** Cancels the writer's upload and deletions. A later leadership is not affected. */
  resign(leadership: RemoteLeadership): Promise<StorageOutcome<void>>;
  /**
   * Verifies and stores a segment, without adding it to the manifest. It waits for the copy quota
   * and for a free slot. It replaces the partition's previous upload, if that is unpublished.
   */
  upload(request: UploadRequest): Promise<StorageOutcome<{ readonly uploadId: string }>>;
  /** Adds an upload to the manifest. First check that the local segment has not changed. */
  publish(
    request: RemoteLeadership & { readonly uploadId: string },
  ): Promise<StorageOutcome<RemoteLogState>>;
  /** The log start offset that retention calls for. Sends no request if nothing has expired. */
  retentionStart(request: RetentionRequest): Promise<StorageOutcome<number>>;
  /**
   * Raises the log start offset, even beyond the end, without waiting for an upload in progress.
   * Objects are deleted after a delay.
   */
  advanceStart(
    request: RemoteLeadership & { readonly startOffset: number },
  ): Promise<StorageOutcome<RemoteLogState>>;
  /** Sets or clears `RemoteLogState.haltReason`. */
  storeHalt(
    request: RemoteLeadership & { readonly haltReason: string | undefined },
  ): Promise<StorageOutcome<RemoteLogState>>;

  /** The newest manifest. Unlike the result of `lead`, it does not permit any deletion. */
  describe(query: RemoteQuery): Promise<StorageOutcome<RemoteLogState>>;
  read(request: RemoteReadRequest): Promise<StorageOutcome<RemoteSlice>>;
  /** The first record at or after a timestamp. */
  findByTimestamp(
    search: RemoteSearch & { readonly timestamp: number },
  ): Promise<StorageOutcome<TimestampedOffset | undefined>>;
  /** The first record with the largest timestamp, unless that is below `timestampMin`. */
  findLargestTimestamp(
    search: RemoteSearch & { readonly timestampMin?: number | undefined },
  ): Promise<StorageOutcome<TimestampedOffset | undefined>>;
  /**
   * The manifest's entry for an offset. It sends no request to the store, so the result may span
   * several segments, and without a cached manifest the call fails with "timeout".
   */
  segmentAt(
    query: RemoteQuery & { readonly offset: number },
  ): Promise<StorageOutcome<RemoteSegmentSummary>>;
  /** The state at the end of the segment that contains `offset`. */
  rebuildState(
    query: RemoteQuery & { readonly offset: number; readonly listsAborted?: boolean },
  ): Promise<StorageOutcome<RebuildState>>;
  /** Checks stored objects for a few seconds, bypassing the cache. */
  verify(request: RemoteVerifyRequest): Promise<StorageOutcome<VerifyResult>>;

  /** Frees the writer and the cache of a replica that was deleted, or is no longer tiered. */
  forget(request: { readonly partition: RemotePartition }): Promise<StorageOutcome<void>>;
  /** Deletes all objects and unfinished uploads of a topic, and returns their number. */
  sweepPrefix(topic: RemoteTopic): Promise<StorageOutcome<number>>;

  /** One of the calls in `backup/contract.ts`. */
  backup(call: BackupCall): Promise<StorageOutcome<unknown>>;
}

/** A tiered partition as its leader reports it for metrics, even while the store is down. */
export interface TieredPartitionStatus {
  readonly topic: string;
  readonly partition: number;
  /** From the last confirmed state; 0 without one. */
  readonly remoteBytes: number;
  readonly remoteSegments: number;
  /** Closed local segments that are not known to be uploaded. */
  readonly lagBytes: number;
  readonly lagSegments: number;
  /** How long the oldest of them has been due for upload; 0 if none is. */
  readonly lagMs: number;
  /** Whether uploads and deletions have stopped until an operator intervenes. */
  readonly isHalted: boolean;
}
