// Raw snappy blocks: their length, then literals and copies, each behind a tag. The lowest two bits
// of a tag say what it is; longer lengths and distances follow it, the lowest byte first.

import { Malformed } from "../wire/malformed.ts";
import { findCopies } from "./copies.ts";
import { Output } from "./output.ts";
import { type BlockRange, copy16, MATCH_STEP_BYTES, NOT_DECODED, Workspace } from "./workspace.ts";

const LITERAL = 0;
const NEAR_COPY = 1;
const COPY = 2;
export const FAR_COPY = 3;
/** Literals up to this length have it in their tag. */
export const SHORT_LITERAL = 60;
const COPY_MAX = 64;

export function compressSnappy(bytes: Uint8Array): Uint8Array {
  const output = new Output(32 + bytes.length + Math.ceil(bytes.length / 6));
  let length = bytes.length;
  for (; length > 127; length >>>= 7) output.byte((length & 127) | 128);
  output.byte(length);
  const rest = findCopies(bytes, (from, at, back, copied) => {
    putLiteral(output, bytes.subarray(from, at));
    for (let left = copied; left > 0; left -= COPY_MAX) {
      output.byte(((Math.min(left, COPY_MAX) - 1) << 2) | COPY);
      output.byte(back & 255);
      output.byte(back >>> 8);
    }
  });
  putLiteral(output, bytes.subarray(rest));
  return output.bytes;
}

function putLiteral(output: Output, bytes: Uint8Array): void {
  if (bytes.length === 0) return;
  const length = bytes.length - 1;
  if (length < SHORT_LITERAL) output.byte(length << 2);
  else {
    const width = length < 1 << 8 ? 1 : length < 1 << 16 ? 2 : length < 1 << 24 ? 3 : 4;
    output.byte((SHORT_LITERAL - 1 + width) << 2);
    for (let i = 0; i < width; i++) output.byte((length >>> (8 * i)) & 255);
  }
  output.put(bytes, 0, bytes.length);
}

/** Throws Malformed if the block is invalid. `length`: the output length that it declares. */
export function uncompressSnappy(bytes: Uint8Array, length: number): Uint8Array {
  const space = new Workspace(length, bytes.length);
  space.load(bytes);
  const { inputStart, inputEnd } = space;
  const range = { inputStart, inputEnd, outputStart: 0, outputLimit: length, historyStart: 0 };
  if (decodeSnappyBlock(space, range) === length) return space.bytes.slice(0, length);
  throw new Malformed("Cannot read snappy: a block is corrupt");
}

/** Decodes literals and copies, which must end at `outputLimit`. Returns that, or NOT_DECODED. */
export type DecodeElements = (space: Workspace, range: BlockRange) => number;

/** Returns the end of the output, or NOT_DECODED. */
export function decodeSnappyBlock(
  space: Workspace,
  range: BlockRange,
  decode: DecodeElements = decodeElements,
): number {
  const { bytes } = space;
  const { inputEnd, outputStart, historyStart } = range;
  let at = range.inputStart;
  let declared = 0;
  for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
    if (at === inputEnd || shift > 28) return NOT_DECODED;
    byte = bytes[at++] as number;
    declared += (byte & 0x7f) * (1 << shift);
  }
  if (declared > range.outputLimit - outputStart) return NOT_DECODED;
  const outputLimit = (outputStart + declared) | 0;
  return decode(space, { inputStart: at, inputEnd, outputStart, outputLimit, historyStart });
}

function decodeElements(space: Workspace, range: BlockRange): number {
  const { bytes, view } = space;
  const { inputEnd, outputLimit: outputEnd, historyStart } = range;
  let { inputStart: at, outputStart: end } = range;
  while (at < inputEnd) {
    const tag = bytes[at++] as number;
    const form = FORMS[tag] as number;
    let length = form & 0xff;
    let size = (form >>> 8) & 0xff;
    // Literals and copies alternate unpredictably, so masks select the source instead of branches.
    const literalMask = ((tag & 3) - 1) >> 31;
    const distance = (view.getUint16(at, true) & (0xffff >>> ((tag & 1) << 3))) | (form >>> 16);
    let from = (at & literalMask) | ((end - distance) & ~literalMask);
    const isShort = length <= SHORT_BYTES && (end - from) >>> 0 >= MATCH_STEP_BYTES;
    if (isShort && from >= historyStart && length <= outputEnd - end) {
      copy16(view, end, from);
      copy16(view, end + 16, from + 16);
    } else if (literalMask !== 0) {
      const width = Math.max(0, (tag >>> 2) + 1 - SHORT_LITERAL);
      if (width > 0) length = (1 + (view.getInt32(at, true) & (-1 >>> (32 - 8 * width)))) | 0;
      if (length <= 0 || length > inputEnd - at || length > outputEnd - end) return NOT_DECODED;
      space.copyLiteral(end, at + width, length);
      size = width + length;
    } else {
      length = (tag & 3) === FAR_COPY ? 1 + (tag >>> 2) : length;
      if ((tag & 3) === FAR_COPY) from = end - view.getInt32(at, true);
      if (from >= end || from < historyStart || length > outputEnd - end) return NOT_DECODED;
      space.copyMatch(end, end - from, length);
    }
    at += size;
    end += length;
  }
  return at === inputEnd && end === outputEnd ? end : NOT_DECODED;
}

/** An element up to this length takes two fixed-size copies. */
const SHORT_BYTES = 32;
/** Stands for a length that is not in the table. */
const OTHER_LENGTH = 0xff;

/** By tag: the output length, the input bytes after the tag << 8, the tag's distance bits << 16. */
export const FORMS: Int32Array = Int32Array.from({ length: 256 }, (_, tag) => {
  const length = 1 + (tag >>> 2);
  switch (tag & 3) {
    case LITERAL:
      return length | (length << 8);
    case NEAR_COPY:
      return (4 + ((tag >>> 2) & 7)) | (1 << 8) | ((tag >>> 5) << 24);
    case COPY:
      return length | (2 << 8);
    default:
      return OTHER_LENGTH | (4 << 8);
  }
});
