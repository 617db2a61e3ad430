// LZ4 blocks: sequences of literals and a copy. A token has both lengths; where its four bits are
// not enough, bytes are added to them up to the first that is not 255. The last has no copy.

import { Malformed } from "../wire/malformed.ts";
import { findCopies, LAST_LITERALS } from "./copies.ts";
import { Output } from "./output.ts";
import {
  type BlockRange,
  copy8,
  copy16,
  MATCH_STEP_BYTES,
  NOT_DECODED,
  Workspace,
} from "./workspace.ts";

const LENGTH_MAX = 15;
const COPY_MIN = 4;
/** The longest match whose length fits into the token. */
const SHORT_COPY_MAX = COPY_MIN + LENGTH_MAX - 1;

export function compressLz4(bytes: Uint8Array): Uint8Array {
  const output = new Output(16 + bytes.length + Math.ceil(bytes.length / 255));
  const literals = (from: number, to: number, copied: number): void => {
    output.byte((Math.min(to - from, LENGTH_MAX) << 4) | Math.min(copied, LENGTH_MAX));
    putLength(output, to - from);
    output.put(bytes, from, to - from);
  };
  const rest = findCopies(bytes, (from, at, back, length) => {
    literals(from, at, length - COPY_MIN);
    output.byte(back & 255);
    output.byte(back >>> 8);
    putLength(output, length - COPY_MIN);
  });
  literals(rest, bytes.length, 0);
  return output.bytes;
}

/** What does not fit in the token. */
function putLength(output: Output, length: number): void {
  if (length < LENGTH_MAX) return;
  let left = length - LENGTH_MAX;
  for (; left >= 255; left -= 255) output.byte(255);
  output.byte(left);
}

/**
 * Throws Malformed if the block is invalid or yields more than `bytesMax`. `before`: the output
 * that a linked block may refer to.
 */
export function uncompressLz4(
  bytes: Uint8Array,
  bytesMax: number,
  before: Uint8Array = new Uint8Array(0),
): Uint8Array {
  const outputStart = before.length;
  const outputLimit = outputStart + bytesMax;
  const space = new Workspace(outputLimit, bytes.length);
  space.bytes.set(before);
  space.load(bytes);
  const { inputStart, inputEnd } = space;
  const range = { inputStart, inputEnd, outputStart, outputLimit, historyStart: 0 };
  const end = decodeLz4Block(space, range);
  if (end === NOT_DECODED) throw new Malformed("Cannot read LZ4: a block is corrupt");
  return space.bytes.slice(outputStart, end);
}

/**
 * Returns the end of the output, or NOT_DECODED. Each memory access costs a bounds check, so short
 * literals and matches are copied with the fewest. `| 0` saves the overflow check of a position.
 *
 * With `matchStartMax`, the rules for the end of a block apply. liblz4 measures the margin of the
 * last match from the frame's block size, not from the end of the output, so callers do too.
 */
export function decodeLz4Block(
  space: Workspace,
  range: BlockRange,
  matchStartMax?: number,
): number {
  const { view } = space;
  const { inputEnd, outputLimit, historyStart } = range;
  let { inputStart: at, outputStart: end } = range;
  let matchStart = -1;
  while (at < inputEnd) {
    const token = view.getUint8(at);
    at = (at + 1) | 0;
    let length = token >>> 4;
    if (length <= 8) copy8(view, end, at);
    else if (length < LENGTH_MAX) copy16(view, end, at);
    else {
      for (let more = 255; more === 255; length += more) {
        if (at === inputEnd) return NOT_DECODED;
        more = view.getUint8(at++);
      }
      if (length > inputEnd - at || length > outputLimit - end) return NOT_DECODED;
      space.copyLiteral(end, at, length);
    }
    end = (end + length) | 0;
    at = (at + length + 2) | 0;
    if (at > inputEnd) {
      if (at - 2 !== inputEnd || end > outputLimit) return NOT_DECODED;
      if (matchStartMax === undefined || matchStart < 0) return end;
      return length >= LAST_LITERALS && matchStart <= matchStartMax ? end : NOT_DECODED;
    }
    matchStart = end;
    const distance = view.getUint16((at - 2) | 0, true);
    const from = (end - distance) | 0;
    length = COPY_MIN + (token & LENGTH_MAX);
    if (length <= SHORT_COPY_MAX && distance >= MATCH_STEP_BYTES && from >= historyStart) {
      copy16(view, end, from);
      if (length > 16) view.setUint16(end + 16, view.getUint16(from + 16, true), true);
      end = (end + length) | 0;
      if (end > outputLimit) return NOT_DECODED;
      continue;
    }
    for (let more = length > SHORT_COPY_MAX ? 255 : 0; more === 255; length += more) {
      if (at === inputEnd) return NOT_DECODED;
      more = view.getUint8(at++);
    }
    if (distance === 0 || from < historyStart || length > outputLimit - end) return NOT_DECODED;
    space.copyMatch(end, distance, length);
    end += length;
  }
  // A block must end with literals.
  return NOT_DECODED;
}
