// Writes messages of formats 0 and 1, as producers and brokers before Kafka 0.11 did: nothing else
// in this project does.

import { compress } from "../records/compression.ts";
import { crc32 } from "../wire/crc32.ts";

export interface MessageDraft {
  readonly key?: Uint8Array | null;
  readonly value?: Uint8Array | null;
  /** Format 0 has none. */
  readonly timestamp?: number;
}

export interface MessageOptions {
  readonly magic: 0 | 1;
  /** That of the first. */
  readonly baseOffset?: number;
  /** Other than 0: all in one message, which wraps them. */
  readonly codec?: number;
  /** The wrapper's, if the broker has set it; format 1 alone. */
  readonly logAppendTime?: number;
  /** To be wrapped, instead of the drafts. */
  readonly inner?: Uint8Array;
}

/** One after another, as they stand in a log. */
export function buildMessages(
  drafts: readonly MessageDraft[],
  { magic, baseOffset = 0, codec = 0, logAppendTime, inner: given }: MessageOptions,
): Uint8Array {
  const isAppendTime = logAppendTime !== undefined;
  if (codec === 0) {
    const attributes = isAppendTime ? LOG_APPEND_TIME : 0;
    return Buffer.concat(drafts.map((draft, i) => {
      const timestamp = logAppendTime ?? draft.timestamp ?? -1;
      return message({ ...draft, magic, offset: baseOffset + i, attributes, timestamp });
    }));
  }
  // Relative ones since format 1, so that brokers need not change what is compressed.
  const inner = given ?? buildMessages(drafts, { magic, baseOffset: magic === 0 ? baseOffset : 0 });
  return message({
    magic,
    offset: baseOffset + drafts.length - 1,
    attributes: codec | (isAppendTime ? LOG_APPEND_TIME : 0),
    timestamp: logAppendTime ?? Math.max(-1, ...drafts.map(({ timestamp = -1 }) => timestamp)),
    value: compress(codec, inner),
  });
}

const LOG_APPEND_TIME = 0b1000;

interface Message extends MessageDraft {
  readonly magic: 0 | 1;
  readonly offset: number;
  readonly attributes: number;
  readonly timestamp: number;
}

function message({ magic, offset, attributes, timestamp, key, value }: Message): Uint8Array {
  const head = Buffer.alloc(magic === 0 ? 18 : 26);
  const bytes = Buffer.concat([head, field(key), field(value)]);
  bytes.writeBigInt64BE(BigInt(offset), 0);
  bytes.writeInt32BE(bytes.length - 12, 8);
  bytes.writeInt8(magic, 16);
  bytes.writeInt8(attributes, 17);
  if (magic === 1) bytes.writeBigInt64BE(BigInt(timestamp), 18);
  bytes.writeUInt32BE(crc32(bytes.subarray(16)), 12);
  return bytes;
}

function field(content: Uint8Array | null | undefined): Uint8Array {
  const length = Buffer.alloc(4);
  length.writeInt32BE(content?.length ?? -1);
  return Buffer.concat([length, content ?? new Uint8Array(0)]);
}
