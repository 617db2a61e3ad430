// The rules for zstd frames (RFC 8878) that Node's streaming decoder does not enforce, but the
// one-shot decoder in librdkafka or the Java consumer's does.

import { Malformed } from "../../wire/malformed.ts";
import { Reader } from "../../wire/reader.ts";
import { zstdLength } from "../framing.ts";

const MAGIC = 0xfd2f_b528;
/** Skippable frames have any value in the lowest four bits of their magic number. */
const SKIPPABLE_MAGIC_PREFIX = 0x184d_2a5;
const SINGLE_SEGMENT = 0b10_0000;
const HAS_CHECKSUM = 0b100;
const DICTIONARY_ID_BYTES = [0, 1, 2, 4];
/** The most that a streaming decoder allows by default. */
const WINDOW_BYTES_MAX = 128 * 1024 * 1024;
const BLOCK_BYTES_MAX = 128 * 1024;
const [RUN_LENGTH, COMPRESSED] = [1, 2];
/** libzstd before 1.5.4 rejects shorter ones, which have no content. */
const COMPRESSED_BYTES_MIN = 3;

/** Checks a payload that has been decompressed to `contentBytes`. Throws Malformed. */
export function checkZstdFrames(payload: Uint8Array, contentBytes: number): void {
  const reader = new Reader(payload);
  let frames = 0;
  let unverifiedBytes: number | undefined;
  while (reader.remaining > 0) {
    const { remaining } = reader;
    const magic = littleEndian(reader, Math.min(4, remaining));
    if (magic === MAGIC) {
      frames++;
      unverifiedBytes = skipFrame(reader) ?? unverifiedBytes;
    } else if (magic >>> 4 === SKIPPABLE_MAGIC_PREFIX) reader.skip(littleEndian(reader, 4));
    else throw invalid(`${remaining} bytes follow the last frame`);
  }
  if (unverifiedBytes === undefined) return;
  if (frames > 1) throw invalid("one of several frames declares a size and has an empty block");
  if (unverifiedBytes !== contentBytes) {
    throw invalid(`it declares ${unverifiedBytes} bytes, but contains ${contentBytes}`);
  }
}

/**
 * Before 1.6, libzstd ignores the declared size of a frame whose last block is empty, so a stored
 * batch can have a wrong one. Removes those sizes. Returns undefined if there are none.
 */
export function withoutUnverifiedSizes(payload: Uint8Array): Uint8Array | undefined {
  const reader = new Reader(payload);
  const parts: Uint8Array[] = [];
  let copied = 0;
  try {
    while (reader.remaining > 0) {
      if (littleEndian(reader, 4) !== MAGIC) {
        reader.skip(littleEndian(reader, 4));
        continue;
      }
      const start = payload.length - reader.remaining;
      const declared = skipFrame(reader);
      if (declared === undefined) continue;
      const { header, replacedBytes } = headerWithoutSize(payload.subarray(start), declared);
      parts.push(payload.subarray(copied, start), header);
      copied = start + replacedBytes;
    }
  } catch (error) {
    // The decoder decides about the rest.
    if (!(error instanceof Malformed)) throw error;
  }
  return copied === 0 ? undefined : Buffer.concat([...parts, payload.subarray(copied)]);
}

/** The most earlier output that a decoder keeps for any frame. */
export function largestZstdWindow(payload: Uint8Array): number {
  const reader = new Reader(payload);
  let bytes = 0;
  try {
    while (reader.remaining > 0) {
      const frame = payload.subarray(reader.position);
      if (littleEndian(reader, 4) !== MAGIC) {
        reader.skip(littleEndian(reader, 4));
        continue;
      }
      skipFrame(reader);
      const [descriptor = 0, window = 0] = frame.subarray(4);
      const isSingleSegment = (descriptor & SINGLE_SEGMENT) !== 0;
      bytes = Math.max(bytes, isSingleSegment ? zstdLength(frame) : zstdWindowBytes(window));
    }
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
    // The decoder accepts more than `skipFrame` does.
    return WINDOW_BYTES_MAX;
  }
  return bytes;
}

/** `frame` begins after the magic number, and declares a size. */
function headerWithoutSize(
  frame: Uint8Array,
  declared: number,
): { header: Uint8Array; replacedBytes: number } {
  const [descriptor = 0, storedWindow = 0] = frame;
  const isSingleSegment = (descriptor & SINGLE_SEGMENT) !== 0;
  // The window of a single segment is its size. A descriptor has an exponent from 1 KiB up.
  const exponent = Math.ceil(Math.log2(Math.max(1024, Math.min(declared, WINDOW_BYTES_MAX)))) - 10;
  const window = isSingleSegment ? exponent << 3 : storedWindow;
  const idStart = isSingleSegment ? 1 : 2;
  const idEnd = idStart + (DICTIONARY_ID_BYTES[descriptor & 0b11] as number);
  const otherFlags = descriptor & (SINGLE_SEGMENT - 1);
  const header = Uint8Array.of(otherFlags, window, ...frame.subarray(idStart, idEnd));
  return { header, replacedBytes: idEnd + (1 << (descriptor >> 6)) };
}

/** Returns the declared size if the last block is empty: a decoder then may not verify it. */
function skipFrame(reader: Reader): number | undefined {
  const descriptor = littleEndian(reader, 1);
  const isSingleSegment = (descriptor & SINGLE_SEGMENT) !== 0;
  const windowBytes = isSingleSegment ? BLOCK_BYTES_MAX : zstdWindowBytes(littleEndian(reader, 1));
  if (windowBytes > WINDOW_BYTES_MAX) throw invalid("its window exceeds 128 MiB");
  reader.skip(DICTIONARY_ID_BYTES[descriptor & 0b11] as number);
  const sizeBytes = descriptor >> 6 === 0 ? Number(isSingleSegment) : 1 << (descriptor >> 6);
  const declared = littleEndian(reader, sizeBytes) + (sizeBytes === 2 ? 256 : 0);
  let isEmpty = declared === 0;
  let blockBytes = 0;
  for (let head = 0; (head & 1) === 0;) {
    head = littleEndian(reader, 3);
    const type = (head >> 1) & 0b11;
    blockBytes = type === RUN_LENGTH ? 1 : head >> 3;
    if (head >> 3 > Math.min(windowBytes, BLOCK_BYTES_MAX)) throw invalid("a block is too large");
    if (type === COMPRESSED && blockBytes < COMPRESSED_BYTES_MIN) {
      throw invalid("a compressed block is empty");
    }
    reader.skip(blockBytes);
    isEmpty &&= blockBytes === 0;
  }
  if ((descriptor & HAS_CHECKSUM) !== 0) reader.skip(4);
  return sizeBytes > 0 && blockBytes === 0 && !isEmpty ? declared : undefined;
}

export function zstdWindowBytes(descriptor: number): number {
  return 2 ** (7 + (descriptor >> 3)) * (8 + (descriptor & 7));
}

function littleEndian(reader: Reader, length: number): number {
  reader.skip(length);
  let value = 0;
  for (let i = 1; i <= length; i++) {
    value = value * 256 + (reader.bytes[reader.position - i] as number);
  }
  return value;
}

function invalid(problem: string): Malformed {
  return new Malformed(`Invalid zstd payload: ${problem}`);
}
