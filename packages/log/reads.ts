// Reads from one segment: finds the bytes that a request gets, and returns them as a copy or, if
// they are only sent, as a view of the mapped file. All of it is a lookup (`reading/cold.ts`).

import type { ByteRange, Lease, MemoryBudget } from "@odradek/base";
import { ReservedLease } from "@odradek/base/reserved_lease";
import type { BatchPlace } from "./segments/places.ts";
import type { Segment } from "./segments/segment.ts";
import type { AbortedTransaction } from "./segments/transaction_index.ts";

export interface ReadRequest {
  readonly offset: number;
  /** Exclusive: the high watermark, the last stable offset, or the end. */
  readonly upTo: number;
  readonly bytesMax: number;
  /** Whether the first batch is returned whole even if it is larger than `bytesMax`. */
  readonly minOneBatch: boolean;
  /** The caller only passes the bytes to a socket, so they may be mapped. Default: a copy. */
  readonly isOnlySent?: boolean;
  /**
   * With `isOnlySent`, a copy is reserved from it until its lease is released. Without memory, only
   * a read with `minOneBatch` returns anything.
   */
  readonly memory?: MemoryBudget | undefined;
  /** Sets `Lease.isZeroCopy`. */
  readonly isZeroCopy?: boolean;
  /** The result ends before a damaged batch. If that is the first, throws DamagedSegmentFault. */
  readonly isVerified?: boolean;
  /** Whether the result lists the aborted transactions that overlap it. */
  readonly listsAborted?: boolean;
}

export interface LogSlice {
  /** Whole batches, except that the last may be partial; undefined if there are none. */
  readonly lease: Lease | undefined;
  readonly sizeBytes: number;
  /** Sorted by first offset. Only present if there are bytes and `listsAborted` was set. */
  readonly aborted?: readonly AbortedTransaction[] | undefined;
  /** Set if there are bytes, but `ReadRequest.memory` has no space for their copy. */
  readonly isOutOfMemory?: true;
}

/** Up to this size a copy is cheaper than a lease and a separate part of the socket's write. */
const COPIED_BYTES_MAX = 1024;
/** The same limit while `DataFile.view` would probably have to read the bytes again. */
const SCARCE_COPIED_BYTES_MAX = 8192;
const POOL_BYTES = 64 * 1024;

/**
 * The bytes that a request gets; undefined if there are none. `endOffset` is the segment's. "gap"
 * means that the offset lies after the segment's last record, where compaction has removed records.
 */
export function findRange(
  segment: Segment,
  endOffset: number,
  request: ReadRequest,
): ByteRange | "gap" | undefined {
  const { offset, upTo, bytesMax, minOneBatch } = request;
  const first = segment.locate(offset);
  if (first === undefined) return "gap";
  const { position, sizeBytes } = first;
  const limit = upTo >= endOffset ? segment.sizeBytes : limitBefore(segment, first, request);
  if (position >= limit) return undefined;
  const length = Math.min(bytesMax, limit - position);
  if (length >= sizeBytes) return { position, length };
  return minOneBatch ? { position, length: sizeBytes } : undefined;
}

/** A position that `upTo` allows: exact, unless the read ends before it anyway. */
function limitBefore(segment: Segment, first: BatchPlace, { upTo, bytesMax }: ReadRequest): number {
  const near = Math.max(first.position, segment.positionBefore(upTo));
  if (near - first.position >= Math.max(bytesMax, first.sizeBytes)) return near;
  return segment.locateNext(near, upTo)?.position ?? segment.sizeBytes;
}

/** All bytes of a range that `findRange` has returned in the same lookup. */
export function leaseOf(segment: Segment, range: ByteRange, request: ReadRequest): Lease {
  if (!hasBudget(request)) return unreservedLease(segment, range, request);
  return reservedLease(segment, range, request) ?? neededLease(segment, range, request);
}

/** Like `leaseOf`, but if memory is short it may return less: nothing, or the first batch. */
export function affordableLeaseOf(
  segment: Segment,
  range: ByteRange,
  request: ReadRequest,
): Lease | undefined {
  if (!hasBudget(request)) return unreservedLease(segment, range, request);
  const lease = reservedLease(segment, range, request);
  if (lease !== undefined || !request.minOneBatch) return lease;
  // A mapping needs no memory, so every fetch makes progress without waiting for others.
  const whole = segment.map(range.position, range.length, true);
  if (whole !== undefined) return marked(whole, request);
  const length = segment.locate(request.offset)?.sizeBytes ?? range.length;
  return neededLease(segment, { ...range, length }, request);
}

type BudgetedRequest = ReadRequest & { readonly memory: MemoryBudget };

function hasBudget(request: ReadRequest): request is BudgetedRequest {
  return request.memory !== undefined;
}

function unreservedLease(
  segment: Segment,
  { position, length }: ByteRange,
  { isOnlySent = false, isZeroCopy = false }: ReadRequest,
): Lease {
  if (isOnlySent && !isCopyCheaper(segment, length)) {
    const lease = segment.view(position, length);
    lease.isZeroCopy = isZeroCopy;
    return lease;
  }
  const bytes = isOnlySent ? allocate(length) : new Uint8Array(length);
  segment.copyLocated(bytes, position);
  return { bytes, isBuffered: true, release };
}

function reservedLease(
  segment: Segment,
  range: ByteRange,
  request: BudgetedRequest,
): Lease | undefined {
  const { position, length } = range;
  const lease = isCopyCheaper(segment, length) ? undefined : segment.map(position, length, false);
  if (lease !== undefined) return marked(lease, request);
  return request.memory.tryReserve(length) ? copyInto(segment, range, request.memory) : undefined;
}

/** Exceeds the budget only if the file cannot be mapped. */
function neededLease(segment: Segment, range: ByteRange, request: BudgetedRequest): Lease {
  const lease = segment.map(range.position, range.length, true);
  if (lease !== undefined) return marked(lease, request);
  request.memory.charge(range.length);
  return copyInto(segment, range, request.memory);
}

function isCopyCheaper({ file }: Segment, length: number): boolean {
  return length <= (file.areMappingsScarce ? SCARCE_COPIED_BYTES_MAX : COPIED_BYTES_MAX);
}

function marked(lease: Lease, { isZeroCopy = false }: ReadRequest): Lease {
  lease.isZeroCopy = isZeroCopy;
  return lease;
}

/** Takes over the reservation of the range's size. */
function copyInto(segment: Segment, { position, length }: ByteRange, memory: MemoryBudget): Lease {
  try {
    const isSmall = isCopyCheaper(segment, length);
    const bytes = isSmall ? allocate(length) : new Uint8Array(length);
    // `Segment.map` has found a larger range in memory.
    if (isSmall) segment.copyLocated(bytes, position);
    else segment.file.readSync(bytes, position);
    return new ReservedLease(bytes, memory);
  } catch (error) {
    memory.release(length);
    throw error;
  }
}

function release(): void {
  // A copy is garbage-collected.
}

let pool = new Uint8Array(0);
let poolUsed = 0;

/** A separate allocation outside the heap would cost more than the read. */
function allocate(length: number): Uint8Array {
  if (poolUsed + length > pool.length) {
    pool = new Uint8Array(POOL_BYTES);
    poolUsed = 0;
  }
  poolUsed += length;
  return pool.subarray(poolUsed - length, poolUsed);
}
