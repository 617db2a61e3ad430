// Generates compressed batches near the border between valid and invalid: every option of each
// framing, blocks that no library would write, and corrupted bytes.

import { constants, crc32, gzipSync, zstdCompressSync } from "node:zlib";
import type { Random } from "@odradek/base";
import { compressLz4 } from "@odradek/protocol/plain/lz4";
import { compressSnappy } from "@odradek/protocol/plain/snappy";
import { xxh32 } from "@odradek/protocol/plain/xxh32";
import { Batch, BATCH_HEADER_BYTES, LOG_OVERHEAD_BYTES } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { compress } from "@odradek/protocol/records/compression";
import { withLz4Checksum, xerialHeader } from "@odradek/protocol/records/framing";
import { pick } from "../fuzz/target.ts";

type Encoder = (content: Uint8Array, random: Random) => Uint8Array;

/** By codec number. */
const ENCODERS: readonly Encoder[] = [(content) => content, gzip, snappy, lz4, zstd];
const LZ4_BLOCK_BYTES = 65_536;
const SKIPPABLE_FRAME = Uint8Array.fromHex("502a4d180100000000");
/** Recent, so that retention does not delete the batches. */
export const TIMESTAMP = Date.now();
const ATTRIBUTES_AT = 21;

/** A batch of one record, with a valid header and CRC. */
export function generateBatch(random: Random): Batch {
  const codec = random.below(ENCODERS.length);
  const plain = new Batch(buildBatch([{ value: generateValue(random) }], { timestamp: TIMESTAMP }));
  const encode = (part: Uint8Array): Uint8Array =>
    oneIn(random, 8) ? compress(codec, part) : (ENCODERS[codec] as Encoder)(part, random);
  const frames = (oneIn(random, 6) ? split(plain.payload, random) : [plain.payload]).map(encode);
  if (oneIn(random, 8)) {
    const extra = pick(random, [SKIPPABLE_FRAME, new Uint8Array(4), random.bytes(5)]);
    frames.splice(random.below(frames.length + 1), 0, extra);
  }
  const payload = Buffer.concat(frames);
  return withPayload(plain, codec, oneIn(random, 2) ? corrupt(payload, random) : payload);
}

export function withPayload(plain: Batch, codec: number, payload: Uint8Array): Batch {
  const bytes = Buffer.concat([plain.bytes.subarray(0, BATCH_HEADER_BYTES), payload]);
  bytes.writeInt32BE(bytes.length - LOG_OVERHEAD_BYTES, LOG_OVERHEAD_BYTES - 4);
  bytes.writeInt16BE(codec, ATTRIBUTES_AT);
  const batch = new Batch(new Uint8Array(bytes));
  batch.updateCrc();
  return batch;
}

/** Ends with zeros, like its record, so that a match can reach the end of a block. */
function generateValue(random: Random): Uint8Array {
  const length = oneIn(random, 12) ? LZ4_BLOCK_BYTES - random.below(24) : 30 + random.below(600);
  const pattern = random.bytes(1 + random.below(length >> 2)).map((byte) => 97 + (byte % 13));
  return Buffer.alloc(length, pattern).fill(0, length - 30);
}

function corrupt(bytes: Buffer, random: Random): Uint8Array {
  const near = random.below(Math.min(20, bytes.length));
  const at = pick(random, [near, bytes.length - 1 - near, random.below(bytes.length)]);
  if (oneIn(random, 6)) return bytes.subarray(0, at);
  const flipped = bytes.readUint8(at) ^ (1 << random.below(8));
  return bytes.with(at, pick(random, [flipped, flipped, 0, 255]));
}

function gzip(content: Uint8Array, random: Random): Uint8Array {
  const member = gzipSync(content, { level: random.below(7) });
  const flags = oneIn(random, 2) ? 0 : random.below(32);
  const header = Buffer.concat([
    member.subarray(0, 10).with(3, flags),
    Buffer.from(`${flags & 4 ? "\x01\0x" : ""}${flags & 8 ? "a\0" : ""}${flags & 16 ? "\0" : ""}`),
  ]);
  const crc = littleEndian(crc32(header), flags & 2);
  return Buffer.concat([header, crc, member.subarray(10)]);
}

function snappy(content: Uint8Array, random: Random): Uint8Array {
  if (oneIn(random, 3)) return snappyBlock(content, random);
  const blocks = split(content, random).map((part) => snappyBlock(part, random));
  const sized = blocks.flatMap((block) => [littleEndian(block.length).reverse(), block]);
  return Buffer.concat([xerialHeader(), ...sized]);
}

/** Some blocks are one literal, with lengths in more bytes than they need. */
function snappyBlock(content: Uint8Array, random: Random): Uint8Array {
  if (!oneIn(random, 4)) return compressSnappy(content);
  const { length } = content;
  const padding = pick(random, [[0], [128, 0], [128, 16], [128, 128, 0]]);
  const declared = [length | 128, (length >> 7) | 128, (length >> 14) | 128, ...padding];
  return Buffer.concat([Uint8Array.of(...declared, 63 << 2), littleEndian(length - 1), content]);
}

function lz4(content: Uint8Array, random: Random): Uint8Array {
  const flags = (oneIn(random, 10) ? 0x40 : 0x60) | (oneIn(random, 2) ? 0 : random.below(8) << 2);
  const checksum = ({ buffer, byteOffset, length }: Uint8Array, flag: number): Uint8Array =>
    littleEndian(xxh32(new DataView(buffer, byteOffset), 0, length), flags & flag ? 4 : 0);
  const size = littleEndian(content.length + Number(oneIn(random, 8)), flags & 8);
  const descriptor = pick(random, [0x40, 0x40, 0x40, 0x50, 0x70]);
  const header = withLz4Checksum(Uint8Array.of(4, 0x22, 0x4d, 0x18, flags, descriptor, ...size, 0));
  const blocks = (oneIn(random, 2) ? [content] : split(content, random)).flatMap((part) => {
    const isStored = oneIn(random, 4);
    const block = isStored ? part : lz4Block(part, random);
    return [littleEndian(block.length + (isStored ? 2 ** 31 : 0)), block, checksum(block, 16)];
  });
  return Buffer.concat([header, ...blocks, littleEndian(0), checksum(content, 4)]);
}

function lz4Block(content: Uint8Array, random: Random): Uint8Array {
  if (content.length < 30 || content.at(-30) !== 0 || oneIn(random, 3)) return compressLz4(content);
  return lz4BlockEnding(content, { match: 4 + random.below(6), literals: random.below(10) });
}

/** A block whose last match and literals have these lengths, below 15. They must repeat a byte. */
export function lz4BlockEnding(
  content: Uint8Array,
  { match, literals }: { readonly match: number; readonly literals: number },
): Uint8Array {
  const head = compressLz4(content.subarray(0, content.length - match - literals));
  const token = lastToken(head);
  const end = [1, 0, literals << 4, ...content.subarray(content.length - literals)];
  return Buffer.concat([head.with(token, (head[token] as number) | (match - 4)), Buffer.from(end)]);
}

function lastToken(block: Uint8Array): number {
  let at = 0;
  const extended = (nibble: number): number => {
    let length = nibble;
    for (let more = nibble === 15 ? 255 : 0; more === 255; length += more) more = block[at++] ?? 0;
    return length;
  };
  for (;;) {
    const start = at;
    const token = block[at++] as number;
    const literals = extended(token >> 4);
    at += literals + 2;
    if (at > block.length) return start;
    extended(token & 15);
  }
}

function zstd(content: Uint8Array, random: Random): Uint8Array {
  if (oneIn(random, 3)) return rawZstdFrame(content, random);
  const params = {
    [constants.ZSTD_c_windowLog]: 10 + random.below(12),
    [constants.ZSTD_c_checksumFlag]: oneIn(random, 4),
    [constants.ZSTD_c_contentSizeFlag]: oneIn(random, 2),
  };
  return zstdCompressSync(content, { params });
}

/** Uncompressed blocks, and empty ones of any type. */
function rawZstdFrame(content: Uint8Array, random: Random): Uint8Array {
  const window = pick(random, [0, 6 << 3, 10 << 3, 17 << 3, (17 << 3) + 1]);
  const size = littleEndian(content.length + pick(random, [0, 0, 0, 1, -1, 20_000]));
  const header = pick(random, [
    [0, window],
    [0x80, window, ...size],
    [0xa0, ...size],
  ]);
  const blocks = split(content, random).flatMap((part, i) => {
    const type = part.length > 0 ? 0 : random.below(3);
    const body = type === 0 ? part : new Uint8Array(type === 1 ? 1 : random.below(4));
    return [littleEndian(((type === 1 ? 0 : body.length) << 3) | (type << 1) | i, 3), body];
  });
  return Buffer.concat([Uint8Array.of(0x28, 0xb5, 0x2f, 0xfd, ...header), ...blocks]);
}

/** Two parts, of which one may be empty. */
function split(bytes: Uint8Array, random: Random): Uint8Array[] {
  const at = oneIn(random, 3) ? pick(random, [0, bytes.length]) : random.below(bytes.length + 1);
  return [bytes.subarray(0, at), bytes.subarray(at)];
}

export function littleEndian(value: number, length = 4): Uint8Array {
  return Uint8Array.from({ length }, (_, i) => (i < 4 ? value >>> (8 * i) : 0));
}

function oneIn(random: Random, cases: number): boolean {
  return random.below(cases) === 0;
}
