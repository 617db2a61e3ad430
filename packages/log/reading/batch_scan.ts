// Finds where the intact batches of a range end. It reads them into a buffer, because only the
// kernel may touch mapped bytes. This is a lookup (`cold.ts`).

import type { ByteRange } from "@odradek/base";
import {
  BATCH_HEADER_BYTES,
  BatchHeaders,
  HEAD_BYTES,
  MAGIC,
  readBatches,
} from "@odradek/protocol/records/batch";
import { consumeCrcs } from "@odradek/protocol/records/batch_crcs";
import type { Segment } from "../segments/segment.ts";
import { BatchSequence, type SequenceOptions } from "./batch_sequence.ts";
import { requireWarm } from "./cold.ts";
import type { Boundary } from "./trusted_bytes.ts";

export interface ScanRequest extends SequenceOptions {
  readonly start: Boundary;
  /** A batch that reaches beyond this position is not verified. */
  readonly endPosition: number;
}

/** Bytes that are read at a time. They stay in the second-level cache until their CRC is done. */
const PIECE_BYTES = 256 * 1024;
/** A piece is extended to the end of its last batch, which by default has up to about 1 MiB. */
const BUFFER_BYTES = PIECE_BYTES + 1100 * 1024;

/** Allocated at the thread's first scan. */
let buffer: Uint8Array | undefined;

/** Returns the end of the intact batches from the start on; the start if there are none. */
export function scanBatches(segment: Segment, request: ScanRequest): Boundary {
  const { start, endPosition } = request;
  const sequence = new BatchSequence(start, request);
  let { position } = start;
  if (position < endPosition) requireWarm(segment.file, position, endPosition - position);
  for (;;) {
    const piece = readPiece(segment, position, endPosition);
    if (piece.length === 0) break;
    const headers = new BatchHeaders(piece);
    let [at, hasMessages] = [0, false];
    while (at < piece.length && sequence.add(headers, at)) {
      hasMessages ||= headers.isMessage(at);
      at += headers.sizeBytes(at);
    }
    if (at > 0 && (hasMessages || !consumeCrcs(piece.subarray(0, at)))) {
      const validBytes = validPrefix(segment, { position, length: at });
      // The sequence has included batches with invalid CRCs, so it is built again without them.
      const shorter = { ...request, endPosition: position + validBytes };
      if (validBytes < at) return scanBatches(segment, shorter);
    }
    if (at < piece.length) return sequence.end;
    position += at;
  }
  if (sequence.needsSuccessor) confirmLast(segment, sequence, position);
  return sequence.end;
}

/** Whole batches with plausible headers; none if the first has none. Valid until the next call. */
function readPiece(segment: Segment, position: number, endPosition: number): Uint8Array {
  buffer ??= new Uint8Array(BUFFER_BYTES);
  const length = endPosition - position;
  if (length < HEAD_BYTES) return buffer.subarray(0, 0);
  const filled = Math.min(PIECE_BYTES, length);
  segment.copyWarm(buffer.subarray(0, filled), position);
  const headers = new BatchHeaders(buffer);
  let at = 0;
  while (at + HEAD_BYTES <= filled) {
    const sizeBytes = plausibleSize(headers, at);
    if (sizeBytes === 0 || at + sizeBytes > length) break;
    at += sizeBytes;
  }
  if (at <= filled) return buffer.subarray(0, at);
  const piece = at <= buffer.length ? buffer.subarray(0, at) : new Uint8Array(at);
  const from = piece.buffer === buffer.buffer ? filled : 0;
  segment.copyWarm(piece.subarray(from), position + from);
  return piece;
}

/** The size that a header states; 0 if it or the magic byte is impossible. */
function plausibleSize(headers: BatchHeaders, at: number): number {
  const sizeBytes = headers.sizeBytes(at);
  if (headers.isMessage(at)) return sizeBytes < HEAD_BYTES ? 0 : sizeBytes;
  return headers.magic(at) !== MAGIC || sizeBytes < BATCH_HEADER_BYTES ? 0 : sizeBytes;
}

/** The bytes before the first batch with an invalid CRC. */
function validPrefix(segment: Segment, { position, length }: ByteRange): number {
  let validBytes = 0;
  for (const batch of readBatches(segment.copy(position, length))) {
    if (!batch.isCrcValid()) break;
    validBytes += batch.bytes.length;
  }
  return validBytes;
}

function confirmLast(segment: Segment, sequence: BatchSequence, position: number): void {
  if (position + HEAD_BYTES > segment.sizeBytes) return sequence.confirmAlone();
  const headers = new BatchHeaders(segment.copy(position, HEAD_BYTES));
  if (plausibleSize(headers, 0) === 0) sequence.confirmAlone();
  else sequence.confirm(headers, 0);
}
