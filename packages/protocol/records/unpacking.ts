// Payloads piece by piece, where the whole would be too much at once: a few kilobytes can unpack to
// gigabytes. No more than some pieces are in memory, and other threads do the work.

import type { Transform } from "node:stream";
import { Malformed } from "../wire/malformed.ts";
import { codecName, type CompressOptions, unreadable, zstdOptions } from "./compression.ts";
import { withoutUnverifiedSizes } from "./decoding/zstd_frames.ts";
import { lz4Blocks, lz4Header, snappyBlocks, snappyLength, xerialHeader } from "./framing.ts";
import { asBuffer, lz4, plain, snappy, zlib } from "./libraries.ts";

/** Decompressed bytes per piece: validating one blocks a thread for at most 2 ms. */
const PIECE_BYTES = 256 * 1024;
/** Output bytes per call to the thread pool, each of which wakes this thread. */
export const INFLATED_BYTES = 1024 * 1024;
/** So far back linked blocks of LZ4 refer. */
const LZ4_WINDOW_BYTES = 64 * 1024;

/** Decompresses a payload in pieces. Throws Malformed for an unknown codec or invalid input. */
export async function* unpack(
  codec: number,
  bytes: Uint8Array,
  decode: typeof blocksOf = storedBlocksOf,
): AsyncGenerator<Uint8Array> {
  try {
    for await (const block of decode(codec, bytes)) {
      for (let at = 0; at < block.length; at += PIECE_BYTES) {
        yield plain(block.subarray(at, at + PIECE_BYTES));
      }
    }
  } catch (error) {
    throw unreadable(codec, error);
  }
}

/** Also reads the zstd frames that only older versions of the library accept. */
function storedBlocksOf(codec: number, bytes: Uint8Array): ReturnType<typeof blocksOf> {
  const corrected = codecName(codec) === "zstd" ? withoutUnverifiedSizes(bytes) : undefined;
  return blocksOf(codec, corrected ?? bytes);
}

/** The output of the codec's library, in blocks of any size. */
export function blocksOf(
  codec: number,
  bytes: Uint8Array,
): AsyncIterable<Uint8Array> | Iterable<Uint8Array> {
  switch (codecName(codec)) {
    case "none":
      return [bytes];
    case "gzip":
      return zlib().createGunzip({ chunkSize: INFLATED_BYTES }).end(bytes);
    case "zstd":
      return zlib().createZstdDecompress({ chunkSize: INFLATED_BYTES }).end(bytes);
    case "lz4":
      return unpackLz4(bytes);
    case "snappy":
      return unpackSnappy(bytes);
    default:
      throw new Malformed(`Cannot decompress: unknown codec ${codec}`);
  }
}

async function* unpackSnappy(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  for (const block of snappyBlocks(bytes)) {
    // Says that it cannot be before anything is allocated.
    snappyLength(block);
    yield (await snappy().uncompress(asBuffer(block), { asBuffer: true })) as Buffer;
  }
}

async function* unpackLz4(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  let before: Uint8Array = new Uint8Array(0);
  for (const { bytes: block, isStored, isLinked, bytesMax } of lz4Blocks(bytes)) {
    const unpacked = isStored
      ? block
      : await lz4().uncompress(sized(block, bytesMax), isLinked ? asBuffer(before) : undefined);
    yield unpacked;
    if (isLinked) before = Buffer.concat([before, unpacked]).subarray(-LZ4_WINDOW_BYTES);
  }
}

/** As the library wants a block: with room for what it becomes. */
function sized(block: Uint8Array, bytesMax: number): Uint8Array {
  const bytes = Buffer.allocUnsafe(4 + block.length);
  bytes.writeUInt32LE(bytesMax);
  bytes.set(block, 4);
  return bytes;
}

export interface PackOptions extends CompressOptions {
  /** Size limit of the payload; a larger one is not built. */
  readonly bytesMax: number;
}

/** Compresses a payload piece by piece. It copies what it keeps. */
export class Packer implements Disposable {
  /** The size of the payload so far. */
  sizeBytes = 0;
  readonly #bytesMax: number;
  readonly #stream: Transform | undefined;
  readonly #pack: (piece: Uint8Array) => Uint8Array[];
  readonly #end: Uint8Array | undefined;
  /** Grows in place, and returns its memory to the OS when it shrinks. */
  readonly #output: ArrayBuffer;

  constructor(codec: number, { level, bytesMax }: PackOptions) {
    this.#bytesMax = bytesMax;
    this.#output = new ArrayBuffer(0, { maxByteLength: Math.max(0, bytesMax) });
    this.#stream = streamOf(codec, level);
    // The call that meets an error reports it.
    this.#stream?.on("data", (part: Uint8Array) => this.#add(part)).on("error", () => undefined);
    const name = codecName(codec);
    this.#pack = name === "lz4" ? packLz4 : name === "snappy" ? packSnappy : (piece) => [piece];
    if (name === "lz4") this.#add(lz4Header());
    if (name === "snappy") this.#add(xerialHeader());
    this.#end = name === "lz4" ? new Uint8Array(4) : undefined;
  }

  get isTooLarge(): boolean {
    return this.sizeBytes > this.#bytesMax;
  }

  async write(piece: Uint8Array): Promise<void> {
    if (this.isTooLarge) return;
    const stream = this.#stream;
    if (stream === undefined) return this.#pack(piece).forEach((part) => this.#add(part));
    await new Promise<void>((resolve, reject) => {
      stream.write(piece, (error) => (error == null ? resolve() : reject(error)));
    });
  }

  /** The payload is valid until the packer is disposed of. Undefined: it would be too large. */
  async finish(): Promise<Uint8Array | undefined> {
    const stream = this.#stream;
    if (stream !== undefined && !this.isTooLarge) {
      await new Promise((resolve, reject) => stream.on("end", resolve).on("error", reject).end());
    }
    if (this.#end !== undefined) this.#add(this.#end);
    return this.isTooLarge ? undefined : new Uint8Array(this.#output, 0, this.sizeBytes);
  }

  [Symbol.dispose](): void {
    this.#stream?.destroy();
    this.#output.resize(0);
  }

  #add(part: Uint8Array): void {
    const position = this.sizeBytes;
    this.sizeBytes += part.length;
    const output = this.#output;
    if (this.isTooLarge) return output.resize(0);
    if (this.sizeBytes > output.byteLength) {
      output.resize(Math.min(this.#bytesMax, this.sizeBytes + PIECE_BYTES));
    }
    new Uint8Array(output, position, part.length).set(part);
  }
}

/** Above this level, zstd's defaults for a stream need from 12 MB to 800 MB. */
const ZSTD_UNLIMITED_LEVEL_MAX = 8;

/** The most memory that a `Packer` needs apart from its payload. */
export function encoderBytes(codec: number, { level = 0 }: CompressOptions): number {
  if (codecName(codec) !== "zstd") return 1024 * 1024;
  return (level > 3 ? 14 : 4) * 1024 * 1024;
}

function streamOf(codec: number, level: number | undefined): Transform | undefined {
  switch (codecName(codec)) {
    case "gzip":
      return zlib().createGzip(level === undefined ? {} : { level });
    case "zstd": {
      const { ZSTD_c_windowLog, ZSTD_c_hashLog, ZSTD_c_chainLog } = zlib().constants;
      const limits = { [ZSTD_c_windowLog]: 22, [ZSTD_c_hashLog]: 20, [ZSTD_c_chainLog]: 20 };
      const isLimited = (level ?? 0) > ZSTD_UNLIMITED_LEVEL_MAX;
      const params = { ...zstdOptions(level).params, ...(isLimited && limits) };
      return zlib().createZstdCompress({ params });
    }
    default:
      return undefined;
  }
}

/** Uncompressed bytes per block. */
const SNAPPY_BLOCK_BYTES = 32 * 1024;
const LZ4_BLOCK_BYTES = 64 * 1024;

function packSnappy(piece: Uint8Array): Uint8Array[] {
  return partsOf(piece, SNAPPY_BLOCK_BYTES).flatMap((part) => {
    const block = snappy().compressSync(asBuffer(part));
    const length = Buffer.allocUnsafe(4);
    length.writeUInt32BE(block.length);
    return [length, block];
  });
}

function packLz4(piece: Uint8Array): Uint8Array[] {
  return partsOf(piece, LZ4_BLOCK_BYTES).flatMap((part) => {
    // The library puts the length of the input before it.
    const block = lz4().compressSync(asBuffer(part)).subarray(4);
    const isSmaller = block.length < part.length;
    const length = Buffer.allocUnsafe(4);
    // The highest bit marks a block that is stored as it is.
    length.writeUInt32LE(isSmaller ? block.length : part.length + 0x8000_0000);
    return [length, isSmaller ? block : part];
  });
}

function partsOf(bytes: Uint8Array, sizeMax: number): Uint8Array[] {
  const count = Math.ceil(bytes.length / sizeMax);
  return Array.from({ length: count }, (_, i) => bytes.subarray(i * sizeMax, (i + 1) * sizeMax));
}
