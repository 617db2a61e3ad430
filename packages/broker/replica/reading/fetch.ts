// Reads from one partition for a fetch of a consumer or a follower, and tells how many bytes there
// are for it. `serving/fetches.ts` and `serving/data_waits.ts` call this.

import { type Lease, type MemoryBudget, type NodeId, nodeId } from "@odradek/base";
import type { AbortedTransaction, EpochEnd, LogSlice, PartitionLog } from "@odradek/log";
import { Refusal } from "@odradek/protocol/refusal";
import type { RemotePartition } from "@odradek/tiered/contract";
import { checkNear } from "../isr/checks.ts";
import { trustedEndOf } from "../isr/copied_tails.ts";
import { fetchedBy, isWaitedFor, nearerReplica } from "../isr/followers.ts";
import type { Replica } from "../replica.ts";
import { allows, type ReplicaOperation } from "../states.ts";
import type { Throttle } from "../throttle.ts";
import { remotePartitionOf } from "../tiering.ts";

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
  /** The bytes of throttled partitions that this fetch has read. They are counted when sent. */
  throttledBytes?: number;
}

/** What the remaining partitions of a fetch may still use. */
export interface RemainingLimits extends FetchTerms {
  /** `fetchFrom` sets it to 0 when there is no memory for a copy. */
  bytesLeft: number;
  minOneBatch: boolean;
  /** Set at the first wait for the disk, in monotonic ms. */
  diskDeadlineMs?: number;
  /** As `ReadRequest.memory`. */
  readonly memory?: MemoryBudget | undefined;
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
  partition: Replica,
  wish: FetchWish,
  terms: RemainingLimits,
): Fetched | Promise<Fetched> {
  const { log } = partition;
  partition.check(operationOf(terms), wish.leaderEpoch);
  if (terms.rack) checkNear(partition);
  if (terms.replicaId < 0 && !partition.isLeader) partition.readAsFollower();
  if (wish.fetchOffset < log.logStartOffset) throw new Refusal("OFFSET_OUT_OF_RANGE");
  const diverging = divergence(partition, wish) ?? untrustedTail(partition, wish, terms);
  if (diverging !== undefined) return { ...withoutRecords(partition), diverging };
  if (wish.fetchOffset > log.endOffset) throw new Refusal("OFFSET_OUT_OF_RANGE");
  if (terms.replicaId >= 0) acknowledge(partition, wish, terms);
  const fetched = withoutRecords(partition);
  if (terms.rack) {
    const { rack, listener = "" } = terms;
    fetched.nearer = nearerReplica(partition, { rack, listener }, wish.fetchOffset);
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
    memory: terms.memory,
    isZeroCopy: true,
    isVerified: true,
    listsAborted: terms.isReadCommitted,
  });
  const withRecords = ({ lease, sizeBytes, aborted, isOutOfMemory }: LogSlice): Fetched => {
    if (isOutOfMemory) terms.bytesLeft = 0;
    if (terms.replicaId >= 0 && terms.throttle?.covers(partition)) {
      terms.throttledBytes = (terms.throttledBytes ?? 0) + sizeBytes;
    }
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

function operationOf({ replicaId, mayReadFollower }: FetchTerms): ReplicaOperation {
  if (replicaId >= 0) return "lead";
  return mayReadFollower === true ? "readNearest" : "read";
}

/** It ends at the local start offset, because a local log that diverges from the store prevails. */
function remoteRangeOf(replica: Replica, upTo: number): RemoteRange | undefined {
  const partition = remotePartitionOf(replica);
  return partition && { partition, upTo: Math.min(upTo, replica.log.localStartOffset) };
}

/** The offsets are those from before the read, which may have to wait for the disk. */
function withoutRecords(partition: Replica): { -readonly [Key in keyof Fetched]: Fetched[Key] } {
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
function isHeldBack(partition: Replica, terms: FetchTerms): boolean {
  const { replicaId, throttle, throttledBytes } = terms;
  return replicaId >= 0 && throttle?.holdsBack(partition, throttledBytes) === true &&
    !isWaitedFor(partition, nodeId(replicaId));
}

/** Notes that the follower has everything below the offset that it fetches. */
function acknowledge(
  partition: Replica,
  { fetchOffset: offset, logStartOffset: startOffset = 0, leaderEpoch }: FetchWish,
  { replicaId, brokerEpoch = -1 }: FetchTerms,
): void {
  fetchedBy(partition, nodeId(replicaId), { offset, startOffset, brokerEpoch, leaderEpoch });
}

/** Returns where the client's log differs from this one, if its last record does (KIP-595). */
function divergence({ log }: Replica, wish: FetchWish): EpochEnd | undefined {
  if (wish.lastFetchedEpoch < 0) return undefined;
  const end = log.endOffsetForEpoch(wish.lastFetchedEpoch);
  if (end.epoch < 0) throw new Refusal("OFFSET_OUT_OF_RANGE");
  const isSame = end.epoch === wish.lastFetchedEpoch && end.endOffset >= wish.fetchOffset;
  return isSame ? undefined : end;
}

/** Returns where a follower's copied batches may differ: see `replica/isr/copied_tails.ts`. */
function untrustedTail(
  partition: Replica,
  wish: FetchWish,
  { replicaId }: FetchTerms,
): EpochEnd | undefined {
  const { lastFetchedEpoch: epoch, logStartOffset = 0 } = wish;
  if (replicaId < 0 || !partition.isSourceEpoch(epoch)) return undefined;
  const trustedEnd = trustedEndOf(partition, nodeId(replicaId), wish.highWatermark);
  const endOffset = Math.max(logStartOffset, trustedEnd);
  return wish.fetchOffset > endOffset ? { epoch, endOffset } : undefined;
}

/** Returns how far the client may read: consumers what is committed, followers everything. */
function boundOf(partition: Replica, { replicaId, isReadCommitted }: FetchTerms): number {
  if (replicaId >= 0) return partition.log.endOffset;
  return isReadCommitted ? partition.lastStableOffset : partition.highWatermark;
}

/**
 * Whether a follower has an old high watermark or log start. Its readers wait until it learns that
 * records are committed, and a client that deletes records waits until it learns of the new start.
 */
function isOldNews({ highWatermark, log }: Replica, wish: FetchWish): boolean {
  const { highWatermark: known, logStartOffset, fetchOffset } = wish;
  if (known !== undefined && known < Math.min(highWatermark, fetchOffset)) return true;
  return logStartOffset !== undefined && logStartOffset < log.logStartOffset &&
    log.logStartOffset <= (known ?? fetchOffset);
}

/** Whether the client must be answered now even without records. */
function isToHear(partition: Replica, wish: FetchWish, terms: FetchTerms): boolean {
  const isServed = allows(partition, operationOf(terms)) &&
    (partition.isLeader || !terms.rack || partition.isInSync);
  return !isServed || wish.fetchOffset < partition.log.logStartOffset || isOldNews(partition, wish);
}

/** Whether there is nothing to tell the client, neither records nor anything else. */
export function isQuiet(partition: Replica, wish: FetchWish, terms: FetchTerms): boolean {
  return wish.fetchOffset >= boundOf(partition, terms) && !isToHear(partition, wish, terms);
}

/**
 * Returns how many bytes a fetch would get. Returns Infinity if it should not wait for more: its
 * offset is in an older segment, it would be refused, or the client must be told something else.
 */
export function bytesFor(partition: Replica, wish: FetchWish, terms: FetchTerms): number {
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
