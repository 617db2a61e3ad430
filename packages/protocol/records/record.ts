// Records inside a batch: a cursor that walks them without allocating, and whole records for those
// who want keys and values.
//
//   length varint, attributes int8, timestampDelta varlong, offsetDelta varint,
//   key (varint length, -1 null), value (same), header count varint, headers (key, value)

import { Malformed } from "../wire/malformed.ts";
import { Reader } from "../wire/reader.ts";
import { decompress, decompressUpTo } from "./compression.ts";
import { Message } from "./message.ts";
import type { Batch } from "./record_batch.ts";
import { endOfShortHeaders, HeaderReader, type RecordHeader } from "./record_headers.ts";
import { SHORT_BITS, shortVarint, signed } from "./short_varint.ts";

export type { RecordHeader };

export interface LogRecord {
  readonly offset: number;
  /** ms since 1970; -1 none. */
  readonly timestamp: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
}

/** Iterates over records without allocating. Its fields describe the current record. */
export class RecordCursor {
  readonly #reader: Reader;
  offsetDelta = 0;
  timestampDelta = 0;
  // Not views: who only checks a batch looks at no key, and would pay for two objects a record.
  #keyAt = 0;
  /** -1: null. */
  #keyLength = -1;
  #valueAt = 0;
  #valueLength = -1;
  /** The size of the record, from its length prefix to its last header. */
  sizeBytes = 0;
  #headerLengthMin = 0;
  #headersAt = 0;
  #headers: HeaderReader | undefined;

  /** `records`: decompressed records, as `recordBytes` returns them. */
  constructor(records: Uint8Array) {
    this.#reader = new Reader(records);
  }

  /** Whether no bytes are left after the current record. */
  get isAtEnd(): boolean {
    return this.#reader.remaining === 0;
  }

  /**
   * Moves to the next record. Throws Malformed if there is none, or its lengths are inconsistent.
   */
  next(): void {
    if (!this.#nextShort()) this.#nextAny();
  }

  /**
   * A record whose numbers are short, as nearly all are: a leader looks at every one that is
   * produced. False: it is another one, or none, and nothing has changed.
   */
  #nextShort(): boolean {
    const { bytes, position, end: bytesEnd } = this.#reader;
    const size = shortVarint(bytes, position);
    const start = position + (size >>> SHORT_BITS);
    const end = start + signed(size);
    if (size === 0 || end < start || end > bytesEnd) return false;
    const timestampDelta = shortVarint(bytes, start + 1);
    let at = start + 1 + (timestampDelta >>> SHORT_BITS);
    const offsetDelta = shortVarint(bytes, at);
    at += offsetDelta >>> SHORT_BITS;
    const keySize = shortVarint(bytes, at);
    if (timestampDelta === 0 || offsetDelta === 0 || keySize === 0) return false;
    const keyLength = signed(keySize);
    const keyAt = at + (keySize >>> SHORT_BITS);
    at = keyLength > 0 ? keyAt + keyLength : keyAt;
    const valueSize = shortVarint(bytes, at);
    const valueLength = signed(valueSize);
    const valueAt = at + (valueSize >>> SHORT_BITS);
    at = valueLength > 0 ? valueAt + valueLength : valueAt;
    if (valueSize === 0) return false;
    const hasNoHeaders = at + 1 === end && bytes[at] === 0;
    if (!hasNoHeaders && endOfShortHeaders(bytes, at) !== end) return false;
    this.timestampDelta = signed(timestampDelta);
    this.offsetDelta = signed(offsetDelta);
    this.#keyAt = keyAt;
    this.#keyLength = keyLength;
    this.#valueAt = valueAt;
    this.#valueLength = valueLength;
    this.#headerLengthMin = 0;
    this.#headersAt = at;
    this.sizeBytes = end - position;
    this.#reader.position = end;
    return true;
  }

  #nextAny(): void {
    const reader = this.#reader;
    const start = reader.position;
    const size = reader.varint();
    const end = reader.position + size;
    if (size < 0 || size > reader.remaining) {
      throw new Malformed(
        `Cannot read record: ${size} bytes, ${reader.remaining} left`,
      );
    }
    reader.skip(1);
    this.timestampDelta = reader.safeVarlong();
    this.offsetDelta = reader.varint();
    this.#keyLength = reader.varint();
    this.#keyAt = reader.position;
    if (this.#keyLength > 0) reader.skip(this.#keyLength);
    this.#valueLength = reader.varint();
    this.#valueAt = reader.position;
    if (this.#valueLength > 0) reader.skip(this.#valueLength);
    this.#headersAt = reader.position;
    this.#headerLengthMin = skipHeaders(reader);
    if (reader.position !== end) {
      throw new Malformed(
        `Cannot read record: ${size} bytes, ${reader.position - start} used`,
      );
    }
    this.sizeBytes = end - start;
  }

  get hasKey(): boolean {
    return this.#keyLength >= 0;
  }

  /** Whether a length is below -1. The Java consumer reads that as null, but librdkafka fails. */
  get hasInvalidLength(): boolean {
    return Math.min(this.#keyLength, this.#valueLength, this.#headerLengthMin) < -1;
  }

  get key(): Uint8Array | null {
    return this.#bytesAt(this.#keyAt, this.#keyLength);
  }

  get value(): Uint8Array | null {
    return this.#bytesAt(this.#valueAt, this.#valueLength);
  }

  #bytesAt(at: number, length: number): Uint8Array | null {
    return length < 0 ? null : this.#reader.bytes.subarray(at, at + length);
  }

  /** The record's headers as they are encoded, their count first. */
  get headerBytes(): Uint8Array {
    return this.#reader.bytes.subarray(this.#headersAt, this.#reader.position);
  }

  /** The record's headers, decoded on demand. */
  headers(): readonly RecordHeader[] {
    this.#headers ??= new HeaderReader(this.#reader.bytes);
    return this.#headers.read(this.#headersAt);
  }
}

/** Returns the lowest negative length of a value, or 0. */
function skipHeaders(reader: Reader): number {
  let lengthMin = 0;
  const count = reader.varint();
  // Each takes two bytes at least.
  if (count < 0 || count * 2 > reader.remaining) {
    throw new Malformed(
      `Cannot read record: ${count} headers, ${reader.remaining} bytes left`,
    );
  }
  for (let i = 0; i < count; i++) {
    const keyLength = reader.varint();
    if (keyLength < 0) {
      throw new Malformed("Cannot read record: a header without a key");
    }
    reader.skip(keyLength);
    const valueLength = reader.varint();
    if (valueLength > 0) reader.skip(valueLength);
    else lengthMin = Math.min(lengthMin, valueLength);
  }
  return lengthMin;
}

/** Larger batches are decompressed incrementally on other threads, to limit memory use. */
export const AT_ONCE_BYTES_MAX = 4 * 1024 * 1024;

/**
 * Like `recordBytes`, but returns undefined if the records exceed `AT_ONCE_BYTES_MAX`; use
 * `readLargeBatch` then.
 */
export function smallRecordBytes(batch: Batch): Uint8Array | undefined {
  if (batch instanceof Message) return batch.records;
  const { codec, payload } = batch;
  return codec === 0 ? payload : decompressUpTo(codec, payload, AT_ONCE_BYTES_MAX);
}

/** The records of a batch, decompressed. Malformed if they do not decompress. */
export function recordBytes(batch: Batch): Uint8Array {
  if (batch instanceof Message) return batch.records;
  return batch.codec === 0 ? batch.payload : decompress(batch.codec, batch.payload);
}

/** All records of a batch, with offsets and timestamps as a consumer sees them. */
export function readRecords(batch: Batch, records = recordBytes(batch)): Generator<LogRecord> {
  return readSome(batch, { records, count: batch.recordCount });
}

/** Reads `count` records, or all of them without a count. The records must be complete. */
export function* readSome(
  batch: Batch,
  { records, count }: { readonly records: Uint8Array; readonly count?: number },
): Generator<LogRecord> {
  const cursor = new RecordCursor(records);
  const { baseOffset, baseTimestamp, maxTimestamp, timestampType } = batch;
  for (let i = 0; count === undefined ? !cursor.isAtEnd : i < count; i++) {
    cursor.next();
    yield {
      offset: baseOffset + cursor.offsetDelta,
      timestamp: timestampType === "LogAppendTime"
        ? maxTimestamp
        : baseTimestamp + cursor.timestampDelta,
      key: cursor.key,
      value: cursor.value,
      headers: cursor.headers(),
    };
  }
}
