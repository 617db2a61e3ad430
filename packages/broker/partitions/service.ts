// The calls that request handlers make on partitions. Calls and answers are plain values, so a call
// is the same whether this reactor owns the partition (`serving/own_partitions.ts`) or another one
// does (`../reactors/link/routed.ts`).

import type { Lease, NodeId, PartitionRef, Uuid } from "@odradek/base";
import type { Eventual, Later } from "@odradek/base/async/pending";
import type { AbortedTransaction, EpochEnd, ProducerState } from "@odradek/log";
import type { RetentionPreview, RetentionQuery } from "@odradek/log/retention";
import type { DirectoryPreference } from "../directories/log_directories.ts";
import type { CallOutcome, Refused } from "../calls/refused.ts";
import type { TieringStatus } from "../replica/tiering.ts";
import type { FetchTerms, FetchWish, RemoteRange } from "../replica/reading/fetch.ts";
import type { Resting, RestWish } from "../replica/reading/rest.ts";
import type { TransactionMarker } from "../replica/writing/transaction_marker.ts";
import type { Replica } from "../replica/replica.ts";
import type { Waitable } from "../calls/waiters.ts";
import type { FoundOffsets, OffsetLookups } from "./offset_lookups.ts";

export interface AppendCall extends PartitionRef {
  /** One batch. Its bytes are valid during the call only. An append that waits copies them. */
  readonly batch: Uint8Array;
  readonly acks: number;
  /** The transaction that the batch belongs to; undefined: none. */
  readonly transaction?: TransactionTerms;
  /** The client has created many producer states: see `ProducerLimit`. */
  readonly isFlooding?: true;
}

/** What a Produce request says of its transaction. */
export interface TransactionTerms {
  readonly transactionalId: string;
  /** Whether the leader adds the partition to the transaction (KIP-890). */
  readonly adds: boolean;
}

export interface AppendAnswer {
  readonly baseOffset: number;
  readonly logAppendTimeMs: number;
  readonly logStartOffset: number;
}

export interface AppendTerms {
  /** Limits how long acks -1 may wait for the in-sync replicas. */
  readonly timeoutMs: number;
}

export interface AppendAtCall extends PartitionRef {
  /** One batch that the broker has built; its records are not checked. */
  readonly batch: Uint8Array;
  /** The batch is appended only if the log ends here. */
  readonly offset: number;
}

export interface AppendAtResult {
  readonly isAppended: boolean;
  /** The number of calls that this replica has rejected because of their offset. */
  readonly conflicts: number;
}

/** As the request of AppendCopy. */
export interface CopyCall extends PartitionRef {
  readonly offset: number;
  /** Valid until the call settles. */
  readonly records: Uint8Array;
  readonly logStartOffset: number;
}

export interface CopyResult {
  readonly endOffset: number;
  readonly leaderEpoch: number;
  readonly aborted: readonly AbortedTransaction[];
}

export interface CommittedReadCall extends PartitionRef {
  /** -1: the log start offset. */
  readonly offset: number;
  /** The leader epoch of the batch that ends at `offset`; -1: unknown. */
  readonly lastEpoch: number;
  readonly bytesMax: number;
}

export interface CommittedBatches {
  /** A copy. Empty if there is no batch from the offset to the high watermark. */
  readonly batches: Uint8Array;
  readonly highWatermark: number;
}

export type FetchCall = PartitionRef & FetchWish;

export interface FetchLimits extends FetchTerms {
  /** Limits all partitions together. Only the first batch may be larger. */
  readonly bytesMax: number;
}

export interface FetchAnswer {
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  readonly logStartOffset: number;
  readonly lease: Lease | undefined;
  readonly sizeBytes: number;
  readonly aborted: readonly AbortedTransaction[] | undefined;
  readonly diverging: EpochEnd | undefined;
  /** The replica that the client should ask instead. */
  readonly nearer?: NodeId | undefined;
  /** As `Fetched.remote`. */
  readonly remote?: RemoteRange | undefined;
}

export interface WaitTerms extends FetchTerms {
  /** The wait ends when all partitions together have so many bytes. */
  readonly bytesMin: number;
  /** How many bytes the last read has returned for each call. */
  readonly bytesFound: readonly number[];
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** The wait also ends when one of the partitions at rest wakes. */
  readonly resting?: Waking | undefined;
}

/** The reads and the bytes that another reactor has served of a partition that this one owns. */
export interface ReadElsewhere extends PartitionRef {
  requests: number;
  bytes: number;
  readonly isFollower: boolean;
}

/** Something that wakes once. */
export interface Waking extends Waitable {
  readonly isAwake: () => boolean;
}

export interface EpochCall extends PartitionRef {
  /** The leader epoch that the client knows; -1: not told. */
  readonly leaderEpoch: number;
  /** The epoch whose end the client asks for. */
  readonly epoch: number;
}

export interface DeleteCall extends PartitionRef {
  /** -1: up to the high watermark. */
  readonly offset: number;
}

export interface DeleteTerms {
  /** Limits how long the followers may take. */
  readonly timeoutMs: number;
}

export interface DeleteAnswer {
  /** The lowest log start of all living replicas: none of them has records below it. */
  readonly lowWatermark: number;
  /** Whether some replicas still had deleted records when the time was up. */
  readonly isLate: boolean;
}

export interface EndCall extends PartitionRef {
  /** The ends of transactions, each of another producer as a rule. */
  readonly markers: readonly TransactionMarker[];
}

export interface EndTerms {
  /** Limits how long the in-sync replicas may take. */
  readonly timeoutMs: number;
}

export interface EndAnswer {
  /** The refusals in the order of the markers. Undefined: the marker is committed. */
  readonly refusals: readonly (Refused | undefined)[];
}

export interface ProducersAnswer {
  readonly producers: readonly ProducerState[];
}

export interface LocateCall extends PartitionRef {
  readonly withLogEnd?: boolean | undefined;
  /** Requests a preview of retention with these limits. */
  readonly retention?: RetentionQuery | undefined;
}

/** `logEnd` of the protocol describes the fields. */
export interface ReplicaLogEnd {
  readonly currentLeaderEpoch: number;
  readonly lastEpoch: number;
  readonly endOffset: number;
}

/** The log directory and the size of a replica. */
export interface LocatedAnswer {
  readonly directoryId: Uuid | undefined;
  readonly sizeBytes: number;
  /** The number of offsets from the log's end to the high watermark. */
  readonly lag: number;
  /** Present while the replica moves to another log directory. */
  readonly future?: FutureReplica | undefined;
  /** Present if the topic is tiered. */
  readonly tiering?: TieringStatus | undefined;
  /** Present if it was requested. */
  readonly logEnd?: ReplicaLogEnd | undefined;
  readonly retention?: RetentionPreview | undefined;
}

/** The copy of a replica in the log directory that it moves to. */
export interface FutureReplica {
  readonly directoryId: Uuid;
  readonly sizeBytes: number;
  /** The number of offsets that are not copied yet. */
  readonly lag: number;
}

export interface DirectoryCall extends PartitionRef {
  readonly topic: string;
  /** The destination. */
  readonly directoryId: Uuid;
  /** Whether the destination accepts only the replicas that it has. */
  readonly isCordoned: boolean;
  /** A throttle for this move, if it is lower than that of the broker. */
  readonly bytesPerSecond?: number | undefined;
}

export type MaybePromise<T> = T | Promise<T>;
export type Outcomes<T> = readonly CallOutcome<T>[];

/** Lists of calls get one answer for each, in order. A refused call does not affect the others. */
export interface PartitionService {
  append(calls: readonly AppendCall[], terms: AppendTerms): Eventual<Outcomes<AppendAnswer>>;
  /**
   * Resolves when all batches that `append` was given so far are in their files, or copied.
   * Undefined: they are. Until then batches in shared memory must stay as they are; others only
   * during the call. Absent if other reactors own partitions too.
   */
  written?(): Promise<void> | undefined;
  /** The caller has to release the leases in the answers. */
  fetch(calls: readonly FetchCall[], limits: FetchLimits): MaybePromise<Outcomes<FetchAnswer>>;
  /** Resolves when there is enough to fetch, something else must be told, or the time is up. */
  waitForData(calls: readonly FetchCall[], terms: WaitTerms): Later<void>;
  /**
   * Watches a partition that had nothing for a call, so that it need not be read again. Returns
   * undefined if it must be read.
   */
  rest?(call: FetchCall, wish: RestWish): Resting | undefined;
  /**
   * Applies the pending updates of other reactors' partitions (`reactors/tails/`), so that the next
   * read sees every acknowledged write. Returns undefined if there is nothing to wait for.
   */
  catchUp?(): Promise<unknown> | undefined;
  /** The replica, if this reactor owns and leads it. */
  leader?(partition: PartitionRef): Replica | undefined;
  /** Counts the reads that another reactor has served. */
  count?(read: ReadElsewhere): void;
  /**
   * Counts the record bytes of a response, for metrics and the replication throttle. A result of
   * `fetch` is not sent if the request waits, exceeds its size limit or is over its quota.
   */
  countSent?(partition: PartitionRef, bytes: number, isFollower: boolean): void;
  offsets(lookups: OffsetLookups): Promise<FoundOffsets>;
  epochEnds(calls: readonly EpochCall[]): MaybePromise<Outcomes<EpochEnd>>;
  deleteRecords(calls: readonly DeleteCall[], terms: DeleteTerms): Promise<Outcomes<DeleteAnswer>>;
  /** Writes the ends of transactions that have records in the partitions. */
  endTransactions(calls: readonly EndCall[], terms: EndTerms): Promise<Outcomes<EndAnswer>>;
  /** Conditional appends, which resolve when committed: see `serving/conditional_appends.ts`. */
  appendAt(calls: readonly AppendAtCall[], terms: AppendTerms): Promise<Outcomes<AppendAtResult>>;
  /** Fills incomplete copies: see `features/restore/copy_appends.ts`. */
  appendCopy(calls: readonly CopyCall[]): Promise<Outcomes<CopyResult>>;
  /** Reads at the leader, up to a high watermark that includes every acknowledged append. */
  readCommitted(calls: readonly CommittedReadCall[]): Promise<Outcomes<CommittedBatches>>;
  /** The producers that any replica knows, leader or not. */
  producers(calls: readonly PartitionRef[]): MaybePromise<Outcomes<ProducersAnswer>>;
  /** Answers for any replica, leader or not. */
  located(calls: readonly LocateCall[]): MaybePromise<Outcomes<LocatedAnswer>>;
  /** Starts moves between log directories. A replica that is not here yet will be created there. */
  moveToDirectory(calls: readonly DirectoryCall[]): MaybePromise<Outcomes<object>>;
  /** For partitions that do not exist yet. Their owner is unknown, so it goes to every reactor. */
  preferDirectories(preferences: readonly DirectoryPreference[]): Promise<readonly never[]>;
}
