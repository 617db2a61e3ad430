// Makes a record batch from records: for producers, for the records that controllers and
// coordinators write, and for control batches.

import { encodeText, Slab, Writer } from "../wire/writer.ts";
import {
  BATCH_HEADER_BYTES,
  NO_PRODUCER_ID,
  NO_SEQUENCE,
  NO_TIMESTAMP,
  type TimestampType,
  writeHeader,
} from "./record_batch.ts";
import { compress } from "./compression.ts";

export interface RecordDraft {
  readonly key?: Uint8Array | null;
  readonly value?: Uint8Array | null;
  readonly headers?: readonly {
    readonly key: string;
    readonly value: Uint8Array | null;
  }[];
  /** ms since 1970; the batch's `timestamp` if absent. */
  readonly timestamp?: number;
}

export interface BatchOptions {
  /** The default for records without a timestamp. */
  readonly timestamp?: number;
  readonly timestampType?: TimestampType;
  readonly baseOffset?: number;
  readonly leaderEpoch?: number;
  /** 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd. */
  readonly codec?: number;
  readonly producerId?: number;
  readonly producerEpoch?: number;
  readonly baseSequence?: number;
  readonly isTransactional?: boolean;
  readonly isControl?: boolean;
}

/** What records gather in until they are in their batch. */
const bodies = new Slab();

/** One batch of one or more records, with contiguous offsets and a valid CRC. */
export function buildBatch(
  records: readonly RecordDraft[],
  options: BatchOptions = {},
): Uint8Array {
  const fallback = options.timestamp ?? NO_TIMESTAMP;
  const timestamps = records.map((record) => record.timestamp ?? fallback);
  const baseTimestamp = timestamps[0] ?? NO_TIMESTAMP;
  const codec = options.codec ?? 0;
  const bytes =
    codec === 0
      ? encodeRecords(records, timestamps, BATCH_HEADER_BYTES)
      : withHeaderRoom(compress(codec, encodeRecords(records, timestamps, 0)));
  writeHeader(bytes, {
    baseOffset: options.baseOffset ?? 0,
    leaderEpoch: options.leaderEpoch ?? -1,
    codec,
    timestampType: options.timestampType ?? "CreateTime",
    isTransactional: options.isTransactional ?? false,
    isControl: options.isControl ?? false,
    baseTimestamp,
    maxTimestamp: timestamps.reduce((a, b) => Math.max(a, b), NO_TIMESTAMP),
    producerId: options.producerId ?? NO_PRODUCER_ID,
    producerEpoch: options.producerEpoch ?? -1,
    baseSequence: options.baseSequence ?? NO_SEQUENCE,
    lastOffsetDelta: records.length - 1,
    recordCount: records.length,
  });
  return bytes;
}

/** The records as a batch has them, behind so many free bytes. */
function encodeRecords(
  records: readonly RecordDraft[],
  timestamps: readonly number[],
  roomBytes: number,
): Uint8Array {
  const base = timestamps[0] ?? NO_TIMESTAMP;
  // To know the size first spares memory that grows: it costs more than all else of a small batch.
  let sizeBytes = roomBytes;
  const bodies = records.map((record, i) => {
    const body = encodeRecord(record, i, (timestamps[i] ?? base) - base);
    sizeBytes += lengthBytes(body.length) + body.length;
    return body;
  });
  const bytes = new Uint8Array(sizeBytes);
  let at = roomBytes;
  for (const body of bodies) {
    at = writeLength(bytes, at, body.length);
    bytes.set(body, at);
    at += body.length;
  }
  return bytes;
}

function withHeaderRoom(stored: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(BATCH_HEADER_BYTES + stored.length);
  bytes.set(stored, BATCH_HEADER_BYTES);
  return bytes;
}

/** How many bytes a length takes as a varint. */
function lengthBytes(length: number): number {
  let bytes = 1;
  for (let rest = length >>> 6; rest > 0; rest >>>= 7) bytes++;
  return bytes;
}

/** Writes a length as a varint, and returns where it ends. */
function writeLength(bytes: Uint8Array, start: number, length: number): number {
  let at = start;
  let rest = (length << 1) >>> 0;
  for (; rest >= 0x80; rest >>>= 7) bytes[at++] = (rest & 0x7f) | 0x80;
  bytes[at++] = rest;
  return at;
}

/** Encodes a record without its length prefix. */
export function encodeRecord(
  record: RecordDraft,
  offsetDelta: number,
  timestampDelta: number,
): Uint8Array {
  const writer = new Writer(bodies);
  writer.int8(0);
  writer.varlong(BigInt(timestampDelta));
  writer.varint(offsetDelta);
  writeBytes(writer, record.key ?? null);
  writeBytes(writer, record.value ?? null);
  const headers = record.headers ?? [];
  writer.varint(headers.length);
  for (const header of headers) {
    writeBytes(writer, encodeText(header.key));
    writeBytes(writer, header.value);
  }
  return writer.finishWhole();
}

function writeBytes(writer: Writer, bytes: Uint8Array | null): void {
  writer.varint(bytes === null ? -1 : bytes.length);
  if (bytes !== null) writer.copy(bytes);
}
