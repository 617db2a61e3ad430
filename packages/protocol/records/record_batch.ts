// A record batch (magic 2) as a view of its bytes: the bytes of the wire are the bytes of the disk.
//
//    0 baseOffset int64            27 baseTimestamp int64 (or delete horizon)
//    8 batchLength int32           35 maxTimestamp int64
//   12 partitionLeaderEpoch int32  43 producerId int64
//   16 magic int8                  51 producerEpoch int16
//   17 crc uint32, of 21 … end     53 baseSequence int32
//   21 attributes int16            57 recordCount int32
//   23 lastOffsetDelta int32       61 records
//
// Attributes: bits 0-2 codec, 3 LogAppendTime, 4 transactional, 5 control, 6 delete horizon.

import { saturatedInt64 } from "@odradek/base";
import { int16At, int32At, int64At, setInt32At, setInt64At } from "../wire/big_endian.ts";
import { crc32c } from "../wire/crc32c.ts";

/** Bytes of the offset and length fields, which the batch length excludes. */
export const LOG_OVERHEAD_BYTES = 12;
/** Bytes before the first record of a batch. */
export const BATCH_HEADER_BYTES = 61;
export const MAGIC = 2;
/** Position of the magic byte, which is the same in all formats. */
export const MAGIC_AT = 16;

const CRC_FROM = 21;
const ATTRIBUTES = {
  codec: 0b111,
  logAppendTime: 0b1000,
  transactional: 0b1_0000,
  control: 0b10_0000,
  deleteHorizon: 0b100_0000,
} as const;

/** No producer id: the batch is not idempotent. */
export const NO_PRODUCER_ID = -1;
export const NO_SEQUENCE = -1;
export const NO_TIMESTAMP = -1;

/** Message format 0 has no timestamps. */
export type TimestampType = "CreateTime" | "LogAppendTime" | "NoTimestampType";

function int64(view: DataView, at: number): number {
  return view.getInt32(at) * 2 ** 32 + view.getUint32(at + 4);
}

/** One record batch. 64-bit fields are numbers, exact up to 2^53; brokers assign none larger. */
export class Batch {
  /** The whole batch, from the base offset to the last record. */
  readonly bytes: Uint8Array;

  /** `bytes` hold at least a header. Nothing is checked: see `readBatches`. */
  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  get baseOffset(): number {
    return int64At(this.bytes, 0);
  }
  /** The offset that error messages cite: that of one of its records, in every format. */
  get headerOffset(): number {
    return int64At(this.bytes, 0);
  }
  /** The size that the header declares; `bytes` may be shorter or longer. */
  get sizeBytes(): number {
    return LOG_OVERHEAD_BYTES + int32At(this.bytes, 8);
  }
  get leaderEpoch(): number {
    return int32At(this.bytes, 12);
  }
  get magic(): number {
    return ((this.bytes[MAGIC_AT] as number) << 24) >> 24;
  }
  get crc(): number {
    return int32At(this.bytes, 17) >>> 0;
  }
  get attributes(): number {
    return int16At(this.bytes, 21);
  }
  get lastOffsetDelta(): number {
    return int32At(this.bytes, 23);
  }
  /** The timestamp of the first record, or the delete horizon if there is one. */
  get baseTimestamp(): number {
    return int64At(this.bytes, 27);
  }
  /** Not rounded above 2^53. */
  get exactBaseTimestamp(): bigint {
    return new DataView(this.bytes.buffer, this.bytes.byteOffset).getBigInt64(27);
  }
  get maxTimestamp(): number {
    return int64At(this.bytes, 35);
  }
  get producerId(): number {
    return int64At(this.bytes, 43);
  }
  get producerEpoch(): number {
    return int16At(this.bytes, 51);
  }
  get baseSequence(): number {
    return int32At(this.bytes, 53);
  }
  /** 0 in batches that compaction has emptied. */
  get recordCount(): number {
    return int32At(this.bytes, 57);
  }

  get lastOffset(): number {
    return this.baseOffset + this.lastOffsetDelta;
  }
  /** Not derived from the count: compaction leaves gaps. */
  get nextOffset(): number {
    return this.lastOffset + 1;
  }
  /** Whether the header is valid for a batch at or after `offset`. */
  isFrom(offset: number): boolean {
    return this.baseOffset >= offset && this.lastOffsetDelta >= 0;
  }
  /** The sequence number of the last record; it wraps to 0 after 2147483647. */
  get lastSequence(): number {
    const { baseSequence, producerId } = this;
    if (producerId === NO_PRODUCER_ID || baseSequence < 0) return NO_SEQUENCE;
    return addToSequence(baseSequence, this.lastOffsetDelta);
  }
  /** 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd; 5-7 are undefined. */
  get codec(): number {
    return this.attributes & ATTRIBUTES.codec;
  }
  get timestampType(): TimestampType {
    return (this.attributes & ATTRIBUTES.logAppendTime) === 0 ? "CreateTime" : "LogAppendTime";
  }
  get isTransactional(): boolean {
    return (this.attributes & ATTRIBUTES.transactional) !== 0;
  }
  get isControl(): boolean {
    return (this.attributes & ATTRIBUTES.control) !== 0;
  }
  /**
   * When tombstones of this batch may be removed, in ms; undefined if compaction has not set it.
   */
  get deleteHorizonMs(): number | undefined {
    return (this.attributes & ATTRIBUTES.deleteHorizon) === 0 ? undefined : this.baseTimestamp;
  }
  /** The bytes after the header, compressed with the batch's codec. */
  get payload(): Uint8Array {
    return this.bytes.subarray(BATCH_HEADER_BYTES);
  }

  /** A batch with this header and other records, which are encoded but not compressed. */
  withUncompressed(records: readonly Uint8Array[], recordCount: number): Batch {
    const sizeBytes = records.reduce((sum, one) => sum + one.length, BATCH_HEADER_BYTES);
    const bytes = new Uint8Array(sizeBytes);
    bytes.set(this.bytes.subarray(0, BATCH_HEADER_BYTES));
    let at = BATCH_HEADER_BYTES;
    for (const some of records) {
      bytes.set(some, at);
      at += some.length;
    }
    setInt32At(bytes, 8, bytes.length - LOG_OVERHEAD_BYTES);
    bytes[22] = this.attributes & ~ATTRIBUTES.codec;
    setInt32At(bytes, 57, recordCount);
    const batch = new Batch(bytes);
    batch.updateCrc();
    return batch;
  }

  computeCrc(): number {
    return crc32c(this.bytes.subarray(CRC_FROM));
  }
  isCrcValid(): boolean {
    return this.computeCrc() === this.crc;
  }

  /** The CRC does not cover this field. */
  setBaseOffset(offset: number): void {
    setInt64At(this.bytes, 0, offset);
  }
  /** The CRC does not cover this field. */
  setLeaderEpoch(epoch: number): void {
    setInt32At(this.bytes, 12, epoch);
  }
  /** Changes the CRC: call `updateCrc` after the last such change. */
  setMaxTimestamp(type: TimestampType, timestamp: number): void {
    const rest = this.attributes & ~ATTRIBUTES.logAppendTime;
    const attributes = type === "CreateTime" ? rest : rest | ATTRIBUTES.logAppendTime;
    this.bytes[21] = attributes >> 8;
    this.bytes[22] = attributes;
    setInt64At(this.bytes, 35, timestamp);
  }
  /** Changes the CRC, like `setMaxTimestamp`. */
  setProducerId(producerId: number): void {
    setInt64At(this.bytes, 43, producerId);
  }
  updateCrc(): void {
    setInt32At(this.bytes, 17, this.computeCrc());
  }
}

/**
 * Reads header fields by the position of a batch, without allocating per batch. Like `Batch`, it
 * validates nothing.
 */
export class BatchHeaders {
  readonly #view: DataView;

  constructor(bytes: Uint8Array) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  /** Whether this is a message of format 0 or 1; the other accessors are then meaningless. */
  isMessage(at: number): boolean {
    return this.#view.getUint8(at + MAGIC_AT) < MAGIC;
  }
  baseOffset(at: number): number {
    return int64(this.#view, at);
  }
  sizeBytes(at: number): number {
    return LOG_OVERHEAD_BYTES + this.#view.getInt32(at + 8);
  }
  lastOffset(at: number): number {
    return this.baseOffset(at) + this.#view.getInt32(at + 23);
  }
  leaderEpoch(at: number): number {
    return this.#view.getInt32(at + 12);
  }

  magic(at: number): number {
    return this.#view.getInt8(at + MAGIC_AT);
  }

  maxTimestamp(at: number): number {
    return int64(this.#view, at + 35);
  }
  producerId(at: number): number {
    return int64(this.#view, at + 43);
  }
  /** Whether the batch belongs to a transaction, and is not its marker. */
  hasTransactionalRecords(at: number): boolean {
    const { transactional, control } = ATTRIBUTES;
    return (this.#view.getInt16(at + 21) & (transactional | control)) === transactional;
  }
}

/** The header fields of a batch to write; offsets count from 0. */
export interface BatchHeader {
  readonly baseOffset: number;
  readonly leaderEpoch: number;
  readonly codec: number;
  readonly timestampType: TimestampType;
  readonly isTransactional: boolean;
  readonly isControl: boolean;
  /** The delete horizon, if there is one. */
  readonly baseTimestamp: number;
  readonly maxTimestamp: number;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly lastOffsetDelta: number;
  readonly recordCount: number;
  /** Set by compaction only. */
  readonly hasDeleteHorizon?: boolean;
}

/** Writes a header, CRC included, before the payload that is already in `bytes`. */
export function writeHeader(bytes: Uint8Array, header: BatchHeader): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  view.setBigInt64(0, BigInt(header.baseOffset));
  view.setInt32(8, bytes.length - LOG_OVERHEAD_BYTES);
  view.setInt32(12, header.leaderEpoch);
  view.setInt8(16, MAGIC);
  view.setInt16(21, attributesOf(header));
  view.setInt32(23, header.lastOffsetDelta);
  view.setBigInt64(27, saturatedInt64(header.baseTimestamp));
  view.setBigInt64(35, saturatedInt64(header.maxTimestamp));
  view.setBigInt64(43, BigInt(header.producerId));
  view.setInt16(51, header.producerEpoch);
  view.setInt32(53, header.baseSequence);
  view.setInt32(57, header.recordCount);
  view.setUint32(17, crc32c(bytes.subarray(CRC_FROM)));
}

function attributesOf(header: BatchHeader): number {
  return header.codec |
    (header.timestampType === "LogAppendTime" ? ATTRIBUTES.logAppendTime : 0) |
    (header.isTransactional ? ATTRIBUTES.transactional : 0) |
    (header.isControl ? ATTRIBUTES.control : 0) |
    (header.hasDeleteHorizon ? ATTRIBUTES.deleteHorizon : 0);
}

/** `sequence` + `count`, where 2147483647 is followed by 0. */
export function addToSequence(sequence: number, count: number): number {
  const sum = sequence + count;
  return sum > MAX_SEQUENCE ? sum - MAX_SEQUENCE - 1 : sum;
}

const MAX_SEQUENCE = 0x7fff_ffff;
