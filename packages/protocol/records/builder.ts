// Makes a record batch from records: for producers, for the records that controllers and
// coordinators write, and for control batches.

import { encodeText } from "../wire/writer.ts";
import {
  BATCH_HEADER_BYTES,
  NO_PRODUCER_ID,
  NO_SEQUENCE,
  NO_TIMESTAMP,
  type TimestampType,
  writeHeader,
} from "./record_batch.ts";
import { compress } from "./compression.ts";
import { varintBytes, writeVarint, writeVarlong } from "./writing/varints.ts";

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

/** A record's attributes are unused, and always 0. */
const ATTRIBUTES_BYTES = 1;
/** A varlong is written here to find its size. */
const VARLONG = new Uint8Array(10);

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
  const sizes = records.map((record, i) => {
    const size = recordBytes(record, i, (timestamps[i] ?? base) - base);
    sizeBytes += varintBytes(size) + size;
    return size;
  });
  const bytes = new Uint8Array(sizeBytes);
  let at = roomBytes;
  records.forEach((record, i) => {
    at = writeVarint(bytes, at, sizes[i] as number) + ATTRIBUTES_BYTES;
    at = writeVarlong(bytes, at, (timestamps[i] ?? base) - base);
    at = writeFields(bytes, writeVarint(bytes, at, i), record);
  });
  return bytes;
}

function withHeaderRoom(stored: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(BATCH_HEADER_BYTES + stored.length);
  bytes.set(stored, BATCH_HEADER_BYTES);
  return bytes;
}

/** Encodes a record without its length prefix. */
export function encodeRecord(
  record: RecordDraft,
  offsetDelta: number,
  timestampDelta: number,
): Uint8Array {
  const bytes = Buffer.allocUnsafe(recordBytes(record, offsetDelta, timestampDelta));
  bytes[0] = 0;
  const at = writeVarlong(bytes, ATTRIBUTES_BYTES, timestampDelta);
  writeFields(bytes, writeVarint(bytes, at, offsetDelta), record);
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
}

function recordBytes(record: RecordDraft, offsetDelta: number, timestampDelta: number): number {
  const { key, value, headers = [] } = record;
  let size = ATTRIBUTES_BYTES + writeVarlong(VARLONG, 0, timestampDelta) + varintBytes(offsetDelta);
  size += fieldBytes(key) + fieldBytes(value) + varintBytes(headers.length);
  for (const one of headers) size += fieldBytes(encodeText(one.key)) + fieldBytes(one.value);
  return size;
}

function fieldBytes(field: Uint8Array | null = null): number {
  return field === null ? 1 : varintBytes(field.length) + field.length;
}

/** Writes the key, the value and the headers, and returns where they end. */
function writeFields(into: Uint8Array, start: number, record: RecordDraft): number {
  const { key, value, headers = [] } = record;
  let at = writeField(into, writeField(into, start, key), value);
  at = writeVarint(into, at, headers.length);
  for (const one of headers) {
    at = writeField(into, writeField(into, at, encodeText(one.key)), one.value);
  }
  return at;
}

function writeField(into: Uint8Array, start: number, field: Uint8Array | null = null): number {
  if (field === null) return writeVarint(into, start, -1);
  const at = writeVarint(into, start, field.length);
  into.set(field, at);
  return at + field.length;
}
