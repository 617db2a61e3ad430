// A message of formats 0 and 1, as Kafka wrote them before 0.11: where now a batch would stand. One
// that is compressed wraps others, which stand back to back in its value.
//
//    0 offset int64, of the last       17 attributes int8
//    8 size int32                      18 timestamp int64, in format 1 alone
//   12 crc uint32, of 16 … end            key int32 length, bytes
//   16 magic int8                         value int32 length, bytes
//
// Attributes: bits 0-2 codec, 3 LogAppendTime. In format 1 offsets count from 0 in a wrapper.

import { saturatedInt64 } from "@odradek/base";
import { crc32 } from "../wire/crc32.ts";
import { Malformed } from "../wire/malformed.ts";
import { Reader } from "../wire/reader.ts";
import { Writer } from "../wire/writer.ts";
import { encodeRecord } from "./builder.ts";
import { decompress } from "./compression.ts";
import { withLz4Checksum } from "./framing.ts";
import {
  Batch,
  LOG_OVERHEAD_BYTES,
  MAGIC,
  MAGIC_AT,
  NO_PRODUCER_ID,
  NO_SEQUENCE,
  NO_TIMESTAMP,
  type TimestampType,
} from "./record_batch.ts";

/** Format 0, without key and value. */
export const MESSAGE_BYTES_MIN = 26;

const CRC_AT = 12;
const ATTRIBUTES_AT = 17;
const TIMESTAMP_AT = 18;
const ATTRIBUTES_MASK = 0b1111;
const CODEC_MASK = 0b111;
const LZ4 = 3;

export function isMessageMagic(magic: number | undefined): boolean {
  return magic === 0 || magic === 1;
}

/**
 * Seen as a batch of the records that it holds. What its header does not tell, as where they begin
 * and how many they are, takes a look into it: that throws Malformed if it is no message.
 */
export class Message extends Batch {
  readonly #view: DataView;
  /** That it wraps, with offsets of their own; undefined: not looked at yet. */
  #wrapped: readonly Message[] | undefined;

  constructor(bytes: Uint8Array) {
    super(bytes);
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  override get crc(): number {
    return this.#view.getUint32(CRC_AT);
  }
  override computeCrc(): number {
    return crc32(this.bytes.subarray(MAGIC_AT));
  }
  override get attributes(): number {
    const mask = this.magic === 0 ? CODEC_MASK : ATTRIBUTES_MASK;
    return this.#view.getInt8(ATTRIBUTES_AT) & mask;
  }
  override get timestampType(): TimestampType {
    return this.magic === 0 ? "NoTimestampType" : super.timestampType;
  }
  override get maxTimestamp(): number {
    return this.magic === 0 ? NO_TIMESTAMP : Number(this.#view.getBigInt64(TIMESTAMP_AT));
  }
  override get lastOffset(): number {
    return this.headerOffset;
  }
  override isFrom(offset: number): boolean {
    return this.lastOffset >= offset;
  }

  override get leaderEpoch(): number {
    return -1;
  }
  override get producerId(): number {
    return NO_PRODUCER_ID;
  }
  override get producerEpoch(): number {
    return -1;
  }
  override get baseSequence(): number {
    return NO_SEQUENCE;
  }

  override get baseOffset(): number {
    return this.codec === 0 ? this.lastOffset : this.messages[0]?.lastOffset as number;
  }
  override get lastOffsetDelta(): number {
    return this.lastOffset - this.baseOffset;
  }
  override get recordCount(): number {
    return this.messages.length;
  }
  override get exactBaseTimestamp(): bigint {
    return saturatedInt64(this.baseTimestamp);
  }

  override get baseTimestamp(): number {
    return this.#timestampOf(this.messages[0] ?? this);
  }

  get key(): Uint8Array | null {
    return readField(this.#content());
  }
  get value(): Uint8Array | null {
    const reader = this.#content();
    readField(reader);
    return readField(reader);
  }

  /** Each with one record; this one itself if it is not compressed. */
  get messages(): readonly Message[] {
    return (this.#wrapped ??= this.codec === 0 ? [this] : this.#unwrap());
  }

  /** The records as a batch has them that is not compressed. */
  get records(): Uint8Array {
    const { messages, baseOffset, baseTimestamp } = this;
    const writer = new Writer(this.bytes.length);
    for (const message of messages) {
      const { key, value, lastOffset } = message;
      const timestampDelta = this.#timestampOf(message) - baseTimestamp;
      const body = encodeRecord({ key, value }, lastOffset - baseOffset, timestampDelta);
      writer.varint(body.length);
      writer.copy(body);
    }
    return writer.finishWhole();
  }

  /** What the broker has set for all counts for each. */
  #timestampOf(message: Message): number {
    return this.timestampType === "LogAppendTime" ? this.maxTimestamp : message.maxTimestamp;
  }

  #content(): Reader {
    return new Reader(this.bytes, this.magic === 0 ? TIMESTAMP_AT : TIMESTAMP_AT + 8);
  }

  #unwrap(): readonly Message[] {
    const { codec, lastOffset, magic, value } = this;
    if (value === null) throw new Malformed("Cannot read message: compressed, without a value");
    const stored = codec === LZ4 && magic === 0 ? withLz4Checksum(value) : value;
    const wrapped = [...readMessages(decompress(codec, stored))];
    const last = wrapped.at(-1);
    if (last === undefined) {
      throw new Malformed("Cannot read message: the compressed wrapper is empty");
    }
    if (magic === 0) return wrapped;
    const baseOffset = lastOffset - last.lastOffset;
    if (baseOffset < 0) {
      throw new Malformed(
        `Cannot read message ${lastOffset}: its wrapper also contains offset ${last.lastOffset}`,
      );
    }
    for (const message of wrapped) message.setBaseOffset(baseOffset + message.lastOffset);
    return wrapped;
  }
}

function* readMessages(bytes: Uint8Array): Generator<Message> {
  const reader = new Reader(bytes);
  while (reader.remaining >= MESSAGE_BYTES_MIN) {
    const start = reader.position;
    reader.skip(LOG_OVERHEAD_BYTES - 4);
    const size = reader.int32();
    reader.skip(size);
    const message = new Message(bytes.subarray(start, reader.position));
    const isOne = message.bytes.length >= MESSAGE_BYTES_MIN && message.magic < MAGIC;
    if (!isOne || message.codec !== 0) {
      throw new Malformed(`Cannot read message at byte ${start} inside a compressed wrapper`);
    }
    yield message;
  }
}

function readField(reader: Reader): Uint8Array | null {
  const length = reader.int32();
  return length < 0 ? null : reader.view(length);
}
