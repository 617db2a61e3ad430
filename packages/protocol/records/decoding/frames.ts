// Decodes LZ4 and snappy payloads in a workspace. Their native libraries cannot write into a given
// buffer, and allocating one costs more than decoding in JavaScript. `framing.ts` has the formats.

import { decodeLz4Block } from "../../plain/lz4.ts";
import { decodeSnappyBlock } from "../../plain/snappy.ts";
import { type BlockRange, NOT_DECODED, type Workspace } from "../../plain/workspace.ts";
import { xxh32 } from "../../plain/xxh32.ts";
import { LZ4_BLOCK_BYTES, LZ4_MAGIC, XERIAL_HEADER_BYTES, XERIAL_MAGIC } from "../framing.ts";

const HAS_BLOCK_CHECKSUMS = 0b1_0000;
const HAS_CONTENT_SIZE = 0b1000;
const HAS_CONTENT_CHECKSUM = 0b100;
const OPTIONAL_FLAGS = HAS_BLOCK_CHECKSUMS | HAS_CONTENT_SIZE | HAS_CONTENT_CHECKSUM;
/** Version 1, independent blocks and no dictionary: Kafka accepts no other frames. */
const REQUIRED_FLAGS = 0b0110_0000;
const BLOCK_SIZE_BITS = 0b0111_0000;

/** Returns the output length of a payload that is exactly one frame, or NOT_DECODED. */
export function decodeLz4Frame(space: Workspace, decodeBlock = decodeLz4Block): number {
  const { view, inputStart, inputEnd, outputBytesMax } = space;
  let at = endOfLz4Header(space);
  if (at === NOT_DECODED) return NOT_DECODED;
  const flags = view.getUint8(inputStart + 4);
  const blockBytesMax = LZ4_BLOCK_BYTES[view.getUint8(inputStart + 5) >> 4] as number;
  const checksumBytes = (flags & HAS_BLOCK_CHECKSUMS) === 0 ? 0 : 4;
  let length = 0;
  for (let head = view.getInt32(at, true); head !== 0; head = view.getInt32(at, true)) {
    at += 4;
    const size = head & 0x7fff_ffff;
    if (size > blockBytesMax || size + checksumBytes > inputEnd - at) return NOT_DECODED;
    if (checksumBytes > 0 && view.getInt32(at + size, true) !== xxh32(view, at, at + size)) {
      return NOT_DECODED;
    }
    const outputLimit = Math.min(outputBytesMax, length + blockBytesMax);
    const range = blockRange(at, at + size, { outputStart: length, outputLimit });
    // The highest bit marks an uncompressed block.
    const end = head < 0 ? copyBlock(space, range) : decodeBlock(space, range);
    // Some decoders take an empty block for the end of the frame.
    if (end <= length) return NOT_DECODED;
    length = end;
    at += size + checksumBytes;
  }
  return isLz4End(space, at + 4, length) ? length : NOT_DECODED;
}

function endOfLz4Header({ view, inputStart, inputEnd }: Workspace): number {
  const flags = view.getUint8(inputStart + 4);
  const sizes = view.getUint8(inputStart + 5);
  const checksumAt = inputStart + ((flags & HAS_CONTENT_SIZE) === 0 ? 6 : 14);
  const isValid =
    checksumAt < inputEnd &&
    view.getInt32(inputStart, true) === LZ4_MAGIC &&
    (flags & ~OPTIONAL_FLAGS) === REQUIRED_FLAGS &&
    (sizes & ~BLOCK_SIZE_BITS) === 0 &&
    LZ4_BLOCK_BYTES[sizes >> 4] !== 0 &&
    view.getUint8(checksumAt) === ((xxh32(view, inputStart + 4, checksumAt) >>> 8) & 0xff);
  return isValid ? checksumAt + 1 : NOT_DECODED;
}

/** Whether the input ends after the end mark, and the declared size and checksum are correct. */
function isLz4End({ view, inputStart, inputEnd }: Workspace, at: number, length: number): boolean {
  const flags = view.getUint8(inputStart + 4);
  const hasWrongSize =
    (flags & HAS_CONTENT_SIZE) !== 0 &&
    (view.getInt32(inputStart + 6, true) !== length || view.getInt32(inputStart + 10) !== 0);
  if (hasWrongSize) return false;
  if ((flags & HAS_CONTENT_CHECKSUM) === 0) return at === inputEnd;
  return at + 4 === inputEnd && view.getInt32(at, true) === xxh32(view, 0, length);
}

function copyBlock({ bytes }: Workspace, range: BlockRange): number {
  const end = range.outputStart + range.inputEnd - range.inputStart;
  if (end > range.outputLimit) return NOT_DECODED;
  bytes.copyWithin(range.outputStart, range.inputStart, range.inputEnd);
  return end;
}

/** Returns the output length of a raw block or of Xerial's framing, or NOT_DECODED. */
export function decodeSnappy(space: Workspace): number {
  const { view, inputStart, inputEnd, outputBytesMax: outputLimit } = space;
  if (!hasXerialHeader(space)) {
    const range = blockRange(inputStart, inputEnd, { outputStart: 0, outputLimit });
    return decodeSnappyBlock(space, range);
  }
  let length = 0;
  for (let at = inputStart + XERIAL_HEADER_BYTES; at < inputEnd && length !== NOT_DECODED; ) {
    const size = view.getInt32(at);
    at += 4;
    if (size < 0 || size > inputEnd - at) return NOT_DECODED;
    const range = blockRange(at, at + size, { outputStart: length, outputLimit });
    length = decodeSnappyBlock(space, range);
    at += size;
  }
  return length;
}

function hasXerialHeader({ bytes, inputStart, inputEnd }: Workspace): boolean {
  if (inputEnd - inputStart < XERIAL_HEADER_BYTES) return false;
  return XERIAL_MAGIC.every((byte, i) => bytes[inputStart + i] === byte);
}

/** A block that refers only to its own output. */
function blockRange(
  inputStart: number,
  inputEnd: number,
  { outputStart, outputLimit }: Pick<BlockRange, "outputStart" | "outputLimit">,
): BlockRange {
  return { inputStart, inputEnd, outputStart, outputLimit, historyStart: outputStart };
}
