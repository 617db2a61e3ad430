// Finds the batches of a segment by their headers, which it reads in small chunks.

import { type DataFile, Fault } from "@odradek/base";
import {
  type Batch,
  BATCH_HEADER_BYTES,
  BatchHeaders,
  batchOf,
  HEAD_BYTES,
} from "@odradek/protocol/records/batch";
import type { Block } from "../reading/block_cache.ts";
import type { Chunks } from "../reading/chunks.ts";
import { readNow } from "../reading/cold.ts";

export interface BatchPlace {
  readonly position: number;
  readonly lastOffset: number;
  readonly sizeBytes: number;
  readonly maxTimestamp: number;
}

/** The part of a file that `walk` inspects at a time. */
const walked = new Uint8Array(32 * 1024);

/**
 * All batches from `start`, where one begins; the file may be cut while somebody walks. Fault
 * "corrupt" where there is none: what was written whole can be damaged since, and the index that
 * told of `start` as well.
 */
export function* walk(file: DataFile, start: number): Generator<BatchPlace> {
  if (start < 0) throw noBatch(file, start);
  let position = start;
  while (position < file.size) {
    for (const place of placesInChunk(file, position)) {
      position = place.position + place.sizeBytes;
      if (position > file.size) return;
      yield place;
    }
  }
}

/** At least one batch. They are collected first, since the caller may read other chunks. */
function placesInChunk(file: DataFile, position: number): BatchPlace[] {
  const bytes = walked.subarray(0, file.size - position);
  readNow(file, bytes, position);
  const headers = new BatchHeaders(bytes);
  const places: BatchPlace[] = [];
  let at = 0;
  while (hasHeader(headers, at, bytes.length) && isWhole(file, { headers, at, position })) {
    places.push(
      headers.isMessage(at)
        ? placeOfMessage(batchOf(bytes.subarray(at, at + HEAD_BYTES)), position + at)
        : placeAt(headers, at, position),
    );
    at += headers.sizeBytes(at);
  }
  if (at === 0) throw noBatch(file, position);
  return places;
}

/**
 * The first batch from `start` on whose last offset is `offset` or more; undefined if there is
 * none. Every fetch calls this, so it uses no generator and creates no object for other batches.
 */
export function findBatch(chunks: Chunks, start: number, offset: number): BatchPlace | undefined {
  const { file } = chunks;
  if (start < 0) throw noBatch(file, start);
  for (let next = start; next < file.size; ) {
    const chunk = chunks.read(next);
    const found = findInChunk(chunks, chunk, { start: next, offset });
    if (typeof found === "object") return found;
    // A message, or less than the header of a batch, or damage.
    if (found === next) return findAmongAll(file, next, offset);
    next = found;
  }
  return undefined;
}

/** As `findBatch`, for a batch that is probably in the chunk that was read last. */
export function findNextBatch(
  chunks: Chunks,
  start: number,
  offset: number,
): BatchPlace | undefined {
  const chunk = chunks.recent(start, BATCH_HEADER_BYTES);
  const found = chunk === undefined ? start : findInChunk(chunks, chunk, { start, offset });
  return typeof found === "object" ? found : findBatch(chunks, found, offset);
}

/** Returns the batch, or else the position of the first header that it could not inspect. */
function findInChunk(
  chunks: Chunks,
  chunk: Block,
  { start, offset }: { readonly start: number; readonly offset: number },
): BatchPlace | number {
  const { file } = chunks;
  const { start: position } = chunk;
  const headers = headersOf(chunk);
  // The file is shorter than a cached chunk during a truncation.
  const length = Math.min(chunk.end, file.size) - position;
  let at = start - position;
  while (at + BATCH_HEADER_BYTES <= length && !headers.isMessage(at)) {
    if (!isWhole(file, { headers, at, position })) throw noBatch(file, position + at);
    chunks.noteBatch(headers.sizeBytes(at));
    if (headers.lastOffset(at) >= offset) return placeAt(headers, at, position);
    at += headers.sizeBytes(at);
  }
  return position + at;
}

/** Gets a header, at `at` in `headers` and at `position` in the file. Returns whether to go on. */
export type BatchVisitor = (headers: BatchHeaders, at: number, position: number) => boolean;

/**
 * Visits the batches from `start` on, without creating an object for each. Returns whether it has
 * reached the end of the file. The visitor must not read files.
 */
export function visitBatches(chunks: Chunks, start: number, visit: BatchVisitor): boolean {
  const { file } = chunks;
  if (start < 0) throw noBatch(file, start);
  for (let next = start; next < file.size; ) {
    const chunk = chunks.read(next);
    const { start: position } = chunk;
    const headers = headersOf(chunk);
    const length = Math.min(chunk.end, file.size) - position;
    let at = 0;
    while (hasHeader(headers, at, length) && isWhole(file, { headers, at, position })) {
      const sizeBytes = headers.sizeBytes(at);
      chunks.noteBatch(sizeBytes);
      if (!visit(headers, at, position + at)) return false;
      at += sizeBytes;
    }
    if (at === 0) throw noBatch(file, next);
    next += at;
  }
  return true;
}

const blockHeaders = new WeakMap<Block, BatchHeaders>();

function headersOf(block: Block): BatchHeaders {
  const known = blockHeaders.get(block);
  if (known !== undefined) return known;
  const headers = new BatchHeaders(block.bytes);
  blockHeaders.set(block, headers);
  return headers;
}

/** As `findBatch`, where messages of older formats may stand. */
function findAmongAll(file: DataFile, start: number, offset: number): BatchPlace | undefined {
  for (const place of walk(file, start)) if (place.lastOffset >= offset) return place;
  return undefined;
}

/** Of whatever stands there, before `end`. */
function hasHeader(headers: BatchHeaders, at: number, end: number): boolean {
  return at + HEAD_BYTES <= end && (at + BATCH_HEADER_BYTES <= end || headers.isMessage(at));
}

interface Looked {
  readonly headers: BatchHeaders;
  readonly at: number;
  /** Where what is looked at begins in the file. */
  readonly position: number;
}

/** Whether the batch has a possible size, and ends within the file. */
function isWhole(file: DataFile, { headers, at, position }: Looked): boolean {
  const sizeBytes = headers.sizeBytes(at);
  return position + at + sizeBytes <= file.size &&
    (sizeBytes >= BATCH_HEADER_BYTES || (sizeBytes >= HEAD_BYTES && headers.isMessage(at)));
}

function placeAt(headers: BatchHeaders, at: number, start: number): BatchPlace {
  return {
    position: start + at,
    lastOffset: headers.lastOffset(at),
    sizeBytes: headers.sizeBytes(at),
    maxTimestamp: headers.maxTimestamp(at),
  };
}

function placeOfMessage(
  { lastOffset, sizeBytes, maxTimestamp }: Batch,
  position: number,
): BatchPlace {
  return { position, lastOffset, sizeBytes, maxTimestamp };
}

function noBatch(file: DataFile, position: number): Fault {
  return new Fault(
    "corrupt",
    `Cannot read "${file.path}" at byte ${position}: no batch starts there`,
  );
}
