// What a leader checks of a producer's batch before it is appended, and what it changes in it. The
// order of the checks is Kafka's, for clients see the first that fails.

import { reason } from "@odradek/base";
import type { TopicConfig } from "@odradek/metadata/configs/mod";
import {
  Batch,
  BATCH_HEADER_BYTES,
  LOG_OVERHEAD_BYTES,
  MAGIC,
} from "@odradek/protocol/records/batch";
import { codecName, WrongCompression } from "@odradek/protocol/records/compression";
import { transientRecordBytes } from "@odradek/protocol/records/decoding/decompressor";
import { checkRecordSizes } from "@odradek/protocol/records/large_batch";
import { plainRecords } from "@odradek/protocol/records/plain_records";
import { RecordCursor } from "@odradek/protocol/records/record";
import { Refusal } from "@odradek/protocol/refusal";
import { int32At } from "@odradek/protocol/wire/big_endian";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { RecordChecks, usualTimestamp } from "./record_checks.ts";

/** Produce versions from here on may carry zstd (KIP-110). */
const ZSTD_SINCE = 7;
const ZSTD = 4;
/** Shorter ones were no message in any format. */
const RECORD_BYTES_MIN = 14;
/** Up to the magic. */
const MAGIC_END = 17;

/** What one look at all records has found. */
export interface ValidatedRecords {
  /** Decompressed; valid only until this thread validates the next batch. */
  readonly records: Uint8Array;
  /** -1 if no record has a timestamp. */
  readonly maxTimestamp: number;
}

/**
 * The one batch that a produce request may carry for a partition. Refuses with INVALID_RECORD,
 * CORRUPT_MESSAGE or UNSUPPORTED_COMPRESSION_TYPE.
 */
export function onlyBatch(records: Uint8Array | null, version: number): Batch {
  const first = records === null ? undefined : nextBatch(records);
  if (records === null || first === undefined) {
    throw new Refusal("INVALID_RECORD", "Expected one record batch per partition, found none");
  }
  if (first.magic !== MAGIC) {
    throw new Refusal(
      "INVALID_RECORD",
      `Invalid magic ${first.magic} in a record batch: expected ${MAGIC}`,
    );
  }
  if (version < ZSTD_SINCE && first.codec === ZSTD) {
    throw new Refusal(
      "UNSUPPORTED_COMPRESSION_TYPE",
      `zstd requires Produce version ${ZSTD_SINCE} or later, not ${version}`,
    );
  }
  const isMore =
    records.length > first.bytes.length &&
    nextBatch(records.subarray(first.bytes.length)) !== undefined;
  if (isMore) {
    throw new Refusal("INVALID_RECORD", "Expected one record batch per partition, found more");
  }
  return first;
}

/** Undefined if no whole batch is there. */
function nextBatch(bytes: Uint8Array): Batch | undefined {
  if (bytes.length < LOG_OVERHEAD_BYTES) return undefined;
  const length = int32At(bytes, LOG_OVERHEAD_BYTES - 4);
  if (length < RECORD_BYTES_MIN) {
    throw new Refusal("CORRUPT_MESSAGE", `Record batch length ${length} is too small`);
  }
  if (bytes.length < MAGIC_END) return undefined;
  const magic = ((bytes[MAGIC_END - 1] as number) << 24) >> 24;
  if (magic < 0 || magic > MAGIC) {
    throw new Refusal("CORRUPT_MESSAGE", `Unknown record batch magic ${magic}`);
  }
  const size = LOG_OVERHEAD_BYTES + length;
  if (size > bytes.length) return undefined;
  if (magic === MAGIC && size < BATCH_HEADER_BYTES) {
    throw new Refusal(
      "CORRUPT_MESSAGE",
      `Record batch size ${size} is smaller than a batch header`,
    );
  }
  return new Batch(size === bytes.length ? bytes : bytes.subarray(0, size));
}

/** Header and CRC. Refuses with INVALID_RECORD, MESSAGE_TOO_LARGE or CORRUPT_MESSAGE. */
export function checkBatch(batch: Batch, config: TopicConfig): void {
  if (batch.baseOffset !== 0) {
    throw new Refusal(
      "INVALID_RECORD",
      `Invalid base offset ${batch.baseOffset} in a produced batch: expected 0`,
    );
  }
  checkSize(batch, config);
  if (!batch.isCrcValid()) {
    throw new Refusal(
      "CORRUPT_MESSAGE",
      `Batch CRC mismatch: computed ${batch.computeCrc()}, the header has ${batch.crc}`,
    );
  }
}

/** As it is stored. Refuses with MESSAGE_TOO_LARGE. */
export function checkSize(
  batch: Batch,
  { messageBytesMax }: Pick<TopicConfig, "messageBytesMax">,
): void {
  const { length } = batch.bytes;
  if (length <= messageBytesMax) return;
  throw new Refusal(
    "MESSAGE_TOO_LARGE",
    `The batch of ${length} bytes exceeds the topic's max.message.bytes (${messageBytesMax})`,
  );
}

/** What only clients are bound to. Refuses with INVALID_RECORD. */
export function checkFromClient(batch: Batch): void {
  const { recordCount, lastOffsetDelta, producerId, baseSequence } = batch;
  if (recordCount <= 0 || lastOffsetDelta + 1 !== recordCount) {
    throw new Refusal(
      "INVALID_RECORD",
      `Invalid record count ${recordCount} for last offset delta ${lastOffsetDelta}`,
    );
  }
  if (producerId >= 0 && baseSequence < 0) {
    throw new Refusal(
      "INVALID_RECORD",
      `Invalid sequence number ${baseSequence} for producer ${producerId}`,
    );
  }
  if (batch.isControl) {
    throw new Refusal("INVALID_RECORD", "Clients must not write control batches");
  }
}

/**
 * Validates every record. Returns undefined if the batch needs `largeAsStored`: it decompresses to
 * too much for one turn, or its records must be renumbered. Throws Refusal with INVALID_RECORD or
 * INVALID_TIMESTAMP; with UNKNOWN_SERVER_ERROR, as Kafka does, if the records do not decompress.
 */
export function checkRecords(
  batch: Batch,
  config: TopicConfig,
  now: number,
): ValidatedRecords | undefined {
  const records = decompressed(batch);
  if (records === undefined) return undefined;
  if (batch.codec > 0) checkRecordSizes(records, config.decompressedBytesMax);
  const { recordCount } = batch;
  const isAppendTime = batch.timestampType === "LogAppendTime";
  const plain = isAppendTime ? undefined : plainRecords(records, recordCount);
  if (plain?.areConsecutive === false) return undefined;
  const usual = plain && usualTimestamp(batch, plain, { config, now });
  if (usual !== undefined) return { records, maxTimestamp: usual };
  const checks = new RecordChecks(batch, config, now);
  const cursor = new RecordCursor(records);
  for (let i = 0; i < recordCount; i++) {
    next(cursor);
    checks.see(cursor);
  }
  if (!cursor.isAtEnd) {
    throw new Refusal("INVALID_RECORD", "Unexpected bytes after the last record");
  }
  const maxTimestamp = checks.finish();
  return checks.areConsecutive ? { records, maxTimestamp } : undefined;
}

function decompressed(batch: Batch): Uint8Array | undefined {
  if (codecName(batch.codec) === undefined) {
    throw new Refusal("UNKNOWN_SERVER_ERROR", `Unknown compression codec ${batch.codec}`);
  }
  try {
    return transientRecordBytes(batch);
  } catch (error) {
    throw recordsRefused(error);
  }
}

function next(cursor: RecordCursor): void {
  try {
    cursor.next();
  } catch (error) {
    throw recordsRefused(error);
  }
}

/** What is thrown for records that cannot be read. */
export function recordsRefused(error: unknown): unknown {
  if (!(error instanceof Malformed)) return error;
  const isUnpacked = !(error instanceof WrongCompression);
  return new Refusal(isUnpacked ? "INVALID_RECORD" : "UNKNOWN_SERVER_ERROR", reason(error));
}
