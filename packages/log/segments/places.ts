// Finds the batches of a segment by their headers, which it reads in small chunks.

import { type DataFile, Fault } from "@odradek/base";
import {
  type Batch,
  BATCH_HEADER_BYTES,
  BatchHeaders,
  batchOf,
  HEAD_BYTES,
} from "@odradek/protocol/records/batch";
import { CHUNK_BYTES_MAX, readChunk, restOfChunk } from "../reading/chunk.ts";

export interface BatchPlace {
  readonly position: number;
  readonly lastOffset: number;
  readonly sizeBytes: number;
  readonly maxTimestamp: number;
}

/** With the default index interval of 4 KiB, one read reaches the batch and a small fetch. */
const FIND_BYTES = 5 * 1024 + 512;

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
  const bytes = readChunk(file, position, CHUNK_BYTES_MAX);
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
export function findBatch(file: DataFile, start: number, offset: number): BatchPlace | undefined {
  if (start < 0) throw noBatch(file, start);
  if (start >= file.size) return undefined;
  readChunk(file, start, FIND_BYTES);
  return findNextBatch(file, start, offset);
}

/** As `findBatch`, but reuses the chunk that an earlier search of the same lookup has read. */
export function findNextBatch(
  file: DataFile,
  start: number,
  offset: number,
): BatchPlace | undefined {
  let position = start;
  while (position < file.size) {
    const bytes =
      restOfChunk(file, position, BATCH_HEADER_BYTES) ?? readChunk(file, position, FIND_BYTES);
    const headers = new BatchHeaders(bytes);
    let at = 0;
    while (at + BATCH_HEADER_BYTES <= bytes.length && !headers.isMessage(at)) {
      if (!isWhole(file, { headers, at, position })) throw noBatch(file, position + at);
      if (headers.lastOffset(at) >= offset) return placeAt(headers, at, position);
      at += headers.sizeBytes(at);
    }
    // A message, or less than the header of a batch, or damage.
    if (at === 0) return findAmongAll(file, position, offset);
    position += at;
  }
  return undefined;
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
  return new Fault("corrupt", `Cannot read "${file.path}" at byte ${position}: no batch is there`);
}
