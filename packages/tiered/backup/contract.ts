// The backup calls from reactors to the storage thread. This module has only types.

import type { PartitionRef } from "@odradek/base";
import type { EpochEntry } from "@odradek/log";
import type { BatchFingerprint } from "@odradek/log/history/fingerprint";
import type { SegmentRange } from "@odradek/log/tier/backup_source";
import type {
  BackedUpPartition,
  BackupCatalog,
  BackupPoint,
  CatalogEntry,
  ObjectRef,
} from "@odradek/protocol/schemas/backup";

export interface BackupSettings {
  readonly intervalMs: number;
  readonly bytesPerSecond: number;
}

export interface BackupMetrics {
  readonly intervalMs: number;
  /** The start of the newest point without exceptions; 0 if none is known. */
  readonly lastPointMs: number;
  readonly points: number;
  readonly isInProgress: boolean;
  readonly needsFullPoint: boolean;
  /** The exceptions of the newest point. */
  readonly exceptions: number;
  readonly uploadedBytes: number;
  readonly errors: number;
}

export interface VerifyCursor {
  /** An index into the partitions of all topics. */
  readonly partition: number;
  readonly offset: number;
}

export interface PointVerification {
  readonly segments: number;
  readonly bytes: number;
  readonly problems: string[];
  /** Null at the end of the point. */
  readonly next: VerifyCursor | null;
}

/** How far the damage that a verification has found reaches into later points. */
export interface DamageExtent {
  /** The partitions of the newest point that may share it; undefined if all may. */
  readonly shared: readonly PartitionRef[] | undefined;
  /** No point from this id on has the damage, except in those partitions. */
  readonly renewedId: number;
}

export interface PreviousPartition {
  readonly log: BackedUpPartition;
  /** Whether a listing has all its objects. */
  readonly isListed: boolean;
}

export interface SweepResult {
  /** The number of deleted objects. */
  readonly count: number;
  /** The new `sweptAfterId` of each point, by the name of its object. */
  readonly predecessors: ReadonlyMap<string, number>;
}

/** The manifest that a partition's upload can continue. */
export interface UploadBase {
  readonly startOffset: number;
  readonly endOffset: number;
  /** The leader epoch of the last offset; -1 if it has none. */
  readonly lastEpoch: number;
  readonly lastBatch: BatchFingerprint | undefined;
  readonly sizeBytes: number;
  /** The segments after the last page. */
  readonly tail: readonly { readonly startOffset: number; readonly sizeBytes: number }[];
}

export interface AppendRequest {
  /**
   * A range of a pinned file, or the tiered segment in which the manifest ends. A range that begins
   * with a segment of `UploadBase.tail` replaces that and the later ones.
   */
  readonly source: SegmentRange | { readonly tieringId: string };
  readonly epochs: readonly EpochEntry[];
}

export interface AppendedSegment {
  readonly endOffset: number;
  readonly sizeBytes: number;
  /** Whether every offset has its record, so that compaction has removed nothing. */
  readonly isGapless: boolean;
}

export type SavedUpload = Omit<
  BackedUpPartition,
  | "leaderEpoch"
  | "missedOffsets"
  | "openTransactions"
  | "firstPointId"
  | "problem"
  | "isUnconfirmed"
  | "cutRange"
>;

type OfUpload = { readonly uploadId: string };
type OfBroker = { readonly brokerEpoch: number };

export interface BackupCalls {
  configure(settings: BackupSettings): Promise<void>;

  /** The newest catalog, which may not be confirmed. */
  readCatalog(request: undefined): Promise<BackupCatalog>;
  /** Whether the catalog is that of another cluster, so that the metrics omit its points. */
  markForeign(isForeign: boolean): Promise<void>;
  /** Publishes and confirms `next`. Fails with "conflict" unless `expected` is the newest. */
  replaceCatalog(
    request: OfBroker & { readonly expected: BackupCatalog; readonly next: BackupCatalog },
  ): Promise<void>;
  /** The point is invisible until a catalog names it. */
  writePoint(request: OfBroker & { readonly point: BackupPoint }): Promise<ObjectRef>;
  /** An intact point with this id that has already been written. */
  findPoint(pointId: number): Promise<CatalogEntry | undefined>;
  /** The partitions of a point by topic id; empty if its object is damaged. */
  partitionsOf(point: ObjectRef): Promise<ReadonlyMap<string, readonly PreviousPartition[]>>;
  /** Undefined if the point is damaged. */
  exceptionsOf(point: ObjectRef): Promise<BackupPoint["exceptions"] | undefined>;
  /** Undefined if the point is damaged. */
  secretsOf(point: ObjectRef): Promise<Pick<BackupPoint, "metadata" | "sealedSecrets"> | undefined>;
  verify(request: {
    readonly point: ObjectRef;
    readonly from: VerifyCursor;
    readonly isDeep: boolean;
    readonly newest: ObjectRef;
  }): Promise<PointVerification & { readonly damage?: DamageExtent }>;
  /** The catalog must be confirmed, but need not be the newest. */
  sweep(catalog: BackupCatalog): Promise<SweepResult>;

  /**
   * Loads an interrupted upload for this point, or else `previous`. If one of its objects is lost,
   * `damage` names it and the base is empty. The caller must `end` the upload.
   */
  begin(
    request: OfBroker &
      PartitionRef & { readonly pointId: number; readonly previous: ObjectRef | null },
  ): Promise<OfUpload & { readonly base: UploadBase; readonly damage: string | undefined }>;
  /** Raises the manifest's start offset. Without `keepsSegments`, it is empty at that offset. */
  startAt(
    request: OfUpload & { readonly offset: number; readonly keepsSegments: boolean },
  ): Promise<void>;
  /** Opens files, so that they outlast compaction and retention. It closes those pinned before. */
  pin(request: OfUpload & { readonly paths: readonly string[] }): Promise<void>;
  /** Uploads a segment, and adds it to the manifest in memory. A retry resumes a failed call. */
  append(request: OfUpload & AppendRequest): Promise<AppendedSegment>;
  /** Writes the manifest, unless it is unchanged or empty. */
  save(request: OfUpload): Promise<SavedUpload>;
  /** Cancels a call in progress, and closes the files. */
  end(request: OfUpload): Promise<void>;
}

export interface BackupCall<Name extends keyof BackupCalls = keyof BackupCalls> {
  readonly name: Name;
  readonly request: Parameters<BackupCalls[Name]>[0];
}
