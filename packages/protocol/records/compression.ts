// The four codecs of record batches, for payloads in one piece. Pure functions of bytes. Whatever
// is inflated is bounded before it is: a few kilobytes can unpack to gigabytes, and that is for
// `unpacking.ts`. What says that it is too long is not begun; what says nothing, or lies, is
// stopped on the way.
//
// Framings (KIP-57, KIP-110): gzip members; snappy in the blocks of the Xerial library, raw snappy
// is read too; LZ4 frames; zstd frames.

import { reason } from "@odradek/base";
import type { ZstdOptions } from "node:zlib";
import { Malformed } from "../wire/malformed.ts";
import { withoutUnverifiedSizes } from "./decoding/zstd_frames.ts";
import {
  gzipLength,
  LZ4_RATIO_MAX,
  lz4BytesMax,
  snappyBlocks,
  snappyLength,
  xerialHeader,
  zstdLength,
} from "./framing.ts";
import { asBuffer, lz4, plain, snappy, zlib } from "./libraries.ts";

export const CODECS = ["none", "gzip", "snappy", "lz4", "zstd"] as const;
export type CodecName = typeof CODECS[number];

/** The largest result of `decompress`: no client can fit more into one buffer. */
export const DECOMPRESSED_BYTES_MAX = 2_147_483_639;

/** The name of the codec number in a batch's attributes; undefined for 5-7. */
export function codecName(codec: number): CodecName | undefined {
  return CODECS[codec];
}

/** Bytes that are none of their codec's. */
export class WrongCompression extends Malformed {}

/** Throws Malformed for an unknown codec, invalid input, or a result that is too large. */
export function decompress(
  codec: number,
  bytes: Uint8Array,
  bytesMax: number = DECOMPRESSED_BYTES_MAX,
): Uint8Array {
  const result = decompressUpTo(codec, bytes, bytesMax);
  if (result !== undefined) return result;
  const name = codecName(codec);
  throw new Malformed(
    `Cannot decompress ${name}: the output exceeds the limit of ${bytesMax} bytes`,
  );
}

/** As `decompress`. Undefined if the result would be larger; that is found out with little work. */
export function decompressUpTo(
  codec: number,
  bytes: Uint8Array,
  bytesMax: number,
): Uint8Array | undefined {
  return decompressWith(inflateStored, { codec, bytes, bytesMax });
}

/** Also reads the zstd frames that only older versions of the library accept. */
function inflateStored(codec: number, bytes: Uint8Array, bytesMax: number): Uint8Array {
  try {
    return inflate(codec, bytes, bytesMax);
  } catch (error) {
    const isCorrupt = (error as NodeJS.ErrnoException).code === "ZSTD_error_corruption_detected";
    const corrected = isCorrupt ? withoutUnverifiedSizes(bytes) : undefined;
    if (corrected === undefined) throw error;
    return inflate(codec, corrected, bytesMax);
  }
}

/** Like `decompressUpTo`, with another decoder. */
export function decompressWith(
  decode: typeof inflate,
  { codec, bytes, bytesMax }: { codec: number; bytes: Uint8Array; bytesMax: number },
): Uint8Array | undefined {
  try {
    return declaresMore(codec, bytes, bytesMax) ? undefined : plain(decode(codec, bytes, bytesMax));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ERR_BUFFER_TOO_LARGE") return undefined;
    throw unreadable(codec, error);
  }
}

export function unreadable(codec: number, cause: unknown): WrongCompression {
  if (cause instanceof Malformed) return new WrongCompression(cause.message, { cause });
  return new WrongCompression(`Cannot decompress ${codecName(codec)}: ${reason(cause)}`, { cause });
}

/**
 * Whether the framing shows that the output may exceed `bytesMax`. False does not prove that it
 * fits. Throws Malformed for invalid framing.
 */
export function declaresMore(codec: number, bytes: Uint8Array, bytesMax: number): boolean {
  switch (codecName(codec)) {
    case "gzip":
      return gzipLength(bytes) > bytesMax;
    case "zstd":
      return zstdLength(bytes) > bytesMax;
    case "lz4":
      return bytes.length * LZ4_RATIO_MAX > bytesMax && lz4BytesMax(bytes) > bytesMax;
    case "snappy":
      return snappyBlocks(bytes).reduce((sum, block) => sum + snappyLength(block), 0) > bytesMax;
    default:
      return false;
  }
}

/** Calls the codec's library. `bytesMax` limits only codecs for which `declaresMore` cannot. */
export function inflate(codec: number, bytes: Uint8Array, bytesMax: number): Uint8Array {
  switch (codecName(codec)) {
    case "none":
      return bytes;
    case "gzip":
      return zlib().gunzipSync(bytes, { maxOutputLength: bytesMax });
    case "zstd":
      return zlib().zstdDecompressSync(bytes, { maxOutputLength: bytesMax });
    case "lz4":
      return lz4().decompressFrameSync(asBuffer(bytes));
    case "snappy":
      return inflateSnappy(bytes);
    default:
      throw new Malformed(`Cannot decompress: unknown codec ${codec}`);
  }
}

function inflateSnappy(bytes: Uint8Array): Uint8Array {
  const parts = snappyBlocks(bytes).map((block) =>
    snappy().uncompressSync(asBuffer(block), { asBuffer: true }) as Buffer
  );
  return parts.length === 1 ? parts[0] as Buffer : Buffer.concat(parts);
}

export interface CompressOptions {
  /** The codec's compression level; its default if absent. Ignored for Snappy and LZ4. */
  readonly level?: number;
}

/** Compresses bytes into a batch payload. */
export function compress(
  codec: number,
  bytes: Uint8Array,
  options: CompressOptions = {},
): Uint8Array {
  switch (codecName(codec)) {
    case "none":
      return bytes;
    case "gzip":
      return zlib().gzipSync(
        bytes,
        options.level === undefined ? {} : { level: options.level },
      );
    case "zstd":
      return zlib().zstdCompressSync(bytes, zstdOptions(options.level));
    case "lz4":
      return lz4().compressFrameSync(asBuffer(bytes));
    case "snappy":
      return deflateSnappy(bytes);
    default:
      throw new Malformed(`Cannot compress: unknown codec ${codec}`);
  }
}

export interface ZstdEncoder {
  /** Returns a frame that is valid until the next call, or undefined. Level 0 is the default. */
  encode(bytes: Uint8Array, level: number): Uint8Array | undefined;
}

let zstdEncoder: ZstdEncoder | undefined;

/** Sets the encoder of `compressTransiently` on this thread. */
export function useZstdEncoder(encoder: ZstdEncoder | undefined): void {
  zstdEncoder = encoder;
}

/** Like `compress`, but the next call may overwrite the result. */
export function compressTransiently(
  codec: number,
  bytes: Uint8Array,
  options: CompressOptions,
): Uint8Array {
  const encoder = codecName(codec) === "zstd" ? zstdEncoder : undefined;
  return encoder?.encode(bytes, options.level ?? 0) ?? compress(codec, bytes, options);
}

export function zstdOptions(level: number | undefined): ZstdOptions {
  if (level === undefined) return {};
  return { params: { [zlib().constants.ZSTD_c_compressionLevel]: level } };
}

/** Of the input, per block. */
const SNAPPY_BLOCK_BYTES = 32 * 1024;

function deflateSnappy(bytes: Uint8Array): Uint8Array {
  const parts: Uint8Array[] = [xerialHeader()];
  for (let at = 0; at < bytes.length; at += SNAPPY_BLOCK_BYTES) {
    const block = snappy().compressSync(
      asBuffer(bytes.subarray(at, at + SNAPPY_BLOCK_BYTES)),
    );
    const length = new Uint8Array(4);
    new DataView(length.buffer).setUint32(0, block.length);
    parts.push(length, block);
  }
  return Buffer.concat(parts);
}
