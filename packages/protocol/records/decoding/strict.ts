// Decompresses a produced batch, and rejects what the Java consumer or librdkafka could not read.
// Stored batches go through `../compression.ts` and `../unpacking.ts` instead. Those stay lenient,
// because Kafka and earlier releases have stored payloads that are rejected here.

import { LAST_MATCH_MARGIN } from "../../plain/copies.ts";
import { decodeLz4Block } from "../../plain/lz4.ts";
import { Workspace } from "../../plain/workspace.ts";
import { Xxh32 } from "../../plain/xxh32.ts";
import { Malformed } from "../../wire/malformed.ts";
import { codecName, decompressWith, inflate } from "../compression.ts";
import { checkXerialVersion, LZ4_RATIO_MAX } from "../framing.ts";
import { zlib } from "../libraries.ts";
import { AT_ONCE_BYTES_MAX } from "../record.ts";
import { blocksOf, INFLATED_BYTES, unpack } from "../unpacking.ts";
import { GzipMember } from "./gzip_member.ts";
import { Lz4Frame } from "./lz4_frame.ts";
import { checkZstdFrames } from "./zstd_frames.ts";

/** Undefined: the result exceeds `AT_ONCE_BYTES_MAX`. Throws WrongCompression. */
export function decompressStrictly(codec: number, payload: Uint8Array): Uint8Array | undefined {
  return decompressWith(inflateStrictly, { codec, bytes: payload, bytesMax: AT_ONCE_BYTES_MAX });
}

/** Decompresses a payload of any size. Throws WrongCompression, possibly after the last piece. */
export function strictPieces(codec: number, payload: Uint8Array): AsyncGenerator<Uint8Array> {
  return unpack(codec, payload, strictBlocks);
}

/** Checks the framing of a payload that a library has decompressed. Throws Malformed. */
export function checkFraming(codec: number, payload: Uint8Array, contentBytes: number): void {
  const name = codecName(codec);
  if (name === "zstd") checkZstdFrames(payload, contentBytes);
  else if (name === "snappy") checkXerialVersion(payload);
}

function inflateStrictly(codec: number, payload: Uint8Array, bytesMax: number): Uint8Array {
  if (codecName(codec) === "lz4") return Buffer.concat([...lz4Blocks(payload)]);
  if (codecName(codec) === "gzip") return inflateGzip(payload, bytesMax);
  const content = inflate(codec, payload, bytesMax);
  checkFraming(codec, payload, content.length);
  return content;
}

async function* strictBlocks(codec: number, payload: Uint8Array): AsyncGenerator<Uint8Array> {
  if (codecName(codec) === "lz4") return yield* lz4Blocks(payload);
  if (codecName(codec) === "gzip") return yield* gzipBlocks(payload);
  let contentBytes = 0;
  for await (const block of blocksOf(codec, payload)) {
    contentBytes += block.length;
    yield block;
  }
  checkFraming(codec, payload, contentBytes);
}

function inflateGzip(payload: Uint8Array, bytesMax: number): Uint8Array {
  const member = new GzipMember(payload);
  const result = zlib().inflateRawSync(member.body, { maxOutputLength: bytesMax, info: true });
  // Node's type declarations ignore the option `info`.
  const { buffer, engine } = result as unknown as {
    buffer: Buffer;
    engine: { bytesWritten: number };
  };
  member.update(buffer);
  member.finish(engine.bytesWritten);
  return buffer;
}

async function* gzipBlocks(payload: Uint8Array): AsyncGenerator<Uint8Array> {
  const member = new GzipMember(payload);
  const stream = zlib().createInflateRaw({ chunkSize: INFLATED_BYTES }).end(member.body);
  for await (const block of stream) {
    member.update(block);
    yield block;
  }
  member.finish(stream.bytesWritten);
}

/** Does not use the native library, which accepts blocks that liblz4 rejects. */
function* lz4Blocks(payload: Uint8Array): Generator<Uint8Array> {
  const view = new DataView(payload.buffer, payload.byteOffset, payload.length);
  const frame = new Lz4Frame(view, 0, payload.length);
  const { blockBytesMax } = frame;
  const space = new Workspace(
    Math.min(blockBytesMax, payload.length * LZ4_RATIO_MAX),
    Math.min(blockBytesMax, payload.length),
  );
  const checksum = new Xxh32();
  let contentBytes = 0;
  try {
    while (frame.nextBlock()) {
      const input = payload.subarray(frame.blockStart, frame.blockEnd);
      const block = frame.isBlockCompressed ? lz4Block(space, input, blockBytesMax) : input;
      if (frame.hasContentChecksum) checksum.update(block);
      contentBytes += block.length;
      yield block;
    }
  } finally {
    (space.bytes.buffer as ArrayBuffer).transfer(0);
  }
  frame.finish(contentBytes, checksum.digest());
}

function lz4Block(space: Workspace, input: Uint8Array, blockBytesMax: number): Uint8Array {
  space.load(input);
  const { inputStart, inputEnd, outputBytesMax: outputLimit } = space;
  const range = { inputStart, inputEnd, outputStart: 0, outputLimit, historyStart: 0 };
  const end = decodeLz4Block(space, range, blockBytesMax - LAST_MATCH_MARGIN);
  if (end > 0) return space.bytes.slice(0, end);
  throw new Malformed("Invalid LZ4 block: it is corrupt, empty, or has a match too near its end");
}
