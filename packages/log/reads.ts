// Reads from one segment: finds the bytes that a request gets, and returns them as a copy or, if
// they are only sent, as a view of the mapped file. All of it is a lookup (`reading/cold.ts`).

import type { ByteRange, Lease } from "@odradek/base";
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

/** The bytes of a range that `findRange` has returned in the same lookup. */
export function leaseOf(
  segment: Segment,
  { position, length }: ByteRange,
  { isOnlySent = false, isZeroCopy = false }: ReadRequest,
): Lease {
  const copiedMax = segment.file.areMappingsScarce ? SCARCE_COPIED_BYTES_MAX : COPIED_BYTES_MAX;
  if (isOnlySent && length > copiedMax) {
    const lease = segment.view(position, length);
    lease.isZeroCopy = isZeroCopy;
    return lease;
  }
  const bytes = isOnlySent ? allocate(length) : new Uint8Array(length);
  segment.copyLocated(bytes, position);
  return { bytes, isBuffered: true, release };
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
