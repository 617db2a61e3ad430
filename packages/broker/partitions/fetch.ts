// Reads from one partition for a fetch of a consumer or a follower, and tells how many bytes there
// are for it. `serving/fetches.ts` and `serving/data_waits.ts` call this.

import { type Lease, type NodeId, nodeId } from "@odradek/base";
import type { AbortedTransaction, EpochEnd, LogSlice, PartitionLog } from "@odradek/log";
import { isCopiedEpoch } from "@odradek/metadata/copies";
import { Refusal } from "@odradek/protocol/refusal";
import type { RemotePartition } from "@odradek/tiered/contract";
import type { Throttle } from "../replication/throttle.ts";
import type { Partition } from "./partition.ts";
import { checkComplete } from "./replica/checks.ts";
import { remotePartitionOf } from "./replica/tiering.ts";

export interface FetchWish {
  readonly fetchOffset: number;
  /** The leader epoch that the client knows; -1: not told. */
  readonly leaderEpoch: number;
  /** The epoch of the client's last record, before the fetch offset; -1: not told. */
  readonly lastFetchedEpoch: number;
  readonly bytesMax: number;
  /** A follower's high watermark, if it wants to hear of a higher one at once (KIP-1166). */
  readonly highWatermark?: number | undefined;
  /** The start of a follower's log. */
  readonly logStartOffset?: number | undefined;
}

export interface FetchTerms {
  /** The id of the follower that fetches; -1: a consumer. */
  readonly replicaId: number;
  /** The epoch of the follower's registration; -1 or undefined: not told. */
  readonly brokerEpoch?: number;
  readonly isReadCommitted: boolean;
  /** Whether a follower may answer the consumer (KIP-392). */
  readonly mayReadFollower?: boolean;
  /** The rack of such a consumer, if the broker is configured to select near replicas. */
  readonly rack?: string;
  /** The name of the listener that the client is connected to. */
  readonly listener?: string;
  /** Limits what followers get. Absent: nothing does. */
  readonly throttle?: Throttle | undefined;
}

/** Records from the fetch offset on that are only in tiered storage. */
export interface RemoteRange {
  readonly partition: RemotePartition;
  /** Exclusive. */
  readonly upTo: number;
}

export interface Fetched {
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  readonly logStartOffset: number;
  /** The records. Undefined: there are none. */
  readonly lease: Lease | undefined;
  readonly sizeBytes: number;
  /** Aborted transactions among the records. Undefined if the client reads uncommitted ones. */
  readonly aborted: readonly AbortedTransaction[] | undefined;
  /** Where the client's log differs from this one. There are no records then. */
  readonly diverging: EpochEnd | undefined;
  /** The replica that the consumer should ask instead. There are no records then. */
  readonly nearer?: NodeId | undefined;
  /** Present if the caller must read the records from tiered storage. */
  readonly remote?: RemoteRange | undefined;
}

/** Whether an offset is only in tiered storage. */
export function isRemote(log: PartitionLog, offset: number): boolean {
  return offset < log.localStartOffset && offset >= log.logStartOffset;
}

/** Whether a read has failed because local retention deleted its segment while it waited. */
export function hasLeftLocalLog(log: PartitionLog, offset: number, error: unknown): boolean {
  return error instanceof Refusal && error.error === "OFFSET_OUT_OF_RANGE" && isRemote(log, offset);
}

/**
 * Reads what a fetch wants. Returns a promise if bytes have to be read from the disk. Refuses with
 * the errors of leadership and epochs, and with OFFSET_OUT_OF_RANGE.
 */
export function fetchFrom(
  partition: Partition,
  wish: FetchWish,
  terms: FetchTerms & { readonly bytesLeft: number; readonly minOneBatch: boolean },
): Fetched | Promise<Fetched> {
  const { log } = partition;
  if (terms.mayReadFollower === true) partition.checkReplica(wish.leaderEpoch);
  else partition.checkLeader(wish.leaderEpoch);
  if (terms.replicaId < 0) checkComplete(partition);
  if (terms.rack) partition.checkNear();
  if (terms.replicaId < 0 && !partition.isLeader) partition.readAsFollower();
  if (wish.fetchOffset < log.logStartOffset) throw new Refusal("OFFSET_OUT_OF_RANGE");
  const diverging = divergence(partition, wish) ?? untrustedTail(partition, wish, terms);
  if (diverging !== undefined) return { ...withoutRecords(partition), diverging };
  if (wish.fetchOffset > log.endOffset) throw new Refusal("OFFSET_OUT_OF_RANGE");
  if (terms.replicaId >= 0) acknowledge(partition, wish, terms);
  const fetched = withoutRecords(partition);
  if (terms.rack) {
    const { rack, listener = "" } = terms;
    fetched.nearer = partition.nearerReplica({ rack, listener }, wish.fetchOffset);
  }
  if (fetched.nearer !== undefined || isHeldBack(partition, terms)) return fetched;
  const bytesMax = Math.min(wish.bytesMax, terms.bytesLeft);
  if (bytesMax < 0) {
    throw new Refusal("UNKNOWN_SERVER_ERROR", `Invalid fetch size limit of ${bytesMax} bytes`);
  }
  const upTo = boundOf(partition, terms);
  if (wish.fetchOffset < log.localStartOffset) {
    if (wish.fetchOffset < upTo) fetched.remote = remoteRangeOf(partition, upTo);
    return fetched;
  }
  const slice = log.read({
    offset: wish.fetchOffset,
    upTo,
    bytesMax,
    minOneBatch: terms.minOneBatch,
    isOnlySent: true,
    isZeroCopy: true,
    listsAborted: terms.isReadCommitted,
  });
  const withRecords = ({ lease, sizeBytes, aborted }: LogSlice): Fetched => {
    if (terms.replicaId >= 0) terms.throttle?.moved(partition, sizeBytes);
    fetched.lease = lease;
    fetched.sizeBytes = sizeBytes;
    if (terms.isReadCommitted) fetched.aborted = aborted ?? [];
    return fetched;
  };
  if (!(slice instanceof Promise)) return withRecords(slice);
  return slice.then(withRecords, (error: unknown) => {
    if (!hasLeftLocalLog(log, wish.fetchOffset, error)) throw error;
    fetched.remote = remoteRangeOf(partition, upTo);
    return fetched;
  });
}

/** It ends at the local start offset, because a local log that diverges from the store prevails. */
function remoteRangeOf(replica: Partition, upTo: number): RemoteRange | undefined {
  const partition = remotePartitionOf(replica);
  return partition && { partition, upTo: Math.min(upTo, replica.log.localStartOffset) };
}

/** The offsets are those from before the read, which may have to wait for the disk. */
function withoutRecords(partition: Partition): { -readonly [Key in keyof Fetched]: Fetched[Key] } {
  return {
    highWatermark: partition.highWatermark,
    lastStableOffset: partition.lastStableOffset,
    logStartOffset: partition.log.logStartOffset,
    lease: undefined,
    sizeBytes: 0,
    aborted: undefined,
    diverging: undefined,
    nearer: undefined,
  };
}

/** Whether a follower gets nothing now, because replication has used up its share (KIP-73). */
function isHeldBack(partition: Partition, { replicaId, throttle }: FetchTerms): boolean {
  return replicaId >= 0 && throttle !== undefined && throttle.holdsBack(partition) &&
    !partition.isWaitedFor(nodeId(replicaId));
}

/** Notes that the follower has everything below the offset that it fetches. */
function acknowledge(
  partition: Partition,
  { fetchOffset: offset, logStartOffset: startOffset = 0, leaderEpoch }: FetchWish,
  { replicaId, brokerEpoch = -1 }: FetchTerms,
): void {
  partition.fetchedBy(nodeId(replicaId), { offset, startOffset, brokerEpoch, leaderEpoch });
}

/** Returns where the client's log differs from this one, if its last record does (KIP-595). */
function divergence({ log }: Partition, wish: FetchWish): EpochEnd | undefined {
  if (wish.lastFetchedEpoch < 0) return undefined;
  const end = log.endOffsetForEpoch(wish.lastFetchedEpoch);
  if (end.epoch < 0) throw new Refusal("OFFSET_OUT_OF_RANGE");
  const isSame = end.epoch === wish.lastFetchedEpoch && end.endOffset >= wish.fetchOffset;
  return isSame ? undefined : end;
}

/** Returns where a follower's copied batches may differ: see `replica/copied_tails.ts`. */
function untrustedTail(
  partition: Partition,
  wish: FetchWish,
  { replicaId }: FetchTerms,
): EpochEnd | undefined {
  const { lastFetchedEpoch: epoch, logStartOffset = 0 } = wish;
  if (replicaId < 0 || !isCopiedEpoch(epoch, partition.leaderEpoch)) return undefined;
  const trustedEnd = partition.trustedEndOf(nodeId(replicaId), wish.highWatermark);
  const endOffset = Math.max(logStartOffset, trustedEnd);
  return wish.fetchOffset > endOffset ? { epoch, endOffset } : undefined;
}

/** Returns how far the client may read: consumers what is committed, followers everything. */
function boundOf(partition: Partition, { replicaId, isReadCommitted }: FetchTerms): number {
  if (replicaId >= 0) return partition.log.endOffset;
  return isReadCommitted ? partition.lastStableOffset : partition.highWatermark;
}

/**
 * Whether a follower has an old high watermark or log start. Its readers wait until it learns that
 * records are committed, and a client that deletes records waits until it learns of the new start.
 */
function isOldNews({ highWatermark, log }: Partition, wish: FetchWish): boolean {
  const { highWatermark: known, logStartOffset, fetchOffset } = wish;
  if (known !== undefined && known < Math.min(highWatermark, fetchOffset)) return true;
  return logStartOffset !== undefined && logStartOffset < log.logStartOffset &&
    log.logStartOffset <= (known ?? fetchOffset);
}

/** Whether the client must be answered now even without records. */
function isToHear(partition: Partition, wish: FetchWish, terms: FetchTerms): boolean {
  const isServed = partition.isLeader ||
    (terms.mayReadFollower && partition.leaderId >= 0 && (!terms.rack || partition.isInSync));
  return partition.isGone || !isServed || wish.fetchOffset < partition.log.logStartOffset ||
    isOldNews(partition, wish);
}

/** Whether there is nothing to tell the client, neither records nor anything else. */
export function isQuiet(partition: Partition, wish: FetchWish, terms: FetchTerms): boolean {
  return wish.fetchOffset >= boundOf(partition, terms) && !isToHear(partition, wish, terms);
}

/**
 * Returns how many bytes a fetch would get. Returns Infinity if it should not wait for more: its
 * offset is in an older segment, it would be refused, or the client must be told something else.
 */
export function bytesFor(partition: Partition, wish: FetchWish, terms: FetchTerms): number {
  if (isToHear(partition, wish, terms)) return Number.POSITIVE_INFINITY;
  const { log } = partition;
  const bound = boundOf(partition, terms);
  if (wish.fetchOffset >= bound || isHeldBack(partition, terms)) return 0;
  if (wish.fetchOffset < log.localStartOffset) return Number.POSITIVE_INFINITY;
  const segment = log.segmentOf(wish.fetchOffset);
  if (segment === undefined || segment !== log.segments.at(-1)) return Number.POSITIVE_INFINITY;
  const bytes = log.bytesBetween(wish.fetchOffset, bound);
  // The fetch itself loads bytes that are not in memory.
  if (bytes === undefined) return Number.POSITIVE_INFINITY;
  return Math.min(bytes, Math.max(0, wish.bytesMax));
}
