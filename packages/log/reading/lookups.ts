// The lookups that span the segments of a log. Each is synchronous and may be abandoned at a cold
// byte (`cold.ts`); `log.ts` repeats it.

import { assert, type ByteRange, Fault } from "@odradek/base";
import { Refusal } from "@odradek/protocol/refusal";
import type { LogCore } from "../core.ts";
import { affordableLeaseOf, findRange, type LogSlice, type ReadRequest } from "../reads.ts";
import type { Segment } from "../segments/segment.ts";
import type { AbortedTransaction } from "../segments/transaction_index.ts";
import { DamagedSegmentFault, verifiedRange, verifyGap } from "./verified_range.ts";

const NOTHING: LogSlice = { lease: undefined, sizeBytes: 0, aborted: undefined };
const OUT_OF_MEMORY: LogSlice = { ...NOTHING, isOutOfMemory: true };
const NONE_ABORTED: readonly AbortedTransaction[] = [];

/**
 * Serves a fetch at the end of the log from memory (`tail.ts`). Returns undefined if `readSlice`
 * has to. Unlike the lookups below, it never reads a file.
 */
export function readTail(core: LogCore, request: ReadRequest): LogSlice | undefined {
  const { active } = core.list;
  if (request.isOnlySent !== true || request.offset < active.baseOffset) return undefined;
  active.keepTail();
  if (request.offset >= request.upTo) return NOTHING;
  // An aborted transaction is listed in the segment of its marker, which follows its records.
  if (active.isGone || (request.listsAborted === true && active.abortedCount > 0)) return undefined;
  const sizeBytes = active.findInTail(request);
  if (sizeBytes === 0 || sizeBytes > request.bytesMax) return undefined;
  const lease = active.leaseFromTail();
  return lease && { lease, sizeBytes, aborted: request.listsAborted ? NONE_ABORTED : undefined };
}

/**
 * Finds the bytes and their aborted transactions in one step. Otherwise compaction could remove the
 * index entry of an aborted transaction whose records were already leased.
 */
export function readSlice(core: LogCore, request: ReadRequest): LogSlice {
  const { offset, upTo } = request;
  const index = core.list.indexOf(offset);
  const segment = core.segments[index];
  assert(segment !== undefined, "A read lies within the log", { offset });
  // A full response must not load an index or a batch header from the disk.
  if (offset >= upTo || (request.bytesMax === 0 && !request.minOneBatch)) return NOTHING;
  // The log was closed, or is being emptied, while this read waited for the disk.
  if (segment.isGone) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
  // During a truncation, the last segment contains more than the log.
  const lastEnd = core.isBeingCut ? Number.POSITIVE_INFINITY : core.endOffset;
  const end = core.segments[index + 1]?.baseOffset ?? lastEnd;
  const range = request.isVerified
    ? findVerifiedRange(core, { segment, endOffset: end }, request)
    : findRange(segment, end, request);
  if (range === undefined || (range === "gap" && end >= upTo)) return NOTHING;
  if (range === "gap") return readSlice(core, { ...request, offset: end });
  const aborted = request.listsAborted
    ? abortedBetween(core, offset, () => Math.min(upTo, offsetAfter(segment, range) ?? end))
    : undefined;
  const lease = affordableLeaseOf(segment, range, request);
  return lease === undefined ? OUT_OF_MEMORY : { lease, sizeBytes: lease.bytes.length, aborted };
}

function findVerifiedRange(
  { epochs, clock }: LogCore,
  { segment, endOffset }: { readonly segment: Segment; readonly endOffset: number },
  request: ReadRequest,
): ReturnType<typeof findRange> {
  const { offset } = request;
  try {
    const range = findRange(segment, endOffset, request);
    if (range === undefined) return undefined;
    const read = { segment, endOffset, epochs, offset, nowMs: clock.monotonic() };
    if (range !== "gap") return verifiedRange(read, range);
    verifyGap(read);
    return range;
  } catch (error) {
    const isDamage = error instanceof Fault && error.kind === "corrupt";
    throw isDamage ? new DamagedSegmentFault(offset, error) : error;
  }
}

/** An offset above all records of a range, as close as the index allows. */
function offsetAfter(segment: Segment, { position, length }: ByteRange): number | undefined {
  return segment.offsetIndex.offsetFrom(position + length);
}

/**
 * The aborted transactions that overlap the offsets from `from` to below `findEnd()`, sorted by
 * first offset. Most logs have none, and never call `findEnd`.
 */
export function abortedBetween(
  core: LogCore,
  from: number,
  findEnd: () => number,
): AbortedTransaction[] {
  const { segments } = core;
  const aborted: AbortedTransaction[] = [];
  let to: number | undefined;
  for (let i = Math.max(0, core.list.indexOf(from)); i < segments.length; i++) {
    const segment = segments[i] as Segment;
    if (segment.isGone || segment.abortedCount === 0) continue;
    to ??= findEnd();
    const { found, isDone } = segment.transactions.overlapping(from, to);
    for (const one of found) aborted.push(one);
    if (isDone) break;
  }
  return aborted.sort((a, b) => a.firstOffset - b.firstOffset);
}

/** The bytes from the batch that holds `offset` to the one that holds `upTo`, in one segment. */
export function bytesBetween(core: LogCore, offset: number, upTo: number): number {
  const segment = core.segments[core.list.indexOf(offset)];
  const inMemory = segment?.findInTail({ offset, upTo }) ?? 0;
  if (inMemory > 0) return inMemory;
  const first = segment?.isGone === false ? segment.locate(offset) : undefined;
  if (segment === undefined || first === undefined) return 0;
  if (upTo >= core.endOffset) return segment.sizeBytes - first.position;
  const near = Math.max(first.position, segment.positionBefore(upTo));
  return (segment.locateNext(near, upTo)?.position ?? segment.sizeBytes) - first.position;
}
