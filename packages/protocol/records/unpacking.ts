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

/** Makes a payload of what it is given piece by piece. */
export class Packer {
  readonly #bytesMax: number;
  readonly #stream: Transform | undefined;
  readonly #pack: (piece: Uint8Array) => Uint8Array[];
  readonly #end: Uint8Array | undefined;
  #parts: Uint8Array[] = [];
  #bytes = 0;

  constructor(codec: number, { level, bytesMax }: PackOptions) {
    this.#bytesMax = bytesMax;
    this.#stream = streamOf(codec, level);
    // An error is told by the call that meets it.
    this.#stream?.on("data", (part: Uint8Array) => this.#add(part)).on("error", () => undefined);
    const name = codecName(codec);
    this.#pack = name === "lz4" ? packLz4 : name === "snappy" ? packSnappy : (piece) => [piece];
    if (name === "lz4") this.#add(lz4Header());
    if (name === "snappy") this.#add(xerialHeader());
    this.#end = name === "lz4" ? new Uint8Array(4) : undefined;
  }

  get isTooLarge(): boolean {
    return this.#bytes > this.#bytesMax;
  }

  async write(piece: Uint8Array): Promise<void> {
    if (this.isTooLarge) return;
    const stream = this.#stream;
    if (stream === undefined) return this.#pack(piece).forEach((part) => this.#add(part));
    await new Promise<void>((resolve, reject) => {
      stream.write(piece, (error) => (error == null ? resolve() : reject(error)));
    });
  }

  /** Undefined: it would be too large. */
  async finish(): Promise<Uint8Array | undefined> {
    const stream = this.#stream;
    if (stream !== undefined && !this.isTooLarge) {
      await new Promise((resolve, reject) => stream.on("end", resolve).on("error", reject).end());
    }
    if (this.#end !== undefined) this.#add(this.#end);
    return this.isTooLarge ? undefined : Buffer.concat(this.#parts);
  }

  #add(part: Uint8Array): void {
    this.#bytes += part.length;
    if (!this.isTooLarge) this.#parts.push(part);
    else this.#parts = [];
  }
}

function streamOf(codec: number, level: number | undefined): Transform | undefined {
  switch (codecName(codec)) {
    case "gzip":
      return zlib().createGzip(level === undefined ? {} : { level });
    case "zstd":
      return zlib().createZstdCompress(zstdOptions(level));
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
