// Limits a read to the batches that are intact. Many clients check no CRC by default, and no client
// can check an offset. This is a lookup (`cold.ts`).

import { type ByteRange, Fault } from "@odradek/base";
import { BatchHeaders, HEAD_BYTES } from "@odradek/protocol/records/batch";
import type { LeaderEpochs } from "../epochs.ts";
import type { Segment } from "../segments/segment.ts";
import { scanBatches } from "./batch_scan.ts";
import type { Boundary } from "./trusted_bytes.ts";

/** A verified read has met damage in the segment that contains `offset`. */
export class DamagedSegmentFault extends Fault {
  readonly offset: number;

  constructor(offset: number, cause: Fault) {
    super("corrupt", cause.message, { cause });
    this.offset = offset;
  }
}

export interface VerifiedRead {
  readonly segment: Segment;
  /** The end offset of the segment. */
  readonly endOffset: number;
  readonly epochs: LeaderEpochs;
  /** The requested offset. */
  readonly offset: number;
  readonly nowMs: number;
}

/**
 * Returns the part of a range that may be sent. Throws Fault "corrupt" if its first batch is
 * damaged, or a damaged header has hidden the requested batch.
 */
export function verifiedRange(read: VerifiedRead, range: ByteRange): ByteRange {
  const { segment, offset, nowMs } = read;
  const { position } = range;
  const { trusted } = segment;
  const start = { position, offset };
  if (trusted.isWritten(start, nowMs)) return range;
  const endPosition = position + range.length;
  const known = trusted.verifiedFrom(start, nowMs);
  if (known !== undefined && known.position >= endPosition) return range;
  const end =
    known === undefined
      ? scanFrom(read, start, endPosition)
      : scanBatches(segment, { ...read, start: known, endPosition, isExact: true });
  trusted.noteVerified(start, end, nowMs);
  return { position, length: end.position - position };
}

/** Throws Fault "corrupt" if a segment that seems to end before the offset has a damaged end. */
export function verifyGap(read: VerifiedRead): void {
  const { sizeBytes } = read.segment;
  const end = scanWithPredecessor(read, sizeBytes);
  if (end.position < sizeBytes) throw damaged(read, end);
}

function scanFrom(read: VerifiedRead, start: Boundary, endPosition: number): Boundary {
  const { segment, offset } = read;
  const header = new Uint8Array(HEAD_BYTES);
  segment.copyLocated(header, start.position);
  // Any other offset may result from damage, which only the previous batch can show.
  if (new BatchHeaders(header).baseOffset(0) === offset) {
    const end = scanBatches(segment, { ...read, start, endPosition, isExact: false });
    if (end.position > start.position) return end;
  }
  const end = scanWithPredecessor(read, endPosition);
  if (end.position <= start.position) throw damaged(read, end);
  return end;
}

function scanWithPredecessor(read: VerifiedRead, endPosition: number): Boundary {
  const { segment, offset } = read;
  const start = { position: segment.positionBefore(offset - 1), offset: segment.baseOffset };
  // A damaged index can have any position.
  if (start.position < 0 || start.position > endPosition) throw damaged(read, start);
  return scanBatches(segment, { ...read, start, endPosition, isExact: start.position === 0 });
}

function damaged({ segment, offset }: VerifiedRead, { position }: Boundary): Fault {
  // The next read must not reuse a copy of the damaged bytes.
  segment.dropChunks();
  const problem = `the batch at byte ${position} is damaged`;
  return new Fault("corrupt", `Cannot read offset ${offset} in "${segment.file.path}": ${problem}`);
}
